import type { Extension } from '../../envoy/messages.ts';
import type {
  CommonTlsContext,
  Duration,
  SdsSecretConfig,
  SubjectAltNameMatcher,
  TypeMatcherStringMatcher,
} from '../../proto/gen/envoy-config.js';
import { extension, fromAgent } from './parts.ts';
import { sidecar } from './sidecar.ts';

export interface TlsIdentity {
  readonly trustDomain: string;
  /** The SDS name of the pod's X509-SVID. */
  readonly identity: string;
  /** How long Envoy waits for the agent at its start; `0s` is forever. */
  readonly fetchTimeout: Duration;
}

/**
 * Returns the inbound transport socket. It accepts the whole trust domain, and with `isFederated` each federated
 * one, verified by its own bundle. The grants listener authorizes the caller afterwards.
 */
export function serverTls(own: TlsIdentity, isFederated = false): Extension {
  const ownDomain = `spiffe://${own.trustDomain}`;
  const common = isFederated
    ? commonTls(own, [{ prefix: 'spiffe://' }], secret('ALL', own.fetchTimeout))
    : commonTls(own, [{ prefix: `${ownDomain}/` }], secret(ownDomain, own.fetchTimeout));
  return extension('transport_sockets.tls', 'DownstreamTlsContext', {
    // For clients that are no sidecars. The application may not speak HTTP/2, so only a client that insists, as gRPC does, gets it.
    common_tls_context: { ...common, alpn_protocols: ['http/1.1', 'h2'] },
    require_client_certificate: true,
    // A resumed session is not verified again.
    disable_stateless_session_resumption: true,
    disable_stateful_session_resumption: true,
  });
}

/**
 * Returns the outbound transport socket, which accepts only those `peerIds` that are in the trust domain of the
 * first. It never uses `ALL`, the SDS name for the bundles of all trust domains: Envoy chooses the bundle by a certificate's first URI, but matches any of its URIs.
 * `alpn` names further protocols to offer, for a server that terminates mTLS itself.
 */
export function clientTls(
  own: TlsIdentity,
  peerIds: readonly string[],
  alpn: readonly string[] = [],
): Extension {
  const ownDomain = `spiffe://${own.trustDomain}`;
  const domain = /^spiffe:\/\/[^/]+/.exec(peerIds[0] ?? '')?.[0] ?? ownDomain;
  const ids = peerIds.filter((id) => id.startsWith(`${domain}/`));
  // With an empty list Envoy would accept the whole trust domain.
  const peers = (ids.length > 0 ? ids : ['nobody']).map((exact): TypeMatcherStringMatcher => ({
    exact,
  }));
  const bundle = secret(domain, domain === ownDomain ? own.fetchTimeout : federatedFetchTimeout);
  return extension('transport_sockets.tls', 'UpstreamTlsContext', {
    common_tls_context: {
      ...commonTls(own, peers, bundle),
      alpn_protocols: [sidecar.protocolName, ...alpn],
    },
    sni: sidecar.protocolName,
    // Sessions are not resumed; see `serverTls`.
    max_session_keys: 0,
  });
}

/** A federated bundle may never arrive. That must fail the calls that need it, and not hold up a sidecar's start. */
const federatedFetchTimeout = '2s';

/** Envoy shares a secret among all contexts that name it with an equal source. */
function secret(name: string, fetchTimeout: Duration): SdsSecretConfig {
  return { name, sds_config: fromAgent('GRPC', fetchTimeout) };
}

function commonTls(
  own: TlsIdentity,
  peers: readonly TypeMatcherStringMatcher[],
  bundle: SdsSecretConfig,
): CommonTlsContext {
  return {
    tls_params: {
      tls_minimum_protocol_version: 'TLSv1_3',
      tls_maximum_protocol_version: 'TLSv1_3',
    },
    tls_certificate_sds_secret_configs: [secret(own.identity, own.fetchTimeout)],
    combined_validation_context: {
      default_validation_context: {
        match_typed_subject_alt_names: peers.map((matcher): SubjectAltNameMatcher => ({
          san_type: 'URI',
          matcher,
        })),
      },
      validation_context_sds_secret_config: bundle,
    },
  };
}
