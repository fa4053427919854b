clusterName: example-cluster
agent: { socketAliases: [socket, spire-agent.sock, api.sock] }
