/**
 * Builds the TCP hop to an outside API, whose connections close when the token is withdrawn.
 *
 * Envoy checks for a token only at the start of a request, so a websocket would outlive a block. But it closes the connections
 * of a TCP proxy whose host fails a health check. So the TLS connections pass through such a proxy, and its health check is
 * a request to the API's loopback port, which passes only with a token. The check never reaches the API.
 */
import type { Cluster, Endpoint, Listener, Route } from '../proto/gen/envoy-config.js';
import { bufferBytes, limits } from './http-options.ts';
import { extension, socketAddress, typedConfig } from './messages.ts';
import type { OutsideApi } from './outside-api-options.ts';

const checkPath = '/.sigil/has-token';

/** Answers the health check. It lies behind the filter that demands the token. */
export const tokenCheckRoute: Route = {
  match: { path: checkPath },
  direct_response: { status: 200 },
};

/** Returns the internal listener and the cluster of this name. */
export function tunnelTo({ host, remote_port: remote, port }: OutsideApi, name: string) {
  const proxy = extension('filters.network.tcp_proxy', 'TcpProxy', {
    stat_prefix: name,
    cluster: name,
    idle_timeout: '0s',
  });
  const listener: Listener = {
    name,
    internal_listener: {},
    per_connection_buffer_limit_bytes: bufferBytes,
    filter_chains: [{ filters: [proxy] }],
  };
  const endpoint: Endpoint = {
    address: socketAddress(host, remote),
    health_check_config: { address: socketAddress('127.0.0.1', port) },
  };
  const cluster: Cluster = {
    name,
    cluster_type: { name: 'envoy.clusters.dns', typed_config: dns },
    wait_for_warm_on_init: false,
    connect_timeout: '30s',
    ...limits,
    load_assignment: { cluster_name: name, endpoints: [{ lb_endpoints: [{ endpoint }] }] },
    // Envoy keeps using a cluster's only host while it is unhealthy, so a new token works before the next check.
    close_connections_on_host_health_failure: true,
    health_checks: [
      {
        http_health_check: { host: 'localhost', path: checkPath },
        interval: '1s',
        no_traffic_interval: '1s',
        healthy_threshold: 1,
        // A 503 counts at once. A busy Envoy that answers late must close nothing.
        timeout: '5s',
        unhealthy_threshold: 1_000,
      },
    ],
  };
  return { listener, cluster };
}

const dns = typedConfig('envoy.extensions.clusters.dns.v3.DnsCluster', {
  all_addresses_in_single_endpoint: true,
  dns_lookup_family: 'ALL',
  dns_refresh_rate: '15s',
  dns_failure_refresh_rate: { base_interval: '1s', max_interval: '10s' },
  typed_dns_resolver_config: extension('network.dns_resolver.cares', 'CaresDnsResolverConfig', {
    dns_resolver_options: { no_default_search_domain: true },
  }),
});
