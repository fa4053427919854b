# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-server
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: sigil-bundle
---
# Asks the API server whether an agent's token is good, and for the agent's node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-server
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: ['']
    resources: [nodes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sigil-server
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sigil-server }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: 'sigil' }
---
# Reads the agent's pod, and keeps the trust bundle in one ConfigMap, which is made here so that the right
# to create any need not be given.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-server
rules:
  - apiGroups: ['']
    resources: [pods]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [sigil-bundle]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-server
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-server }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: 'sigil' }
