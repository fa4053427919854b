/** Encodes the xDS resources for sidecars. */
import { hash } from 'node:crypto';
import type { EnvoyMessage } from '../../envoy/messages.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import type { Init } from '../../proto/gen/runtime.js';
import { bufferBytes, unlimited } from '../sidecar/parts.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { hopLimitOptions, networkKeepalive, priorityOption } from '../sidecar/socket-options.ts';
import { clientTls, type TlsIdentity } from '../sidecar/tls.ts';

const { Cluster, Listener, StringValue, TypedExtensionConfig, TypedStruct } = envoy.extract;

export const typeUrls = {
  cluster: 'type.googleapis.com/envoy.config.cluster.v3.Cluster',
  filter: 'type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig',
  listener: 'type.googleapis.com/envoy.config.listener.v3.Listener',
};

export interface Resource {
  /** Equal versions mean equal resources. Envoy reports them when it reconnects. */
  readonly version: string;
  /** Runs only if Envoy lacks this version. */
  encode(): Uint8Array;
  /** Envoy drops the resource unless it is sent again within this time. */
  readonly ttlSeconds?: number;
}

export function versionOf(content: unknown): string {
  return hash('sha256', JSON.stringify(content), 'base64url').slice(0, 16);
}

export function filterResource(
  name: string,
  filter: EnvoyMessage,
  version = versionOf(filter),
): Resource {
  return { version, encode: () => TypedExtensionConfig.encode(pack({ ...filter, name })).finish() };
}

export function listenerResource(version: string, build: () => EnvoyMessage): Resource {
  return { version, encode: () => Listener.encode(pack(build())).finish() };
}

/** Returns the cluster of one address and port. Without `peerIds` its connections are plaintext. */
export function clusterResource(
  name: string,
  own: TlsIdentity,
  peerIds: readonly string[] | undefined,
): Resource {
  if (peerIds === undefined) {
    const plaintext = { ...destinationCluster, name, alt_stat_name: sidecar.clusters.passthrough };
    return { version: 'plaintext', encode: () => Cluster.encode(plaintext).finish() };
  }
  const encode = () =>
    Cluster.encode({
      ...destinationCluster,
      name,
      alt_stat_name: sidecar.clusters.mesh,
      transport_socket: pack(clientTls(own, peerIds)),
      upstream_bind_config: name.startsWith('[') ? markedAsMtls.ipv6 : markedAsMtls.ipv4,
    }).finish();
  const version = peerVersions.get(peerIds) ?? versionOf(peerIds);
  peerVersions.set(peerIds, version);
  return { version, encode };
}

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
      { max_connections: { value: unlimited }, max_pending_requests: { value: unlimited } },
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

/**
 * Turns a message from the JSON form of the bootstrap into the form that our encoders take. So the same builders serve the
 * bootstrap and xDS. The chains of a listener share their filters, which are converted only once.
 */
function pack(message: EnvoyMessage): EnvoyMessage {
  const known = packed.get(message);
  if (known !== undefined) return known;
  const fields = Object.entries(message).map(([key, value]) => [key, packField(key, value)]);
  const result = Object.fromEntries(fields) as EnvoyMessage;
  packed.set(message, result);
  return result;
}

const packed = new WeakMap<EnvoyMessage, EnvoyMessage>();
/** Values of Envoy's enum `ApiConfigSource.ApiType`. */
const apiTypes: EnvoyMessage = { GRPC: 2, DELTA_GRPC: 3 };

function packField(key: string, value: unknown): unknown {
  if (key === 'typed_config') return anyOf(value as EnvoyMessage);
  if (key === 'api_type') return apiTypes[value as string];
  if (key === 'per_connection_buffer_limit_bytes') return { value };
  if (/_(timeout|interval)$/.test(key) && typeof value === 'string') {
    const ms = Math.round(Number.parseFloat(value) * 1000);
    return { seconds: Math.floor(ms / 1000), nanos: (ms % 1000) * 1e6 };
  }
  if (Array.isArray(value)) return value.map((item) => packField('', item));
  return typeof value === 'object' ? pack(value as EnvoyMessage) : value;
}

/** Envoy takes any extension's configuration as JSON in a TypedStruct, so we need no definition of those messages. */
function anyOf({ '@type': type, ...fields }: EnvoyMessage): Init<envoy.extract.Any> {
  const typeUrl = String(type);
  if (typeUrl.endsWith('.StringValue'))
    return { type_url: typeUrl, value: StringValue.encode(fields).finish() };
  return {
    type_url: 'type.googleapis.com/xds.type.v3.TypedStruct',
    value: TypedStruct.encode({ type_url: typeUrl, value: structOf(fields) }).finish(),
  };
}

function structOf(fields: EnvoyMessage): Init<envoy.extract.Struct> {
  return { fields: Object.entries(fields).map(([key, value]) => ({ key, value: valueOf(value) })) };
}

function valueOf(value: unknown): Init<envoy.extract.Value> {
  if (typeof value === 'string') return { string_value: value };
  if (typeof value === 'number') return { number_value: value };
  if (typeof value === 'boolean') return { bool_value: value };
  return Array.isArray(value)
    ? { list_value: { values: value.map(valueOf) } }
    : { struct_value: structOf(value as EnvoyMessage) };
}
