# While a cluster moves from the SPIRE charts: docs/migrating-from-spire-charts.md.
server:
  upstreamSpire: { address: spire-server.spire.svc, port: 443 }
agent:
  nodeSelector: { sigil/agent: sigil }
crds: { install: false }
csiDriver: { enabled: false }
# SPIRE's agents serve no listeners.
mesh: { enabled: false }
