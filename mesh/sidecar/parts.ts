/** Small builders for the Envoy messages that several listeners use. */
import { extension, socketAddress, type Extension } from '../../envoy/messages.ts';
import { httpOptions } from '../../envoy/transparent-http.ts';
import type {
  AccessLog,
  AccessLogFilter,
  Address,
  Cluster,
  CommonGrpcAccessLogConfig,
  ConfigSource,
  CoreRetryPolicy,
  Duration,
  Filter,
  FilterStateValue,
  FiltersNetworkSetFilterStateConfig,
  HeaderValueOption,
  Listener,
  LocalityLbEndpoints,
  TcpProxy,
} from '../../proto/gen/envoy-config.js';
import { sidecar } from './sidecar.ts';

export { bufferBytes, unlimited } from '../../envoy/http-options.ts';
export { extension };

/** Restores the address that the client dialled, before the rules redirected the connection. */
export const originalDestination = extension('filters.listener.original_dst', 'OriginalDst');

/** Returns a listener's addresses for both IP families. Without `freebind`, Envoy exits in a pod that has no IPv6 address. */
export function listenOn(
  port: number,
  hasIpv6: boolean,
  [ipv4, ipv6] = ['0.0.0.0', '::'],
): Listener {
  const address = socketAddress(ipv4, port);
  if (!hasIpv6) return { address };
  return {
    address,
    additional_addresses: [{ address: socketAddress(ipv6, port) }],
    freebind: true,
  };
}

export function staticCluster(name: string, address: Address, fields: Cluster = {}): Cluster {
  const endpoints: LocalityLbEndpoints[] = [{ lb_endpoints: [{ endpoint: { address } }] }];
  return { name, load_assignment: { cluster_name: name, endpoints }, ...fields };
}

export function speaksHttp2(): Cluster {
  return httpOptions({ explicit_http_config: { http2_protocol_options: {} } });
}

/** Returns a source of configuration on the agent's socket. Without `timeout`, Envoy opens no port until the agent responds. */
export function fromAgent(protocol: 'GRPC' | 'DELTA_GRPC', timeout: Duration = '0s'): ConfigSource {
  const retry: CoreRetryPolicy = { retry_back_off: { base_interval: '0.2s', max_interval: '2s' } };
  return {
    initial_fetch_timeout: timeout,
    api_config_source: {
      api_type: protocol,
      set_node_on_first_message_only: true,
      grpc_services: [
        { envoy_grpc: { cluster_name: sidecar.clusters.agent, retry_policy: retry } },
      ],
    },
  };
}

/** Returns one value of a connection's filter state. `format` may use Envoy's `%COMMAND%` operators; an empty result sets nothing. */
export function stateValue(
  key: string,
  format: string,
  more: FilterStateValue = {},
): FilterStateValue {
  return {
    object_key: key,
    // Envoy knows the types of its own keys, and must be told that of ours.
    factory_key: key.startsWith('sigil.') ? 'envoy.string' : undefined,
    format_string: { text_format_source: { inline_string: format }, omit_empty_values: true },
    skip_if_empty: true,
    ...more,
  };
}

/** Returns the format whose value is that of a CEL expression. */
export function celFormat(expression: string): string {
  return `%CEL(${expression})%`;
}

export function setHeader(key: string, format: string): HeaderValueOption {
  return { header: { key, value: format }, append_action: 'OVERWRITE_IF_EXISTS_OR_ADD' };
}

/** Returns the network filter that writes these values into the filter state. */
export function setState(
  values: readonly FilterStateValue[],
  when: keyof FiltersNetworkSetFilterStateConfig = 'on_new_connection',
): Extension {
  return extension('filters.network.set_filter_state', 'Config', { [when]: values });
}

/** Like `setState`, for a listener filter, which runs before a chain is chosen. */
export function setListenerState(values: readonly FilterStateValue[]): Extension {
  return extension('filters.listener.set_filter_state', 'Config', { on_accept: values });
}

/** Returns the value that overrides the cluster of the TCP proxy that follows. */
export function useCluster(format: string): FilterStateValue {
  return stateValue('envoy.tcp_proxy.cluster', format);
}

/** Returns a TCP proxy without an idle timeout: applications keep idle connections for days. */
export function tcpProxy(cluster: string, statPrefix: string, more: TcpProxy = {}): Extension {
  return extension('filters.network.tcp_proxy', 'TcpProxy', {
    stat_prefix: statPrefix,
    cluster,
    idle_timeout: '0s',
    ...more,
  });
}

/** Returns a logger that sends the connections which `filter` selects to the agent. `name` is one of `sidecar.logs`. */
export function accessLog(
  name: string,
  filter: AccessLogFilter,
  more: CommonGrpcAccessLogConfig = {},
): AccessLog {
  const common: CommonGrpcAccessLogConfig = {
    log_name: name,
    grpc_service: { envoy_grpc: { cluster_name: sidecar.clusters.agent } },
    ...more,
  };
  return {
    ...extension('access_loggers.grpc', 'TcpGrpcAccessLogConfig', { common_config: common }),
    filter,
  };
}

const responseFlags = { noRoute: 'NR', connectFailed: 'UF', attemptsExhausted: 'URX' };

/** Selects the connections that ended for one of these reasons. */
export function logIfFlagged(...reasons: readonly (keyof typeof responseFlags)[]): AccessLogFilter {
  return { response_flag_filter: { flags: reasons.map((reason) => responseFlags[reason]) } };
}

/** Selects the connections for which a CEL expression holds. */
export function logIf(expression: string): AccessLogFilter {
  return {
    extension_filter: extension('access_loggers.filters.cel', 'ExpressionFilter', { expression }),
  };
}

/** Together these log a connection when it opens, and each minute while it lasts. */
export const whileOpen: { filter: AccessLogFilter; options: TcpProxy } = {
  filter: { log_type_filter: { types: ['TcpUpstreamConnected', 'TcpPeriodic'] } },
  options: {
    access_log_options: { flush_access_log_on_connected: true, access_log_flush_interval: '60s' },
  },
};

type ServedFilter = Pick<Filter, 'name' | 'config_discovery'>;

/**
 * Returns a filter whose configuration the agent serves, so that a change closes no connection. `initial` applies
 * until the agent has sent one, unless `timeout` is `0s`. The agent may also send the types of `alternatives`.
 */
export function servedFilter(
  name: string,
  timeout: Duration,
  initial: Extension,
  alternatives: readonly Extension[] = [],
): ServedFilter {
  const types = [initial, ...alternatives].map((filter) => filter.typed_config['@type']);
  return {
    name,
    config_discovery: {
      config_source: fromAgent('DELTA_GRPC', timeout),
      type_urls: types,
      default_config: timeout === '0s' ? undefined : initial.typed_config,
    },
  };
}

/** Returns a served filter for which Envoy does not wait, because an agent of an earlier release does not serve it. */
export function optionalFilter(name: string, initial: Extension): ServedFilter {
  const discovery = servedFilter(name, '1s', initial).config_discovery;
  return { name, config_discovery: { ...discovery, apply_default_config_without_warming: true } };
}

/** Returns the format that reads a value of the filter state. */
export function readState(key: string): string {
  return `%FILTER_STATE(${key}:PLAIN)%`;
}
