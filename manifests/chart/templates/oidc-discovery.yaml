{{- if and .Values.server.enabled (.Values.oidcDiscovery).issuer }}
apiVersion: v1
kind: Service
metadata:
  name: sigil-oidc
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: sigil-server }
  ports:
    - { name: http, port: 80, targetPort: oidc }
{{- $ingress := .Values.oidcDiscovery.ingress }}
{{- if ($ingress).enabled }}
{{- $issuer := urlParse .Values.oidcDiscovery.issuer }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: sigil-oidc
  {{- include "sigil.namespaced" . | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $issuer.hostname }}]
      {{- with $ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $issuer.hostname }}
      http:
        paths:
          - path: {{ $issuer.path | default "/" | quote }}
            pathType: Prefix
            backend: { service: { name: sigil-oidc, port: { name: http } } }
{{- end }}
{{- end }}
