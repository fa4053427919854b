# Only our agents, under a SPIRE server that is there already. Set its address, its trust domain and the name that its
# k8s_psat plugin has for this cluster. In the server's configuration, allow the agents' service account
# (service_account_allow_list: "sigil:sigil-agent") and let the k8sbundle notifier write the agents' ConfigMap
# (namespace "sigil", config_map "sigil-bundle"), which needs get and patch on it.

# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
configMapGenerator:
  - name: sigil-settings
    namespace: sigil
    behavior: merge
    literals:
      - CLUSTER_NAME=demo-cluster
      - SERVER_ADDRESS=spire-server.spire.svc
patches:
  - target:
      kind: NetworkPolicy
      name: sigil-server
    path: remove.yaml
  - target:
      kind: PodDisruptionBudget
      name: sigil-server
    path: remove.yaml
  - target:
      kind: ServiceAccount
      name: sigil-server
    path: remove.yaml
  - target:
      kind: ConfigMap
      name: sigil-server
    path: remove.yaml
  - target:
      kind: CustomResourceDefinition
      name: clusterfederatedtrustdomains.spire.spiffe.io
    path: remove.yaml
  - target:
      kind: CustomResourceDefinition
      name: clusterspiffeids.spire.spiffe.io
    path: remove.yaml
  - target:
      kind: CustomResourceDefinition
      name: clusterstaticentries.spire.spiffe.io
    path: remove.yaml
  - target:
      kind: ClusterRole
      name: sigil-registrar
    path: remove.yaml
  - target:
      kind: ClusterRole
      name: sigil-server
    path: remove.yaml
  - target:
      kind: ClusterRoleBinding
      name: sigil-registrar
    path: remove.yaml
  - target:
      kind: ClusterRoleBinding
      name: sigil-server
    path: remove.yaml
  - target:
      kind: Role
      name: sigil-server
    path: remove.yaml
  - target:
      kind: RoleBinding
      name: sigil-server
    path: remove.yaml
  - target:
      kind: Service
      name: sigil-server
    path: remove.yaml
  - target:
      kind: StatefulSet
      name: sigil-server
    path: remove.yaml
