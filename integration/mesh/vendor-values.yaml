# The chart's values for the API of vendor.yaml. applications.test.ts adds its CA.
oidcDiscovery: { issuer: https://sigil.example.org }
mesh:
  apis:
    billing:
      host: vendor.outside.svc.cluster.local
      spiffe_ids: [spiffe://example.org/ns/permissive/sa/client]
      audience: vendor
    mail:
      host: vendor.outside.svc.cluster.local
      spiffe_ids: ['spiffe://example.org/ns/permissive/*']
      secret: mail
