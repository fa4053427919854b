{{- if .Values.openshift }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-privileged
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [privileged]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-privileged
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-privileged }
subjects:
  - { kind: ServiceAccount, name: sigil-agent, namespace: {{ quote .Release.Namespace }} }
  {{- if .Values.server.upstreamSpire.address }}
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ quote .Release.Namespace }} }
  {{- end }}
{{- if .Values.csiDriver.enabled }}
  - { kind: ServiceAccount, name: spiffe-csi-driver, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: spiffe-csi-driver
  {{- include "sigil.namespaced" . | nindent 2 }}
{{- end }}
{{- end }}
