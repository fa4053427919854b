{{- if and .Values.server.enabled .Values.server.persistence.secret }}
{{- range list "sigil-state" "sigil-state-traffic" }}
---
# The server fills it. It has no right to create a Secret, which would give it the token of any account of this namespace.
apiVersion: v1
kind: Secret
metadata:
  name: {{ . }}
  {{- include "sigil.namespaced" $ | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: 'Prune=false,Delete=false' }
{{- end }}
{{- end }}
