{{- /* `k8s check` runs in the real pods, whose mounts and rights it is about. The right to do that is bound only during `helm test`. */}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-test
  {{- include "sigil.namespaced" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-test
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  - { apiGroups: [apps], resources: [{{ include "sigil.serverKind" . | lower }}s, daemonsets], verbs: [get] }
  - { apiGroups: [''], resources: [pods], verbs: [get, list, watch] }
  - { apiGroups: [''], resources: [pods/exec], verbs: [create, get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  # `helm test --logs` fails unless each hook has the name of a pod.
  name: sigil-test-agent
  {{- include "sigil.namespaced" . | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: '-1'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-test }
subjects:
  - { kind: ServiceAccount, name: sigil-test, namespace: {{ quote .Release.Namespace }} }
{{- range .Values.server.enabled | ternary (list "server" "agent") (list "agent") }}
---
apiVersion: v1
kind: Pod
metadata:
  name: sigil-test-{{ . }}
  namespace: {{ quote $.Release.Namespace }}
  {{- include "sigil.podMetadata" (list $ $.Values.kubectl "sigil-test" (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded")) | nindent 2 }}
spec:
  serviceAccountName: sigil-test
  restartPolicy: Never
  {{- include "sigil.pod" (list $ $.Values.kubectl) | nindent 2 }}
  containers:
    - name: check
      {{- include "sigil.container" (list $ $.Values.kubectl) | nindent 6 }}
      args:
        [exec, {{ eq . "server" | ternary (include "sigil.serverKind" $ | lower) "daemonset" }}/sigil-{{ . }}, --container=sigil-{{ . }}, --,
         sigil-{{ . }}, k8s, check, -config, /etc/sigil/{{ . }}.conf, -expandEnv]
{{- end }}
