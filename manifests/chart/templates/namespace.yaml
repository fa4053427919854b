{{- if .Values.namespace.create }}
# The agent looks at the processes of its node (hostPID) and puts its socket there (hostPath), which only
# "privileged" admits. Workloads that get the socket from the CSI driver run at every level.
apiVersion: v1
kind: Namespace
metadata:
  name: {{ .Release.Namespace | quote }}
  annotations: { helm.sh/resource-policy: keep }
  {{- include "sigil.labels" . | nindent 2 }}
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
    pod-security.kubernetes.io/audit: privileged
{{- end }}
