import { maxSocketPathBytes } from './bootstrap-options.ts';
import { mapsBelow, type ConfigNode } from './config-tree.ts';
import type { LintOptions, Rule } from './lint-rule.ts';
import type { EnvoyConfig } from './lint-model.ts';

/** With a shorter timeout, the ports open before the agent can respond after a node restart. */
const minFetchTimeoutSeconds = 5;
const minConnectTimeoutSeconds = 0.25;

/** Rules about the connection to the agent. */
export const transportRules: readonly Rule[] = [
  {
    rule: 'sds-api-type-wrong',
    risk: 'Envoy does not start, or asks in a protocol that the agent does not serve',
    fix: 'set api_type to GRPC or DELTA_GRPC in api_config_source',
    find: (config) =>
      config.sources
        .map(({ api }) => api)
        .filter((api) => !['GRPC', 'DELTA_GRPC'].includes(api.get('api_type')?.text() ?? '')),
  },
  {
    rule: 'sds-cluster-not-http2',
    risk: 'gRPC needs HTTP/2: Envoy speaks HTTP/1.1 to the agent and never gets a secret',
    fix: 'add explicit_http_config.http2_protocol_options to the HttpProtocolOptions of the SDS cluster',
    find: (config) => sdsClusters(config).filter((cluster) => !speaksHttp2(cluster)),
  },
  {
    rule: 'sds-socket-wrong',
    risk: 'Envoy does not reach the agent, or reaches something that cannot tell who calls',
    fix: 'let the SDS cluster have one endpoint: a pipe with the absolute path of the agent socket, at most 107 bytes',
    find: wrongSockets,
  },
  {
    rule: 'timeout-short',
    risk: 'after a short initial_fetch_timeout the ports open without an identity and reset every connection; a timeout on the gRPC service ends the stream again and again; a short connect_timeout fails while the node is busy',
    fix: 'use initial_fetch_timeout 0s (wait) or at least 5s, no timeout on the gRPC service, and a connect_timeout of 1s',
    find: shortTimeouts,
  },
  {
    rule: 'admin-exposed',
    risk: 'the admin interface shows certificates and lets anybody who reaches it stop the sidecar',
    fix: 'bind admin to 127.0.0.1',
    find: (config) => {
      if (config.sources.length === 0) return [];
      const address = config.bootstrap?.at('admin', 'address', 'socket_address', 'address');
      return address === undefined || isLoopback(address.text() ?? '') ? [] : [address];
    },
  },
  {
    rule: 'admin-reveals-token',
    risk: "a process that reaches the admin interface can turn on debug logging, which writes the agent's tokens to Envoy's log",
    fix: 'remove admin, or give it allow_paths without /logging',
    find: ({ bootstrap, usesToken }) => {
      const admin = bootstrap?.get('admin');
      if (!usesToken || admin?.get('address') === undefined) return [];
      const allowed = admin.get('allow_paths')?.items() ?? [];
      const allowsLogging = allowed.some((path) => {
        const text = (path.get('exact') ?? path.get('prefix'))?.text() ?? '';
        return text.startsWith('/logging') || '/logging'.startsWith(text);
      });
      return allowed.length === 0 || allowsLogging ? [admin] : [];
    },
  },
];

function services(config: EnvoyConfig): ConfigNode[] {
  return config.sources.flatMap(({ api }) => api.get('grpc_services')?.items() ?? []);
}

function clusterNames(config: EnvoyConfig): ConfigNode[] {
  return services(config).flatMap((service) => service.at('envoy_grpc', 'cluster_name') ?? []);
}

function sdsClusters(config: EnvoyConfig): ConfigNode[] {
  const names = new Set(clusterNames(config).map((name) => name.text() ?? ''));
  return [...names].flatMap((name) => config.clusters.get(name) ?? []);
}

function speaksHttp2(cluster: ConfigNode): boolean {
  if (cluster.get('http2_protocol_options') !== undefined) return true;
  const options = cluster.at(
    'typed_extension_protocol_options',
    'envoy.extensions.upstreams.http.v3.HttpProtocolOptions',
  );
  return options?.at('explicit_http_config', 'http2_protocol_options') !== undefined;
}

function wrongSockets(config: EnvoyConfig, options: LintOptions): ConfigNode[] {
  const missing = clusterNames(config).filter((name) => !config.clusters.has(name.text() ?? ''));
  const wrong = sdsClusters(config).flatMap((cluster) => {
    const addresses = addressesOf(cluster);
    if (addresses.length === 0) return [cluster];
    return addresses.filter((address) => !isAgentSocket(address, options));
  });
  // A dump may be filtered, so only a complete configuration proves that a cluster is missing.
  return config.clusters.size === 0 ? wrong : [...missing, ...wrong];
}

function addressesOf(cluster: ConfigNode): ConfigNode[] {
  const assignment = cluster.get('load_assignment');
  if (assignment === undefined) return [];
  return [...mapsBelow(assignment)].flatMap((node) => node.get('address') ?? []);
}

function isAgentSocket(address: ConfigNode, options: LintOptions): boolean {
  // socket_address has a string member that is also called `address`.
  if (!address.isMap()) return true;
  const path = address.at('pipe', 'path')?.text();
  if (path === undefined) return false;
  if (options.socketPath !== undefined) return path === options.socketPath;
  const isAbstract = path.startsWith('@');
  return !isAbstract && path.startsWith('/') && Buffer.byteLength(path) <= maxSocketPathBytes;
}

function shortTimeouts(config: EnvoyConfig): ConfigNode[] {
  const fetches = config.sources.flatMap(
    ({ config: sds }) => sds.get('initial_fetch_timeout') ?? [],
  );
  const streams = services(config).flatMap((service) => service.get('timeout') ?? []);
  const connects = sdsClusters(config).flatMap((one) => one.get('connect_timeout') ?? []);
  return [
    ...fetches.filter((node) => isBetween(node, 0, minFetchTimeoutSeconds)),
    ...streams.filter((node) => isBetween(node, 0, Infinity)),
    ...connects.filter((node) => isBetween(node, 0, minConnectTimeoutSeconds)),
  ];
}

/**
 * Returns true for a duration strictly between `low` and `high` seconds. `0s` means no limit in all
 * three settings.
 */
function isBetween(node: ConfigNode, low: number, high: number): boolean {
  const seconds = Number(/^(\d+(?:\.\d+)?)s$/.exec(node.text() ?? '')?.[1]);
  return seconds > low && seconds < high;
}

function isLoopback(address: string): boolean {
  return address === '::1' || address === 'localhost' || address.startsWith('127.');
}
