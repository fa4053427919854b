# One node, to try things out: images sigil-server:dev and sigil-agent:dev that were loaded into the node, no volume to provision,
# debug logs. Identities do not outlive the server's pod. Over an installed base, first:
#
#   kubectl -n sigil delete statefulset sigil-server --cascade=foreground

# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
configMapGenerator:
  - name: sigil-server
    namespace: sigil
    behavior: replace
    files:
      - server.conf
images:
  - name: sigil.invalid/sigil-agent
    newName: sigil-agent
    newTag: dev
  - name: sigil.invalid/sigil-server
    newName: sigil-server
    newTag: dev
patches:
  - target:
      kind: DaemonSet
      name: sigil-agent
    patch: |
      - { op: replace, path: /spec/template/spec/containers/0/imagePullPolicy, value: Never }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: -logLevel=DEBUG }
      - { op: replace, path: /spec/template/spec/containers/1/imagePullPolicy, value: Never }
  - target:
      kind: StatefulSet
      name: sigil-server
    patch: |
      - { op: replace, path: /spec/template/spec/containers/0/imagePullPolicy, value: Never }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: -logLevel=DEBUG }
      - { op: add, path: /spec/template/spec/volumes/-, value: { name: data, emptyDir: {} } }
      - { op: remove, path: /spec/volumeClaimTemplates }
