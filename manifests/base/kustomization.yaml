# An overlay changes sigil-settings with `behavior: merge`. REGISTRY is where the images were pushed, with ../registry as a component.

# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sigil
resources:
  - namespace.yaml
  - network-policy.yaml
  - quota.yaml
  - server.yaml
  - agent-rbac.yaml
  - server-rbac.yaml
  - crds/clusterfederatedtrustdomains.yaml
  - crds/clusterspiffeids.yaml
  - crds/clusterstaticentries.yaml
  - registration-rbac.yaml
  - agent.yaml
configMapGenerator:
  - name: sigil-settings
    literals:
      - TRUST_DOMAIN=example.org
      - CLUSTER_NAME=main
      - SERVER_ADDRESS=sigil-server.sigil.svc
      - DATABASE_TYPE=sqlite3
      - DATABASE=/var/lib/sigil/datastore.sqlite3
      - REGISTRY=sigil.invalid
  - name: sigil-server
    files:
      - server.conf
  - name: sigil-agent
    files:
      - agent.conf
images:
  - name: sigil-agent
    newName: sigil.invalid/sigil-agent
    newTag: 0.6.0
  - name: sigil-server
    newName: sigil.invalid/sigil-server
    newTag: 0.6.0
labels:
  - pairs:
      app.kubernetes.io/part-of: sigil
