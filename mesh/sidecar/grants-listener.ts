/** Builds the internal listener that enforces a pod's policies. It is the only way from a caller to the application. */
import type {
  CommonGrpcAccessLogConfig,
  FilterChain,
  Listener,
} from '../../proto/gen/envoy-config.js';
import type { Chains } from '../policy/grant-chains.ts';
import { callTags, stateKeys } from './call-state.ts';
import { grantsMatcher } from './grants-matcher.ts';
import {
  accessLog,
  bufferBytes,
  logIfFlagged,
  originalDestination,
  readState,
  servedFilter,
  setListenerState,
  setState,
  tcpProxy,
  useCluster,
  whileOpen,
} from './parts.ts';
import { unrestrictedSuffix } from './rule-signals.ts';
import { sidecar } from './sidecar.ts';

/**
 * Returns an internal listener with a filter chain for each grant. A connection that matches no active grant is closed
 * before the application sees it. A retired grant keeps its open connections and gets no new ones. `isInline` selects
 * the form of 0.3, in which each chain holds its whole filter, for a sidecar that got it from an agent of 0.3.
 *
 * Envoy closes the connections of a chain that is removed or whose bytes change, and all connections if anything but
 * chains and matcher changes. So later versions of Sigil must serve the same bytes.
 */
export function grantsListener(
  name: string,
  { active, retired, blocked = [], isInline }: Chains,
): Listener {
  const suffix = name === sidecar.unrestricted ? unrestrictedSuffix : '';
  const cluster = useCluster(readState(stateKeys.cluster) + suffix);
  const filters = isInline ? [setState([cluster]), applicationProxy] : [servedProxy];
  const chains = [...active, ...retired].map((grant): FilterChain => ({ name: grant, filters }));
  return {
    name,
    stat_prefix: name,
    internal_listener: {},
    per_connection_buffer_limit_bytes: bufferBytes,
    listener_filters: [originalDestination, ...(isInline ? [] : [setListenerState([cluster])])],
    filter_chain_matcher: grantsMatcher(active, blocked),
    filter_chains: [{ name: 'nobody' }, ...chains],
    // A call without a grant has no route.
    access_log: [accessLog(sidecar.logs.failed, logIfFlagged('noRoute', 'connectFailed'), tags)],
  };
}

const tags: CommonGrpcAccessLogConfig = {
  custom_tags: [...callTags, { tag: 'grant', value: '%FILTER_CHAIN_NAME%' }],
};

/** The filter of every grant's chain. It connects to the application, and reports the connection. */
export const applicationProxy = tcpProxy(sidecar.clusters.application, 'application', {
  access_log: [accessLog(sidecar.logs.inbound, whileOpen.filter, tags)],
  ...whileOpen.options,
});

/**
 * Stands for `applicationProxy`, which the agent serves once for all chains. At each change Envoy hashes and compares every
 * chain, and that takes over ten times as long if each holds the whole filter.
 */
const servedProxy = servedFilter(sidecar.filters.application, '0s', applicationProxy);
