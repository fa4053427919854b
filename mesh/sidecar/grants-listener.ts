import type { EnvoyMessage } from '../../envoy/messages.ts';
import { matchInput, useChain } from './chain-matcher.ts';
import {
  accessLog,
  bufferBytes,
  extension,
  readState,
  setState,
  tcpProxy,
  useCluster,
  whileOpen,
} from './parts.ts';
import { prefixOf } from '../policy/grants.ts';
import { sidecar } from './sidecar.ts';

/** The filter state that the inbound listener hands over with each connection. */
export const handover = {
  /** `CALLER PORT;`, see `mesh/policy/grants.ts`. */
  call: 'sigil.call',
  ownId: 'sigil.own_id',
  cluster: 'sigil.cluster',
};

export const callTag = { tag: 'call', value: readState(handover.call) };
/** The tags that identify a call in an access log that has no certificates. */
export const callTags = [callTag, { tag: 'own_id', value: readState(handover.ownId) }];

/**
 * Returns an internal listener with a filter chain for each grant. A connection that matches no active grant is closed
 * before the application sees it. A retired grant keeps its open connections and gets no new ones.
 *
 * Envoy closes the connections of a chain that is removed or whose bytes change, and all connections if anything but
 * chains and matcher changes. So later versions of Sigil must serve the same bytes.
 */
export function grantsListener(
  name: string,
  active: readonly string[],
  retired: readonly string[] = [],
): EnvoyMessage {
  // Envoy refuses an empty map.
  const actions = ['nobody', ...active].map((grant) => [prefixOf(grant), useChain(grant)] as const);
  return {
    name,
    stat_prefix: name,
    internal_listener: {},
    per_connection_buffer_limit_bytes: bufferBytes,
    listener_filters: [extension('filters.listener.original_dst', 'OriginalDst')],
    filter_chain_matcher: {
      matcher_tree: {
        input: matchInput('FilterStateInput', { key: handover.call }),
        prefix_match_map: { map: Object.fromEntries(actions) },
      },
    },
    filter_chains: [
      { name: 'nobody' },
      ...[...active, ...retired].map((grant) => ({ name: grant, filters })),
    ],
    access_log: [
      accessLog(sidecar.logs.failed, { response_flag_filter: { flags: ['NR', 'UF'] } }, tags),
    ],
  };
}

const tags = { custom_tags: [...callTags, { tag: 'grant', value: '%FILTER_CHAIN_NAME%' }] };
const filters = [
  setState([useCluster(readState(handover.cluster))]),
  tcpProxy(sidecar.clusters.application, 'application', {
    access_log: [accessLog(sidecar.logs.inbound, whileOpen.filter, tags)],
    ...whileOpen.options,
  }),
];
