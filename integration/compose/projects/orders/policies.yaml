# MeshWorkload orders
apiVersion: sigil.dev/v1alpha1
kind: MeshPolicy
metadata: { name: orders, namespace: shop }
spec:
  podSelector: { matchLabels: { app: orders } }
  mode: Audit
  rules:
    - from:
        - { serviceAccount: web }
      ports: [8080]
---
# MeshWorkload web
# No call was seen, so this policy allows no other workload.
apiVersion: sigil.dev/v1alpha1
kind: MeshPolicy
metadata: { name: web, namespace: shop }
spec:
  podSelector: { matchLabels: { app: web } }
  mode: Audit
---
# All other pods, also future ones: nobody may call them until they have a policy.
apiVersion: sigil.dev/v1alpha1
kind: MeshPolicy
metadata: { name: default-deny, namespace: shop }
spec:
  podSelector: {}
  mode: Audit
