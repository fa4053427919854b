# Generated from mesh/policy/schema.ts by `npm run generate:manifests`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: meshpolicies.sigil.dev
spec:
  group: sigil.dev
  scope: Namespaced
  names:
    kind: MeshPolicy
    plural: meshpolicies
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Mode
          type: string
          jsonPath: .spec.mode
        - name: Pods
          type: integer
          jsonPath: .status.selectedPods
        - name: Enforced
          type: integer
          jsonPath: .status.enforcedPods
        - name: Valid
          type: string
          jsonPath: .status.conditions[1].status
        - name: Warning
          type: string
          priority: 1
          jsonPath: .status.warnings[0]
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: Lists who may call the selected pods. A pod accepts the callers of all enforcing policies that select it.
          type: object
          properties:
            spec:
              type: object
              required:
                - podSelector
                - mode
              x-kubernetes-preserve-unknown-fields: true
              anyOf:
                - required:
                    - podSelector
                    - mode
                  maxProperties: 2
                - required:
                    - podSelector
                    - mode
                    - rules
                  maxProperties: 3
              properties:
                podSelector:
                  type: object
                  description: The pods of the namespace that the policy protects. {} selects all.
                  x-kubernetes-preserve-unknown-fields: true
                  anyOf:
                    - maxProperties: 0
                    - required:
                        - matchLabels
                      maxProperties: 1
                    - required:
                        - matchExpressions
                      maxProperties: 1
                    - required:
                        - matchLabels
                        - matchExpressions
                      maxProperties: 2
                  properties:
                    matchLabels:
                      maxProperties: 16
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches(r'^([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?$'))
                          message: each key must be a label key
                      type: object
                      additionalProperties:
                        type: string
                        pattern: ^([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?$
                    matchExpressions:
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        required:
                          - key
                          - operator
                        x-kubernetes-validations:
                          - rule: (self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)
                            message: values must be set for In and NotIn, and empty for Exists and DoesNotExist
                        properties:
                          key:
                            type: string
                            pattern: ^([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?$
                          operator:
                            type: string
                            enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                          values:
                            maxItems: 64
                            type: array
                            items:
                              type: string
                              pattern: ^([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?$
                mode:
                  type: string
                  enum:
                    - Audit
                    - Enforce
                  description: Audit reports the calls that Enforce would deny.
                rules:
                  description: A call is allowed if any rule matches it. A policy without rules allows nobody.
                  maxItems: 128
                  type: array
                  items:
                    type: object
                    required:
                      - from
                    x-kubernetes-preserve-unknown-fields: true
                    anyOf:
                      - required:
                          - from
                        maxProperties: 1
                      - required:
                          - from
                          - ports
                        maxProperties: 2
                      - required:
                          - from
                          - http
                        maxProperties: 2
                      - required:
                          - from
                          - ports
                          - http
                        maxProperties: 3
                    properties:
                      from:
                        minItems: 1
                        type: array
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          anyOf:
                            - required:
                                - serviceAccount
                              maxProperties: 1
                            - required:
                                - namespace
                              maxProperties: 1
                            - required:
                                - serviceAccount
                                - namespace
                              maxProperties: 2
                            - required:
                                - spiffeID
                              maxProperties: 1
                            - required:
                                - plaintext
                              maxProperties: 1
                            - required:
                                - plaintext
                                - cidrs
                              maxProperties: 2
                            - required:
                                - namespaceSelector
                              maxProperties: 1
                          properties:
                            serviceAccount:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$
                              description: A service account, in the namespace of the called pod unless namespace is set.
                            namespace:
                              type: string
                              pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
                              description: Without serviceAccount, every service account of this namespace.
                            namespaceSelector:
                              type: object
                              description: Every service account of the namespaces with these labels.
                              x-kubernetes-preserve-unknown-fields: true
                              anyOf:
                                - maxProperties: 0
                                - required:
                                    - matchLabels
                                  maxProperties: 1
                                - required:
                                    - matchExpressions
                                  maxProperties: 1
                                - required:
                                    - matchLabels
                                    - matchExpressions
                                  maxProperties: 2
                              properties:
                                matchLabels:
                                  maxProperties: 16
                                  type: object
                                  additionalProperties:
                                    type: string
                                    pattern: ^([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?$
                                matchExpressions:
                                  maxItems: 16
                                  type: array
                                  items:
                                    type: object
                                    required:
                                      - key
                                      - operator
                                    properties:
                                      key:
                                        type: string
                                        pattern: ^([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?$
                                      operator:
                                        type: string
                                        enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                      values:
                                        maxItems: 64
                                        type: array
                                        items:
                                          type: string
                                          pattern: ^([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?$
                            spiffeID:
                              type: string
                              maxLength: 2048
                              pattern: ^spiffe://[-a-z0-9._]+(/[-\w.]+)+$
                              description: An exact SPIFFE ID.
                            plaintext:
                              type: boolean
                              enum:
                                - true
                              description: Every client without mTLS. Strict mode still refuses them.
                            cidrs:
                              minItems: 1
                              type: array
                              items:
                                type: string
                                format: cidr
                              description: Limits plaintext to the clients in these networks.
                              maxItems: 64
                        description: The callers.
                        maxItems: 256
                      ports:
                        description: TCP ports of the pod, not of its Service, or ranges such as "8000-8010". Absent means all.
                        maxItems: 128
                        minItems: 1
                        type: array
                        items:
                          minimum: 1
                          maximum: 65535
                          pattern: ^[1-9]\d{0,4}-[1-9]\d{0,4}$
                          x-kubernetes-int-or-string: true
                      http:
                        description: Limits the rule to these requests, on the ports of the pod's annotation sigil/http-ports.
                        maxItems: 128
                        minItems: 1
                        type: array
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          anyOf:
                            - maxProperties: 0
                            - required:
                                - methods
                              maxProperties: 1
                            - required:
                                - pathPrefix
                              maxProperties: 1
                            - required:
                                - methods
                                - pathPrefix
                              maxProperties: 2
                            - required:
                                - path
                              maxProperties: 1
                            - required:
                                - methods
                                - path
                              maxProperties: 2
                          properties:
                            methods:
                              description: Absent means all.
                              maxItems: 32
                              minItems: 1
                              type: array
                              items:
                                type: string
                                pattern: ^[A-Z-]{1,32}$
                            pathPrefix:
                              description: Matches whole segments, so /orders matches /orders/1 and not /orders2. Absent means all.
                              type: string
                              minLength: 1
                              maxLength: 1024
                              pattern: ^(/[-\w~:@!$&'()*+,=][-\w.~:@!$&'()*+,=]*|/\.[-\w~][-\w.~]*)*/?$
                            path:
                              description: The whole path, instead of pathPrefix. {*} stands for one segment.
                              type: string
                              minLength: 1
                              maxLength: 256
                              pattern: ^(/[-\w~:@!$&'()+,=][-\w.~:@!$&'()+,=]*|/\.[-\w~][-\w.~]*|/\{\*\})*/?$
            status:
              type: object
              properties:
                selectedPods:
                  type: integer
                enforcedPods:
                  type: integer
                workloads:
                  type: array
                  items:
                    type: string
                warnings:
                  type: array
                  items:
                    type: string
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                      reason:
                        type: string
                      message:
                        type: string
                      observedGeneration:
                        type: integer
                      lastTransitionTime:
                        type: string
                        format: date-time
                    required:
                      - type
                      - status
          required:
            - spec
