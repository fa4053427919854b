# GKE and others admit pods of these priorities only in namespaces with a quota that names them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: sigil-critical-pods
  {{- include "sigil.namespaced" . | nindent 2 }}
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
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - apiGroups: ['']
    resources: [resourcequotas]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-quota
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-quota }
subjects:
  - { kind: ServiceAccount, name: sigil-agent, namespace: {{ .Release.Namespace | quote }} }
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ .Release.Namespace | quote }} }
