# Unmodified programs with ordinary settings. applications.test.ts applies this in each of its namespaces, and replaces
# NAMESPACE. Each workload has a service account with the same name.
apiVersion: v1
kind: Service
metadata: { name: member }
spec: { clusterIP: None, selector: { app: member } }
---
# Three members each of Redis with Sentinel, Redis Cluster, etcd and NATS.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: member }
spec:
  serviceName: member
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: member } }
  template:
    metadata: { labels: { app: member } }
    spec:
      serviceAccountName: member
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints:
        - {
            maxSkew: 1,
            topologyKey: kubernetes.io/hostname,
            whenUnsatisfiable: ScheduleAnyway,
            labelSelector: { matchLabels: { app: member } },
          }
      containers:
        - name: app
          image: localhost/apps:1
          workingDir: /tmp
          command: [bash, -ec]
          args:
            - |
              for n in 0 1 2; do until at[n]=$(getent hosts member-$n.member | grep -o '^[^ ]*'); do sleep 1; done; done
              own=${at[${HOSTNAME#member-}]}
              if [ $own != ${at[0]} ]; then replica="--replicaof ${at[0]} 6379"; fi
              redis-server --protected-mode no --save '' --repl-diskless-sync-delay 0 $replica &
              printf 'sentinel monitor main %s 6379 2\nsentinel failover-timeout main 20000\n' ${at[0]} >sentinel.conf
              redis-server sentinel.conf --sentinel &
              redis-server --protected-mode no --save '' --port 7000 --cluster-enabled yes --dbfilename ring.rdb &
              nats-server --cluster nats://0.0.0.0:6222 --cluster_name main --routes nats://${at[0]}:6222 &
              exec etcd --name $own --heartbeat-interval 500 --election-timeout 5000 \
                --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://$own:2380 \
                --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$own:2379 \
                --initial-cluster ${at[0]}=http://${at[0]}:2380,${at[1]}=http://${at[1]}:2380,${at[2]}=http://${at[2]}:2380
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: db, labels: { app: db } }
spec:
  serviceAccountName: db
  nodeName: n2
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: localhost/apps:1
      readinessProbe:
        { tcpSocket: { port: 5432 }, periodSeconds: 3, timeoutSeconds: 20, failureThreshold: 200 }
      command: [setpriv, --reuid, postgres, --regid, postgres, --clear-groups, bash, -ec]
      args:
        - |
          export PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/tmp/data
          initdb --no-sync
          echo "create role app login superuser password 'pw'" | postgres --single postgres
          printf '%s\n' 'host all postgres samehost trust' 'host all,replication app all scram-sha-256' >$PGDATA/pg_hba.conf
          exec postgres -F -h '*' -k /tmp
---
apiVersion: v1
kind: Pod
metadata: { name: replica, labels: { app: replica } }
spec:
  serviceAccountName: replica
  nodeName: n1
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: localhost/apps:1
      command: [setpriv, --reuid, postgres, --regid, postgres, --clear-groups, bash, -ec]
      args:
        - |
          export PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/tmp/data PGPASSWORD=pw
          until pg_basebackup -h db -U app -D $PGDATA --write-recovery-conf --checkpoint fast --no-sync; do sleep 1; done
          exec postgres -F -h '*' -k /tmp
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  serviceAccountName: web
  nodeName: n2
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: localhost/apps:1
      ports: [{ name: metrics, containerPort: 8080 }]
      # It accepts only its own address and port in the Host header, as applications with a list of allowed hosts do.
      readinessProbe:
        {
          httpGet: { port: 8080, path: /health },
          periodSeconds: 3,
          timeoutSeconds: 20,
          failureThreshold: 200,
        }
      command: [bash, -ec]
      args:
        - |
          cat >/tmp/nginx.conf <<'END'
          daemon off; events {}
          http { server {
            listen 8080;
            location / { return 200 "$remote_addr $args"; }
            location /metrics { return 200 "scraped{by=\"$remote_addr\"} 1\n"; }
            location /health { if ($http_host != $server_addr:8080) { return 400; } return 200; }
          } }
          END
          exec nginx -c /tmp/nginx.conf
---
# nginx as an ingress controller that calls pod addresses, and Prometheus, which finds its targets in Kubernetes.
apiVersion: v1
kind: Pod
metadata: { name: edge, labels: { app: edge } }
spec:
  serviceAccountName: edge
  nodeName: n1
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: localhost/apps:1
      workingDir: /tmp
      command: [bash, -ec]
      args:
        - |
          echo 'daemon off; events {} http { server { listen 8080; location / { proxy_pass http://$http_x_pod:8080; } } }' >nginx.conf
          nginx -c /tmp/nginx.conf &
          cat >prometheus.yml <<'END'
          scrape_configs:
            - job_name: pods
              scrape_interval: 3s
              kubernetes_sd_configs: [{ role: pod, namespaces: { names: [NAMESPACE] } }]
              relabel_configs: [{ action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics }]
            - job_name: sidecars
              scrape_interval: 3s
              kubernetes_sd_configs: [{ role: pod, namespaces: { names: [NAMESPACE] }, selectors: [{ role: pod, label: app=rolling }] }]
              relabel_configs:
                - { action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: sigil-status }
                - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
                - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
          END
          exec prometheus
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: edge }
rules: [{ apiGroups: [''], resources: [pods], verbs: [list, watch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: edge }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: edge }
subjects: [{ kind: ServiceAccount, name: edge, namespace: NAMESPACE }]
---
apiVersion: v1
kind: Service
metadata: { name: hook }
spec: { selector: { app: hook }, ports: [{ port: 443, targetPort: 9443 }] }
---
# An admission webhook, which the API server calls without a sidecar.
apiVersion: v1
kind: Pod
metadata: { name: hook, labels: { app: hook }, annotations: { sigil/permissive-ports: '9443' } }
spec:
  serviceAccountName: hook
  terminationGracePeriodSeconds: 1
  volumes: [{ name: tls, secret: { secretName: hook } }]
  containers:
    - name: app
      image: localhost/apps:1
      volumeMounts: [{ name: tls, mountPath: /tls }]
      readinessProbe:
        {
          httpGet: { port: 9443, scheme: HTTPS },
          periodSeconds: 3,
          timeoutSeconds: 20,
          failureThreshold: 200,
        }
      command: [python3, -uc]
      args:
        - |
          import http.server, json, ssl
          class Hook(http.server.BaseHTTPRequestHandler):
              def do_GET(self):
                  self.send_response(200); self.end_headers()
              def do_POST(self):
                  review = json.loads(self.rfile.read(int(self.headers['content-length'])))
                  review['response'] = {'uid': review.pop('request')['uid'], 'allowed': True, 'warnings': ['reviewed']}
                  self.send_response(200); self.send_header('content-type', 'application/json'); self.end_headers()
                  self.wfile.write(json.dumps(review).encode())
          server = http.server.ThreadingHTTPServer(('', 9443), Hook)
          tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER); tls.load_cert_chain('/tls/tls.crt', '/tls/tls.key')
          server.socket = tls.wrap_socket(server.socket, server_side=True); server.serve_forever()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: hook-NAMESPACE }
webhooks:
  - name: hook.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: NAMESPACE } }
    rules: [{ apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [podtemplates] }]
    clientConfig: { service: { namespace: NAMESPACE, name: hook }, caBundle: CA_BUNDLE }
---
apiVersion: v1
kind: Pod
metadata: { name: client, labels: { app: client } }
spec:
  serviceAccountName: client
  nodeName: n1
  terminationGracePeriodSeconds: 1
  containers: [{ name: app, image: localhost/apps:1, command: [sleep, inf] }]
