{{/* The variables of both configurations. */}}
{{- define "sigil.settings" -}}
{{ include "sigil.sharedSettings" . }}
DATABASE_TYPE: {{ empty .Values.postgres.secret | ternary "sqlite3" "postgres" }}
DATABASE: /var/lib/sigil/datastore.sqlite3
{{- end }}

{{/* Those that replace pods. The agents must keep running while the server moves to another database. */}}
{{- define "sigil.sharedSettings" -}}
TRUST_DOMAIN: {{ quote .Values.trustDomain }}
CLUSTER_NAME: {{ quote .Values.clusterName }}
SERVER_ADDRESS: {{ .Values.agent.serverAddress | default (printf "sigil-server.%s.svc" .Release.Namespace) | quote }}
{{- end }}

{{/* (list ROOT PROGRAM) */}}
{{- define "sigil.config" }}
{{- tpl ((first .).Files.Get (printf "files/%s.conf" (last .))) (first .) | trim }}
{{- end }}

{{/* (list ROOT PROGRAM): replaces the pods when their configuration changes. */}}
{{- define "sigil.checksum" }}
{{- print (include "sigil.sharedSettings" (first .)) (include "sigil.config" .) | sha256sum }}
{{- end }}

{{/* The name of the server's key manager. The values of an earlier release have no server.keyManager. */}}
{{- define "sigil.keyManager" }}
{{- $keys := .Values.server.keyManager }}
{{- if (($keys).vault).address }}hashicorp_vault{{ else if (($keys).awsKms).region }}aws_kms{{ else }}disk{{ end }}
{{- end }}

{{/* The block of a cluster, from its settings. */}}
{{- define "sigil.registration" -}}
{ {{- range $key, $value := . }}
      {{- if ne $key "mesh" }}
      {{ $key }} = {{ toRawJson $value }}
      {{- else }}
      mesh {
        {{- if $value.hasWorkloads }}
        manifests = ["/run/sigil/workloads"]
        {{- end }}
        {{- if $value.hasQueries }}
        queries = true
        {{- end }}
        {{- if $value.endsLegacySidecars }}
        legacy_sidecars = false
        {{- end }}
        {{- range $name, $service := $value.services }}
        service {{ quote $name }} {
          spiffe_ids = {{ toRawJson $service.spiffe_ids }}
          addresses = {{ $service.addresses | default list | toRawJson }}
          {{- with $service.ports }}
          ports = {{ toRawJson . }}
          {{- end }}
          {{- with $service.alpn }}
          alpn = {{ toRawJson . }}
          {{- end }}
        }
        {{- end }}
      }
      {{- end }}
{{- end }}{{ if . }}
    {{ end -}} }
{{- end }}

{{- define "sigil.telemetry" }}
{{- if .Values.metrics.enabled }}

telemetry {
  Prometheus {
    host = {{ quote .Values.bindAddress }}
    port = 9988
  }
}
{{- end }}
{{- end }}
