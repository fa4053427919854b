# Generated from manifests/chart by `npm run generate:manifests`.
# GKE and others admit pods of these priorities only in namespaces with a quota that names them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: sigil-critical-pods
spec:
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-node-critical, system-cluster-critical]
---
# Lets `k8s check` see whether the quota is there.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-quota
rules:
  - apiGroups: ['']
    resources: [resourcequotas]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-quota
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-quota }
subjects:
  - { kind: ServiceAccount, name: sigil-agent, namespace: 'sigil' }
  - { kind: ServiceAccount, name: sigil-server, namespace: 'sigil' }
