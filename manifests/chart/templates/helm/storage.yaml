{{- /* Refuses a change after which the server would not find its state. Without a cluster, the server's own check remains. */}}
{{- if .Values.server.enabled }}
{{- $namespace := .Release.Namespace }}{{ $server := .Values.server }}{{ $wanted := $server.persistence }}
{{- $set := lookup "apps/v1" "StatefulSet" $namespace "sigil-server" }}
{{- $config := dig "data" "server.conf" "" (lookup "v1" "ConfigMap" $namespace "sigil-server") }}
{{- $deployment := lookup "apps/v1" "Deployment" $namespace "sigil-server" }}
{{- /* The steps of 0.5 that leave the Secret delete sigil-state, and do not know the primary. */}}
{{- $isInMirror := include "sigil.holdsState" (list . "sigil-state") }}
{{- $isInPrimary := include "sigil.holdsState" (list . "sigil-state-primary") }}
{{- $isFilled := or $isInMirror (and $isInPrimary (lookup "v1" "Secret" $namespace "sigil-state")) | empty | not }}
{{- $isPostgres := not (empty .Values.postgres.secret) }}

{{- /* After an uninstall, only the volume and the Secret are left to tell. */}}
{{- $wasPostgres := and $isPostgres (not $isFilled) }}{{ $hadSecret := $isFilled }}
{{- if $config }}
{{- $wasPostgres = eq (dig "data" "DATABASE_TYPE" "" (lookup "v1" "ConfigMap" $namespace "sigil-settings")) "postgres" }}
{{- $hadSecret = contains "state_secret {" $config }}
{{- end }}
{{- $hadVolume := dig "spec" "volumeClaimTemplates" list $set }}
{{- if not (or $set $deployment) }}
{{- $hadVolume = lookup "v1" "PersistentVolumeClaim" $namespace "data-sigil-server-0" }}
{{- end }}

{{- $problem := "" }}
{{- $hasUpstream := or $server.upstreamSpire.address ($server.upstreamCertManager).issuer $server.extraPlugins }}
{{- if or $wanted.acceptLoss $server.maintenance (not (or $wanted.enabled $wanted.secret $hadSecret)) }}
{{- else if and $wanted.resumeFromSecret $wanted.secret (or $isInMirror $isInPrimary) }}
{{- else if not (or $hadVolume $hadSecret $wasPostgres) }}
{{- if and $set (not $hasUpstream) }}
{{- $problem = "server.persistence: the server's state ends with its present pod. Back it up, make this change with server.maintenance=true, and restore" }}
{{- end }}
{{- else if and $isPostgres (not $wasPostgres) }}
{{- $problem = "postgres.secret: the new database lacks the root, entries, bans and blocks. Back them up, make this change with server.maintenance=true, and restore" }}
{{- else if and $wasPostgres (not $isPostgres) }}
{{- $problem = "postgres.secret: the root, entries, bans and blocks cannot move out of PostgreSQL. Keep this value" }}
{{- else if and $hadSecret (not $wanted.secret) (not (and $wanted.enabled $hadVolume $config)) }}
{{- $problem = "server.persistence.secret: the server's state is in the Secret sigil-state. Keep this value true, or first run the server with both it and server.persistence.enabled" }}
{{- else if and $wanted.secret $isFilled (not $hadSecret) }}
{{- $problem = "server.persistence.secret: the Secret sigil-state is left from an earlier time, and may hold the only copy of that state. To continue with it, set server.persistence.resumeFromSecret=true. To continue with the volume, follow \"A Secret from an earlier time\"" }}
{{- else if and $hadVolume (not $wanted.enabled) }}
{{- $isRolledOut := eq (dig "status" "currentRevision" "" $set) (dig "status" "updateRevision" "" $set) }}
{{- if not (and $hadSecret $isFilled $isRolledOut) }}
{{- $problem = "server.persistence.enabled: the server's state is only on its volume. First run the server with both this value and server.persistence.secret, until it is ready" }}
{{- end }}
{{- end }}
{{- with $problem }}
{{- fail (print . "; see docs/storage.md. To start again with a new root instead, set server.persistence.acceptLoss=true") }}
{{- end }}

{{- /* A template cannot see whether the upgrade is forced. If it is, only a running server can fill the Secret again. */}}
{{- if and .Release.IsUpgrade $deployment $isInMirror (not $isInPrimary) }}
{{- if not (or $wanted.acceptLoss (include "sigil.isServerRunning" .)) }}
{{- fail "server.persistence.secret: no server runs, and the Secret sigil-state holds the only copy of the state, which a forced upgrade would erase. First copy it to sigil-state-primary, as \"Upgrade while no server runs\" in docs/upgrading.md shows" }}
{{- end }}
{{- end }}

{{- /* Kubernetes would refuse these too, but after the agents were changed. */}}
{{- with and (eq (include "sigil.serverKind" .) "StatefulSet") $set }}
{{- $rule := printf "cannot change in place. First: kubectl -n %s delete statefulset sigil-server --cascade=foreground" $namespace }}
{{- if or (ne (eq .spec.podManagementPolicy "Parallel") $.Values.ha.enabled) (eq (empty .spec.volumeClaimTemplates) $wanted.enabled) }}
{{- $loss := ". Without its volume, the server loses its keys; to keep them, set server.persistence.secret first, see docs/storage.md" }}
{{- fail (print "ha.enabled, server.persistence.enabled: " $rule (or $wanted.enabled (not $hadVolume) | ternary "" $loss)) }}
{{- end }}
{{- range .spec.volumeClaimTemplates }}
{{- $size := .spec.resources.requests.storage }}
{{- /* Kubernetes stores 1024Mi as 1Gi, so only sizes of one unit are compared. */}}
{{- $isResized := and (ne $size $wanted.size) (eq (trimAll "0123456789" $size) (trimAll "0123456789" $wanted.size)) }}
{{- $class := eq (toString $wanted.storageClass) "-" | ternary "" $wanted.storageClass }}
{{- if or $isResized (ne (toJson .spec.storageClassName) (toJson $class)) }}
{{- fail (print "server.persistence.size, server.persistence.storageClass: count for new volumes only, and " $rule) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
