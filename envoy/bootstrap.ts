// envoy generates bootstrap files for standalone Envoy sidecars and lints existing configurations
// for unsafe use of SDS. A generated bootstrap always verifies peers with SAN matchers and passes
// the linter. This folder does no I/O.

import { stringify } from 'yaml';
import type {
  Admin,
  Bootstrap,
  Cluster,
  ClusterLoadAssignment,
  Duration,
  Endpoint,
  HttpProtocolOptions,
  Listener,
  OverloadManager,
  UpstreamsHttpHttpProtocolOptions,
} from '../proto/gen/envoy-config.js';
import {
  parseBootstrapOptions,
  type BootstrapInput,
  type BootstrapOptions,
  type InboundOptions,
  type UpstreamOptions,
} from './bootstrap-options.ts';
import { httpFilters, inboundRoute, tcpFilters, upstreamRoute } from './filters.ts';
import { internalListeners, limits } from './http-options.ts';
import { outsideApiParts } from './outside-api.ts';
import { downstreamTls, tokenOrigin, upstreamTls } from './tls-contexts.ts';
import { durationOf, socketAddress, typedConfig } from './messages.ts';

/**
 * Renders a complete Envoy bootstrap (YAML) for a sidecar. It gets its identity from the agent's
 * socket, has mTLS listeners in front of the application, and has local listeners that reach other
 * sidecars. Throws CONFIG_INVALID listing every invalid field.
 */
export function renderBootstrap(input: BootstrapInput): string {
  return bootstrapYaml(buildBootstrap(parseBootstrapOptions(input)));
}

/** Formats a bootstrap as YAML that Envoy reads back unchanged. */
export function bootstrapYaml(bootstrap: Bootstrap): string {
  return stringify(bootstrap, {
    aliasDuplicateObjects: false,
    lineWidth: 0,
    // Envoy reads YAML 1.1, where an unquoted "on" is a boolean and "1:30" a number.
    version: '1.1',
  });
}

/** Builds the bootstrap as plain data from validated options, with `buildInbound` for each inbound listener. */
export function buildBootstrap(options: BootstrapOptions, buildInbound = inboundParts) {
  const inbound = options.inbound.map((one) => buildInbound(options, one));
  const upstreams = options.upstreams.map((one) => upstreamParts(options, one));
  const parts = [...inbound, ...upstreams];
  const apis = options.apis.map((api) => outsideApiParts(api, tokenOrigin(options)));
  const admin: Admin = {
    address: socketAddress(options.admin_address, options.admin_port),
    // Through the other pages, a local process could make Envoy log its tokens.
    allow_paths: apis.length > 0 ? readOnlyPages.map((prefix) => ({ prefix })) : undefined,
  };
  return {
    node: { id: options.node_id, cluster: options.node_cluster },
    admin: options.admin_port === 0 ? undefined : admin,
    overload_manager: connectionLimit(options.max_connections),
    bootstrap_extensions: apis.length > 0 ? [internalListeners] : undefined,
    static_resources: {
      // Envoy requires the SDS cluster to precede the static clusters that use it.
      clusters: [
        sdsCluster(options),
        ...parts.map((part) => part.cluster),
        ...apis.flatMap((api) => api.clusters),
      ],
      listeners: [...parts.map((part) => part.listener), ...apis.flatMap((api) => api.listeners)],
    },
  } satisfies Bootstrap;
}

const readOnlyPages = [
  '/certs',
  '/clusters',
  '/config_dump',
  '/listeners',
  '/ready',
  '/server_info',
  '/stats',
];

/** Limits connections. Otherwise Envoy accepts them until it runs out of descriptors. */
function connectionLimit(connections: number): OverloadManager {
  const type =
    'envoy.extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig';
  return {
    resource_monitors: [
      {
        name: 'envoy.resource_monitors.global_downstream_max_connections',
        typed_config: typedConfig(type, { max_active_downstream_connections: connections }),
      },
    ],
  };
}

/** A listener, and the cluster that it forwards to. */
export interface Parts {
  readonly listener: Listener & { readonly name: string };
  readonly cluster: Cluster & { readonly name: string };
}

function sdsCluster(options: BootstrapOptions): Cluster {
  const endpoint: Endpoint = { address: { pipe: { path: options.socket_path } } };
  return {
    name: options.sds_cluster,
    type: 'STATIC',
    connect_timeout: '1s',
    ...http2Options({
      explicit_http_config: {
        http2_protocol_options: { connection_keepalive: { interval: '30s', timeout: '5s' } },
      },
    }),
    load_assignment: loadAssignment(options.sds_cluster, endpoint),
  };
}

/** Returns an mTLS listener that forwards every verified peer to the application. */
export function inboundParts(options: BootstrapOptions, inbound: InboundOptions): Parts {
  const name = inbound.name ?? `inbound_${inbound.port}`;
  const cluster = `${name}_app`;
  const endpoint: Endpoint = { address: socketAddress(inbound.app_address, inbound.app_port) };
  const filters =
    inbound.protocol === 'http'
      ? httpFilters({
          name,
          route: inboundRoute(cluster),
          forwardPeerId: true,
          ...lifetime(inbound),
        })
      : tcpFilters({ name, cluster, ...lifetime(inbound) });
  return {
    listener: {
      name,
      address: socketAddress(inbound.address, inbound.port),
      filter_chains: [{ transport_socket: downstreamTls(options, inbound.allow), filters }],
    },
    cluster: {
      name: cluster,
      ...discovery(inbound.app_address),
      connect_timeout: '1s',
      ...(inbound.protocol === 'http' && limits),
      load_assignment: loadAssignment(cluster, endpoint),
    },
  };
}

function upstreamParts(options: BootstrapOptions, upstream: UpstreamOptions): Parts {
  const name = upstream.name ?? `upstream_${upstream.port}`;
  const endpoint: Endpoint = { address: socketAddress(upstream.host, upstream.remote_port) };
  const route = upstreamRoute(name, upstream.peer_id_header);
  const filters =
    upstream.protocol === 'http'
      ? httpFilters({ name, route, forwardPeerId: false })
      : tcpFilters({ name, cluster: name, ...lifetime(upstream) });
  return {
    listener: {
      name,
      address: socketAddress(upstream.address, upstream.port),
      filter_chains: [{ filters }],
    },
    cluster: {
      name,
      ...discovery(upstream.host),
      connect_timeout: '5s',
      ...(upstream.protocol === 'http' && { ...limits, ...connectionLimits(upstream) }),
      transport_socket: upstreamTls(options, upstream.expect, upstream.sni),
      load_assignment: loadAssignment(name, endpoint),
    },
  };
}

function connectionLimits(upstream: UpstreamOptions): Omit<Cluster, 'name'> {
  const own: HttpProtocolOptions = {
    max_requests_per_connection: upstream.max_requests_per_connection,
    ...lifetime(upstream),
  };
  if (Object.values(own).every((limit) => limit === undefined)) return {};
  return http2Options({
    common_http_protocol_options: own,
    explicit_http_config: { http_protocol_options: {} },
  });
}

function lifetime(part: { readonly max_connection_duration_ms: number }): {
  max_connection_duration?: Duration;
} {
  if (part.max_connection_duration_ms === 0) return {};
  return { max_connection_duration: durationOf(part.max_connection_duration_ms) };
}

function http2Options(options: UpstreamsHttpHttpProtocolOptions): Cluster {
  const type = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';
  return {
    typed_extension_protocol_options: {
      [type]: typedConfig(type, options),
    },
  };
}

function discovery(host: string): Pick<Cluster, 'type'> {
  const isAddress = /^[0-9.]+$/.test(host) || host.includes(':');
  return isAddress ? { type: 'STATIC' } : { type: 'STRICT_DNS' };
}

function loadAssignment(cluster: string, endpoint: Endpoint): ClusterLoadAssignment {
  return { cluster_name: cluster, endpoints: [{ lb_endpoints: [{ endpoint }] }] };
}
