# Debian's RabbitMQ as a cluster. Nothing here knows of the mesh. Members keep their data in a folder of the node.
apiVersion: v1
kind: ServiceAccount
metadata: { name: rabbit }
---
apiVersion: v1
kind: Service
metadata: { name: rabbit }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { service: rabbit }
  ports: [{ name: epmd, port: 4369 }, { name: members, port: 25672 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: rabbit }
spec:
  serviceName: rabbit
  replicas: 2
  selector: { matchLabels: { service: rabbit } }
  template:
    metadata: { labels: { service: rabbit, train: one } }
    spec:
      serviceAccountName: rabbit
      terminationGracePeriodSeconds: 20
      nodeSelector: { kubernetes.io/hostname: n2 }
      containers:
        - name: rabbit
          image: localhost/apps:1
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: HOME, value: /data }
            - { name: LANG, value: C.UTF-8 }
            - { name: PATH, value: '/usr/lib/rabbitmq/bin:/usr/bin:/bin' }
            - { name: RABBITMQ_USE_LONGNAME, value: 'true' }
            - { name: RABBITMQ_NODENAME, value: 'rabbit@$(POD).rabbit.queue.svc.cluster.local' }
            - { name: RABBITMQ_CONFIG_FILE, value: /data/rabbitmq.conf }
            - { name: RABBITMQ_MNESIA_BASE, value: /data/mnesia }
            - { name: RABBITMQ_LOGS, value: '-' }
            - { name: ERL_FLAGS, value: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none' }
            - { name: ERL_MAX_PORTS, value: '1024' }
          command: [sh, -c]
          args:
            - |
              (umask 077; echo cookie >/data/.erlang.cookie)
              cat >/data/rabbitmq.conf <<END
              loopback_users = none
              cluster_formation.peer_discovery_backend = classic_config
              cluster_formation.classic_config.nodes.1 = rabbit@rabbit-0.rabbit.queue.svc.cluster.local
              END
              until getent hosts $POD.rabbit.queue.svc.cluster.local | grep -qF "$(hostname -i) "; do sleep 1; done
              exec rabbitmq-server
          ports: [{ containerPort: 5672 }, { containerPort: 4369 }, { containerPort: 25672 }]
          readinessProbe: { tcpSocket: { port: 5672 }, periodSeconds: 1, timeoutSeconds: 20 }
          resources: { requests: { cpu: 300m } }
          volumeMounts: [{ name: data, mountPath: /data, subPathExpr: $(POD) }]
      volumes: [{ name: data, hostPath: { path: DATA_FOLDER, type: DirectoryOrCreate } }]
