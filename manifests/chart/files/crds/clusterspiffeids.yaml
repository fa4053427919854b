# The fields are those of spire-controller-manager; the conditions and the validation rules are Sigil's.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterspiffeids.spire.spiffe.io
spec:
  group: spire.spiffe.io
  scope: Cluster
  names:
    kind: ClusterSPIFFEID
    plural: clusterspiffeids
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Ready, type: string, jsonPath: '.status.conditions[0].status' }
        - { name: Reason, type: string, jsonPath: '.status.conditions[0].reason' }
        - { name: Message, type: string, priority: 1, jsonPath: '.status.conditions[0].message' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: Gives an identity to each pod that it selects.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [spiffeIDTemplate]
              properties:
                spiffeIDTemplate:
                  description: Go template of the SPIFFE ID.
                  type: string
                  maxLength: 4096
                  x-kubernetes-validations:
                    - rule: >-
                        self.lastIndexOf('{{') <= self.lastIndexOf('}}')
                      message: has an action that does not end
                    - rule: self.startsWith('spiffe://') || self.contains('{{')
                      message: must make a SPIFFE ID
                dnsNameTemplates:
                  description: Go templates of DNS names.
                  type: array
                  maxItems: 200
                  items:
                    type: string
                    maxLength: 4096
                    x-kubernetes-validations:
                      - rule: >-
                          self.lastIndexOf('{{') <= self.lastIndexOf('}}')
                        message: has an action that does not end
                workloadSelectorTemplates:
                  description: Go templates of selectors beside the pod's UID.
                  type: array
                  maxItems: 499
                  items:
                    type: string
                    maxLength: 4096
                    x-kubernetes-validations:
                      - rule: >-
                          self.lastIndexOf('{{') <= self.lastIndexOf('}}')
                        message: has an action that does not end
                ttl:
                  description: Lifetime of X.509-SVIDs; the server's by default.
                  type: string
                  maxLength: 64
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|ms|s|m|h))+)$')
                      message: must be a duration that is not negative, such as 90s or 1h30m
                jwtTtl:
                  description: Lifetime of JWT-SVIDs; the server's by default.
                  type: string
                  maxLength: 64
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|ms|s|m|h))+)$')
                      message: must be a duration that is not negative, such as 90s or 1h30m
                namespaceSelector:
                  description: All namespaces by default.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels: { type: object, additionalProperties: { type: string } }
                    matchExpressions:
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key: { type: string }
                          operator: { type: string, enum: [In, NotIn, Exists, DoesNotExist] }
                          values: { type: array, items: { type: string } }
                        x-kubernetes-validations:
                          - rule: >-
                              (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                            message: values must be set for In and NotIn, and empty for Exists and DoesNotExist
                podSelector:
                  description: All pods by default.
                  type: object
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels: { type: object, additionalProperties: { type: string } }
                    matchExpressions:
                      type: array
                      maxItems: 256
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key: { type: string }
                          operator: { type: string, enum: [In, NotIn, Exists, DoesNotExist] }
                          values: { type: array, items: { type: string } }
                        x-kubernetes-validations:
                          - rule: >-
                              (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                            message: values must be set for In and NotIn, and empty for Exists and DoesNotExist
                autoPopulateDNSNames:
                  description: Adds the DNS names of the pod's Services.
                  type: boolean
                fallback:
                  description: Serves only the pods that no other ClusterSPIFFEID serves.
                  type: boolean
                federatesWith:
                  description: Trust domains whose bundles the workload gets.
                  type: array
                  items:
                    type: string
                    pattern: '^(spiffe://)?[a-z0-9._-]{1,255}$'
                admin:
                  description: The identity may call the server's admin API.
                  type: boolean
                downstream:
                  description: The identity may ask for an intermediate CA.
                  type: boolean
                hint:
                  description: Tells several identities of a workload apart.
                  type: string
                  maxLength: 1024
                className:
                  description: Only a server with this class_name acts on the resource.
                  type: string
            status:
              type: object
              properties:
                stats:
                  type: object
                  properties:
                    namespacesSelected: { type: integer }
                    namespacesIgnored: { type: integer }
                    podsSelected: { type: integer }
                    podEntryRenderFailures: { type: integer }
                    entriesMasked: { type: integer }
                    entriesToSet: { type: integer }
                    entryFailures: { type: integer }
                conditions:
                  type: array
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: { type: string }
                      status: { type: string }
                      reason: { type: string }
                      message: { type: string }
                      observedGeneration: { type: integer }
                      lastTransitionTime: { type: string, format: date-time }
