{{/* Not empty when this cluster has a mesh. Its table comes from the registration of a server of Sigil. */}}
{{- define "sigil.hasMesh" }}
{{- with .Values }}{{ if and .mesh.enabled .registration.enabled (or .server.enabled .server.remoteAccess) }}true{{ end }}{{ end }}
{{- end }}

{{/* With --reuse-values from 0.4, the value is absent. */}}
{{- define "sigil.hasQueries" }}
{{- if dig "queries" true .Values.mesh }}true{{ end }}
{{- end }}

{{- define "sigil.hasWorkloads" }}
{{- if and (include "sigil.hasMesh" .) .Values.server.enabled .Values.mesh.workloads }}true{{ end }}
{{- end }}

{{/*
Not empty if the server ignores sidecars of 0.2. With `auto`, that is so in a new installation. Its upgrades keep it, and so does a
reinstallation, by an annotation of sigil-identity. Without access to the cluster, `lookup` finds not even kube-system, and an upgrade would look like a new installation.
*/}}
{{- define "sigil.endsLegacySidecars" }}
{{- $choice := .Values.mesh.legacySidecars | default "auto" }}
{{- if eq $choice "ignore" }}true
{{- else if and (eq $choice "auto") (lookup "v1" "Namespace" "" "kube-system") }}
{{- $identity := lookup "v1" "ConfigMap" .Release.Namespace "sigil-identity" }}
{{- $wasIgnoring := eq (dig "metadata" "annotations" "sigil/legacy-sidecars" "" $identity) "ignore" }}
{{- $isNew := and .Release.IsInstall (not .Values.mesh.webhook.imageTag) (or (not $identity) $wasIgnoring) }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace "sigil-server" | dig "data" "server.conf" "" }}
{{- if or $isNew (contains "legacy_sidecars = false" $installed) }}true{{ end }}
{{- end }}
{{- end }}

{{/* The installer of the CNI plugin runs in the pod of the socket driver. */}}
{{- define "sigil.hasCni" }}
{{- if and (include "sigil.hasMesh" .) .Values.mesh.cni.enabled .Values.csiDriver.enabled (not .Values.openshift) }}true{{ end }}
{{- end }}

{{/* Where the folder of plugins is only the usual one, the installer compares it with containerd's configuration. */}}
{{- define "sigil.guessesCniFolder" }}
{{- if not (or .Values.mesh.cni.binDir (regexMatch "-gke|[+]k3s|[+]rke2|[+]k0s" .Capabilities.KubeVersion.GitVersion)) }}true{{ end }}
{{- end }}

{{- define "sigil.cniFolders" }}
{{- $version := .Capabilities.KubeVersion.GitVersion }}
{{- $folders := list "/opt/cni/bin" "/etc/cni/net.d" }}
{{- if contains "-gke" $version }}{{ $folders = list "/home/kubernetes/bin" "/etc/cni/net.d" }}{{ end }}
{{- if contains "+k3s" $version }}{{ $folders = list "/var/lib/rancher/k3s/data/cni" "/var/lib/rancher/k3s/agent/etc/cni/net.d" }}{{ end -}}
- name: cni-bin
  hostPath: { path: {{ .Values.mesh.cni.binDir | default (first $folders) }}, type: DirectoryOrCreate }
- name: node-bin
  hostPath: { path: /bin }
- name: cni-conf
  hostPath: { path: {{ .Values.mesh.cni.confDir | default (last $folders) }}, type: DirectoryOrCreate }
- name: node-netns
  hostPath: { path: /var/run/netns, type: DirectoryOrCreate }
{{- if include "sigil.guessesCniFolder" . }}
- name: node-containerd
  hostPath: { path: /etc/containerd, type: DirectoryOrCreate }
- name: node-usr
  hostPath: { path: /usr }
{{- end }}
{{- end }}
