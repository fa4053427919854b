/**
 * Builds the filter chains of the inbound listener. Envoy chooses one chain for each connection. A chain finds out who
 * the caller is, and hands the connection to the grants listener. No chain leads to the application directly.
 */
import type {
  Filter,
  FilterChain,
  Listener,
  TcpProxy,
  Matcher_MatcherList_Predicate as Predicate,
  Matcher_MatcherList_FieldMatcher as FieldMatcher,
} from '../../proto/gen/envoy-config.js';
import { plaintextCaller } from '../policy/decision.ts';
import {
  callerWithoutMtls,
  federatedCaller,
  injectedCallState,
  ownDomainCaller,
} from './call-state.ts';
import { allOf, anyOf, inputMatches, matchInput, useChain } from './chain-matcher.ts';
import { httpManager } from './http-filters.ts';
import { setState, tcpProxy } from './parts.ts';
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
  /** If true, the sidecar dials an alias of each client's address; see `client-address.ts`. */
  readonly usesClientAlias: boolean;
  /** If true, callers of federated trust domains are verified too. */
  readonly isFederated?: boolean | undefined;
}

interface Chain extends FilterChain {
  readonly name: string;
}

/** Returns the chains, and the matcher that chooses among them. The first condition that holds wins. */
export function inboundChains(options: InboundOptions, ownPorts: readonly number[]): Listener {
  const { httpPorts, plaintextPorts } = options;
  const chains: Chain[] = [];
  const matchers: FieldMatcher[] = [];
  const choose = (condition: Predicate, chain: Chain) => {
    chains.push(chain);
    matchers.push({ predicate: condition, on_match: useChain(chain.name) });
  };

  // A call to one of the sidecar's own ports would be passed on to that same port, without end. A chain without
  // filters closes the connection.
  choose(isToPort(...ownPorts), { name: 'loop' });

  // On an HTTP port, each request must pass the HTTP rules. So these chains come before those that carry any bytes.
  const readRequests = httpManager(options);
  for (const port of httpPorts)
    choose(allOf(isToPort(port), isMtls), mtlsChain(`mesh ${port}`, options, readRequests));
  for (const port of httpPorts.filter((one) => hasPort(plaintextPorts, one))) {
    const chain = plaintextChain(`plaintext ${port}`, options, plaintextCaller, readRequests);
    choose(allOf(isToPort(port), isNotTls), chain);
  }

  // On any other port, mTLS is carried as bytes.
  choose(isMtls, mtlsChain('mesh', options, tcpProxy(sidecar.grants, 'in_mesh', afterHandshake)));

  // Everything else is a client without mTLS, also one that speaks the application's own TLS. If no port accepts such
  // clients, they match no chain, and Envoy closes the connection.
  if (plaintextPorts.length === 0)
    return { filter_chains: chains, filter_chain_matcher: { matcher_list: { matchers } } };
  const caller = callerWithoutMtls(plaintextPorts, httpPorts);
  const rest = plaintextChain('plaintext', options, caller, tcpProxy(sidecar.grants, 'in_plain'));
  return {
    filter_chains: [...chains, rest],
    filter_chain_matcher: { matcher_list: { matchers }, on_no_match: useChain(rest.name) },
  };
}

/** Makes a TCP proxy wait, so that the application gets no connection before the peer is verified. */
export const afterHandshake: TcpProxy = {
  upstream_connect_mode: 'ON_DOWNSTREAM_TLS_HANDSHAKE',
  max_early_data_bytes: 16_384,
};

/** Returns a chain that terminates mTLS, notes the verified caller, and then runs `proxy`. Its name must start with `mesh`. */
function mtlsChain(name: string, options: InboundOptions, proxy: Filter): Chain {
  const caller = options.isFederated ? federatedCaller() : ownDomainCaller();
  return {
    name,
    transport_socket: serverTls(options, options.isFederated),
    transport_socket_connect_timeout: '30s',
    filters: [
      setState(injectedCallState(caller, options.usesClientAlias), 'on_downstream_tls_handshake'),
      proxy,
    ],
  };
}

function plaintextChain(
  name: string,
  options: InboundOptions,
  caller: string,
  proxy: Filter,
): Chain {
  return { name, filters: [setState(injectedCallState(caller, options.usesClientAlias)), proxy] };
}

/** Set in the filter state of a connection to a port that accepts no plaintext. */
export const isStrictKey = 'sigil.strict';

/** A sidecar offers an ALPN name that an application's own TLS does not. On a strict port, any TLS client is asked for its X509-SVID. */
const isMtls = anyOf(
  inputMatches(matchInput('ApplicationProtocolInput'), { contains: `'${sidecar.protocolName}'` }),
  allOf(
    inputMatches(matchInput('TransportProtocolInput'), { exact: 'tls' }),
    inputMatches(matchInput('FilterStateInput', { key: isStrictKey }), { exact: 'true' }),
  ),
);

const isNotTls = inputMatches(matchInput('TransportProtocolInput'), { exact: 'raw_buffer' });

function isToPort(...ports: readonly number[]): Predicate {
  const regex = ports.join('|');
  return inputMatches(matchInput('DestinationPortInput'), {
    safe_regex: { google_re2: {}, regex },
  });
}
