{{/* The container in the server's pod. It has no probe: a slow console must not take the server out of its Service. */}}
{{- define "sigil.console" }}
{{- $console := .Values.console }}{{ $oidc := $console.oidc -}}
- name: console
  {{- include "sigil.container" (list . (merge (pick .Values.server "image" "securityContext") (pick $console "resources"))) | nindent 2 }}
  command: [sigil-server]
  args:
    - console
    - -socketPath=/run/sigil/console/api.sock
    {{- with $console.url }}
    - {{ print "-address=" $.Values.bindAddress | quote }}
    - {{ print "-url=" . | quote }}
    {{- end }}
    {{- if $oidc.issuer }}
    - -login=oidc
    - {{ print "-oidcIssuer=" $oidc.issuer | quote }}
    - {{ print "-oidcClientID=" $oidc.clientID | quote }}
    - {{ print "-oidcScope=" $oidc.scope | quote }}
    {{- range $oidc.allow }}
    - {{ print "-oidcAllow=" . | quote }}
    {{- end }}
    {{- if $oidc.secret }}
    - -oidcClientSecretFile=/run/sigil/oidc/client_secret
    {{- end }}
    {{- else }}
    - -login=kubernetes
    - -cluster={{ .Values.clusterName }}
    {{- end }}
  {{- with $console.extraEnv }}
  env: {{- toYaml . | nindent 4 }}
  {{- end }}
  ports:
    - { name: console, containerPort: 8090 }
  volumeMounts:
    - { name: console, mountPath: /run/sigil/console, readOnly: true }
    # Keeps the server's token out of this container.
    - { name: no-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
    {{- if $oidc.secret }}
    - { name: console-oidc, mountPath: /run/sigil/oidc, readOnly: true }
    {{- end }}
    {{- with $console.extraVolumeMounts }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
