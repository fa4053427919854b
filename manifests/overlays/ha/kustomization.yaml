# Servers that share a PostgreSQL; each keeps its own CA keys on its own volume. Make the secret first:
#
#   kubectl -n sigil create secret generic sigil-database \
#     --from-literal=connection_string='host=… dbname=sigil user=sigil password=… sslmode=verify-full'
#
# and over an installed base, whose agents serve on meanwhile, delete what cannot be changed:
#
#   kubectl -n sigil delete statefulset sigil-server --cascade=foreground
#
# The text stands between double quotes in the configuration: no " and no \ in the password.

# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
configMapGenerator:
  - name: sigil-settings
    namespace: sigil
    behavior: merge
    literals:
      - DATABASE_TYPE=postgres
patches:
  - target:
      kind: StatefulSet
      name: sigil-server
    patch: |
      - { op: replace, path: /spec/replicas, value: 2 }
      - { op: add, path: /spec/template/spec/containers/0/env, value: [ { name: DATABASE, valueFrom: { secretKeyRef: { name: sigil-database, key: connection_string } } } ] }
      - { op: add, path: /spec/template/spec/topologySpreadConstraints, value: [ { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { app.kubernetes.io/name: sigil-server } } } ] }
      - { op: add, path: /spec/podManagementPolicy, value: Parallel }
