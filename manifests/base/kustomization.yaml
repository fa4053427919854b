apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sigil
resources:
  - namespace.yaml
  - quota.yaml
  - server-rbac.yaml
  - registration-rbac.yaml
  - crds/clusterspiffeids.yaml
  - crds/clusterstaticentries.yaml
  - crds/clusterfederatedtrustdomains.yaml
  - server.yaml
  - agent-rbac.yaml
  - agent.yaml
  - network-policy.yaml
configMapGenerator:
  # What an overlay changes, with `behavior: merge`.
  - name: sigil-settings
    literals:
      - TRUST_DOMAIN=example.org
      - CLUSTER_NAME=main
      - SERVER_ADDRESS=sigil-server.sigil.svc
      - DATABASE_TYPE=sqlite3
      - DATABASE=/var/lib/sigil/datastore.sqlite3
      # Where the images were pushed, with ../registry as a component.
      - REGISTRY=sigil.invalid
  - name: sigil-server
    files: [server.conf]
  - name: sigil-agent
    files: [agent.conf]
# Nobody publishes these. scripts/load-images.sh builds them and brings them to nodes or to a registry; a name below "invalid" is
# never anybody's, so a node without them pulls nothing.
images:
  - name: sigil-server
    newName: sigil.invalid/sigil-server
    newTag: 0.1.0
  - name: sigil-agent
    newName: sigil.invalid/sigil-agent
    newTag: 0.1.0
labels:
  - pairs: { app.kubernetes.io/part-of: sigil }
