# Only agents, under a SPIRE server that is there already; set your own names. That server must allow the account sigil:sigil-agent,
# and publish its bundle as PEM to the key bundle.crt of the ConfigMap sigil-bundle.
trustDomain: example.org
clusterName: demo-cluster
agent: { serverAddress: spire-server.spire.svc }
server: { enabled: false }
crds: { install: false }
csiDriver: { enabled: false }
