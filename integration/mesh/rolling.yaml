# nginx, and etcd as a gRPC server, on HTTP ports. Both keep serving for a moment when their pod terminates.
apiVersion: v1
kind: Service
metadata: { name: rolling }
spec:
  selector: { app: rolling }
  ports: [{ name: http, port: 8080 }, { name: grpc, port: 9000 }]
---
apiVersion: v1
kind: Service
metadata: { name: rolling-pooled, annotations: { sigil/pooled-http-ports: 'http,grpc' } }
spec:
  selector: { app: rolling }
  ports: [{ name: http, port: 8080 }, { name: grpc, port: 9000 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: rolling }
spec:
  selector: { matchLabels: { app: rolling } }
  template:
    metadata:
      labels: { app: rolling, sigil/mesh: strict }
      annotations: { sigil/http-ports: '8080,9000' }
    spec:
      serviceAccountName: newcomer
      containers:
        - name: nginx
          image: localhost/apps:1
          command: [bash, -ec]
          args:
            - |
              cat >/tmp/nginx.conf <<'END'
              daemon off; events {}
              http { access_log off; server {
                listen 8080;
                location / { return 200 $hostname; }
                location /caller { return 200 $http_sigilcaller; }
              } }
              END
              exec nginx -c /tmp/nginx.conf
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 20 }
          lifecycle: { preStop: { sleep: { seconds: 10 } } }
        - name: etcd
          image: localhost/apps:1
          workingDir: /tmp
          command: [bash, -ec]
          args:
            - exec etcd --initial-cluster-token $HOSTNAME --listen-client-urls http://0.0.0.0:9000 --advertise-client-urls http://127.0.0.1:9000
          readinessProbe:
            { httpGet: { port: 9000, path: /health }, periodSeconds: 1, timeoutSeconds: 20 }
          lifecycle: { preStop: { sleep: { seconds: 10 } } }
