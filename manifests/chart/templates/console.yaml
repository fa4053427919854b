{{- if .Values.console.enabled }}
{{- if .Values.console.url }}
apiVersion: v1
kind: Service
metadata:
  name: sigil-console
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  # One pod, because it keeps the sessions. It is needed most when the server is not ready.
  {{- if eq (include "sigil.serverKind" .) "StatefulSet" }}
  selector: { statefulset.kubernetes.io/pod-name: sigil-server-0 }
  publishNotReadyAddresses: true
  {{- else }}
  # The pod of a dead node stays beside its successor, so only a ready one counts.
  selector: { app.kubernetes.io/name: sigil-server }
  {{- end }}
  ports:
    - { name: http, port: 80, targetPort: console }
{{- end }}
{{- if not .Values.console.oidc.issuer }}
---
# A ClusterRoleBinding of it shows everything, a RoleBinding one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-console-viewer
  {{- include "sigil.labels" . | nindent 2 }}
rules:
  - { apiGroups: [sigil.dev], resources: [consoles], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-console-reviewer
  {{- include "sigil.labels" . | nindent 2 }}
rules:
  - { apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create] }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-viewer
  {{- include "sigil.namespaced" . | nindent 2 }}
automountServiceAccountToken: false
{{- range $role, $account := dict "sigil-console-viewer" "sigil-viewer" "sigil-console-reviewer" "sigil-server" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  {{- include "sigil.labels" $ | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.Release.Namespace | quote }} }
{{- end }}
{{- end }}
{{- end }}
