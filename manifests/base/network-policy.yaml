# Generated from manifests/chart by `npm run generate:manifests`.
# Nobody but agents of the cluster may connect to the server, and nobody at all to the agents. Probes come from
# the node, which policies do not hold up. Agents of other clusters and federation need a rule of their own.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sigil-server
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: sigil-server }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: sigil-agent }
      ports:
        - { port: grpc }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sigil-agent
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: sigil-agent }
  policyTypes: [Ingress]
  ingress: []
