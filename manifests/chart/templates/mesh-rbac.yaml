{{- if include "sigil.hasMesh" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-webhook
  {{- include "sigil.labels" . | nindent 2 }}
rules:
  - { apiGroups: [''], resources: [namespaces], verbs: [get] }
  - { apiGroups: [''], resources: [nodes], verbs: [list, watch] }
  - { apiGroups: [''], resources: [limitranges, resourcequotas], verbs: [list] }
  - { apiGroups: [sigil.dev], resources: [meshpolicies], verbs: [list] }
  - { apiGroups: [admissionregistration.k8s.io], resources: [mutatingwebhookconfigurations], resourceNames: [sigil-webhook], verbs: [get, patch] }
  - { apiGroups: [sigil.dev], resources: [clustermeshpolicies], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sigil-webhook
  {{- include "sigil.labels" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sigil-webhook }
subjects:
  - { kind: ServiceAccount, name: sigil-webhook, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - { apiGroups: [''], resources: [secrets], resourceNames: [sigil-webhook], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-webhook
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-webhook }
subjects:
  - { kind: ServiceAccount, name: sigil-webhook, namespace: {{ quote .Release.Namespace }} }
---
# The server makes the table from Services and policies, and writes the status of policies. The rest is for `k8s check` and `mesh check`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-mesh
  {{- include "sigil.labels" . | nindent 2 }}
rules:
  - { apiGroups: [''], resources: [services], verbs: [list, watch] }
  - { apiGroups: [sigil.dev], resources: [meshpolicies], verbs: [list, watch] }
  - { apiGroups: [sigil.dev], resources: [meshpolicies/status], verbs: [patch] }
  - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], resourceNames: [meshpolicies.sigil.dev], verbs: [get] }
  - { apiGroups: [admissionregistration.k8s.io], resources: [mutatingwebhookconfigurations], resourceNames: [sigil-webhook], verbs: [get] }
  - { apiGroups: [admissionregistration.k8s.io], resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations], verbs: [list] }
  - { apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [list] }
  - { apiGroups: [''], resources: [resourcequotas], verbs: [list] }
  - { apiGroups: [''], resources: [services/proxy], resourceNames: ['https:sigil-webhook:443'], verbs: [get] }
  - { apiGroups: [''], resources: [configmaps], resourceNames: [cilium-config], verbs: [get] }
  - { apiGroups: [''], resources: [configmaps], resourceNames: [cilium-config], verbs: [list] }
  - { apiGroups: [crd.projectcalico.org], resources: [felixconfigurations], resourceNames: [default], verbs: [get] }
  - { apiGroups: [projectcalico.org], resources: [felixconfigurations], resourceNames: [default], verbs: [get] }
  - { apiGroups: [sigil.dev], resources: [clustermeshpolicies], verbs: [list, watch] }
  - { apiGroups: [sigil.dev], resources: [clustermeshpolicies/status], verbs: [patch] }
  - { apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], resourceNames: [clustermeshpolicies.sigil.dev], verbs: [get] }
  # `k8s check` reads kube-proxy's mode.
  - { apiGroups: [''], resources: [configmaps], resourceNames: [kube-proxy, kube-proxy-config], verbs: [get] }
  # `mesh policy suggest` takes its selectors from these.
  - { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets, replicasets], verbs: [list] }
  {{- if and (include "sigil.hasCni" .) .Values.mesh.cni.repair }}
  # Replaces pods that missed the CNI plugin.
  - { apiGroups: [''], resources: [pods/eviction], verbs: [create] }
  {{- end }}
  {{- if include "sigil.hasQueries" . }}
  - { apiGroups: [sigil.dev], resources: [meshqueries], verbs: [get, list, watch, patch, delete] }
  - { apiGroups: [sigil.dev], resources: [meshqueries/status], verbs: [patch] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sigil-mesh
  {{- include "sigil.labels" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sigil-mesh }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ quote .Release.Namespace }} }
---
# Kubernetes adds these two to its roles view, edit and admin. Only the server may write a policy's status.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-mesh-view
  {{- include "sigil.labels" . | nindent 2 }}
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - { apiGroups: [sigil.dev], resources: [meshpolicies, meshpolicies/status], verbs: [get, list, watch] }
  {{- if include "sigil.hasQueries" . }}
  # Without the right to delete, a user cannot ask faster than the server frees the names.
  - { apiGroups: [sigil.dev], resources: [meshqueries], verbs: [create, get] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sigil-mesh-edit
  {{- include "sigil.labels" . | nindent 2 }}
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
rules:
  - { apiGroups: [sigil.dev], resources: [meshpolicies], verbs: [create, update, patch, delete, deletecollection] }
{{- if include "sigil.hasCni" . }}
---
# The last line in the log of each container sigil-cni says whether its node can run meshed pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-mesh
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - { apiGroups: [''], resources: [pods/log], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-mesh
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-mesh }
subjects:
  - { kind: ServiceAccount, name: sigil-server, namespace: {{ quote .Release.Namespace }} }
{{- end }}
{{- end }}
