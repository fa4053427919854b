# Agents enroll by a profile (docs/enrollment.md): only pods of the one approved DaemonSet become agents. Agents also report how they
# are (docs/heartbeats.md), so make the key of the tokens for that first, 32 bytes or more:
#
#   kubectl apply -f manifests/base/namespace.yaml
#   kubectl -n sigil create secret generic sigil-pepper --from-literal=k1="$(openssl rand -base64 48)"
#
# After `kubectl apply -k` the Job makes the profile and shows what it would be bound to. Until you bind it no new agent enrolls:
#
#   kubectl -n sigil logs -f job/sigil-profile
#   kubectl -n sigil exec -it sigil-server-0 -- sigil-server enrollment profile bind -name agents
#
# Back to ../../base: docs/enrollment.md, "Back to manifests/base".

# Generated from manifests/chart by `npm run generate:manifests`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - profile-job.yaml
  - reviewer-rbac.yaml
  - admission.yaml
configMapGenerator:
  - name: sigil-server
    namespace: sigil
    behavior: replace
    files:
      - server.conf
images:
  - name: kubectl
    newName: registry.k8s.io/kubectl
    newTag: v1.36.1
patches:
  - target:
      kind: NetworkPolicy
      name: sigil-server
    patch: |
      - { op: add, path: /spec/ingress/0/ports/-, value: { port: fleet } }
  - target:
      kind: Service
      name: sigil-server
    patch: |
      - { op: add, path: /spec/ports/-, value: { name: fleet, port: 8083, targetPort: fleet } }
  - target:
      kind: StatefulSet
      name: sigil-server
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/ports/-, value: { name: fleet, containerPort: 8083 } }
      - { op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: { name: pepper, mountPath: /run/sigil/pepper, readOnly: true } }
      - { op: add, path: /spec/template/spec/volumes/-, value: { name: pepper, secret: { secretName: sigil-pepper, defaultMode: 288 } } }
