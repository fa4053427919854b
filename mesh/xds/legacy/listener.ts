import { hash } from 'node:crypto';
import { encodeMessage } from '../../../envoy/encode-message.ts';
import { socketAddress } from '../../../envoy/messages.ts';
import { setState, tcpProxy } from '../../sidecar/parts.ts';
import { sidecar } from '../../sidecar/sidecar.ts';
import { destinationKey, type Destination } from '../../destinations/table.ts';
import { envoy } from '../../../proto/gen/envoy-mesh.js';
import type { Listener } from '../../../proto/gen/envoy-config.js';
import { typeUrls } from '../resources.ts';

export interface EncodedListener {
  readonly version: string;
  /** An `envoy.service.discovery.v3.Resource`. */
  readonly resource: Uint8Array;
}

const { Resource } = envoy.extract;
const encoded = new WeakMap<Destination, EncodedListener>();

/**
 * Returns the listener of a destination, encoded once for all Envoys. It is never bound: the outbound listener
 * hands it the connections to its address. Envoy drains a listener whose bytes change, so an upgrade
 * that changes them closes connections.
 */
export function listenerOf(
  destination: Destination,
  blocked: readonly string[] = [],
): EncodedListener {
  const allowed = destination.spiffe_ids.filter((id) => !blocked.includes(id));
  if (allowed.length < destination.spiffe_ids.length)
    return encode({ ...destination, spiffe_ids: allowed });
  const listener = encoded.get(destination) ?? encode(destination);
  encoded.set(destination, listener);
  return listener;
}

function encode({ address, port, spiffe_ids: ids }: Destination): EncodedListener {
  const name = destinationKey(address, port);
  const expectPeers = setState([
    {
      object_key: 'envoy.network.upstream_subject_alt_names',
      // With an empty list Envoy would accept the whole trust domain.
      format_string: { text_format_source: { inline_string: ids.join(',') || 'nobody' } },
      shared_with_upstream: 'ONCE',
    },
  ]);
  const filters = [
    { ...expectPeers, name: 'set_filter_state' },
    { ...tcpProxy(sidecar.clusters.mesh, 'out_mesh'), name: 'tcp_proxy' },
  ];
  const listener: Listener = {
    name,
    address: socketAddress(address, port),
    bind_to_port: false,
    stat_prefix: 'out_mesh',
    filter_chains: [{ filters }],
  };
  const value = encodeMessage('envoy.config.listener.v3.Listener', listener, 'binary');
  const version = hash('sha256', value, 'base64url').slice(0, 12);
  const resource = Resource.encode({
    name,
    version,
    resource: { type_url: typeUrls.listener, value },
  });
  // A copy, because a slice would keep its whole pool alive.
  return { version, resource: new Uint8Array(resource.finish()) };
}
