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
    newTag: v1.40.2@sha256:8de97e654644827d62afdbf7e1d3dc9fee01a8690d410dd1c63a30dc6b6cecbb
  - { name: node, newName: docker.io/library/node, newTag: 24-bookworm-slim }
