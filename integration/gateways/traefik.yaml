# Traefik as docs/ingress.md finds it: an ingress controller that knows nothing of Sigil.
apiVersion: v1
kind: Namespace
metadata: { name: ingress }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik, namespace: ingress }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik }
rules:
  - apiGroups: ['', discovery.k8s.io, networking.k8s.io]
    resources:
      [services, secrets, configmaps, nodes, namespaces, endpointslices, ingresses, ingressclasses]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: ingress }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: traefik, namespace: ingress }
spec:
  selector: { matchLabels: { app: traefik } }
  template:
    metadata: { labels: { app: traefik } }
    spec:
      serviceAccountName: traefik
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 65532 }
      containers:
        - name: traefik
          image: localhost/traefik:test
          imagePullPolicy: Never
          args:
            - --global.checkNewVersion=false
            - --entryPoints.web.address=:8000
            - --providers.kubernetesIngress
          ports: [{ containerPort: 8000 }]
          resources: { requests: { cpu: 100m } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop, namespace: shop }
spec:
  rules:
    - http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: web, port: { number: 8080 } } }
    - host: report
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: report, port: { number: 8080 } } }
