{{- $namespace := .Release.Namespace }}
{{- $installed := (lookup "v1" "ConfigMap" $namespace "sigil-identity").data }}
{{- /* An installation by kustomize has the names in its agents' settings. */}}
{{- with and (not $installed) (lookup "apps/v1" "DaemonSet" $namespace "sigil-agent") }}
{{- range (first .spec.template.spec.containers).envFrom }}
{{- if dig "configMapRef" "name" "" . | hasPrefix "sigil-settings" }}
{{- $installed = (lookup "v1" "ConfigMap" $namespace .configMapRef.name).data }}
{{- end }}
{{- end }}
{{- end }}
{{- with $installed }}
{{- $anew := "To start again with a new CA, first make a backup. Then uninstall, and delete the server's data and the ConfigMap sigil-identity" }}
{{- if ne .TRUST_DOMAIN $.Values.trustDomain }}
{{- fail (printf "trustDomain: cannot change from %q to %q, because the CA and every SPIFFE ID belong to it. %s" .TRUST_DOMAIN $.Values.trustDomain $anew) }}
{{- end }}
{{- if ne .CLUSTER_NAME $.Values.clusterName }}
{{- fail (printf "clusterName: cannot change from %q to %q, because the IDs of agents and the parents of entries contain it. %s" .CLUSTER_NAME $.Values.clusterName $anew) }}
{{- end }}
{{- end }}
# Argo CD renders without a look at the cluster. There the API server refuses to change this map, which is applied first.
# It outlives the release, as the server's data does.
apiVersion: v1
kind: ConfigMap
metadata:
  name: sigil-identity
  {{- include "sigil.namespaced" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-wave: '-1'
    {{- if include "sigil.endsLegacySidecars" . }}
    sigil/legacy-sidecars: ignore
    {{- end }}
immutable: true
data:
  TRUST_DOMAIN: {{ quote .Values.trustDomain }}
  CLUSTER_NAME: {{ quote .Values.clusterName }}
