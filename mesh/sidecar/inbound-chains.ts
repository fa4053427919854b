/** Builds the filter chains of the inbound listener. They hand a connection, with its caller, to the grants listener, unless it takes the direct chain. */
import type { EnvoyMessage } from '../../envoy/messages.ts';
import { plaintextCaller } from '../policy/decision.ts';
import { anyIdentity, refusedCaller } from '../policy/grants.ts';
import { allOf, inputMatches, matchInput, useChain } from './chain-matcher.ts';
import { callTag, callTags, handover } from './grants-listener.ts';
import { httpManager, httpState } from './http-filters.ts';
import {
  accessLog,
  extension,
  readState,
  setState,
  stateValue,
  tcpProxy,
  useCluster,
  whileOpen,
} from './parts.ts';
import { hasPort, sidecar, type PortRange } from './sidecar.ts';
import { serverTls, type TlsIdentity } from './tls.ts';

export interface InboundOptions extends TlsIdentity {
  /** False for kernels without IPv6. */
  readonly hasIpv6: boolean;
  /** The ports that accept plaintext clients. */
  readonly plaintextPorts: readonly PortRange[];
  /** The ports on which an unmarked connection never waits for a TLS hello. */
  readonly serverFirstPorts: readonly PortRange[];
  /** The ports whose requests the sidecar reads. */
  readonly httpPorts: readonly number[];
  /** If false, every caller is admitted until the agent has sent the pod's grants. */
  readonly waitsForPolicy: boolean;
  /** If true, callers of federated trust domains are verified too. */
  readonly isFederated?: boolean | undefined;
}

/** The filter state of a connection that may take the direct chain. */
export const isDirectKey = 'sigil.direct';

/** Returns the static chains, and the matcher that chooses among them and the direct chain. */
export function inboundChains(options: InboundOptions, ownPorts: readonly number[]): EnvoyMessage {
  const { httpPorts, plaintextPorts, isFederated } = options;
  const manager = httpManager({ ...options, tags: callTags });
  const plaintext = (name: string, caller: string, last: EnvoyMessage) => ({
    name,
    filters: [setState(handoverValues(caller)), last],
  });
  const mtls = (name: string, last: EnvoyMessage) =>
    mtlsChain(name, options, identified(last, isFederated), isFederated);
  // The first case that matches wins.
  const cases: readonly { predicate: EnvoyMessage; chain: { name: string } }[] = [
    // A chain without filters closes the connection: a call to the sidecar's own port would loop.
    { predicate: isToPort(...ownPorts), chain: { name: 'loop' } },
    ...httpPorts.map((port) => ({
      predicate: allOf(isToPort(port), isMtls),
      chain: mtls(`mesh ${port}`, manager),
    })),
    ...httpPorts
      .filter((port) => hasPort(plaintextPorts, port))
      .map((port) => ({
        predicate: allOf(isToPort(port), isNotTls),
        chain: plaintext(`plaintext ${port}`, plaintextCaller, manager),
      })),
    { predicate: allOf(isMtls, isDirect), chain: { name: sidecar.directChain } },
    { predicate: isMtls, chain: mtls('mesh', mtlsToGrants) },
  ];
  const fallback =
    plaintextPorts.length > 0
      ? [plaintext('plaintext', plaintextCallerOn(options), tcpProxy(sidecar.grants, 'in_plain'))]
      : [];
  const matchers = cases.map(({ predicate, chain }) => ({
    predicate,
    on_match: useChain(chain.name),
  }));
  return {
    // Envoy asks the agent for a chain that is named and not listed.
    filter_chains: [...cases.map(({ chain }) => chain), ...fallback].filter(
      ({ name }) => name !== sidecar.directChain,
    ),
    filter_chain_matcher: {
      matcher_list: { matchers },
      // Not a default chain, because Envoy would also use that for mTLS while the direct chain is missing.
      on_no_match: fallback[0] && useChain(fallback[0].name),
    },
  };
}

/**
 * Returns the chain that takes mTLS straight to the application, to save the CPU of the grants listener. It stands in for the
 * grant that all mTLS callers of a pod without a policy share. Replacing it closes its connections. Without
 * `isGranted` it leads to the grants listener, because the sidecar may still choose it for a moment.
 */
export function directChain(own: TlsIdentity, isGranted: boolean): EnvoyMessage {
  if (!isGranted) return mtlsChain(sidecar.directChain, own, identified(mtlsToGrants));
  const tags = { custom_tags: [callTag, { tag: 'grant', value: anyIdentity }] };
  return mtlsChain(sidecar.directChain, own, [
    extension('filters.network.set_filter_state', 'Config', {
      on_new_connection: [
        ownPort,
        useCluster(applicationCluster),
        stateValue(dialledAddressKey, dialledAddress),
      ],
      on_downstream_tls_handshake: [stateValue(handover.call, callOf(peerUri))],
    }),
    tcpProxy(sidecar.clusters.application, 'in_mesh', {
      ...afterHandshake,
      ...whileOpen.options,
      access_log: [
        accessLog(sidecar.logs.inbound, whileOpen.filter, tags),
        accessLog(sidecar.logs.failed, { response_flag_filter: { flags: ['UF'] } }, tags),
      ],
    }),
  ]);
}

function mtlsChain(
  name: string,
  own: TlsIdentity,
  filters: readonly EnvoyMessage[],
  isFederated = false,
) {
  return {
    name,
    transport_socket: serverTls(own, isFederated),
    transport_socket_connect_timeout: '30s',
    filters,
  };
}

/** Returns the filters that put the verified caller into the filter state for `last`. */
function identified(last: EnvoyMessage, isFederated = false): EnvoyMessage[] {
  const values = handoverValues(isFederated ? federatedCaller : peerUri);
  return [setState(values, 'on_downstream_tls_handshake'), last];
}

const isMtls = inputMatches(matchInput('ApplicationProtocolInput'), {
  contains: `'${sidecar.protocolName}'`,
});
const isNotTls = inputMatches(matchInput('TransportProtocolInput'), { exact: 'raw_buffer' });
const isDirect = inputMatches(matchInput('FilterStateInput', { key: isDirectKey }), {
  exact: 'true',
});
const isToPort = (...ports: readonly number[]) =>
  inputMatches(matchInput('DestinationPortInput'), {
    safe_regex: { google_re2: {}, regex: ports.join('|') },
  });

/** Makes a TCP proxy wait, so that the application gets no connection before the peer is verified. */
export const afterHandshake = {
  upstream_connect_mode: 'ON_DOWNSTREAM_TLS_HANDSHAKE',
  max_early_data_bytes: 16_384,
};
const mtlsToGrants = tcpProxy(sidecar.grants, 'in_mesh', afterHandshake);

/**
 * Returns the filter state that the grants listener reads. `cluster` is the format of the cluster that leads to the
 * application. The caller must already be in the filter state.
 */
export function grantsState(cluster: string, more: Record<string, string> = {}): EnvoyMessage[] {
  return Object.entries({
    [handover.call]: callOf(readState(httpState.caller)),
    [handover.ownId]: '%DOWNSTREAM_LOCAL_URI_SAN%',
    [handover.cluster]: cluster,
    'envoy.filters.listener.original_dst.local_ip': '%DOWNSTREAM_LOCAL_ADDRESS%',
    'envoy.filters.listener.original_dst.remote_ip': '%DOWNSTREAM_REMOTE_ADDRESS%',
    ...more,
  }).map(([key, format]) => stateValue(key, format, { shared_with_upstream: 'ONCE' }));
}

const callOf = (caller: string) => `${caller} %DOWNSTREAM_LOCAL_PORT%;`;
const peerUri = '%DOWNSTREAM_PEER_URI_SAN%';
const firstUri = 'connection.uri_san_peer_certificate';
/**
 * The format of a caller that may be of another trust domain. A foreign CA chooses the URIs of its certificates. Only the first
 * is verified against its trust domain, and one with a space could pass for a grant of another port.
 */
export const federatedCaller = `%CEL(${firstUri}.matches('^spiffe://[-a-zA-Z0-9._/]+$') ? ${firstUri} : '${refusedCaller}')%`;

function handoverValues(caller: string): EnvoyMessage[] {
  return [
    stateValue(httpState.caller, caller),
    ownPort,
    ...grantsState(applicationCluster, { [dialledAddressKey]: dialledAddress }),
  ];
}

/** The sidecar's port that the rules redirected the connection to. It says whether the application sees the client's address. */
const ownPort = stateValue('sigil.port', '%DOWNSTREAM_DIRECT_LOCAL_PORT%');
/** Needs `ownPort` in the filter state. */
const ifAsClient = (then: string, otherwise: string) =>
  `%CEL(filter_state['sigil.port'] >= b'${sidecar.ports.inboundAsClient}' ? ${then} : ${otherwise})%`;
const applicationCluster = ifAsClient(
  `'${sidecar.clusters.applicationAsClient}'`,
  `'${sidecar.clusters.application}'`,
);
const bracket = (sign: string) => `(source.address.startsWith('[') ? '${sign}' : '')`;
const dialledAddressKey = 'envoy.network.transport_socket.original_dst_address';
/** Envoy skips a value that is not an address, and then dials the original destination. */
const dialledAddress = `${ifAsClient(bracket('['), "'none'")}%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%%CEL(${bracket(']')})%:%DOWNSTREAM_LOCAL_PORT%`;

/** Returns the caller's format in the fallback chain. On an HTTP port only the client's own TLS gets there, and it must not bypass the HTTP rules. */
function plaintextCallerOn({ plaintextPorts, httpPorts }: InboundOptions): string {
  const isAccepted = plaintextPorts
    .map(([first, last]) => `destination.port >= ${first} && destination.port <= ${last}`)
    .join(' || ');
  return `%CEL((${isAccepted}) && !(destination.port in [${httpPorts.join()}]) ? '${plaintextCaller}' : '${refusedCaller}')%`;
}
