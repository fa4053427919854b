{{- if and .Values.server.enabled .Values.server.persistence.secret }}
{{- $namespace := .Release.Namespace }}
{{- /*
The server creates its Secrets, because a replace of a declared Secret would empty it. The exceptions are the two that a release of 0.5
has created. Helm rolls back to 0.5 only if the present revision declares them too, and otherwise refuses or empties them.
*/}}
{{- range list "sigil-state" "sigil-state-traffic" }}
{{- $live := lookup "v1" "Secret" $namespace . }}
{{- if and $.Release.IsUpgrade (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) $.Release.Name) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ . }}
  {{- include "sigil.namespaced" $ | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- if and (eq . "sigil-state") (include "sigil.isServerRunning" $) (not (include "sigil.holdsState" (list $ "sigil-state-primary"))) }}
    # If this upgrade is forced, the new server waits until the old one has filled the Secret again.
    sigil/held-state: 'true'
    {{- end }}
{{- end }}
{{- end }}
---
# Kubernetes fills a Secret of another type with the token of any service account that the Secret names.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-state
  {{- include "sigil.labels" . | nindent 2 }}
  annotations: { argocd.argoproj.io/sync-wave: '-1' }
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [secrets] }
  matchConditions:
    - name: by-the-server
      expression: request.userInfo.username == 'system:serviceaccount:{{ $namespace }}:sigil-server'
  validations:
    - expression: object.type == 'Opaque'
      message: the service account sigil-server creates only Secrets of the type Opaque
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-state
  {{- include "sigil.labels" . | nindent 2 }}
  annotations: { argocd.argoproj.io/sync-wave: '-1' }
spec:
  policyName: sigil-state
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ quote $namespace }} }
{{- end }}
