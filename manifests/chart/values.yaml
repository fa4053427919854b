# Each of server, agent, csiDriver, mesh.webhook and kubectl also takes podLabels, podAnnotations, nodeSelector, affinity, tolerations,
# topologySpreadConstraints, priorityClassName and podSecurityContext. The image of a component takes registry, repository, tag and digest.
---
# The first part of every SPIFFE ID. It cannot change later.
trustDomain: example.org
# The name of this cluster, which is part of the agents' SPIFFE IDs. It cannot change later.
clusterName: main

# The log level of server and agent: DEBUG, INFO, WARN or ERROR. If empty, INFO.
logLevel: ''
# Labels to add to every object and pod.
commonLabels: {}
# The kubelet's folder on the nodes.
kubeletDir: /var/lib/kubelet
# The address on which the server, probes and metrics listen in their pods. Set '::' if a pod's first address is IPv6.
bindAddress: 0.0.0.0
# Lets the agent and the socket driver use the SCC "privileged", and lets OpenShift choose the users of the other pods.
openshift: false
# For nodes on which SELinux is enforcing: labels the folder of the agent's socket so that containers may use it, and runs the agent and the
# socket driver with the type spc_t. openshift implies it.
selinux: false

image:
  # The registry of Sigil's own images. None are published, so build them with scripts/load-images.sh. The default is a reserved name that
  # nobody can register, so a node that lacks the images pulls nothing.
  registry: sigil.invalid
  # The tag of Sigil's own images. If empty, the chart's appVersion.
  tag: ''
  # The pull policy of Sigil's own images.
  pullPolicy: IfNotPresent
  # A registry that replaces the registries of all other images, such as Envoy and the socket driver.
  mirror: ''
  # The names of Secrets for pulling images. Each namespace of the mesh needs a copy of them.
  pullSecrets: []

namespace:
  # Renders the namespace with its Pod Security labels, for Argo CD and `helm template`.
  create: false

crds:
  # Installs the custom resource definitions. Turn it off if another chart owns those of spire.spiffe.io.
  install: true

server:
  # Runs a server in this cluster. If false, set agent.serverAddress.
  enabled: true
  # For a cluster without a server: creates the service account sigil-server and its rights, for use by the server of another cluster.
  remoteAccess: false
  # Runs the server's pods without starting the server, so that you can restore a backup.
  maintenance: false
  # short or long. With long, the root lasts ten years instead of a day, and a machine that joined with a token may be off for a month. A
  # stolen backup then works until you replace the CA; see docs/ca-rotation.md.
  lifetimes: short
  # The image of the server, the webhook and the console.
  image: { repository: sigil-server }
  # The nodes on which the server may run.
  nodeSelector: &linux { kubernetes.io/os: linux }
  # The server's volume. Set storageClass here to use another class than the cluster's default; '' or '-' means no class.
  persistence:
    # Gives each server a volume. Without it and without secret, the CA's keys and the SQLite database are lost with the pod.
    enabled: true
    # Also keeps the CA's keys and the data in the Secrets sigil-state*. Without a volume, the server is then a Deployment; see docs/storage.md.
    secret: false
    # Consents to a change of storage that loses the state, and lets an empty server replace the published root. Set it for one upgrade.
    acceptLoss: false
    # Returns to a state Secret that is left from an earlier time, and leaves the volume's data behind. Set it for one upgrade.
    resumeFromSecret: false
    # The size of a new volume.
    size: 1Gi
  service:
    # The type of the Service sigil-server. Agents outside the cluster need NodePort or LoadBalancer, and networkPolicy.agentsFrom.
    type: ClusterIP
    # Annotations of that Service.
    annotations: {}
    # Set Local to keep the addresses of outside agents, which networkPolicy.agentsFrom matches.
    externalTrafficPolicy: Cluster
  # Annotations of the server's service account, such as a cloud role.
  serviceAccountAnnotations: {}
  # The address and port of a SPIRE server that signs this server's CA; see docs/migrating-from-spire-charts.md.
  upstreamSpire: { address: '', port: 443 }
  # After a takeover, the service account of SPIRE's agents as NAMESPACE:NAME. They may then attest, also on port 443.
  spireAgents: ''
  upstreamCertManager:
    # The name of a cert-manager issuer that signs this server's CA. If empty, cert-manager is not used.
    issuer: ''
    # The kind of that issuer, such as Issuer or ClusterIssuer.
    kind: Issuer
    # The API group of that issuer.
    group: cert-manager.io
    # The namespace for the certificate requests. The server may send requests to any issuer there. If empty, the release's namespace.
    namespace: ''
  # Keeps the CA's keys in a key service instead of on the volume. Choose before the first install, because other keys mean a new CA.
  keyManager:
    # Names each server's keys, and may contain ${POD_NAME}. If empty, a random name that is stored on the volume.
    identifier: ''
    # Vault's transit engine, with a login as the server's service account; see docs/plugins/server_keymanager_hashicorp_vault.md.
    vault:
      # The URL of Vault. If empty, Vault is not used.
      address: ''
      # The role for the login.
      role: ''
      # The mount path of Vault's Kubernetes authentication.
      authMount: kubernetes
      # The audience of the token for the login.
      audience: vault
      # The mount path of the transit engine.
      transitMount: transit
      # The Vault namespace, if you use one.
      namespace: ''
      # A secret whose key ca.crt verifies Vault. If empty, the image's CAs are trusted.
      caSecret: ''
    # AWS KMS, with the role of serviceAccountAnnotations or Pod Identity; see docs/plugins/server_keymanager_aws_kms.md.
    awsKms:
      # The region of the keys. If empty, AWS KMS is not used.
      region: ''
      # Tags for new keys.
      tags: {}
      # The plugin's setting enable_tag_based_key_discovery.
      tagBasedDiscovery: false
      # The path of a key policy in one of extraVolumes.
      policyFile: ''
  # HCL to add to the block `server`. To use a secret, put it into extraEnv and write ${NAME} here.
  extraConfig: ''
  # HCL to add to the server's block `plugins`. A KeyManager or DataStore replaces the chart's.
  extraPlugins: ''
  # More environment variables for the server's container.
  extraEnv: []
  # More volumes for the server's pods.
  extraVolumes: []
  # More mounts for the server's container.
  extraVolumeMounts: []
  # The priority class of the server's pods.
  priorityClassName: system-cluster-critical
  # The requests and limits of the server's container. For sizes, see docs/production.md.
  resources:
    requests: { cpu: 100m, memory: 192Mi }
    limits: { memory: 1Gi }
  # The security context of the server's pods.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  # The security context of the server's container.
  securityContext: &restricted
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: { drop: [ALL] }

agent:
  # The image of the agent.
  image: { repository: sigil-agent }
  # The nodes that get an agent. Workloads on other nodes get no identity.
  nodeSelector: *linux
  # The host name or address of the server. If empty, the server of this release.
  serverAddress: ''
  # The port of that server.
  serverPort: 8081
  # More file names for the agent's socket spire-agent.sock, for workloads that expect another name. Istio looks for socket.
  socketAliases: [socket]
  # Runs agents in the node's network, for a cloud's metadata service that pods cannot reach. If the network policy is on, add the nodes to
  # networkPolicy.agentsFrom.
  hostNetwork: false
  # How many agents an upgrade replaces at a time, as a number or a percentage.
  maxUnavailable: 10%
  # The resources that brokers may name, such as pods or deployments.apps; see docs/broker.md. Agents get the right to read all objects of
  # these kinds, and to review access.
  brokerResources: []
  # More rules for the agents' ClusterRole, such as `get` on namespaces for the selector ns-label.
  extraRules: []
  # HCL to add to the block `agent`.
  extraConfig: ''
  # HCL to add to the agent's block `plugins`. A KeyManager or NodeAttestor replaces the chart's.
  extraPlugins: ''
  # HCL to add to the plugin_data of the workload attestor k8s. disable_container_selectors takes effect only with mesh.enabled=false.
  extraAttestorConfig: ''
  # More environment variables for the agent's container.
  extraEnv: []
  # More volumes for the agent's pods.
  extraVolumes: []
  # More mounts for the agent's container.
  extraVolumeMounts: []
  # The priority class of the agent's pods.
  priorityClassName: system-node-critical
  # The taints that agents tolerate: all, by default.
  tolerations: [{ operator: Exists }]
  # The requests and limits of the agent's container.
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 768Mi }
  # The security context of the agent's pods.
  podSecurityContext:
    seccompProfile: { type: RuntimeDefault }
  # The security context of the agent's container. It runs as root to inspect the processes of other users, and needs no capability.
  securityContext:
    <<: *restricted
    runAsUser: 0
    runAsGroup: 0
  kubeletCertificate:
    # The requests and limits of the container that copies the kubelet's certificate for the agent.
    resources:
      requests: { cpu: 1m, memory: 4Mi }
      limits: { memory: 16Mi }
    # The security context of that container. Do not run it as root, which could also read the kubelet's keys.
    securityContext:
      <<: *restricted
      runAsNonRoot: true
      runAsUser: 65532
      runAsGroup: 65532

csiDriver:
  # Installs the socket driver csi.spiffe.io, which mounts the agent's socket into pods. Turn it off if the cluster has that driver already.
  enabled: true
  # The nodes that get the socket driver.
  nodeSelector: *linux
  # The image of the socket driver.
  image:
    registry: ghcr.io
    repository: spiffe/spiffe-csi-driver
    tag: 0.2.13@sha256:6f1ba5d635ba9bf55ae69ba11d71bf169c8fa3e0139a5063738cbc227c8b5546
  # The priority class of the driver's pods.
  priorityClassName: system-node-critical
  # The taints that the socket driver tolerates: all, by default.
  tolerations: [{ operator: Exists }]
  # The requests and limits of the driver's container.
  resources: &small
    requests: { cpu: 10m, memory: 16Mi }
    limits: { memory: 64Mi }
  # The security context of the driver's container. It is privileged, because its mounts must reach the node.
  securityContext:
    privileged: true
    readOnlyRootFilesystem: true
  registrar:
    # The image of the container that registers the driver with the kubelet.
    image:
      registry: registry.k8s.io
      repository: sig-storage/csi-node-driver-registrar
      tag: v2.15.0@sha256:11f199f6bec47403b03cb49c79a41f445884b213b382582a60710b8c6fdc316a
    # The requests and limits of that container.
    resources: *small
    # The security context of that container.
    securityContext: *restricted

kubectl:
  # The image for the pods of `helm test`, and for the Job sigil-profile of hardened.
  image: { registry: registry.k8s.io, repository: kubectl, tag: v1.36.1 }
  # The requests and limits of those pods.
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { memory: 128Mi }
  # The security context of those pods.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    seccompProfile: { type: RuntimeDefault }
  # The security context of their containers.
  securityContext: *restricted

registration:
  # Gives each service account an identity, and reads the custom resources; see docs/registration.md.
  enabled: true
  # Allows equally named service accounts of two clusters to get the same SPIFFE ID.
  sharedIdentities: false
  # Keys for this cluster's block of `registration`, such as class_name, account_id_template or federates_with; see docs/reference/server-configuration.md.
  settings: {}

mesh:
  # Installs the mesh; see docs/mesh.md. It needs registration, and changes only the pods of namespaces with the label sigil/mesh.
  enabled: true
  # Lets other workloads than its own pods answer for a Service. Each key is NAMESPACE/NAME, with spiffe_ids and optionally more addresses,
  # their ports, and alpn. For a Service of another cluster, see docs/mesh-clusters.md.
  services: {}
  # Outside APIs, by name, to whose requests sidecars add a token or a static key; see docs/outside-apis.md.
  apis: {}
  # MeshWorkloads, each under a name of your choice, as text or as an object; see docs/mesh-workloads.md. Only adding the first one restarts
  # the server.
  workloads: {}
  # Whether permissive pods adapt to old sidecars: support, ignore or auto. Any pod can pose as such a sidecar. auto ignores them in a new
  # installation by Helm, and otherwise changes nothing; see docs/mesh-tenants.md.
  legacySidecars: auto
  # Lets the role view run the reading commands of `sigil` for its namespace; see docs/sigil-command.md.
  queries: true
  proxy:
    # The Envoy image of the sidecars.
    image:
      registry: docker.io
      repository: envoyproxy/envoy
      tag: v1.40.2@sha256:8de97e654644827d62afdbf7e1d3dc9fee01a8690d410dd1c63a30dc6b6cecbb
  cni:
    # Installs a chained CNI plugin, which sets a pod's redirect rules where Pod Security forbids NET_ADMIN. It needs csiDriver.enabled, and
    # /bin/sh on the nodes.
    enabled: true
    # Uses the plugin also in namespaces without a Pod Security label. Set it if the default level of the cluster is baseline or restricted.
    always: false
    # Lets the server evict a pod that cannot start because it was created while the plugin was not chained. For that, the server gets the
    # right to evict pods in all namespaces.
    repair: true
    # The nodes' folder of CNI programs. If empty, /opt/cni/bin, or the folder of GKE or k3s.
    binDir: ''
    # The nodes' folder of CNI configurations. If empty, /etc/cni/net.d, or the folder of k3s.
    confDir: ''
    # The requests and limits of the container that installs the plugin.
    resources: *small
    # The security context of that container, which writes to the node. With NET_ADMIN it also checks that the kernel accepts the rules.
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      runAsUser: 0
      capabilities: { drop: [ALL], add: [DAC_OVERRIDE, NET_ADMIN] }
      seLinuxOptions: { type: spc_t }
  webhook:
    # The number of pods of the webhook, which injects the sidecars.
    replicas: 2
    # Runs the webhook from this tag of the server's image, as TAG or TAG@DIGEST. The webhook's version decides the version of new sidecars.
    imageTag: ''
    # The port on which the API server calls the webhook. The firewall of a private GKE cluster allows 10250.
    port: 8443
    # Runs the webhook in the node's network. Set it if the API server cannot reach pods, as on EKS with another CNI.
    hostNetwork: false
    # The nodes on which the webhook may run.
    nodeSelector: *linux
    # The priority class of the webhook's pods.
    priorityClassName: system-cluster-critical
    # Spreads the webhook's pods over the nodes.
    topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        matchLabelKeys: [pod-template-hash]
        labelSelector: { matchLabels: { app.kubernetes.io/name: sigil-webhook } }
    # The requests and limits of the webhook's container.
    resources:
      requests: { cpu: 50m, memory: 96Mi }
      limits: { memory: 512Mi }
    # The security context of the webhook's pods.
    podSecurityContext:
      runAsNonRoot: true
      runAsUser: 65532
      runAsGroup: 65532
      seccompProfile: { type: RuntimeDefault }
    # The security context of the webhook's container.
    securityContext: *restricted

oidcDiscovery:
  # The public HTTPS URL under which outside services find the keys of your JWT-SVIDs. It becomes their issuer. If set, the chart creates the
  # Service sigil-oidc, which everybody may call; see docs/outside-apis.md.
  issuer: ''
  ingress:
    # Creates an Ingress for the issuer's host and path.
    enabled: false
    # Its class. If empty, the cluster's default.
    className: ''
    # Its annotations, such as for cert-manager.
    annotations: {}
    # The name of the Secret with its certificate. If empty, the controller's default.
    tlsSecret: ''

console:
  # Runs the web console as a second container in the server's pod; see docs/console.md.
  enabled: false
  # The public address of the console, such as https://sigil.example.org. If set, the chart creates the Service sigil-console for your
  # ingress. If empty, use `kubectl port-forward`.
  url: ''
  # The network policy peers that may connect to that Service.
  from: [{ namespaceSelector: {} }]
  oidc:
    # The URL of an OpenID Connect provider. If set, it replaces the login with a Kubernetes token, and needs console.url.
    issuer: ''
    # The console's client ID at that provider.
    clientID: ''
    # Who may sign in, as a list of CLAIM=VALUE, such as groups=ops.
    allow: []
    # The scopes to request.
    scope: openid email
    # The name of a Secret with the key client_secret, if the provider needs one.
    secret: ''
  # More variables for the console, such as HTTPS_PROXY or SSL_CERT_FILE.
  extraEnv: []
  # Mounts of server.extraVolumes for the console, such as one with your provider's CA.
  extraVolumeMounts: []
  # The requests and limits of the console's container.
  resources:
    requests: { cpu: 10m, memory: 96Mi }
    limits: { memory: 512Mi }

# More clusters under this server, by name; see docs/helm.md. Each has a kubeconfigSecret, and optionally the namespace of its agents,
# registration (as in registration.settings), mesh (false for no mesh) and meshServices (as in mesh.services).
clusters: {}

postgres:
  # The name of a Secret with the connection string of PostgreSQL, which must contain no double quote or backslash. If empty, the server
  # uses SQLite.
  secret: ''
  # The key of the connection string in that Secret.
  key: connection_string

# Several servers on one database. Set replicas here for more than two.
ha:
  # Runs two or more servers. It needs postgres.secret.
  enabled: false

hardened:
  # Turns on an enrollment profile, heartbeats, the audit log and admission policies; see docs/enrollment.md.
  enabled: false
  # The name of the Secret with the keys that hash stored tokens; see docs/tokens.md. Create it before you install.
  pepperSecret: sigil-pepper
  # The keys of that Secret. The last one hashes new tokens.
  pepperKeys: [k1]
  # Approves these agent images without a manual step, each as manifest:sha256:HEX or config:sha256:HEX.
  bindDigests: []
  # Deletes the finished Job sigil-profile after this many seconds. 0 keeps it, because Argo CD would create it again.
  jobTTLSeconds: 0

networkPolicy:
  # Creates network policies that let only agents connect to the server, and nobody to the agents.
  enabled: true
  # More peers that may connect as agents, such as the addresses of another cluster.
  agentsFrom: []
  # The peers that may read metrics.
  metricsFrom: [{ namespaceSelector: {} }]
  # More ingress rules for the server, such as for federation.
  serverIngress: []
  # More ingress rules for the agents, such as for brokers over TCP.
  agentIngress: []

metrics:
  # Serves the Prometheus metrics of server and agents on port 9988; see docs/metrics.md.
  enabled: false
  podMonitor:
    # Creates a PodMonitor for the Prometheus Operator. It needs metrics.enabled.
    enabled: false
    # Labels of the PodMonitor, by which your Prometheus selects it.
    labels: {}
    # How often to scrape.
    interval: 30s
