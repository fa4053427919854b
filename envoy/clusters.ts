/** Builds the clusters of a generated sidecar: the places that it connects to. */
import { isIP } from 'node:net';
import type {
  Cluster,
  ClusterLoadAssignment,
  Endpoint,
  HttpProtocolOptions,
} from '../proto/gen/envoy-config.js';
import type { BootstrapOptions, InboundOptions, UpstreamOptions } from './bootstrap-options.ts';
import { http2ToServers, limits } from './http-options.ts';
import { socketAddress } from './messages.ts';
import { upstreamTls } from './tls-contexts.ts';
import { httpOptions, maxHeaders, transparentHttp1 } from './transparent-http.ts';

type NamedCluster = Cluster & { readonly name: string };

export function sdsCluster(options: BootstrapOptions): Cluster {
  const endpoint: Endpoint = { address: { pipe: { path: options.socket_path } } };
  return {
    name: options.sds_cluster,
    type: 'STATIC',
    connect_timeout: '1s',
    ...httpOptions({
      explicit_http_config: {
        http2_protocol_options: { connection_keepalive: { interval: '30s', timeout: '5s' } },
      },
    }),
    load_assignment: loadAssignment(options.sds_cluster, endpoint),
  };
}

/** Returns the cluster that carries bytes to the application of the listener with this name. */
export function applicationCluster(inbound: InboundOptions, listener: string): NamedCluster {
  const name = `${listener}_app`;
  const endpoint: Endpoint = { address: socketAddress(inbound.app_address, inbound.app_port) };
  return {
    name,
    ...discovery(inbound.app_address, 'LOGICAL_DNS'),
    connect_timeout: '1s',
    load_assignment: loadAssignment(name, endpoint),
  };
}

/** Returns the cluster that carries bytes to another sidecar, over mTLS. */
export function upstreamCluster(
  options: BootstrapOptions,
  upstream: UpstreamOptions,
  name: string,
): NamedCluster {
  const endpoint: Endpoint = { address: socketAddress(upstream.host, upstream.remote_port) };
  const isOneMachine = /(^|\.)localhost$/i.test(upstream.host);
  return {
    name,
    ...discovery(upstream.host, isOneMachine ? 'LOGICAL_DNS' : 'STRICT_DNS'),
    connect_timeout: '5s',
    transport_socket: upstreamTls(options, upstream.expect, upstream.sni),
    load_assignment: loadAssignment(name, endpoint),
  };
}

/** Returns `cluster` for HTTP/1.1, and its twin for gRPC, which keeps the client's version of HTTP. */
export function httpClusters(cluster: NamedCluster, own: HttpProtocolOptions = {}): Cluster[] {
  const common_http_protocol_options = { max_headers_count: maxHeaders, ...own };
  const http1 = { http_protocol_options: transparentHttp1 };
  const forHttp1 = httpOptions({ common_http_protocol_options, explicit_http_config: http1 });
  const forGrpc = httpOptions({
    common_http_protocol_options,
    use_downstream_protocol_config: { ...http1, http2_protocol_options: http2ToServers },
  });
  return [
    { ...cluster, ...limits, ...forHttp1 },
    { ...cluster, ...limits, ...forGrpc, name: grpcClusterName(cluster.name) },
  ];
}

/** No name in the options can have a plus sign, so this one is free. */
export function grpcClusterName(cluster: string): string {
  return `${cluster}+grpc`;
}

/**
 * A name may have addresses of both families while its server listens on one. With LOGICAL_DNS,
 * a connection tries them all. STRICT_DNS spreads the calls over them, and relies on retries.
 */
function discovery(host: string, type: 'LOGICAL_DNS' | 'STRICT_DNS'): Omit<Cluster, 'name'> {
  return isIP(host) === 0 ? { type, dns_lookup_family: 'ALL' } : { type: 'STATIC' };
}

function loadAssignment(cluster: string, endpoint: Endpoint): ClusterLoadAssignment {
  return { cluster_name: cluster, endpoints: [{ lb_endpoints: [{ endpoint }] }] };
}
