{{- if and .Values.hardened.enabled .Values.server.enabled }}
# Makes the profile "agents" unless it is there, waits for the agents, and shows what it would be bound to: `kubectl -n sigil logs
# job/sigil-profile`. It binds nothing; docs/enrollment.md says how it may. No agent is enrolled yet, so nobody could give it an
# X509-SVID: it runs the command in the server's pod, where the admin socket is, as people do.
{{- /* A Job cannot change, so one that exists keeps the pod that it named before a move of the storage. */}}
{{- $serverPod := include "sigil.serverPod" . }}
{{- with lookup "batch/v1" "Job" .Release.Namespace "sigil-profile" }}
{{- range (first .spec.template.spec.containers).args }}
{{- if has . (list "sigil-server-0" "deployment/sigil-server") }}{{ $serverPod = . }}{{ end }}
{{- end }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: sigil-profile
  {{- include "sigil.namespaced" . | nindent 2 }}
spec:
  backoffLimit: 10
  {{- with .Values.hardened.jobTTLSeconds }}
  ttlSecondsAfterFinished: {{ int . }}
  {{- end }}
  template:
    metadata:
      {{- include "sigil.podMetadata" (list . .Values.kubectl "sigil-profile" dict) | nindent 6 }}
    spec:
      serviceAccountName: sigil-profile
      restartPolicy: OnFailure
      {{- include "sigil.pod" (list . .Values.kubectl) | nindent 6 }}
      containers:
        - name: kubectl
          {{- include "sigil.container" (list . .Values.kubectl) | nindent 10 }}
          args:
            - exec
            - --namespace={{ .Release.Namespace }}
            - --container=sigil-server
            - {{ $serverPod }}
            - --
            - sigil-server
            - enrollment
            - profile
            - prepare
            - -name=agents
            - -assert=hostPID=true
            - -assert=hostNetwork={{ .Values.agent.hostNetwork | default false }}
            - -wait=10m
            {{- if ne .Release.Namespace "sigil" }}
            - -namespace={{ .Release.Namespace }}
            {{- end }}
            {{- range .Values.hardened.bindDigests }}
            - -bindDigest={{ . }}
            {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sigil-profile
  {{- include "sigil.namespaced" . | nindent 2 }}
---
# One pod, and in it what the policy sigil-profile-commands lets pass.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sigil-profile
  {{- include "sigil.namespaced" . | nindent 2 }}
rules:
  {{- if eq (include "sigil.serverKind" .) "Deployment" }}
  # The pod has no fixed name. The policy admits only the container sigil-server.
  - { apiGroups: [apps], resources: [deployments], resourceNames: [sigil-server], verbs: [get] }
  - { apiGroups: [''], resources: [pods], verbs: [get, list, watch] }
  - { apiGroups: [''], resources: [pods/exec], verbs: [create, get] }
  {{- else }}
  - apiGroups: ['']
    resources: [pods]
    resourceNames: [sigil-server-0]
    verbs: [get]
  # kubectl asks with a GET; from Kubernetes 1.35 on that needs "create" as well, before 1.35 it is all that is asked for.
  - apiGroups: ['']
    resources: [pods/exec]
    resourceNames: [sigil-server-0]
    verbs: [create, get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sigil-profile
  {{- include "sigil.namespaced" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: sigil-profile }
subjects:
  - { kind: ServiceAccount, name: sigil-profile, namespace: {{ .Release.Namespace | quote }} }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-profile-commands
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CONNECT], resources: [pods/exec] }
  matchConditions:
    - name: by-the-profile-job
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:sigil-profile'
  validations:
    - expression: >-
        has(object.container) && object.container == 'sigil-server' && !(has(object.stdin) && object.stdin) &&
        object.command.size() > 3 && object.command[0] == 'sigil-server' && object.command[1] == 'enrollment' &&
        object.command[2] == 'profile' && object.command[3] == 'prepare'
      message: the service account sigil-profile runs `sigil-server enrollment profile prepare` and nothing else
    {{- with .Values.hardened.bindDigests }}
    - expression: >-
        object.command.all(word, !word.matches('^--?bindDigest') || {{ toJson . }}.exists(digest, word == '-bindDigest=' + digest))
      message: a profile is bound only to the digests of hardened.bindDigests
    {{- else }}
    - expression: "!object.command.exists(word, word.matches('^--?bindDigest'))"
      message: what a profile is bound to is for a person to say, unless this policy was changed
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-profile-commands
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-profile-commands
  validationActions: [Deny]
{{- end }}
