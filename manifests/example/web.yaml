apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      serviceAccountName: web
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 101
        runAsGroup: 101
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: app
          image: node
          command: [node, /app/app.mjs]
          # Started is: a request has passed both sidecars.
          startupProbe:
            httpGet: { path: /, port: 8080 }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
          # A pod without requests gets no CPU while others on its node are busy.
          resources: &small
            requests: { cpu: 100m, memory: 32Mi }
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /app, readOnly: true }
        - name: envoy
          image: envoy
          command: [envoy]
          args:
            [-c, /app/envoy.yaml, --disable-hot-restart, --concurrency, '1', --log-level, warning]
          resources: *small
          securityContext: *restricted
          volumeMounts:
            - { name: config, mountPath: /app, readOnly: true }
            - { name: sigil, mountPath: /run/spire/agent-sockets, readOnly: true }
      volumes:
        - name: config
          configMap: { name: web }
        - name: sigil
          csi: { driver: csi.spiffe.io, readOnly: true }
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports:
    - { name: http, port: 8080 }
