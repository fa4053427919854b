/** Builds the listener to which the rules redirect the application's calls, and the filters by which the agent steers them. */
import type { Extension } from '../../envoy/messages.ts';
import type {
  AccessLog,
  AccessLogFilter,
  CommonGrpcAccessLogConfig,
  Duration,
  Listener,
  Matcher_MatcherList_FieldMatcher as FieldMatcher,
} from '../../proto/gen/envoy-config.js';
import { allOf, inputMatches, matchInput, useChain } from './chain-matcher.ts';
import {
  accessLog,
  bufferBytes,
  celFormat,
  fromAgent,
  listenOn,
  logIf,
  logIfFlagged,
  optionalFilter,
  originalDestination,
  servedFilter,
  setState,
  stateValue,
  tcpProxy,
  useCluster,
  whileOpen,
} from './parts.ts';
import { isPooled, pooledFilter, poolingManager } from './pooled-http.ts';
import { sidecar, type MeshMode } from './sidecar.ts';
import { loopbackKeepalive } from './socket-options.ts';

export function outboundListener(
  mode: MeshMode,
  hasIpv6: boolean,
  fetchTimeout: Duration,
): Listener {
  const { outbound: port } = sidecar.ports;
  const { destinations, podNetworks, expiringPodNetworks, pooled } = sidecar.filters;

  // A call to this listener's own address must not loop. It leads to the admin interface, whose socket `sigil sidecar`
  // cannot reach by port forwarding. A port of its own would be one less for applications.
  const isToItself = allOf(
    inputMatches(matchInput('DestinationPortInput'), { exact: String(port) }),
    inputMatches(matchInput('DestinationIPInput'), {
      safe_regex: { google_re2: {}, regex: '127[.].*|::1' },
    }),
  );
  const matchers: FieldMatcher[] = [
    { predicate: isToItself, on_match: useChain('admin') },
    { predicate: isPooled(), on_match: useChain('pooled') },
  ];

  // Both filters come from the agent. Until then they choose no cluster, and calls leave in plaintext.
  const served = [mode === 'strict' ? podNetworks : expiringPodNetworks, destinations];
  const chooseCluster = served.map((name) => servedFilter(name, fetchTimeout, setState([])));

  return {
    name: 'outbound',
    ...listenOn(port, hasIpv6, ['127.0.0.1', '::1']),
    per_connection_buffer_limit_bytes: bufferBytes,
    tcp_keepalive: loopbackKeepalive,
    listener_filters: [originalDestination, optionalFilter(pooled, pooledFilter([]))],
    filter_chain_matcher: { matcher_list: { matchers } },
    filter_chains: [
      { name: 'admin', filters: [tcpProxy(sidecar.clusters.admin, 'admin')] },
      { name: 'pooled', filters: [poolingManager([logUnreachable()])] },
    ],
    default_filter_chain: { filters: [...chooseCluster, outboundProxy()] },
  };
}

/** Returns the filter that marks the calls to these prefixes of pod addresses, for `destinationsFilter`. */
export function podNetworksFilter(prefixes: readonly string[]): Extension {
  return setState([stateValue(podNetworkKey, celFormat(`${isToAny(prefixes)} ? 'true' : ''`))]);
}

/**
 * Returns the filter that names the cluster of each call. The later value wins, and an empty one sets nothing.
 *
 * - A call into a pod network or to a prefix of `onDemand` gets `ADDRESS:PORT/GENERATION`, which Envoy fetches at the first call.
 *   The agent raises the generation to free the clusters that a sidecar has fetched and no longer needs.
 * - A call to one of `prefetched` gets `ADDRESS:PORT`, which Envoy already has.
 * - Any other call gets none, and leaves in plaintext without asking the agent.
 */
export function destinationsFilter(
  prefetched: readonly string[],
  onDemand: readonly string[],
  generation: number,
): Extension {
  const valueIf = (condition: string, value: string) => celFormat(`${condition} ? ${value} : ''`);
  // Two expressions, because Envoy's CEL cannot join strings.
  const fetchedName =
    valueIf(isOnDemand(onDemand), 'destination.address') +
    valueIf(isOnDemand(onDemand), `'/${generation}'`);
  const prefetchedName = valueIf(isPrefetched(prefetched), 'destination.address');
  return setState([useCluster(fetchedName), useCluster(prefetchedName)]);
}

function outboundProxy(): Extension {
  const whileOpenInPlaintext: AccessLogFilter = {
    and_filter: { filters: [whileOpen.filter, logIf(isSentInPlaintext())] },
  };
  return tcpProxy(sidecar.clusters.passthrough, 'out', {
    // A call outwaits a restart of the agent. Linux waits about as long for a host that does not answer.
    on_demand: { odcds_config: fromAgent('DELTA_GRPC'), timeout: '120s' },
    // A load balancer that proxies TCP loses the marks of mTLS. The called pod then resets the first hello, and expects TLS
    // from then on.
    max_connect_attempts: 3,
    access_log: [accessLog(sidecar.logs.outbound, whileOpenInPlaintext), logUnreachable()],
    ...whileOpen.options,
  });
}

function logUnreachable(): AccessLog {
  const clusterTag: CommonGrpcAccessLogConfig = {
    custom_tags: [{ tag: 'cluster', value: '%UPSTREAM_CLUSTER%' }],
  };
  return accessLog(sidecar.logs.unreachable, logIfFlagged('attemptsExhausted'), clusterTag);
}

const podNetworkKey = 'sigil.pod_network';

function isSentInPlaintext(): string {
  return '!has(upstream.tls_version)';
}

function isOnDemand(prefixes: readonly string[]): string {
  return `'${podNetworkKey}' in filter_state || ${isToAny(prefixes)}`;
}

function isPrefetched(destinations: readonly string[]): string {
  return `destination.address in [${destinations.map((one) => `'${one}'`).join()}]`;
}

/** Decides whether the call's `ADDRESS:PORT` starts with one of the prefixes. */
function isToAny(prefixes: readonly string[]): string {
  const tests = prefixes.map((prefix) => `destination.address.startsWith('${prefix}')`);
  return tests.join(' || ') || 'false';
}
