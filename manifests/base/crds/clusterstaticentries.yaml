# Generated from manifests/chart by `npm run generate:manifests`.
# The fields are those of spire-controller-manager; the conditions and the validation rules are Sigil's.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterstaticentries.spire.spiffe.io
spec:
  group: spire.spiffe.io
  scope: Cluster
  names:
    kind: ClusterStaticEntry
    plural: clusterstaticentries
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
          description: One registration entry.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [spiffeID, parentID, selectors]
              properties:
                spiffeID:
                  description: The identity.
                  type: string
                  maxLength: 2048
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^spiffe://[a-z0-9._-]+(/[A-Za-z0-9._-]+)+$')
                      message: must be a SPIFFE ID with a path
                parentID:
                  description: The agent or node alias that serves it.
                  type: string
                  maxLength: 2048
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^spiffe://[a-z0-9._-]+(/[A-Za-z0-9._-]+)+$')
                      message: must be a SPIFFE ID with a path
                selectors:
                  description: What a workload must have, as type:value.
                  minItems: 1
                  type: array
                  items:
                    type: string
                    pattern: '^[^:]+:.+'
                dnsNames:
                  description: DNS names of the X.509-SVID.
                  type: array
                  items:
                    type: string
                x509SVIDTTL:
                  description: Lifetime of X.509-SVIDs; the server's by default.
                  type: string
                  maxLength: 64
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|ms|s|m|h))+)$')
                      message: must be a duration that is not negative, such as 90s or 1h30m
                jwtSVIDTTL:
                  description: Lifetime of JWT-SVIDs; the server's by default.
                  type: string
                  maxLength: 64
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|ms|s|m|h))+)$')
                      message: must be a duration that is not negative, such as 90s or 1h30m
                storeSVID:
                  description: The SVID goes to an SVIDStore plugin.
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
                rendered: { type: boolean }
                masked: { type: boolean }
                set: { type: boolean }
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
