{{- if and .Values.registration.enabled (or .Values.server.enabled .Values.server.remoteAccess) }}
# Registration (docs/registration.md) reads which pods run where, and reports on its resources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-registrar
  {{- include "sigil.labels" . | nindent 2 }}
rules:
  - apiGroups: ['']
    resources: [namespaces, nodes, pods, serviceaccounts]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [spire.spiffe.io]
    resources: [clusterspiffeids, clusterstaticentries, clusterfederatedtrustdomains]
    verbs: [list, watch]
  - apiGroups: [spire.spiffe.io]
    resources:
      [clusterspiffeids/status, clusterstaticentries/status, clusterfederatedtrustdomains/status]
    verbs: [patch]
  - apiGroups: ['']
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sigil-registrar
  {{- include "sigil.labels" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sigil-registrar }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
