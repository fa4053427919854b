import type { StringValue } from '../proto/gen/envoy-config.js';
import { decodeMessage } from '../testkit/envoy/decode-message.ts';
import { connections, requests, type Call } from './policies.ts';
import { parseRbac } from './rbac.ts';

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
    const longestFirst = Object.entries(matcher?.matcher_tree?.prefix_match_map?.map ?? {}).sort(
      ([a], [b]) => b.length - a.length,
    );
    for (const [call, chain] of this.open) if (!serving.includes(chain)) this.open.delete(call);
    this.#accepted.connections = connections.filter((call) => {
      const [, match] = longestFirst.find(([prefix]) => keyOf(call).startsWith(prefix)) ?? [];
      const action = match?.action?.typed_config as StringValue | undefined;
      const chain = action?.value ?? '';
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

/** Returns the filter state by which the listener chooses a chain. */
function keyOf({ caller, port }: Call): string {
  return `${caller.id} ${port};`;
}
