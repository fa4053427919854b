/** Builds the static clusters of a sidecar. In Envoy, a cluster is a place to connect to, with the settings for that. */
import { limits } from '../../envoy/http-options.ts';
import { socketAddress } from '../../envoy/messages.ts';
import type { Address, Cluster } from '../../proto/gen/envoy-config.js';
import { transparentUpstream } from './http-settings.ts';
import { extension, staticCluster } from './parts.ts';
import { sidecar } from './sidecar.ts';
import {
  loopbackKeepalive,
  loopbackOnlyOption,
  networkKeepalive,
  priorityOption,
} from './socket-options.ts';

/** Returns the cluster that hands connections, with their filter state, to an internal listener. */
export function internalCluster(listener: string): Cluster {
  const address: Address = { envoy_internal_address: { server_listener_name: listener } };
  const rawBytes = extension('transport_sockets.raw_buffer', 'RawBuffer');
  return staticCluster(listener, address, {
    ...limits,
    ...transparentUpstream(),
    // A pool keeps the filter state of its first connection. Without this, a caller would get an earlier caller's identity.
    connection_pool_per_downstream_connection: true,
    transport_socket: extension(
      'transport_sockets.internal_upstream',
      'InternalUpstreamTransport',
      { transport_socket: rawBytes },
    ),
  });
}

/** The fields of a cluster whose connections leave the pod without mTLS. */
export const leavesPod: Cluster = {
  upstream_bind_config: { socket_options: [priorityOption] },
  upstream_connection_options: { tcp_keepalive: networkKeepalive },
};

/** Returns the cluster of the outbound calls that leave in plaintext. */
export function passthroughCluster(): Cluster {
  return originalDestinationCluster(sidecar.clusters.passthrough, leavesPod);
}

/** Returns the two clusters that lead to the application. With the first, the application sees its pod's own address. */
export function applicationClusters(hasIpv6: boolean): Cluster[] {
  const { application, applicationAsClient } = sidecar.clusters;
  const source = (address: string) => socketAddress(address, 0).socket_address;
  const asClient = originalDestinationCluster(applicationAsClient, {
    // The rules recognise these source addresses. Because they are loopback addresses, the connection cannot leave the pod.
    upstream_bind_config: {
      source_address: source('127.0.0.6'),
      socket_options: [loopbackOnlyOption],
      extra_source_addresses: hasIpv6 ? [{ address: source('::1'), socket_options: {} }] : [],
    },
    upstream_connection_options: { tcp_keepalive: loopbackKeepalive },
    // Each client address is a host of this cluster.
    cleanup_interval: '1s',
    alt_stat_name: application,
  });
  return [originalDestinationCluster(application), asClient];
}

/** Returns a cluster that dials the address that the connection was meant for. */
export function originalDestinationCluster(name: string, more: Cluster = {}): Cluster {
  return {
    name,
    type: 'ORIGINAL_DST',
    lb_policy: 'CLUSTER_PROVIDED',
    connect_timeout: '30s',
    ...limits,
    ...more,
  };
}
