# manifests/example with one application on each node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../manifests/example]
patches:
  - target: { kind: Deployment, name: orders }
    patch: '[{ "op": "add", "path": "/spec/template/spec/nodeName", "value": "n1" }]'
  - target: { kind: Deployment, name: web }
    patch: '[{ "op": "add", "path": "/spec/template/spec/nodeName", "value": "n2" }]'
