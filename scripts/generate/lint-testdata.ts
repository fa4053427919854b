// Writes one bad configuration per lint finding into envoy/testdata/, named after the finding. Each
// differs from the federation sample only in that one defect. Run it after changing the sample.
import { readFileSync, writeFileSync } from 'node:fs';

const sample = readFileSync(
  new URL('../../envoy/samples/federation.yaml', import.meta.url),
  'utf8',
);

const matchers = /\n {18}default_validation_context:\n(?: {20}.*\n)(?: {22}.*\n)+/;

const upstream = `    - name: billing
      connect_timeout: 1s
      transport_socket:
        name: envoy.transport_sockets.tls
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
          max_session_keys: 0
          common_tls_context:
            tls_certificate_sds_secret_configs:
              - name: spiffe://example.org/payer
                sds_config: &waiting
                  initial_fetch_timeout: 0s
                  api_config_source:
                    api_type: GRPC
                    set_node_on_first_message_only: true
                    grpc_services:
                      - envoy_grpc: { cluster_name: sigil_agent }
            combined_validation_context:
              default_validation_context:
                match_typed_subject_alt_names:
                  - { san_type: URI, matcher: { exact: 'spiffe://example.org/billing' } }
              validation_context_sds_secret_config: { name: ROOTCA, sds_config: *waiting }

  listeners:`;
const validation = 'default_validation_context:';

/** The finding, the text to replace, and its replacement. */
const defects: readonly (readonly [name: string, from: string | RegExp, to: string])[] = [
  ['validation-missing', /\n {16}combined_validation_context:\n(?: {18}.*\n)+/, '\n'],
  [
    'combined-validation-missing',
    /\n {16}combined_validation_context:\n(?: {18}.*\n)+/,
    [
      '',
      '                validation_context_sds_secret_config:',
      '                  name: ALL',
      '                  sds_config: *sds',
      '',
    ].join('\n'),
  ],
  ['san-matcher-missing', matchers, '\n                  default_validation_context: {}\n'],
  ['san-matcher-not-uri', /san_type: URI, matcher: \{ prefix/, 'san_type: DNS, matcher: { prefix'],
  ['san-matcher-loose', "partner.example/buyers/'", "partner.example'"],
  [
    'rootca-beside-spiffe-validator',
    'default_validation_context:\n',
    [
      'default_validation_context:',
      '                    custom_validator_config:',
      '                      name: envoy.tls.cert_validator.spiffe',
      '',
    ].join('\n'),
  ],
  ['client-certificate-optional', /\n *require_client_certificate: true/, ''],
  ['bundle-slot-names-svid', 'name: ALL', 'name: spiffe://example.org/orders'],
  ['certificate-slot-names-bundle', /name: spiffe:.*/, 'name: ROOTCA'],
  ['federation-needs-all', 'name: ALL', 'name: ROOTCA'],
  ['upstream-secret-blocks-ports', '\n  listeners:', upstream],
  [
    'san-matcher-overridden',
    '\n  listeners:',
    upstream
      .replace('0s', '15s')
      .replace('common_tls', 'auto_sni_san_validation: true\n          common_tls'),
  ],
  [
    'untrusted-accepted',
    /default_validation_context:(.*)partner\.example(.*)name: ALL/s,
    `${validation}\n${' '.repeat(20)}trust_chain_verification: ACCEPT_UNTRUSTED$1example.org$2name: ROOTCA`,
  ],
  [
    'expired-accepted',
    validation,
    `${validation}\n${' '.repeat(20)}allow_expired_certificate: true`,
  ],
  ['sds-api-type-wrong', /\n *api_type: .*/, ''],
  ['session-resumption', /\n *disable_stateless_session_resumption: .*/, ''],
  ['node-identity-missing', ', cluster: orders', ''],
  [
    'google-grpc',
    'envoy_grpc: { cluster_name: sigil_agent }',
    'google_grpc: { target_uri: unix:///run/agent.sock, stat_prefix: sds }',
  ],
  ['sds-cluster-not-http2', 'http2_protocol_options', 'http_protocol_options'],
  [
    'sds-socket-wrong',
    'pipe: { path: /tmp/spire-agent/public/api.sock }',
    'socket_address: { address: 127.0.0.1, port_value: 8081 }',
  ],
  ['timeout-short', 'initial_fetch_timeout: 0s', 'initial_fetch_timeout: 1s'],
  ['node-in-every-message', /\n *set_node_on_first_message_only: true/, ''],
  [
    'admin-reveals-token',
    '\n  listeners:',
    `
  secrets:
    - { name: 'token:billing', sds_config: { ads: {} } }

  listeners:`,
  ],
  ['admin-exposed', 'address: 127.0.0.1, port_value: 9901', 'address: 0.0.0.0, port_value: 9901'],
];

for (const [name, from, to] of defects) {
  const text = sample.replace(from, to);
  if (text === sample) throw new Error(`the sample has nothing to break for ${name}`);
  const lines = text.split('\n').slice(2);
  const header = `# Made by scripts/generate/lint-testdata.ts. Fault: ${name}\n`;
  writeFileSync(
    new URL(`../../envoy/testdata/${name}.yaml`, import.meta.url),
    header + lines.join('\n'),
  );
}
