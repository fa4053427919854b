{{/* For the metadata of any object. More labels may follow it. */}}
{{- define "sigil.labels" -}}
labels:
  {{- merge (dict "app.kubernetes.io/part-of" "sigil") .Values.commonLabels | toYaml | nindent 2 }}
{{- end }}

{{- define "sigil.namespaced" -}}
namespace: {{ quote .Release.Namespace }}
{{ include "sigil.labels" . }}
{{- end }}

{{/* (list ROOT IMAGE): not empty for an image of Sigil. */}}
{{- define "sigil.isOwnImage" }}
{{- if has (last .).repository (list (first .).Values.server.image.repository (first .).Values.agent.image.repository) }}true{{ end }}
{{- end }}

{{/* (list ROOT IMAGE) */}}
{{- define "sigil.image" }}
{{- $root := first . }}{{ $image := last . }}{{ $all := $root.Values.image }}
{{- $registry := $all.mirror | default $image.registry }}
{{- if include "sigil.isOwnImage" . }}{{ $registry = $image.registry | default $all.registry }}{{ end }}
{{- /* The usual tags carry their digests, so that another tag does not keep the old image. */}}
{{- $tag := coalesce $image.tag $all.tag $root.Chart.AppVersion }}
{{- with $image.digest }}{{ $tag = print (splitList "@" $tag | first) "@" . }}{{ end }}
{{- with $registry }}{{ . }}/{{ end }}{{ $image.repository }}:{{ $tag }}
{{- end }}

{{/* (list ROOT COMPONENT): image, resources and security context. */}}
{{- define "sigil.container" }}
{{- $root := first . }}{{ $component := last . -}}
image: {{ include "sigil.image" (list $root $component.image) }}
{{- if include "sigil.isOwnImage" (list $root $component.image) }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
{{- end }}
{{- with pick $component "resources" "securityContext" }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* (list ROOT COMPONENT NAME ANNOTATIONS) */}}
{{- define "sigil.podMetadata" }}
{{- $root := first . }}{{ $component := index . 1 -}}
labels:
  {{- merge (dict "app.kubernetes.io/name" (index . 2)) ($component.podLabels | default dict) $root.Values.commonLabels | toYaml | nindent 2 }}
{{- with merge (index . 3) ($component.podAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* (list ROOT COMPONENT ["node"]): placement, pull secrets and security context. "node" is for pods that write to their node. */}}
{{- define "sigil.pod" }}
{{- $root := first . }}{{ $component := index . 1 }}
{{- $context := deepCopy ($component.podSecurityContext | default dict) }}
{{- if and (or $root.Values.openshift $root.Values.selinux) (has "node" (slice . 2)) }}
{{- $context = merge $context (dict "seLinuxOptions" (dict "type" "spc_t")) }}
{{- else if $root.Values.openshift }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- $secrets := list }}
{{- range $root.Values.image.pullSecrets }}{{ $secrets = append $secrets (dict "name" .) }}{{ end }}
{{- $spec := pick $component "priorityClassName" "nodeSelector" "affinity" "tolerations" "topologySpreadConstraints" }}
{{- $spec = set (set $spec "securityContext" $context) "imagePullSecrets" $secrets }}
{{- range $key, $value := $spec }}{{ if not $value }}{{ $_ := unset $spec $key }}{{ end }}{{ end }}
{{- with $spec }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* A Deployment replaces the pod of a dead node, and one that never became ready. A StatefulSet does neither. */}}
{{- define "sigil.serverKind" }}
{{- if and .Values.server.persistence.secret (not .Values.server.persistence.enabled) }}Deployment{{ else }}StatefulSet{{ end }}
{{- end }}

{{/* A server's pod, for kubectl. */}}
{{- define "sigil.serverPod" }}
{{- eq (include "sigil.serverKind" .) "Deployment" | ternary "deployment/sigil-server" "sigil-server-0" }}
{{- end }}

{{/* Not empty if the server of the installed Deployment is ready. */}}
{{- define "sigil.isServerRunning" }}
{{- $deployment := lookup "apps/v1" "Deployment" .Release.Namespace "sigil-server" }}
{{- $isMaintenance := eq (dig "spec" "template" "metadata" "labels" "app.kubernetes.io/component" "" $deployment) "maintenance" }}
{{- if and (dig "status" "availableReplicas" 0 $deployment) (not $isMaintenance) }}true{{ end }}
{{- end }}

{{/* (list ROOT NAME): not empty if that Secret holds a state. */}}
{{- define "sigil.holdsState" }}
{{- if lookup "v1" "Secret" (first .).Release.Namespace (last .) | dig "data" "state" "" }}true{{ end }}
{{- end }}
