{{- if and (include "sigil.hasMesh" .) (include "sigil.hasQueries" .) (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy") }}
# The role view may create queries. The CRD bounds their names and specs, but cannot bound metadata or count bytes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sigil-mesh-queries
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [sigil.dev], apiVersions: ['*'], resources: [meshqueries], operations: [CREATE] }
  validations:
    # The garbage collector would free the query's name at once.
    - expression: '!has(object.metadata.ownerReferences) && !has(object.metadata.finalizers)'
      message: a MeshQuery must have no ownerReferences and no finalizers
    - expression: '!has(object.spec) || !has(object.spec.policies) || size(bytes(object.spec.policies)) <= 524288'
      message: spec.policies of a MeshQuery must be at most 512 KiB
    - expression: '!has(object.metadata.labels) || size(object.metadata.labels) <= 32'
      message: a MeshQuery must have at most 32 labels
    - expression: >-
        !has(object.metadata.annotations) || size(object.metadata.annotations) <= 32 &&
        object.metadata.annotations.all(key, size(bytes(object.metadata.annotations[key])) <= 4096)
      message: a MeshQuery must have at most 32 annotations, of at most 4 KiB each
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sigil-mesh-queries
  {{- include "sigil.labels" . | nindent 2 }}
spec:
  policyName: sigil-mesh-queries
  validationActions: [Deny]
{{- end }}
