# Exercises each template branch that the defaults skip.
logLevel: WARN
commonLabels: { team: identity }
kubeletDir: /data/kubelet
bindAddress: '::'
openshift: true
namespace: { create: true }
image:
  registry: registry.example.org/team
  mirror: registry.example.org/mirror
  pullSecrets: [pull]
server:
  <<: &extras
    podLabels: { tier: '1' }
    podAnnotations: { owner: identity }
    extraEnv: [{ name: TZ, value: UTC }]
    extraVolumes: [{ name: ca, secret: { secretName: ca } }]
    extraVolumeMounts: [{ name: ca, mountPath: /ca }]
  persistence: { size: 5Gi, storageClass: fast }
  service: { annotations: { internal: 'true' } }
  serviceAccountAnnotations: { role: sigil }
  spireAgents: spire:spire-agent
  upstreamSpire: { address: spire-server.spire.svc }
  extraConfig: |
    ca_ttl = "48h"
    ca_subject { organization = ["Bank"] }
  extraPlugins: CredentialComposer "uniqueid" { plugin_data {} }
agent:
  <<: *extras
  maxUnavailable: 1
  brokerResources: [pods, deployments.apps]
  extraRules: [{ apiGroups: [''], resources: [namespaces], verbs: [get] }]
  socketAliases: [socket]
  extraConfig: rebootstrap_mode = "auto"
  extraAttestorConfig: max_poll_attempts = 30
  extraPlugins: WorkloadAttestor "unix" { plugin_data {} }
registration:
  settings: { class_name: bank, watch_classless: true, ignore_namespaces: ['^a\.b$'] }
mesh:
  services:
    shop/legacy: { spiffe_ids: ['spiffe://example.org/legacy'], addresses: [192.0.2.7], alpn: [h2] }
  apis:
    billing:
      host: api.example.com
      remote_port: 8443
      spiffe_ids: ['spiffe://example.org/ns/shop/*']
      audience: https://login.example.com
      url: https://login.example.com/token?tenant=a&b
      grant: jwt_bearer
      parameters: { scope: read "$all", client_id: web }
      ca: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    mail:
      {
        host: mail.example.com,
        spiffe_ids: ['spiffe://example.org/web'],
        secret: mail,
        header: x-key,
        prefix: 'Key ',
      }
  webhook: { replicas: 3, port: 9443, hostNetwork: true }
oidcDiscovery:
  issuer: https://id.example.org/sigil
  ingress: { enabled: true, className: traefik, annotations: { a: b }, tlsSecret: oidc }
postgres: { secret: database }
ha: { enabled: true, replicas: 3 }
hardened:
  enabled: true
  pepperKeys: [k1, k2]
  bindDigests: ['manifest:sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa']
networkPolicy:
  agentIngress: [{ ports: [{ port: 8443 }] }]
  serverIngress: [{ ports: [{ port: 8443 }] }]
metrics:
  enabled: true
  podMonitor: { enabled: true, labels: { release: prometheus } }
console:
  enabled: true
  url: https://sigil.example.org
  oidc: { issuer: 'https://id.example.org', clientID: sigil, allow: [groups=ops], secret: oidc }
