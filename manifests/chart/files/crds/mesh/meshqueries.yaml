# Generated from mesh/query/mesh-query.ts by `npm run generate:manifests`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: meshqueries.sigil.dev
spec:
  group: sigil.dev
  scope: Namespaced
  names:
    kind: MeshQuery
    plural: meshqueries
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          description: A short-lived request of the sigil command for a report about this namespace.
          type: object
          properties:
            metadata:
              type: object
              properties:
                name:
                  type: string
                  enum:
                    - slot-0
                    - slot-1
                    - slot-2
                    - slot-3
                    - slot-4
                    - slot-5
                    - slot-6
                    - slot-7
            spec:
              type: object
              required:
                - method
              properties:
                method:
                  type: string
                  enum:
                    - ListPods
                    - ListConnections
                    - ExplainCall
                    - SuggestPolicies
                    - CheckPolicies
                    - GetPolicyStatus
                  description: The method of sigil.server.v1.Mesh. The other fields are those of its request.
                cluster:
                  type: string
                  maxLength: 317
                from:
                  type: string
                  maxLength: 317
                to:
                  type: string
                  maxLength: 317
                workloads:
                  type: boolean
                complete:
                  type: boolean
                windowMs:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                policies:
                  description: MeshPolicy objects in JSON, one on each line.
                  type: string
                  maxLength: 524288
            status:
              type: object
              properties:
                answer:
                  description: The method's response in protobuf, gzip and base64.
                  type: string
                error:
                  type: string
          required:
            - spec
