/** An Envoy message as plain data, with its protobuf field names. */
export type EnvoyMessage = Readonly<Record<string, unknown>>;

/** Wraps an extension's configuration with its `@type`, the YAML form of a protobuf Any. */
export function typedConfig(type: string, fields: EnvoyMessage = {}): EnvoyMessage {
  return { '@type': `type.googleapis.com/${type}`, ...fields };
}

/** Returns an Envoy extension with its typed configuration, as in `extension('filters.network.tcp_proxy', 'TcpProxy', …)`. */
export function extension(name: string, message: string, fields: EnvoyMessage = {}): EnvoyMessage {
  return {
    name: `envoy.${name}`,
    typed_config: typedConfig(`envoy.extensions.${name}.v3.${message}`, fields),
  };
}

export function socketAddress(address: string, port: number): EnvoyMessage {
  return { socket_address: { address, port_value: port } };
}

/** Formats milliseconds as a protobuf duration: `1500` becomes `1.5s`. */
export function durationOf(ms: number): string {
  return `${ms / 1000}s`;
}
