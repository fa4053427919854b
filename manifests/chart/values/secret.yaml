# One server without a volume or a database, which any node can run: docs/storage.md. Its keys and data are in the Secrets sigil-state*,
# so anybody who may read Secrets in Sigil's namespace can issue any identity.
server:
  persistence: { enabled: false, secret: true }
  # By default, Kubernetes waits five minutes before it replaces the pods of a dead node.
  tolerations:
    - {
        key: node.kubernetes.io/unreachable,
        operator: Exists,
        effect: NoExecute,
        tolerationSeconds: 10,
      }
    - {
        key: node.kubernetes.io/not-ready,
        operator: Exists,
        effect: NoExecute,
        tolerationSeconds: 10,
      }
