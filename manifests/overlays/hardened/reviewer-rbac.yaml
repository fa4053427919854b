# Generated from manifests/chart by `npm run generate:manifests`.
# What `enrollment profile bind`, `check` and `drift` read, beside what attestation reads anyway: nothing that is secret, in this
# namespace only. No resourceNames: kustomize takes "sigil-agent" there for the ConfigMap of that name, and adds its hash.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-reviewer
  namespace: 'sigil'
  labels:
    app.kubernetes.io/part-of: sigil
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    verbs: [get]
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [get]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-reviewer
  namespace: 'sigil'
  labels:
    app.kubernetes.io/part-of: sigil
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-reviewer }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: 'sigil' }
