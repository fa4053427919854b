/** Encodes the xDS resources for sidecars. */
import { hash } from 'node:crypto';
import type { EnvoyMessage } from '../../envoy/messages.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import type { Init } from '../../proto/gen/runtime.js';

const { Listener, StringValue, TypedExtensionConfig, TypedStruct } = envoy.extract;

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

/**
 * Turns a message from the JSON form of the bootstrap into the form that our encoders take. So the same builders serve the
 * bootstrap and xDS. The chains of a listener share their filters, which are converted only once.
 */
export function pack(message: EnvoyMessage): EnvoyMessage {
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
export function anyOf({ '@type': type, ...fields }: EnvoyMessage): Init<envoy.extract.Any> {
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
