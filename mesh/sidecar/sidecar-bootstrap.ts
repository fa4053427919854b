/**
 * Builds the static configuration of an injected Envoy. It does not depend on the cluster: the agent serves
 * destinations and grants (`mesh/xds`), and the rules (`mesh/cni`) choose by port how a connection is treated.
 */
import { socketAddress, type EnvoyMessage } from '../../envoy/messages.ts';
import { unrestrictedGrants } from '../policy/grants.ts';
import { grantsListener } from './grants-listener.ts';
import type { InboundOptions } from './inbound-chains.ts';
import { inboundListener, originalDestination } from './inbound-listener.ts';
import {
  accessLog,
  bufferBytes,
  extension,
  fromAgent,
  httpOptions,
  listenOn,
  logIf,
  loopbackKeepalive,
  networkKeepalive,
  priorityOption,
  servedFilter,
  setState,
  speaksHttp2,
  staticCluster,
  tcpProxy,
  unlimited,
  whileOpen,
} from './parts.ts';
import { sidecar, type MeshMode } from './sidecar.ts';
import { adminAddress, statusResources, type ProbeRoute } from './status-listeners.ts';

export interface SidecarOptions extends Omit<InboundOptions, 'fetchTimeout'> {
  readonly mode: MeshMode;
  readonly socketPath: string;
  readonly podAddress: string;
  readonly probes: readonly ProbeRoute[];
}

export function sidecarBootstrap(options: SidecarOptions): EnvoyMessage {
  const { identity, trustDomain, mode, hasIpv6, waitsForPolicy } = options;
  // A strict sidecar opens no port before it has its configuration; a permissive one stops waiting.
  const fetchTimeout = mode === 'strict' ? '0s' : '15s';
  const status = statusResources(options.probes, options.podAddress, hasIpv6);
  const { agent, passthrough, application, applicationAsClient } = sidecar.clusters;
  const ownDomain = options.isFederated ? trustDomain : undefined;
  const served = fromAgent('DELTA_GRPC', fetchTimeout);
  return {
    // The clusters that the agent serves name the same secrets, and its grants depend on the HTTP ports.
    node: {
      metadata: {
        identity,
        trustDomain,
        fetchTimeout,
        httpPorts: options.httpPorts.join(),
        ...(options.isFederated && { callers: 'federated' }),
      },
    },
    admin: { address: adminAddress },
    stats_flush_on_admin: true,
    deferred_stat_options: { enable_deferred_creation_stats: true },
    // Without a limit Envoy warns at each start. The application decides how many clients it accepts.
    overload_manager: {
      resource_monitors: [
        {
          ...extension('resource_monitors.downstream_connections', 'DownstreamConnectionsConfig', {
            max_active_downstream_connections: unlimited,
          }),
          name: 'envoy.resource_monitors.global_downstream_max_connections',
        },
      ],
    },
    bootstrap_extensions: [internalListeners],
    // Envoy fetches a filter chain only on the aggregated stream, so that stream carries the direct chain and nothing else.
    dynamic_resources: {
      lds_config: served,
      cds_config: served,
      ads_config: served['api_config_source'],
    },
    static_resources: {
      listeners: [
        inboundListener({ ...options, fetchTimeout }),
        ...(waitsForPolicy
          ? []
          : [grantsListener(sidecar.unrestricted, unrestrictedGrants(ownDomain))]),
        outboundListener(options, fetchTimeout),
        ...status.listeners,
      ],
      clusters: [
        staticCluster(agent, { pipe: { path: options.socketPath } }, speaksHttp2()),
        internalCluster(sidecar.grants),
        ...(waitsForPolicy ? [] : [internalCluster(sidecar.unrestricted)]),
        directCluster(passthrough, {
          upstream_bind_config: { socket_options: [priorityOption] },
          upstream_connection_options: { tcp_keepalive: networkKeepalive },
        }),
        directCluster(application),
        directCluster(applicationAsClient, {
          ...fromLoopback(hasIpv6),
          alt_stat_name: application,
        }),
        ...status.clusters,
      ],
    },
  };
}

/** Returns Envoy's command-line arguments, apart from its configuration and node name. */
export function sidecarArguments(workers: number, isSelectedByPolicy: boolean): string[] {
  const kind = isSelectedByPolicy ? sidecar.kinds.selectedByPolicy : sidecar.kinds.current;
  return [
    ...['--service-cluster', kind, '--disable-hot-restart', '--log-level', 'warning'],
    ...['--concurrency', String(workers), '--skip-deprecated-logs'],
    // How long connections outlive their grant.
    ...['--drain-time-s', '1'],
  ];
}

function outboundListener({ hasIpv6, mode }: SidecarOptions, fetchTimeout: string): EnvoyMessage {
  const { outbound: port } = sidecar.ports;
  const { destinations, podNetworks, expiringPodNetworks } = sidecar.filters;
  const loopback = [
    { address_prefix: '127.0.0.0', prefix_len: 8 },
    ...(hasIpv6 ? [{ address_prefix: '::1', prefix_len: 128 }] : []),
  ];
  const proxy = tcpProxy(sidecar.clusters.passthrough, 'out', {
    on_demand: { odcds_config: fromAgent('DELTA_GRPC'), timeout: '15s' },
    // A called pod resets the first hello from an address whose hop limit was rewritten.
    max_connect_attempts: 3,
    access_log: [
      accessLog(sidecar.logs.outbound, {
        and_filter: { filters: [whileOpen.filter, logIf('!has(upstream.tls_version)')] },
      }),
      accessLog(
        sidecar.logs.unreachable,
        { response_flag_filter: { flags: ['URX'] } },
        { custom_tags: [{ tag: 'cluster', value: '%UPSTREAM_CLUSTER%' }] },
      ),
    ],
    ...whileOpen.options,
  });
  // Each filter may choose the cluster of a call, and the later one wins.
  const clusterFilters = [mode === 'strict' ? podNetworks : expiringPodNetworks, destinations].map(
    (name) => servedFilter(name, fetchTimeout, setState([])),
  );
  return {
    name: 'outbound',
    ...listenOn(port, hasIpv6, ['127.0.0.1', '::1']),
    per_connection_buffer_limit_bytes: bufferBytes,
    tcp_keepalive: loopbackKeepalive,
    listener_filters: [originalDestination],
    filter_chains: [{ filter_chain_match: { destination_port: port, prefix_ranges: loopback } }],
    default_filter_chain: { filters: [...clusterFilters, proxy] },
  };
}

/** Returns a cluster that dials the address that the connection was meant for. */
function directCluster(name: string, more: EnvoyMessage = {}): EnvoyMessage {
  return {
    name,
    type: 'ORIGINAL_DST',
    lb_policy: 'CLUSTER_PROVIDED',
    connect_timeout: '30s',
    ...limits,
    ...more,
  };
}

/** The bootstrap extension without which Envoy has no internal listeners. */
export const internalListeners = extension('bootstrap.internal_listener', 'InternalListener', {
  // A stalled connection fills this buffer as well as those on both sides of it.
  // A size below `bufferBytes` saves that memory, and costs a bulk transfer about 3 % more CPU.
  buffer_size_kb: 64,
});

/** Returns the cluster that hands connections, with their filter state, to an internal listener. */
export function internalCluster(listener: string): EnvoyMessage {
  return staticCluster(
    listener,
    { envoy_internal_address: { server_listener_name: listener } },
    {
      ...limits,
      ...httpOptions({
        use_downstream_protocol_config: {
          http_protocol_options: { enable_trailers: true, allow_custom_methods: true },
          http2_protocol_options: {},
        },
        common_http_protocol_options: { max_headers_count: 1_000 },
      }),
      // A pool keeps the filter state of its first connection. Without this, a caller would get an earlier caller's identity.
      connection_pool_per_downstream_connection: true,
      transport_socket: extension(
        'transport_sockets.internal_upstream',
        'InternalUpstreamTransport',
        {
          transport_socket: extension('transport_sockets.raw_buffer', 'RawBuffer'),
        },
      ),
    },
  );
}

/** The rules recognise these source addresses. Because they are loopback addresses, the connection cannot leave the pod. */
function fromLoopback(hasIpv6: boolean): EnvoyMessage {
  const source = (address: string) => socketAddress(address, 0)['socket_address'];
  return {
    upstream_bind_config: {
      source_address: source('127.0.0.6'),
      socket_options: [
        { description: 'SO_BINDTODEVICE', level: 1, name: 25, buf_value: btoa('lo') },
      ],
      extra_source_addresses: hasIpv6 ? [{ address: source('::1'), socket_options: {} }] : [],
    },
    upstream_connection_options: { tcp_keepalive: loopbackKeepalive },
    // Each client address is a host of this cluster.
    cleanup_interval: '1s',
  };
}

/** Cluster fields that lift Envoy's limits, so that the application decides how many connections it accepts. */
export const limits = {
  per_connection_buffer_limit_bytes: bufferBytes,
  circuit_breakers: {
    thresholds: [
      { max_connections: unlimited, max_pending_requests: unlimited, max_requests: unlimited },
    ],
  },
};
