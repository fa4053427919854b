{{- if .Values.hardened.enabled }}
{{- $isDeployment := eq (include "sigil.serverKind" .) "Deployment" }}
# Whoever may create pods in a namespace may use any service account there. Here only the controllers of Kubernetes may use those of
# Sigil, each for its one workload, only kubelets get their tokens, and nobody puts a container of their own beside a running one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-pods
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  matchConditions:
    - name: uses-an-account-of-sigil
      expression: >-
        has(object.spec.serviceAccountName) && object.spec.serviceAccountName in ['sigil-agent', 'sigil-server',
        'sigil-profile']
  variables:
    # Workload and account have the same name.
    - name: account
      expression: object.spec.serviceAccountName
    - name: kind
      expression: "{'sigil-agent': 'DaemonSet', 'sigil-server': '{{ $isDeployment | ternary "ReplicaSet" "StatefulSet" }}', 'sigil-profile': 'Job'}[variables.account]"
    - name: controller
      expression: >-
        {'DaemonSet': 'daemon-set-controller', {{ $isDeployment | ternary "'ReplicaSet': 'replicaset-controller'" "'StatefulSet': 'statefulset-controller'" }}, 'Job':
        'job-controller'}[variables.kind]
  validations:
    - expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:' + variables.controller,
        'system:kube-controller-manager']
      messageExpression: >-
        'only the ' + variables.kind + ' controller creates pods under the service account ' + variables.account
    - expression: >-
        has(object.metadata.ownerReferences) && object.metadata.ownerReferences.exists_one(owner,
        has(owner.controller) && owner.controller && owner.kind == variables.kind && {{ $isDeployment | ternary "(owner.kind == 'ReplicaSet' || owner.name == variables.account)" "owner.name == variables.account" }} &&
        owner.apiVersion.startsWith(variables.kind == 'Job' ? 'batch/' : 'apps/'))
      messageExpression: >-
        'pods under the service account ' + variables.account + ' belong to the ' + variables.kind + ' ' +
        variables.account
{{- if $isDeployment }}
---
# A Deployment's pods belong to its ReplicaSets, whose names are not known in advance.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-replica-sets
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [replicasets] }
  matchConditions:
    - name: gives-pods-the-account-of-the-server
      expression: >-
        has(object.spec.template.spec.serviceAccountName) && object.spec.template.spec.serviceAccountName == 'sigil-server' &&
        (oldObject == null || oldObject.spec.template != object.spec.template)
  validations:
    - expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:deployment-controller', 'system:kube-controller-manager'] &&
        has(object.metadata.ownerReferences) &&
        object.metadata.ownerReferences.exists_one(owner, owner.kind == 'Deployment' && owner.name == 'sigil-server')
      message: pods under the service account sigil-server belong to the Deployment sigil-server
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-replica-sets
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-replica-sets
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-tokens
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {
          apiGroups: [''],
          apiVersions: [v1],
          operations: [CREATE],
          resources: [serviceaccounts/token],
        }
  matchConditions:
    - name: of-an-account-of-sigil
      expression: request.name in ['sigil-agent', {{ if .Values.server.enabled }}'sigil-server', {{ end }}'sigil-profile']
  validations:
    - expression: request.userInfo.username.startsWith('system:node:')
      messageExpression: "'only kubelets get tokens of the service account ' + request.name"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-containers
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {
          apiGroups: [''],
          apiVersions: [v1],
          operations: [UPDATE],
          resources: [pods/ephemeralcontainers],
        }
  matchConditions:
    - name: of-an-account-of-sigil
      expression: >-
        has(object.spec.serviceAccountName) && object.spec.serviceAccountName in ['sigil-agent', 'sigil-server',
        'sigil-profile']
  validations:
    - expression: 'false'
      message: no container is added to a running pod of Sigil
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-pods
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-pods
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-tokens
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-tokens
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-containers
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-containers
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ .Release.Namespace | quote }} }
{{- end }}
