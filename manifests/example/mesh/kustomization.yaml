# Two applications that know nothing of Sigil. With the label sigil/mesh on their namespace they speak mTLS: docs/mesh.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [orders.yaml, web.yaml]
images:
  - { name: node, newName: docker.io/library/node, newTag: 24-bookworm-slim }
