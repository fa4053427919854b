{{- $driver := .Values.csiDriver }}
{{- if $driver.enabled }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.spiffe.io
  {{- include "sigil.labels" . | nindent 2 }}
    # OpenShift admits the volume in namespaces up to this level.
    security.openshift.io/csi-ephemeral-volume-profile: restricted
spec:
  volumeLifecycleModes: [Ephemeral]
  attachRequired: false
  podInfoOnMount: true
  fsGroupPolicy: None
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: spiffe-csi-driver
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: spiffe-csi-driver }
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 10% }
  template:
    metadata:
      {{- include "sigil.podMetadata" (list . $driver "spiffe-csi-driver" (dict "kubectl.kubernetes.io/default-container" "spiffe-csi-driver")) | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      {{- if .Values.openshift }}
      serviceAccountName: spiffe-csi-driver
      {{- end }}
      {{- include "sigil.pod" (list . $driver "node") | nindent 6 }}
      {{- if include "sigil.hasCni" . }}
      # Pods of the mesh wait for the driver's volume. So on a new node none of them overtakes the plugin.
      initContainers:
        - name: sigil-cni
          {{- include "sigil.container" (list . (merge (dict "image" .Values.agent.image) .Values.mesh.cni)) | nindent 10 }}
          restartPolicy: Always
          command: [sigil-cni-install, /cni/bin, /cni/conf, /node/bin/sh, /dev/shm/sigil-cni]
          startupProbe:
            exec: { command: [test, -e, /dev/shm/sigil-cni] }
            periodSeconds: 1
            timeoutSeconds: 10
            failureThreshold: 300
          volumeMounts:
            - { name: cni-bin, mountPath: /cni/bin }
            - { name: cni-conf, mountPath: /cni/conf }
            - { name: node-bin, mountPath: /node/bin, readOnly: true }
            - { name: node-netns, mountPath: /node/var/run/netns, readOnly: true }
            {{- if include "sigil.guessesCniFolder" . }}
            - { name: node-containerd, mountPath: /node/etc/containerd, readOnly: true }
            - { name: node-usr, mountPath: /node/usr, readOnly: true }
            {{- end }}
      {{- end }}
      containers:
        - name: spiffe-csi-driver
          {{- include "sigil.container" (list . $driver) | nindent 10 }}
          args:
            [-workload-api-socket-dir, /run/spire/agent-sockets, -csi-socket-path, /csi/csi.sock]
          env:
            - name: MY_NODE_NAME
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
          volumeMounts:
            - { name: sockets, mountPath: /run/spire/agent-sockets }
            - { name: plugin, mountPath: /csi }
            - { name: pods, mountPath: {{ .Values.kubeletDir }}/pods, mountPropagation: Bidirectional }
        - name: registrar
          {{- include "sigil.container" (list . $driver.registrar) | nindent 10 }}
          args:
            - -csi-address=/csi/csi.sock
            - -kubelet-registration-path={{ .Values.kubeletDir }}/plugins/csi.spiffe.io/csi.sock
          volumeMounts:
            - { name: plugin, mountPath: /csi }
            - { name: registration, mountPath: /registration }
      volumes:
        {{- if include "sigil.hasCni" . }}{{ include "sigil.cniFolders" . | nindent 8 }}{{ end }}
        # Of the node, as the agent's: it outlives both pods.
        - name: sockets
          hostPath: { path: /run/spire/agent-sockets, type: DirectoryOrCreate }
        - name: plugin
          hostPath: { path: {{ .Values.kubeletDir }}/plugins/csi.spiffe.io, type: DirectoryOrCreate }
        - name: registration
          hostPath: { path: {{ .Values.kubeletDir }}/plugins_registry, type: DirectoryOrCreate }
        - name: pods
          hostPath: { path: {{ .Values.kubeletDir }}/pods, type: Directory }
{{- end }}
