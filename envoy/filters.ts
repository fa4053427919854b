import type { Duration, Filter, HttpConnectionManager, Route } from '../proto/gen/envoy-config.js';
import { managerSettings, routeSettings } from './http-options.ts';
import { typedConfig } from './messages.ts';

interface HttpFilters {
  readonly name: string;
  readonly route: Route;
  /**
   * Passes the caller's identity to the application in `x-forwarded-client-cert`, replacing any
   * value that the caller sent.
   */
  readonly forwardPeerId: boolean;
  readonly max_connection_duration?: Duration;
}

/** The fields of an HTTP connection manager that set `x-forwarded-client-cert`. */
export const peerIdForwarding: HttpConnectionManager = {
  forward_client_cert_details: 'SANITIZE_SET',
  set_current_client_cert_details: { uri: true },
};

/** Returns the network filters of an HTTP listener. */
export function httpFilters(options: HttpFilters): Filter[] {
  const peer = options.forwardPeerId ? peerIdForwarding : {};
  const lifetime: HttpConnectionManager =
    options.max_connection_duration === undefined
      ? {}
      : {
          common_http_protocol_options: {
            max_connection_duration: options.max_connection_duration,
          },
        };
  const manager: HttpConnectionManager = {
    stat_prefix: options.name,
    ...managerSettings,
    ...peer,
    ...lifetime,
    http_filters: [
      {
        name: 'envoy.filters.http.router',
        typed_config: typedConfig('envoy.extensions.filters.http.router.v3.Router'),
      },
    ],
    route_config: {
      virtual_hosts: [{ name: 'all', domains: ['*'], routes: [options.route] }],
    },
  };
  const type = 'envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager';
  return [
    {
      name: 'envoy.filters.network.http_connection_manager',
      typed_config: typedConfig(type, manager),
    },
  ];
}

interface TcpFilters {
  readonly name: string;
  readonly cluster: string;
  readonly max_connection_duration?: Duration;
}

/** Returns the network filters of a TCP proxy listener. */
export function tcpFilters(options: TcpFilters): Filter[] {
  return [
    {
      name: 'envoy.filters.network.tcp_proxy',
      typed_config: typedConfig('envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy', {
        stat_prefix: options.name,
        cluster: options.cluster,
        max_downstream_connection_duration: options.max_connection_duration,
      }),
    },
  ];
}

export function inboundRoute(cluster: string): Route {
  return { match: { prefix: '/' }, route: { cluster, ...routeSettings } };
}

export function upstreamRoute(cluster: string, peerIdHeader: string | undefined): Route {
  const route = inboundRoute(cluster);
  if (peerIdHeader === undefined) return route;
  return {
    ...route,
    response_headers_to_add: [
      {
        header: { key: peerIdHeader, value: '%UPSTREAM_PEER_URI_SAN%' },
        append_action: 'OVERWRITE_IF_EXISTS_OR_ADD',
      },
    ],
  };
}
