{{- $agent := .Values.agent }}
{{- $relabels := or .Values.selinux .Values.openshift }}
{{- /* The agent refuses to replace a link, so a name that extraConfig gives to the socket itself gets none. */}}
{{- $aliases := $agent.socketAliases | default list }}
{{- range $aliases }}
{{- if contains (printf "/agent-sockets/%s\"" .) ($agent.extraConfig | default "") }}{{ $aliases = without $aliases . }}{{ end }}
{{- end }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: sigil-agent
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-agent }
  updateStrategy:
    type: RollingUpdate
    # Socket and agent ID are the node's: the old agent goes before the new one comes.
    rollingUpdate: { maxUnavailable: {{ $agent.maxUnavailable }}, maxSurge: 0 }
  template:
    metadata:
      {{- include "sigil.podMetadata" (list . $agent "sigil-agent" (dict "kubectl.kubernetes.io/default-container" "sigil-agent" "checksum/config" (include "sigil.checksum" (list . "agent")))) | nindent 6 }}
    spec:
      serviceAccountName: sigil-agent
      # Without it every caller shows PID 0 and is refused.
      hostPID: true
      {{- if $agent.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      terminationGracePeriodSeconds: 10
      {{- include "sigil.pod" (list . $agent "node") | nindent 6 }}
      {{- if or $aliases $relabels }}
      initContainers:
      {{- end }}
      {{- if $relabels }}
        # The socket inherits the folder's label. On a node without SELinux chcon fails, and the agent starts all the same.
        - name: socket-label
          {{- include "sigil.container" (list . $agent) | nindent 10 }}
          command: [sh, -c, 'chcon -R -t container_file_t /sockets || true']
          volumeMounts:
            - { name: sockets, mountPath: /sockets }
      {{- end }}
      {{- if $aliases }}
        - name: socket-aliases
          {{- include "sigil.container" (list . $agent) | nindent 10 }}
          command: [sh, -ec, 'for name; do ln -sfn spire-agent.sock "/sockets/$name"; done', sh]
          args: {{ without $aliases "spire-agent.sock" | toJson }}
          volumeMounts:
            - { name: sockets, mountPath: /sockets }
      {{- end }}
      containers:
        - name: sigil-agent
          {{- include "sigil.container" (list . $agent) | nindent 10 }}
          command: [sigil-agent]
          args: [run, -config, /etc/sigil/agent.conf, -expandEnv{{ with .Values.logLevel }}, -logLevel={{ . }}{{ end }}]
          envFrom:
            - configMapRef: { name: sigil-settings }
          env:
            - name: MY_NODE_NAME
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
            - name: MY_NODE_IP
              valueFrom:
                fieldRef: { fieldPath: status.hostIP }
            # For the commands, as in `kubectl exec … -- sigil-agent healthcheck`.
            - { name: SPIRE_AGENT_PUBLIC_SOCKET, value: /run/spire/agent-sockets/spire-agent.sock }
            {{- with $agent.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: health, containerPort: 9982 }
            {{- if .Values.metrics.enabled }}
            - { name: metrics, containerPort: 9988 }
            {{- end }}
          startupProbe:
            httpGet: { path: /live, port: health }
            periodSeconds: 1
            failureThreshold: 60
          # Live does not depend on the server: a restart would help nobody.
          livenessProbe:
            httpGet: { path: /live, port: health }
            periodSeconds: 30
            failureThreshold: 4
          readinessProbe:
            httpGet: { path: /ready, port: health }
            periodSeconds: 5
          volumeMounts:
            - { name: config, mountPath: /etc/sigil, readOnly: true }
            - { name: bundle, mountPath: /run/sigil/bundle, readOnly: true }
            - { name: token, mountPath: /var/run/secrets/tokens, readOnly: true }
            - { name: data, mountPath: /run/sigil/data }
            - { name: sockets, mountPath: /run/spire/agent-sockets }
            - { name: pods-api, mountPath: /var/lib/kubelet/pods-api, readOnly: true }
            - { name: kubelet-certificate, mountPath: /run/sigil/kubelet, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- with $agent.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        # Most kubelets have a certificate that they signed themselves: the agent knows it by this copy. The kubelet's keys lie beside
        # it, which only root may read, so this user gets the folder and the agent does not.
        - name: kubelet-certificate
          {{- include "sigil.container" (list . (merge (pick $agent "image") $agent.kubeletCertificate)) | nindent 10 }}
          command: [sh, -c]
          args:
            - |
              trap 'exit 0' TERM
              cd /run/sigil/kubelet
              while true; do
                if [ -r /pki/kubelet.crt ] && [ "$(cat /pki/kubelet.crt)" != "$(cat kubelet.crt 2>/dev/null)" ]; then
                  cp /pki/kubelet.crt new && mv new kubelet.crt
                fi
                sleep 5 & wait
              done
          volumeMounts:
            - { name: kubelet-pki, mountPath: /pki, readOnly: true }
            - { name: kubelet-certificate, mountPath: /run/sigil/kubelet }
      volumes:
        - name: config
          configMap: { name: sigil-agent }
        # A directory, never subPath: the bundle changes.
        - name: bundle
          configMap: { name: sigil-bundle }
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  { path: spire-agent, audience: spire-server, expirationSeconds: 3600 }
        - name: data
          emptyDir: { medium: Memory, sizeLimit: 16Mi }
        - name: tmp
          emptyDir: {}
        - name: kubelet-pki
          hostPath: { path: {{ .Values.kubeletDir }}/pki, type: DirectoryOrCreate }
        - name: kubelet-certificate
          emptyDir: { sizeLimit: 1Mi }
        # Workloads get this directory, not the socket in it, which is another one after a restart.
        - name: sockets
          hostPath: { path: /run/spire/agent-sockets, type: DirectoryOrCreate }
        # Kubernetes 1.37: tells of every new container at once. Empty on older nodes, and then not used.
        - name: pods-api
          hostPath: { path: {{ .Values.kubeletDir }}/pods-api, type: DirectoryOrCreate }
        {{- with $agent.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
