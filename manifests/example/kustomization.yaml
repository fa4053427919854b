# Two pods, each an application and an Envoy sidecar that gets its identity from the agent of its node. The sidecars' bootstraps
# are what `sigil-agent envoy bootstrap -options web.sidecar.json` prints. The server registers their service accounts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sigil-example
resources: [namespace.yaml, web.yaml, orders.yaml]
configMapGenerator:
  - name: web
    files: [app.mjs=web.mjs, envoy.yaml=web.envoy.yaml]
  - name: orders
    files: [app.mjs=orders.mjs, envoy.yaml=orders.envoy.yaml]
images:
  - name: envoy
    newName: docker.io/envoyproxy/envoy
    newTag: v1.40.0@sha256:459f2a6404c340fe6afccd69d85527012d47f3c036765493e6f8f3113fa384de
  - { name: node, newName: docker.io/library/node, newTag: 24-bookworm-slim }
