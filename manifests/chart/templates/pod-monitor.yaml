{{- if .Values.metrics.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sigil
  {{- include "sigil.namespaced" . | nindent 2 }}
    {{- with .Values.metrics.podMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The alerts and dashboards expect the jobs sigil-agent and sigil-server.
  jobLabel: app.kubernetes.io/name
  selector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [sigil-agent, sigil-server] }
  podMetricsEndpoints:
    - { port: metrics, interval: {{ .Values.metrics.podMonitor.interval }} }
{{- end }}
