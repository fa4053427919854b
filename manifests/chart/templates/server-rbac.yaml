{{- if or .Values.server.enabled .Values.server.remoteAccess }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
  {{- with .Values.server.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
# Asks the API server whether an agent's token is good, and for the agent's node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-server
  {{- include "sigil.labels" . | nindent 2 }}
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: ['']
    resources: [nodes]
    verbs: [get]
  {{- if .Values.server.spireAgents }}
  # The pods of SPIRE's agents are in another namespace.
  - apiGroups: ['']
    resources: [pods]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sigil-server
  {{- include "sigil.labels" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sigil-server }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ .Release.Namespace | quote }} }
---
# Reads the agent's pod, and keeps the trust bundle in one ConfigMap, which is made here so that the right
# to create any need not be given.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - apiGroups: ['']
    resources: [pods]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [sigil-bundle]
    verbs: [get, patch]
  {{- if and .Values.server.enabled .Values.server.persistence.secret }}
  # Of two servers, the one of the newer revision holds the state.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [get]
  # The admission policy sigil-state limits what the server may create under these names.
  - apiGroups: ['']
    resources: [secrets]
    resourceNames:
      - sigil-state
      - sigil-state-traffic
      - sigil-state-primary
      {{- range untilStep 1 6 1 }}
      - sigil-state-diverged-{{ . }}
      {{- end }}
    verbs: [get, patch, create]
  {{- end }}
  {{- if not .Values.registration.enabled }}
  # `k8s check` compares the agents' pods with the agents that have attested.
  - apiGroups: ['']
    resources: [pods]
    verbs: [list]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-server
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-server }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: sigil-bundle
  {{- include "sigil.namespaced" . | nindent 2 }}
