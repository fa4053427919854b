import type {
  Ip,
  Matcher_MatcherList_Predicate as Predicate,
  Matcher_OnMatch as OnMatch,
  StringValue,
} from '../proto/gen/envoy-config.js';
import { decodeMessage } from '../testkit/envoy/decode-message.ts';
import { connections, requests, type Call } from './policies.ts';
import { isFrom, parseRbac } from './rbac.ts';

/**
 * The inbound side of a sidecar, with Envoy's rules for filter chains. Every caller keeps a connection open on each port
 * that lets it in. It accepts nothing until it has its configuration.
 */
export class Inbound {
  /** The filter chain of each open connection. */
  readonly open = new Map<Call, string>();
  /** The connections and requests that would pass if they were made now. */
  #accepted = { connections: [] as readonly Call[], requests: [] as readonly Call[] };

  get accepted(): readonly Call[] {
    return [...this.#accepted.connections, ...this.#accepted.requests];
  }

  /** Applies the grants listener. The connections of a chain that it lacks close, and their callers connect again. */
  setListener(bytes: Uint8Array): void {
    const { filter_chains: chains = [], filter_chain_matcher: matcher } = decodeMessage(
      'envoy.config.listener.v3.Listener',
      bytes,
    );
    const serving = chains.filter(({ filters = [] }) => filters.length > 0).map(({ name }) => name);
    for (const [call, chain] of this.open) if (!serving.includes(chain)) this.open.delete(call);
    this.#accepted.connections = connections.filter((call) => {
      const chain = findChain({ matcher }, call) ?? '';
      if (!serving.includes(chain)) return false;
      if (!this.open.has(call)) this.open.set(call, chain);
      return true;
    });
  }

  setRequestFilter(bytes: Uint8Array): void {
    this.#accepted.requests = requests.filter(parseRbac(bytes));
  }

  /** Returns the access log entries of the open connections. */
  logEntries() {
    return Array.from(this.open, ([call, grant]) => ({
      common_properties: {
        downstream_local_address: { socket_address: { port_value: call.port } },
        custom_tags: { grant, call: keyOf(call) },
        access_log_type: tcpPeriodic,
      },
    }));
  }
}

const tcpPeriodic = 2;

/** In a tree, the longest prefix wins. In a list, the first predicate that holds and leads to a chain does. */
function findChain({ action, matcher }: OnMatch, call: Call): string | undefined {
  if (action) return (action.typed_config as StringValue).value;
  const byPrefix = Object.entries(matcher?.matcher_tree?.prefix_match_map?.map ?? {})
    .filter(([prefix]) => keyOf(call).startsWith(prefix))
    .sort(([a], [b]) => b.length - a.length)
    .map(([, next]) => next);
  const listed = (matcher?.matcher_list?.matchers ?? [])
    .filter(({ predicate = {} }) => holds(predicate, call))
    .map((one) => one.on_match);
  return [...byPrefix, ...listed, matcher?.on_no_match]
    .map((next) => next && findChain(next, call))
    .find(Boolean);
}

function holds({ and_matcher: all, single_predicate: one }: Predicate, call: Call): boolean {
  if (all?.predicate) return all.predicate.every((each) => holds(each, call));
  const ports = one?.value_match?.safe_regex?.regex;
  if (ports !== undefined) return new RegExp(`^(${ports})$`).test(String(call.port));
  const { cidr_ranges: ranges = [] } = one?.custom_match?.typed_config as Ip;
  return ranges.some((range) => isFrom(range, call));
}

/** Returns the filter state by which the listener chooses a chain. */
function keyOf({ caller, port }: Call): string {
  return `${caller.id} ${port};`;
}
