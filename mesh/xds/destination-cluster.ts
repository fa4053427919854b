/** Encodes the cluster through which a sidecar calls one address and port. */
import type { EnvoyMessage } from '../../envoy/messages.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import type { Init } from '../../proto/gen/runtime.js';
import { bufferBytes, unlimited } from '../sidecar/parts.ts';
import { poolOptions, poolSuffix } from '../sidecar/pooled-http.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { hopLimitOptions, networkKeepalive, priorityOption } from '../sidecar/socket-options.ts';
import { clientTls, type TlsIdentity } from '../sidecar/tls.ts';
import { anyOf, pack, versionOf, type Resource } from './resources.ts';

const { Cluster } = envoy.extract;

/** Returns the cluster of this name. Without `peerIds` its connections are plaintext. `alpn` is as for `clientTls`. */
export function clusterResource(
  name: string,
  own: TlsIdentity,
  peerIds: readonly string[] | undefined,
  alpn: readonly string[] = [],
): Resource {
  const encode = (fields: Init<envoy.extract.Cluster>) =>
    Cluster.encode({
      ...destinationCluster,
      name,
      ...(name.endsWith(poolSuffix) && poolFields()),
      ...fields,
    }).finish();
  if (peerIds === undefined)
    return {
      version: 'plaintext',
      encode: () => encode({ alt_stat_name: sidecar.clusters.passthrough }),
    };
  const version = peerVersions.get(peerIds) ?? versionOf(peerIds);
  peerVersions.set(peerIds, version);
  return {
    version: [version, ...alpn].join(),
    encode: () =>
      encode({
        alt_stat_name: sidecar.clusters.mesh,
        transport_socket: pack(clientTls(own, peerIds, alpn)),
        upstream_bind_config: name.startsWith('[') ? markedAsMtls.ipv6 : markedAsMtls.ipv4,
      }),
  };
}

function poolFields(): Init<envoy.extract.Cluster> {
  const options = poolOptions()['typed_extension_protocol_options'] as Record<string, EnvoyMessage>;
  return {
    typed_extension_protocol_options: Object.entries(options).map(([key, config]) => ({
      key,
      value: anyOf(config),
    })),
  };
}

const noLimit = { value: unlimited };
const peerVersions = new WeakMap<readonly string[], string>();
/** Values of Envoy's enums `Cluster.DiscoveryType` and `Cluster.LbPolicy`. */
const [ORIGINAL_DST, CLUSTER_PROVIDED] = [4, 6];
const destinationCluster = {
  type: ORIGINAL_DST,
  lb_policy: CLUSTER_PROVIDED,
  connect_timeout: { seconds: 30 },
  // It has one host, so there is nothing to clean up.
  cleanup_interval: { seconds: 3600 },
  per_connection_buffer_limit_bytes: { value: bufferBytes },
  circuit_breakers: {
    thresholds: [
      {
        max_connections: noLimit,
        max_pending_requests: noLimit,
        max_requests: noLimit,
        max_retries: noLimit,
      },
    ],
  },
  upstream_bind_config: { socket_options: [priorityOption] },
  upstream_connection_options: {
    tcp_keepalive: Object.fromEntries(
      Object.entries(networkKeepalive).map(([key, value]) => [key, { value }]),
    ),
  },
};
const bindWith = (address: string, hopLimit: Init<envoy.extract.SocketOption>) => ({
  source_address: { address, port_value: 0 },
  socket_options: [hopLimit, priorityOption],
});
const markedAsMtls = {
  ipv4: bindWith('0.0.0.0', hopLimitOptions.ipv4),
  ipv6: bindWith('::', hopLimitOptions.ipv6),
};
