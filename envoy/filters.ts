/** Builds the network filters of a generated sidecar's listeners. */
import type {
  Duration,
  Filter,
  HttpConnectionManager,
  Route,
  RouteMatch,
  TcpProxy,
} from '../proto/gen/envoy-config.js';
import type { InboundOptions, UpstreamOptions } from './bootstrap-options.ts';
import { grpcClusterName } from './clusters.ts';
import { earlyAnswerFilter } from './early-answer.ts';
import { routeSettings } from './http-options.ts';
import { durationOf, extension } from './messages.ts';
import { transparentSettings } from './transparent-http.ts';

export const peerIdHeader = 'x-forwarded-client-cert';

/** The fields of a connection manager that set `peerIdHeader`, and replace any that the caller sent. */
export const peerIdForwarding: HttpConnectionManager = {
  forward_client_cert_details: 'SANITIZE_SET',
  set_current_client_cert_details: { uri: true },
};

/** Returns the filter of an mTLS listener, which forwards to the application's `cluster`. */
export function inboundFilter(inbound: InboundOptions, name: string, cluster: string): Filter {
  if (inbound.protocol === 'tcp') return tcpProxy(inbound, { stat_prefix: name, cluster });
  return manager(routesTo(cluster), {
    stat_prefix: name,
    ...transparentSettings({ max_connection_duration: lifetimeOf(inbound) }),
    ...peerIdForwarding,
    http_filters: [earlyAnswerFilter, removePeerIdTrailer, router],
  });
}

/** Returns the filter of a local listener, which forwards to the cluster of the same name. */
export function upstreamFilter(upstream: UpstreamOptions, name: string): Filter {
  if (upstream.protocol === 'tcp') {
    // Each attempt takes the next address of the host.
    const max_connect_attempts = routeSettings.retry_policy?.num_retries;
    return tcpProxy(upstream, { stat_prefix: name, cluster: name, max_connect_attempts });
  }
  const settings = transparentSettings({});
  const routes = [withoutTlsOffer(name), ...routesTo(name)];
  return manager(
    routes.map((route) => withPeerId(route, upstream.peer_id_header)),
    {
      stat_prefix: name,
      ...settings,
      upgrade_configs: [...(settings.upgrade_configs ?? []), { upgrade_type: tlsOffer }],
      http_filters: [earlyAnswerFilter, router],
    },
  );
}

/** Returns the longest duration of a connection, or undefined if there is no limit. */
export function lifetimeOf(part: InboundOptions | UpstreamOptions): Duration | undefined {
  const maxMs = part.max_connection_duration_ms;
  return maxMs === 0 ? undefined : durationOf(maxMs);
}

function tcpProxy(part: InboundOptions | UpstreamOptions, fields: TcpProxy): Filter {
  return extension('filters.network.tcp_proxy', 'TcpProxy', {
    ...fields,
    max_downstream_connection_duration: lifetimeOf(part),
  });
}

function manager(routes: readonly Route[], fields: HttpConnectionManager): Filter {
  return extension('filters.network.http_connection_manager', 'HttpConnectionManager', {
    ...fields,
    route_config: { virtual_hosts: [{ name: 'all', domains: ['*'], routes }] },
  });
}

const router = extension('filters.http.router', 'Router');

/** Some servers merge trailers into the headers. Envoy 1.28 can change trailers only by a script. */
const removePeerIdTrailer = extension('filters.http.lua', 'Lua', {
  default_source_code: {
    inline_string: `function envoy_on_request(request)
  local trailers = request:trailers()
  if trailers then trailers:remove('${peerIdHeader}') end
end`,
  },
});

function routeTo(cluster: string, match: RouteMatch = {}): Route {
  return { match: { prefix: '/', ...match }, route: { cluster, ...routeSettings } };
}

/** gRPC needs HTTP/2 up to the application. Other requests become HTTP/1.1, which may be all that it speaks. */
function routesTo(cluster: string): Route[] {
  return [routeTo(grpcClusterName(cluster), { grpc: {} }), routeTo(cluster)];
}

/** Apache HttpClient offers this upgrade with each request that has no body. */
const tlsOffer = 'TLS/1.2';

/**
 * Passes such a request on as an ordinary one, because `ignore_http_11_upgrade` needs Envoy 1.34.
 * Envoy forwards whatever follows the request unread. So an inbound listener must not do this: a
 * caller could append a request with a forged `peerIdHeader`.
 */
function withoutTlsOffer(cluster: string): Route {
  const headers = [{ name: 'upgrade', string_match: { exact: tlsOffer, ignore_case: true } }];
  return {
    ...routeTo(cluster, { headers }),
    request_headers_to_remove: ['upgrade', 'connection'],
    // Otherwise the server would wait for a chunked body.
    request_headers_to_add: [
      { header: { key: 'content-length', value: '0' }, append_action: 'ADD_IF_ABSENT' },
    ],
  };
}

function withPeerId(route: Route, header: string | undefined): Route {
  if (header === undefined) return route;
  return {
    ...route,
    response_headers_to_add: [
      {
        header: { key: header, value: '%UPSTREAM_PEER_URI_SAN%' },
        append_action: 'OVERWRITE_IF_EXISTS_OR_ADD',
      },
    ],
  };
}
