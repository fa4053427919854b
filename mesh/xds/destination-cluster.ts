/** Encodes the cluster through which a sidecar calls one address and port. */
import { encodeMessage } from '../../envoy/encode-message.ts';
import type { BindConfig, Cluster, SocketOption } from '../../proto/gen/envoy-config.js';
import { leavesPod, originalDestinationCluster } from '../sidecar/clusters.ts';
import { poolOptions, poolSuffix } from '../sidecar/pooled-http.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { hopLimitOptions, priorityOption } from '../sidecar/socket-options.ts';
import { clientTls, type TlsIdentity } from '../sidecar/tls.ts';
import { versionOf, type Resource } from './resources.ts';

/** Returns the cluster of this name. Without `peerIds` its connections are plaintext. `alpn` is as for `clientTls`. */
export function clusterResource(
  name: string,
  own: TlsIdentity,
  peerIds: readonly string[] | undefined,
  alpn: readonly string[] = [],
): Resource {
  const encode = (fields: Cluster) =>
    encodeMessage('envoy.config.cluster.v3.Cluster', {
      ...originalDestinationCluster(name, leavesPod),
      // It has one host, so there is nothing to clean up.
      cleanup_interval: '3600s',
      ...(name.endsWith(poolSuffix) && poolOptions()),
      ...fields,
    });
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
        transport_socket: clientTls(own, peerIds, alpn),
        upstream_bind_config: name.startsWith('[') ? markedAsMtls.ipv6 : markedAsMtls.ipv4,
      }),
  };
}

const peerVersions = new WeakMap<readonly string[], string>();
const bindWith = (address: string, hopLimit: SocketOption): BindConfig => ({
  source_address: { address, port_value: 0 },
  socket_options: [hopLimit, priorityOption],
});
const markedAsMtls = {
  ipv4: bindWith('0.0.0.0', hopLimitOptions.ipv4),
  ipv6: bindWith('::', hopLimitOptions.ipv6),
};
