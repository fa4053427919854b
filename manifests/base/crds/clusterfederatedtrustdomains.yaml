# Generated from manifests/chart by `npm run generate:manifests`.
# The fields are those of spire-controller-manager; the conditions and the validation rules are Sigil's.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterfederatedtrustdomains.spire.spiffe.io
spec:
  group: spire.spiffe.io
  scope: Cluster
  names:
    kind: ClusterFederatedTrustDomain
    plural: clusterfederatedtrustdomains
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Trust Domain, type: string, jsonPath: .spec.trustDomain }
        - { name: Endpoint URL, type: string, jsonPath: .spec.bundleEndpointURL }
        - { name: Ready, type: string, jsonPath: '.status.conditions[0].status' }
        - { name: Reason, type: string, jsonPath: '.status.conditions[0].reason' }
        - { name: Message, type: string, priority: 1, jsonPath: '.status.conditions[0].message' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: One federation relationship.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [trustDomain, bundleEndpointURL, bundleEndpointProfile]
              properties:
                trustDomain:
                  description: The other trust domain.
                  type: string
                  pattern: '^(spiffe://)?[a-z0-9._-]{1,255}$'
                bundleEndpointURL:
                  description: Where its bundle is fetched.
                  type: string
                  maxLength: 2048
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^https://[^/?#@]+([/?#].*)?$')
                      message: must be an https URL with a host and without user information
                bundleEndpointProfile:
                  description: How the endpoint is authenticated.
                  type: object
                  required: [type]
                  properties:
                    type: { type: string, enum: [https_spiffe, https_web] }
                    endpointSPIFFEID: { type: string }
                  x-kubernetes-validations:
                    - rule: >-
                        (self.type == 'https_spiffe') == (has(self.endpointSPIFFEID) && self.endpointSPIFFEID != '')
                      message: endpointSPIFFEID must be set for https_spiffe and not for https_web
                trustDomainBundle:
                  description: A SPIFFE bundle in JSON, for the first contact.
                  type: string
                className:
                  description: Only a server with this class_name acts on the resource.
                  type: string
            status:
              type: object
              properties:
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
