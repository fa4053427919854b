# To try things out: images that were loaded into the node, no volume, debug logs. Identities do not outlive the server's pod.
logLevel: DEBUG
image: { registry: '', tag: dev, pullPolicy: Never }
server:
  persistence: { enabled: false }
