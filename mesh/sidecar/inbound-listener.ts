import { socketAddress, type EnvoyMessage } from '../../envoy/messages.ts';
import { handover } from './grants-listener.ts';
import { httpState } from './http-filters.ts';
import { inboundChains, isDirectKey, type InboundOptions } from './inbound-chains.ts';
import {
  accessLog,
  bufferBytes,
  extension,
  logIf,
  networkKeepalive,
  servedFilter,
  stateValue,
  useCluster,
} from './parts.ts';
import { sidecar, type PortRange } from './sidecar.ts';

export const tlsInspector = extension('filters.listener.tls_inspector', 'TlsInspector');
export const originalDestination = extension('filters.listener.original_dst', 'OriginalDst');

/** Returns the listener that accepts the pod's inbound connections and terminates mTLS. */
export function inboundListener(options: InboundOptions): EnvoyMessage {
  const { inbound, inboundAsClient, unmarked, unmarkedAsClient } = sidecar.ports;
  const acceptsPlaintext = options.plaintextPorts.length > 0;
  const unmarkedPorts = acceptsPlaintext ? [unmarked, unmarkedAsClient] : [];
  const ports = [inbound, inboundAsClient, ...unmarkedPorts];
  const [address, ...more] = ports.flatMap((port) =>
    ['0.0.0.0', ...(options.hasIpv6 ? ['::'] : [])].map((host) => socketAddress(host, port)),
  );
  const enforcement = servedFilter(
    sidecar.filters.enforcement,
    options.fetchTimeout,
    enforcementFilter(options.waitsForPolicy ? 'grants' : 'unrestricted'),
  );
  const inspection = {
    ...servedFilter(sidecar.filters.inspection, options.fetchTimeout, tlsInspector, [
      originalDestination,
    ]),
    ...disabledOn(options.serverFirstPorts),
  };
  return {
    name: 'inbound',
    address,
    additional_addresses: more.map((one) => ({ address: one })),
    freebind: options.hasIpv6,
    per_connection_buffer_limit_bytes: bufferBytes,
    tcp_keepalive: networkKeepalive,
    // The first inspector sees the sidecar's own port, the last one the application's. A timeout skips all later filters.
    listener_filters: [
      enforcement,
      { ...tlsInspector, ...disabledOn(unmarkedPorts.map((port) => [port, port])) },
      originalDestination,
      ...(acceptsPlaintext ? [inspection] : []),
    ],
    // An inspected client that sends nothing, because the server speaks first, counts as plaintext after this time.
    listener_filters_timeout: acceptsPlaintext ? '5s' : '15s',
    continue_on_listener_filters_timeout: true,
    ...inboundChains(options, ports),
    fcds_config: { config_source: { ads: {}, initial_fetch_timeout: options.fetchTimeout } },
    access_log: [accessLog(sidecar.logs.failed, failures)],
  };
}

/**
 * Returns the listener filter that sends new connections to the served grants or to the static ones that admit everyone.
 * `direct` is like `grants`, except that mTLS takes the direct chain.
 */
export function enforcementFilter(path: 'grants' | 'unrestricted' | 'direct'): EnvoyMessage {
  const values = {
    grants: [],
    unrestricted: [useCluster(sidecar.unrestricted), stateValue(httpState.isUnrestricted, 'true')],
    direct: [stateValue(isDirectKey, 'true')],
  };
  return extension('filters.listener.set_filter_state', 'Config', { on_accept: values[path] });
}

function disabledOn(ports: readonly PortRange[]): EnvoyMessage {
  const rules = ports.map(([start, last]) => ({
    destination_port_range: { start, end: last + 1 },
  }));
  return { filter_disabled: rules.length > 1 ? { or_match: { rules } } : rules[0] };
}

/** Selects the connections that reach no chain, or whose handshake fails in a chain with a name that starts with `mesh`. */
export const failures = {
  or_filter: {
    filters: [
      { response_flag_filter: { flags: ['NR'] } },
      // Envoy also records a transport failure for each inspected plaintext client, and for a reset after the handshake.
      logIf(
        `xds.filter_chain_name.startsWith("mesh") && has(connection.transport_failure_reason) && !("${handover.call}" in filter_state)`,
      ),
    ],
  },
};
