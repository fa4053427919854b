{{- if .Values.networkPolicy.enabled }}
{{- $metrics := dict "from" .Values.networkPolicy.metricsFrom "ports" (list (dict "port" "metrics")) | toJson }}
{{- if .Values.server.enabled }}
# Nobody but agents of the cluster may connect to the server, and nobody at all to the agents. Probes come from
# the node, which policies do not hold up. Agents of other clusters and federation need a rule of their own.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: sigil-server }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: sigil-agent }
        {{- with .Values.server.spireAgents }}
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: {{ splitList ":" . | first | quote }} }
        {{- end }}
        {{- with .Values.networkPolicy.agentsFrom }}{{ toYaml . | nindent 8 }}{{ end }}
      ports:
        - { port: grpc }
        {{- if .Values.hardened.enabled }}
        - { port: fleet }
        {{- end }}
    {{- if .Values.metrics.enabled }}
    - {{ $metrics }}
    {{- end }}
    {{- if and .Values.console.enabled .Values.console.url }}
    - { from: {{ toJson .Values.console.from }}, ports: [{ port: console }] }
    {{- end }}
    {{- if (.Values.oidcDiscovery).issuer }}
    - { ports: [{ port: oidc }] }
    {{- end }}
    {{- with .Values.networkPolicy.serverIngress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sigil-agent
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: sigil-agent }
  policyTypes: [Ingress]
  ingress: [{{ range .Values.networkPolicy.agentIngress }}{{ toJson . }}, {{ end }}{{ if .Values.metrics.enabled }}{{ $metrics }}{{ end }}]
{{- end }}
