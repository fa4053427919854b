# nginx as an outside API, which answers with the token that it gets, and a pod that calls it.
apiVersion: v1
kind: Service
metadata: { name: vendor, namespace: outside }
spec: { selector: { app: vendor }, ports: [{ port: 443 }] }
---
apiVersion: v1
kind: Pod
metadata: { name: vendor, namespace: outside, labels: { app: vendor } }
spec:
  serviceAccountName: web
  terminationGracePeriodSeconds: 1
  volumes: [{ name: tls, secret: { secretName: vendor } }]
  containers:
    - name: app
      image: localhost/apps:1
      volumeMounts: [{ name: tls, mountPath: /tls }]
      command: [bash, -ec]
      args:
        - |
          echo 'daemon off; events {} http { server { listen 443 ssl; ssl_certificate /tls/tls.crt; ssl_certificate_key /tls/tls.key;
            return 200 $http_authorization; } }' >/tmp/nginx.conf
          exec nginx -c /tmp/nginx.conf
---
apiVersion: v1
kind: Pod
metadata:
  name: customer
  namespace: permissive
  annotations: { sigil/apis: 'billing=9001,mail=9002' }
spec:
  serviceAccountName: client
  terminationGracePeriodSeconds: 1
  containers: [{ name: app, image: localhost/apps:1, command: [sleep, inf] }]
