{{- if and .Values.hardened.enabled (or .Values.server.enabled .Values.server.remoteAccess) }}
# What `enrollment profile bind`, `check` and `drift` read, beside what attestation reads anyway: nothing that is secret, in this
# namespace only. No resourceNames: kustomize takes "sigil-agent" there for the ConfigMap of that name, and adds its hash.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-reviewer
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    verbs: [get]
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [get]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-reviewer
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-reviewer }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
