# Servers that share a PostgreSQL; each keeps its own CA keys on its own volume. Make the secret first:
#
#   kubectl -n sigil create secret generic sigil-database \
#     --from-literal=connection_string='host=… dbname=sigil user=sigil password=… sslmode=verify-full'
ha: { enabled: true }
postgres: { secret: sigil-database }
