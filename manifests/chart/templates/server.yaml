{{- $server := .Values.server }}
{{- $hasVault := eq (include "sigil.keyManager" .) "hashicorp_vault" }}
{{- $needsPodName := or $server.persistence.secret (($server.keyManager).identifier | default "" | contains "${POD_NAME}") }}
{{- $kind := include "sigil.serverKind" . }}
{{- /* The restore steps in docs/helm.md tell the maintenance pod from the server's pod by this label. */}}
{{- $podLabels := dict }}
{{- if $server.maintenance }}{{ $podLabels = dict "app.kubernetes.io/component" "maintenance" }}{{ end }}
{{- if $server.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
  {{- with $server.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- if ne $server.service.type "ClusterIP" }}
  type: {{ $server.service.type }}
  externalTrafficPolicy: {{ $server.service.externalTrafficPolicy }}
  {{- end }}
  selector: { app.kubernetes.io/name: sigil-server }
  ports:
    - { name: grpc, port: 8081, targetPort: grpc }
    {{- if $server.spireAgents }}
    - { name: spire, port: 443, targetPort: grpc }
    {{- end }}
    {{- if .Values.hardened.enabled }}
    - { name: fleet, port: 8083, targetPort: fleet }
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  # With one server a drain may move it: agents and sidecars keep working meanwhile.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-server }
---
apiVersion: apps/v1
kind: {{ $kind }}
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  {{- if eq $kind "Deployment" }}
  # The old server serves until the new one runs and asks for the state. Helm 3 waits only for a pod that must be available.
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- else }}
  serviceName: sigil-server
  {{- end }}
  {{- if .Values.ha.enabled }}
  replicas: {{ .Values.ha.replicas | default 2 }}
  podManagementPolicy: Parallel
  {{- else }}
  # SQLite belongs to one server.
  replicas: 1
  {{- end }}
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-server }
  template:
    metadata:
      {{- include "sigil.podMetadata" (list . (merge (dict "podLabels" $podLabels) $server) "sigil-server" (dict "kubectl.kubernetes.io/default-container" "sigil-server" "checksum/config" (include "sigil.checksum" (list . "server")))) | nindent 6 }}
    spec:
      serviceAccountName: sigil-server
      {{- include "sigil.pod" (list . $server) | nindent 6 }}
      {{- if and .Values.ha.enabled (not $server.topologySpreadConstraints) }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: sigil-server }
      {{- end }}
      containers:
        - name: sigil-server
          {{- include "sigil.container" (list . $server) | nindent 10 }}
          {{- if $server.maintenance }}
          command: [sh, -c, 'trap "exit 0" TERM; sleep infinity & wait']
          {{- else }}
          command: [sigil-server]
          args: [run, -config, /etc/sigil/server.conf, -expandEnv{{ with .Values.logLevel }}, -logLevel={{ . }}{{ end }}]
          {{- end }}
          envFrom:
            - configMapRef: { name: sigil-settings }
          {{- if or .Values.postgres.secret $server.extraEnv $needsPodName }}
          env:
            {{- if $needsPodName }}
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            {{- end }}
            {{- if $server.persistence.secret }}
            - name: POD_UID
              valueFrom:
                fieldRef: { fieldPath: metadata.uid }
            {{- end }}
            {{- with .Values.postgres.secret }}
            - name: DATABASE
              valueFrom:
                secretKeyRef: { name: {{ quote . }}, key: {{ quote $.Values.postgres.key }} }
            {{- end }}
            {{- with $server.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- end }}
          ports:
            - { name: grpc, containerPort: 8081 }
            - { name: health, containerPort: 8080 }
            {{- if (.Values.oidcDiscovery).issuer }}
            - { name: oidc, containerPort: 8444 }
            {{- end }}
            {{- if .Values.hardened.enabled }}
            - { name: fleet, containerPort: 8083 }
            {{- end }}
            {{- if .Values.metrics.enabled }}
            - { name: metrics, containerPort: 9988 }
            {{- end }}
          {{- if not $server.maintenance }}
          # A server that waits for its database or for a restore keeps running, and says why.
          startupProbe:
            httpGet: { path: /live, port: health }
            periodSeconds: 1
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /live, port: health }
            periodSeconds: 30
            failureThreshold: 4
          readinessProbe:
            httpGet: { path: /serving, port: health }
            periodSeconds: 5
          {{- end }}
          volumeMounts:
            - { name: config, mountPath: /etc/sigil, readOnly: true }
            - { name: data, mountPath: /var/lib/sigil }
            # Holds the socket of `sigil-server entry` and the other commands.
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.hardened.enabled }}
            - { name: pepper, mountPath: /run/sigil/pepper, readOnly: true }
            {{- end }}
            {{- if include "sigil.hasWorkloads" . }}
            - { name: workloads, mountPath: /run/sigil/workloads, readOnly: true }
            {{- end }}
            {{- if $server.upstreamSpire.address }}
            - { name: upstream, mountPath: /run/sigil/upstream, readOnly: true }
            {{- end }}
            {{- if $hasVault }}
            - { name: vault-login, mountPath: /run/sigil/vault, readOnly: true }
            {{- end }}
            {{- range $name, $_ := .Values.clusters }}
            - { name: cluster-{{ $name }}, mountPath: /run/sigil/clusters/{{ $name }}, readOnly: true }
            {{- end }}
            {{- with $server.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
            {{- if .Values.console.enabled }}
            - { name: console, mountPath: /run/sigil/console }
        {{- include "sigil.console" . | nindent 8 }}
            {{- end }}
      volumes:
        - name: config
          configMap: { name: sigil-server }
        - name: tmp
          emptyDir: {}
        {{- if not $server.persistence.enabled }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- if .Values.hardened.enabled }}
        - name: pepper
          secret: { secretName: {{ quote .Values.hardened.pepperSecret }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- if include "sigil.hasWorkloads" . }}
        - name: workloads
          configMap: { name: sigil-workloads }
        {{- end }}
        {{- if $server.upstreamSpire.address }}
        # Not by the CSI driver, which goes with SPIRE: the pod could not end.
        - name: upstream
          hostPath: { path: /run/spire/agent-sockets, type: Directory }
        {{- end }}
        {{- if $hasVault }}
        # A token of its own, which Vault cannot use at the API server.
        - name: vault-login
          projected:
            sources:
              - serviceAccountToken: { path: token, audience: {{ $server.keyManager.vault.audience | default "vault" | quote }} }
              {{- with $server.keyManager.vault.caSecret }}
              - secret: { name: {{ quote . }}, items: [{ key: ca.crt, path: ca.crt }] }
              {{- end }}
        {{- end }}
        {{- range $name, $cluster := .Values.clusters }}
        - name: cluster-{{ $name }}
          secret: { secretName: {{ quote $cluster.kubeconfigSecret }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- if .Values.console.enabled }}
        - { name: console, emptyDir: {} }
        - { name: no-token, emptyDir: {} }
        {{- with .Values.console.oidc.secret }}
        - name: console-oidc
          secret: { secretName: {{ quote . }}, items: [{ key: client_secret, path: client_secret }], defaultMode: 288 } # 0440
        {{- end }}
        {{- end }}
        {{- with $server.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if $server.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: {{ $server.persistence.size }} }
        {{- if kindIs "string" $server.persistence.storageClass }}
        storageClassName: {{ eq $server.persistence.storageClass "-" | ternary "" $server.persistence.storageClass | quote }}
        {{- end }}
  {{- end }}
{{- end }}
