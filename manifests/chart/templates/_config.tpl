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

{{/* With --reuse-values from 0.5, the value is absent. */}}
{{- define "sigil.hasLongLifetimes" }}
{{- if eq (.Values.server.lifetimes | default "short") "long" }}true{{ end }}
{{- end }}

{{/* Not empty if another CA signs the server's. Of extraPlugins, only the text is known. */}}
{{- define "sigil.hasUpstream" }}
{{- with .Values.server }}
{{- if or .upstreamSpire.address (.upstreamCertManager).issuer (include "sigil.setsKey" (list .extraPlugins "UpstreamAuthority")) }}true{{ end }}
{{- end }}
{{- end }}

{{/* (list HCL KEY): not empty if a line has the key, and is no comment. */}}
{{- define "sigil.setsKey" }}
{{- if regexMatch (printf `(?m)^[ \t]*([^#/\s].*)?\b%s\b` (last .)) (first . | default "") }}true{{ end }}
{{- end }}

{{/*
Not empty if the server's image has the keys that came with 0.6. An earlier server would not start with them. A pinned tag or digest that
names no version may be of any release, so it counts only together with server.lifetimes=long. The tag dev is built from this checkout.
*/}}
{{- define "sigil.serverKnowsLifetimes" }}
{{- $image := .Values.server.image }}
{{- $tag := $image.tag | default .Values.image.tag | default "" | toString }}
{{- $version := regexFind `^v?(0|[1-9]\d{0,2})\.(0|[1-9]\d*)\.(0|[1-9]\d*)` $tag }}
{{- if $version }}{{ if semverCompare ">=0.6.0" $version }}true{{ end }}
{{- else if or (eq $tag "dev") (not (or $tag $image.digest)) (include "sigil.hasLongLifetimes" .) }}true
{{- end }}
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
