# Only pods of the approved DaemonSet become agents: docs/enrollment.md. Make the secret first:
#
#   kubectl -n sigil create secret generic sigil-pepper --from-literal=k1="$(openssl rand -base64 48)"
hardened: { enabled: true }
