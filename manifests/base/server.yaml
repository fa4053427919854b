# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sigil-server
spec:
  # With one server a drain may move it: agents and sidecars keep working meanwhile.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-server }
---
apiVersion: v1
kind: Service
metadata:
  name: sigil-server
spec:
  selector: { app.kubernetes.io/name: sigil-server }
  ports:
    - { name: grpc, port: 8081, targetPort: grpc }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sigil-server
spec:
  serviceName: sigil-server
  # SQLite belongs to one server.
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: sigil-server }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: sigil-server
      annotations:
        kubectl.kubernetes.io/default-container: sigil-server
    spec:
      serviceAccountName: sigil-server
      nodeSelector:
        kubernetes.io/os: linux
      priorityClassName: system-cluster-critical
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: sigil-server
          image: sigil-server
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 192Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          command: [sigil-server]
          args: [run, -config, /etc/sigil/server.conf, -expandEnv]
          envFrom:
            - configMapRef: { name: sigil-settings }
          ports:
            - { name: grpc, containerPort: 8081 }
            - { name: health, containerPort: 8080 }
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
          volumeMounts:
            - { name: config, mountPath: /etc/sigil, readOnly: true }
            - { name: data, mountPath: /var/lib/sigil }
            # Holds the socket of `sigil-server entry` and the other commands.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: sigil-server }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
