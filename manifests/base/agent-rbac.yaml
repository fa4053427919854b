# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-agent
---
# Reads the list of pods from the kubelet of its node. Kubelets before 1.33 ask for nodes/proxy instead,
# which is much more (it allows to run commands): add it there only.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-agent
rules:
  - apiGroups: ['']
    resources: [nodes/pods]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sigil-agent
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sigil-agent }
subjects:
  - { kind: ServiceAccount, name: sigil-agent, namespace: 'sigil' }
