/**
 * Builds Envoy messages in their JSON form. Their types are generated from Envoy's API.
 *
 * TypeScript reports an unknown field only in a literal that has a declared type. So give one to each constant and each
 * callback that holds a message, or use `satisfies`.
 */
import type { Address, Any, Duration, Messages } from '../proto/gen/envoy-config.js';

export const typeUrlPrefix = 'type.googleapis.com/';

/** Fits wherever Envoy takes a name with a configuration: as a filter, a transport socket, a logger. */
export type Extension = { readonly name: string; readonly typed_config: Any };

/** Wraps a message with its `@type`, the JSON form of a protobuf Any. `scripts/proto/envoy-messages.ts` lists the types. */
export function typedConfig<Type extends keyof Messages>(type: Type, fields?: Messages[Type]): Any {
  return { '@type': typeUrlPrefix + type, ...fields };
}

/** Returns an Envoy extension with its typed configuration, as in `extension('filters.network.tcp_proxy', 'TcpProxy', …)`. */
export function extension<Name extends string, Message extends MessageOf<Name>>(
  name: Name,
  message: Message,
  fields?: Messages[`envoy.extensions.${Name}.v3.${Message}` & keyof Messages],
): Extension {
  const type = `${typeUrlPrefix}envoy.extensions.${name}.v3.${message}`;
  return { name: `envoy.${name}`, typed_config: { '@type': type, ...fields } };
}

/** The names of the messages in an extension's package. */
export type MessageOf<
  Name extends string,
  Type = keyof Messages,
> = Type extends `envoy.extensions.${Name}.v3.${infer Message}` ? Message : never;

export function socketAddress(address: string, port: number): Address {
  return { socket_address: { address, port_value: port } };
}

/** Formats milliseconds as a protobuf duration: `1500` becomes `1.5s`. */
export function durationOf(ms: number): Duration {
  return `${ms / 1000}s`;
}
