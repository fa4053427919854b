/** Builds what a sidecar serves without mTLS. The kubelet and Prometheus have no identity, so they ask the sidecar instead of the application. */
import { socketAddress } from '../../envoy/messages.ts';
import { httpOptions } from '../../envoy/transparent-http.ts';
import type {
  Address,
  Admin,
  Cluster,
  HeaderMatcher,
  HealthCheck,
  HttpFilter,
  HttpProtocolOptions_ExplicitHttpConfig,
  Listener,
  Route,
  RouteMatch,
} from '../../proto/gen/envoy-config.js';
import { adminPages } from './admin-pages.ts';
import { router } from './http-settings.ts';
import {
  grpcScriptRoute,
  httpScriptRoute,
  luaFilters,
  metricsScriptRoute,
  runScript,
  type HttpProbe,
  type ScriptName,
} from './lua-routes.ts';
import { celFormat, extension, listenOn, speaksHttp2, staticCluster } from './parts.ts';
import { sidecar } from './sidecar.ts';

/** One plaintext request that the sidecar passes to the application: a probe, a hook or a scrape. `at` is where it arrives. */
export type ProbeRoute = { readonly port: number; readonly usesTls?: boolean } & (
  | (HttpProbe & { readonly kind: 'http'; readonly at: string })
  | { readonly kind: 'tcp'; readonly at: string; readonly periodSeconds: number }
  | { readonly kind: 'grpc'; readonly at: number; readonly services: readonly string[] }
);

/** An abstract Unix socket. It belongs to the pod's network namespace, so it needs no volume. */
const adminAddress: Address = { pipe: { path: '@sigil-proxy' } };

export interface StatusOptions {
  readonly probes: readonly ProbeRoute[];
  readonly podAddress: string;
  readonly hasIpv6: boolean;
  /** Whoever knows this can start the drain, after which each HTTP response asks its client to close the connection. */
  readonly drainSecret?: string | undefined;
}

/** Returns the path on the status port that starts the drain. */
export function drainPath(secret: string): string {
  return `/drain/${secret}`;
}

/** Returns Envoy's admin interface. Every process of the pod can reach it, so it has only `adminPages`, and the drain behind its secret. */
export function admin({ drainSecret }: StatusOptions): Admin {
  const paths: string[] = Object.values(adminPages);
  if (drainSecret !== undefined) paths.push(adminDrainPath(drainSecret));
  return { address: adminAddress, allow_paths: paths.map((exact) => ({ exact })) };
}

/** Returns the listeners and clusters that a sidecar serves without mTLS: `/ready`, its `/metrics`, the drain, and each probe. */
export function statusResources({ probes, podAddress, hasIpv6, drainSecret }: StatusOptions) {
  const clusters = [staticCluster(sidecar.clusters.admin, adminAddress)];
  const listeners: Listener[] = [];
  const scripts: ScriptName[] = ['buffers', 'metrics'];
  if (probes.some((probe) => probe.kind === 'http')) scripts.push('probe');
  if (drainSecret !== undefined) scripts.push('drain');
  const filters = luaFilters(scripts);
  const routes: Route[] = [
    { match: { path: '/ready' }, direct_response: { status: 200 } },
    {
      match: matchRequest('GET', '/metrics'),
      route: { cluster: sidecar.clusters.admin, prefix_rewrite: adminPages.metrics, timeout: '0s' },
      ...metricsScriptRoute(),
    },
  ];
  if (drainSecret !== undefined) routes.push(drainRoute(drainSecret));
  for (const [index, probe] of probes.entries()) {
    // The name is a label of released metrics.
    const cluster = `door_${index}`;
    clusters.push(
      staticCluster(cluster, socketAddress(podAddress, probe.port), clusterFields(probe)),
    );
    if (probe.kind === 'grpc') {
      const address = listenOn(probe.at, hasIpv6);
      listeners.push(
        httpListener(cluster, address, [grpcRoute(probe, cluster)], luaFilters(['probe'])),
      );
    } else if (probe.kind === 'tcp') {
      filters.push(
        extension('filters.http.health_check', 'HealthCheck', {
          pass_through_mode: false,
          headers: [header(':path', probe.at)],
          cluster_min_healthy_percentages: { [cluster]: { value: 100 } },
        }),
      );
    } else routes.push(httpRoute(probe, cluster));
  }
  listeners.push({
    ...httpListener('status', listenOn(sidecar.ports.status, hasIpv6), routes, filters),
    // The whole page of metrics must fit.
    per_connection_buffer_limit_bytes: 16 * 1024 * 1024,
  });
  return { listeners, clusters };
}

function drainRoute(secret: string): Route {
  return {
    match: { path: drainPath(secret) },
    route: { cluster: sidecar.clusters.admin, prefix_rewrite: adminDrainPath(secret) },
    ...runScript('drain'),
  };
}

function adminDrainPath(secret: string): string {
  return `/healthcheck/fail?${secret}`;
}

function clusterFields(probe: ProbeRoute): Cluster {
  if (probe.kind === 'tcp') {
    // A probe of the port itself could reach the sidecar, which accepts every connection.
    const check: HealthCheck = {
      tcp_health_check: {},
      timeout: '3s',
      interval: '1s',
      no_traffic_interval: '1s',
      no_traffic_healthy_interval: `${probe.periodSeconds}s`,
      healthy_threshold: 1,
      unhealthy_threshold: 1,
    };
    return { health_checks: [check] };
  }
  const tls = probe.usesTls === true ? kubeletTls : undefined;
  if (probe.kind === 'grpc') return { ...speaksHttp2(), transport_socket: tls };
  const http1: HttpProtocolOptions_ExplicitHttpConfig = {
    http_protocol_options: { allow_chunked_length: true },
  };
  const options = httpOptions({
    // Like the kubelet, use a new connection each time, and HTTP/2 if the TLS server prefers it.
    common_http_protocol_options: { max_requests_per_connection: 1 },
    auto_config: tls && http1,
    explicit_http_config: tls ? undefined : http1,
  });
  return { ...options, transport_socket: tls };
}

/** Accepts any certificate, and the keys and ciphers that the kubelet's Go client accepts. */
const kubeletTls = extension('transport_sockets.tls', 'UpstreamTlsContext', {
  common_tls_context: {
    tls_params: {
      tls_maximum_protocol_version: 'TLSv1_3',
      cipher_suites: ['ECDHE'],
      ecdh_curves: ['X25519', 'P-256', 'P-384', 'P-521', 'X25519MLKEM768'],
      signature_algorithms: [
        'ed25519',
        ...['256', '384', '512'].flatMap((bits) => [
          `ecdsa_secp${bits === '512' ? '521' : bits}r1_sha${bits}`,
          `rsa_pss_rsae_sha${bits}`,
          `rsa_pkcs1_sha${bits}`,
        ]),
      ],
    },
  },
});

function httpRoute(probe: ProbeRoute & { readonly kind: 'http' }, cluster: string): Route {
  const { at, path, port, ownHeaders } = probe;
  return {
    // A scraper may add a query. The application gets the declared path and query in place of both.
    match: probe.isScrape
      ? { path: at, headers: [header(':method', 'GET')] }
      : matchRequest('GET', at),
    route: {
      cluster,
      prefix_rewrite: path,
      timeout: '0s',
      host_rewrite: ownHeaders.has('host') ? undefined : podAuthority(port),
    },
    request_headers_to_remove: ownHeaders.has('x-forwarded-proto') ? [] : ['x-forwarded-proto'],
    ...httpScriptRoute(probe, cluster),
  };
}

function grpcRoute(probe: ProbeRoute & { readonly kind: 'grpc' }, cluster: string): Route {
  return {
    match: matchRequest('POST', '/grpc.health.v1.Health/Check'),
    route: { cluster, timeout: '0s', host_rewrite: podAuthority(probe.port) },
    request_headers_to_remove: ['x-forwarded-proto'],
    ...grpcScriptRoute(probe.services),
  };
}

/** Returns the format of the Host header that the kubelet would send: the address that it dialled, with the probed port. */
function podAuthority(port: number): string {
  const ifIpv6 = (bracket: string) =>
    celFormat(`destination.address.startsWith('[') ? '${bracket}' : ''`);
  return `${ifIpv6('[')}%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%${ifIpv6(']')}:${port}`;
}

/** Matches exactly this request. `path` alone would ignore a query, which the header `:path` includes. */
function matchRequest(method: string, path: string): RouteMatch {
  return { path, headers: [header(':method', method), header(':path', path)] };
}

function header(name: string, exact: string): HeaderMatcher {
  return { name, string_match: { exact } };
}

function httpListener(
  name: string,
  address: Listener,
  routes: readonly Route[],
  filters: readonly HttpFilter[],
): Listener {
  const manager = extension('filters.network.http_connection_manager', 'HttpConnectionManager', {
    stat_prefix: name,
    // A preStop hook may take the whole grace period.
    stream_idle_timeout: '0s',
    request_headers_timeout: '10s',
    generate_request_id: false,
    // Otherwise an HTTP/2 server would take an HTTPS probe for plaintext.
    scheme_header_transformation: { match_upstream: true },
    route_config: { virtual_hosts: [{ name, domains: ['*'], routes }] },
    http_filters: [...filters, router],
  });
  return { name, ...address, filter_chains: [{ filters: [manager] }] };
}
