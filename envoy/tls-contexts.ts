import type {
  CommonTlsContext,
  ConfigSource,
  CoreRetryPolicy,
  SubjectAltNameMatcher,
  TlsParameters_TlsProtocol,
  TypeMatcherStringMatcher,
} from '../proto/gen/envoy-config.js';
import type { BootstrapOptions } from './bootstrap-options.ts';
import { durationOf, extension, type Extension } from './messages.ts';
import { tokenFetchTimeoutMs, type TokenOrigin } from './outside-api.ts';

/**
 * Returns a listener's TLS socket, which accepts only the SPIFFE IDs in `allow`. Session resumption
 * is off, because a resumed session is not verified again.
 */
export function downstreamTls(
  options: BootstrapOptions,
  allow: readonly string[],
  minVersion?: 'TLSv1_3',
): Extension {
  return extension('transport_sockets.tls', 'DownstreamTlsContext', {
    require_client_certificate: true,
    disable_stateless_session_resumption: true,
    disable_stateful_session_resumption: true,
    common_tls_context: commonTls(options, allow, minVersion),
  });
}

/** Returns the TLS socket to another sidecar, which must present a SPIFFE ID in `expect`. */
export function upstreamTls(
  options: BootstrapOptions,
  expect: readonly string[],
  sni: string | undefined,
): Extension {
  return extension('transport_sockets.tls', 'UpstreamTlsContext', {
    sni,
    max_session_keys: 0,
    common_tls_context: commonTls(options, expect),
  });
}

/**
 * Returns the common TLS context. Validation always uses a combined context with SAN matchers. With
 * a bare one, Envoy 1.36 and 1.40 disable verification if the secret is empty or is a certificate
 * instead of a bundle.
 */
function commonTls(
  options: BootstrapOptions,
  peers: readonly string[],
  minVersion: TlsParameters_TlsProtocol = 'TLSv1_2',
): CommonTlsContext {
  return {
    tls_params: {
      tls_minimum_protocol_version: minVersion,
      tls_maximum_protocol_version: 'TLSv1_3',
    },
    tls_certificate_sds_secret_configs: [
      { name: options.svid_name, sds_config: sdsConfig(options) },
    ],
    combined_validation_context: {
      default_validation_context: { match_typed_subject_alt_names: peers.map(sanMatcher) },
      validation_context_sds_secret_config: {
        name: options.bundle_name,
        sds_config: sdsConfig(options),
      },
    },
  };
}

/** The tokens for outside APIs are those of the sidecar's own identity. */
export function tokenOrigin(options: BootstrapOptions): TokenOrigin {
  return {
    spiffeId: options.svid_name.startsWith('spiffe://') ? options.svid_name : undefined,
    sds: sdsConfig({ ...options, initial_fetch_timeout_ms: tokenFetchTimeoutMs }),
  };
}

function sdsConfig(options: BootstrapOptions): ConfigSource {
  return {
    resource_api_version: 'V3',
    initial_fetch_timeout: durationOf(options.initial_fetch_timeout_ms),
    api_config_source: {
      api_type: options.api_type,
      transport_api_version: 'V3',
      // Otherwise each acknowledgement carries the whole Node, about 60 kB.
      set_node_on_first_message_only: true,
      grpc_services: [
        { envoy_grpc: { cluster_name: options.sds_cluster, retry_policy: agentRestarts } },
      ],
    },
  };
}

/**
 * Envoy's default reconnect backoff grows to 30 s, but the local agent is back within a second of a
 * restart.
 */
const agentRestarts: CoreRetryPolicy = {
  retry_back_off: { base_interval: '0.2s', max_interval: '2s' },
};

function sanMatcher(peer: string): SubjectAltNameMatcher {
  const matcher: TypeMatcherStringMatcher = peer.endsWith('/*')
    ? { prefix: peer.slice(0, -1) }
    : { exact: peer };
  return { san_type: 'URI', matcher };
}
