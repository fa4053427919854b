// envoy generates bootstrap files for standalone Envoy sidecars and lints existing configurations
// for unsafe use of SDS. A generated bootstrap always verifies peers with SAN matchers and passes
// the linter. This folder does no I/O.

import { stringify } from 'yaml';
import type {
  Admin,
  Bootstrap,
  Cluster,
  LayeredRuntime,
  Listener,
  OverloadManager,
} from '../proto/gen/envoy-config.js';
import {
  parseBootstrapOptions,
  type BootstrapInput,
  type BootstrapOptions,
  type InboundOptions,
  type UpstreamOptions,
} from './bootstrap-options.ts';
import { applicationCluster, httpClusters, sdsCluster, upstreamCluster } from './clusters.ts';
import { pauseCluster } from './early-answer.ts';
import { inboundFilter, lifetimeOf, upstreamFilter } from './filters.ts';
import { internalListeners } from './http-options.ts';
import { socketAddress, typedConfig } from './messages.ts';
import { outsideApiParts } from './outside-api.ts';
import { downstreamTls, tokenOrigin } from './tls-contexts.ts';
import { maxResponseHeadersKb } from './transparent-http.ts';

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
    layered_runtime: runtime,
    bootstrap_extensions: apis.length > 0 ? [internalListeners] : undefined,
    static_resources: {
      // Envoy requires the SDS cluster to precede the static clusters that use it.
      clusters: [
        sdsCluster(options),
        ...parts.flatMap((part) => part.clusters),
        ...apis.flatMap((api) => api.clusters),
        pauseCluster,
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

/**
 * Envoy 1.28 lacks the field for this limit. It ignores a runtime key that it does not know, and
 * does so silently if the value is a string.
 */
const runtime: LayeredRuntime = {
  layers: [
    {
      name: 'sigil',
      static_layer: {
        'envoy.reloadable_features.max_response_headers_size_kb': String(maxResponseHeadersKb),
      },
    },
    // Envoy adds this layer by itself only if there is no other.
    { name: 'admin', admin_layer: {} },
  ],
};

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

/** A listener, and the clusters that it forwards to. */
export interface Parts {
  readonly listener: Listener & { readonly name: string };
  readonly clusters: readonly Cluster[];
}

/** Returns an mTLS listener that forwards every verified peer to the application. */
export function inboundParts(options: BootstrapOptions, inbound: InboundOptions): Parts {
  const name = inbound.name ?? `inbound_${inbound.port}`;
  const cluster = applicationCluster(inbound, name);
  const filters = [inboundFilter(inbound, name, cluster.name)];
  return {
    listener: {
      name,
      address: socketAddress(inbound.address, inbound.port),
      filter_chains: [{ transport_socket: downstreamTls(options, inbound.allow), filters }],
    },
    clusters: inbound.protocol === 'tcp' ? [cluster] : httpClusters(cluster),
  };
}

function upstreamParts(options: BootstrapOptions, upstream: UpstreamOptions): Parts {
  const name = upstream.name ?? `upstream_${upstream.port}`;
  const cluster = upstreamCluster(options, upstream, name);
  const listener = {
    name,
    address: socketAddress(upstream.address, upstream.port),
    filter_chains: [{ filters: [upstreamFilter(upstream, name)] }],
  } satisfies Listener;
  if (upstream.protocol === 'tcp') return { listener, clusters: [cluster] };
  const clusters = httpClusters(cluster, {
    max_requests_per_connection: upstream.max_requests_per_connection,
    max_connection_duration: lifetimeOf(upstream),
  });
  return { listener, clusters };
}
