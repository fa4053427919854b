/**
 * Builds a loopback port that leads to exactly one outside HTTPS host, and adds a token from SDS to each request. Nothing in a
 * request can choose another host, and without a token no request leaves.
 */
import { authorityOf, tokenMetadata } from '../common/spiffe/token-source.ts';
import type {
  AccessLog,
  AccessLogFilter,
  ConfigSource,
  GrpcService,
  HeaderValueOption,
  Cluster,
  Endpoint,
  Filter,
  Listener,
  ResponseMapper,
  Route,
  RouteAction,
  RouteMatch,
  UpstreamsHttpHttpProtocolOptions,
} from '../proto/gen/envoy-config.js';
import { earlyAnswerFilter } from './early-answer.ts';
import {
  http1FromClients,
  http2ToServers,
  limits,
  managerSettings,
  retrySafe,
  routeSettings,
} from './http-options.ts';
import { extension, socketAddress } from './messages.ts';
import { linksFilter, linksSettings } from './outside-api-links.ts';
import type { OutsideApi } from './outside-api-options.ts';
import { tokenCheckRoute, tunnelTo } from './outside-api-tunnel.ts';
import { httpOptions } from './transparent-http.ts';

/** How long Envoy's start waits for a token. A pod must start without one. */
export const tokenFetchTimeoutMs = 5_000;

/** How Envoy asks for a token. Without `spiffeId`, the agent chooses among the workload's identities. */
export interface TokenOrigin {
  readonly spiffeId: string | undefined;
  readonly sds: ConfigSource;
}

/** Returns resources that need the bootstrap extension `internalListeners`, and `pauseCluster`. `clusterFields` are added to the cluster that dials the API. */
export function outsideApiParts(api: OutsideApi, origin: TokenOrigin, clusterFields: Cluster = {}) {
  const name = `api_${api.name}`;
  const tunnel = tunnelTo(api, tunnelName(api));
  const listener: Listener = {
    name,
    address: socketAddress('127.0.0.1', api.port),
    filter_chains: [{ filters: [manager(api, name, origin)] }],
  };
  // Few servers accept a websocket over HTTP/2.
  const protocols: Record<string, UpstreamsHttpHttpProtocolOptions> = {
    [name]: { auto_config: { http2_protocol_options: http2ToServers } },
    [`${name}_http1`]: http1Only,
  };
  const clusters = Object.entries(protocols).map(([own, options]) => cluster(api, own, options));
  return {
    listeners: [listener, tunnel.listener],
    clusters: [...clusters, { ...tunnel.cluster, ...clusterFields }],
  };
}

const tunnelName = ({ port }: OutsideApi) => `api_${port}`;

const http1Only: UpstreamsHttpHttpProtocolOptions = {
  explicit_http_config: { http_protocol_options: {} },
};

function manager(api: OutsideApi, name: string, { spiffeId, sds }: TokenOrigin): Filter {
  const secret = spiffeId === undefined ? `token:${api.name}` : `token:${api.name}:${spiffeId}`;
  const agentWith = (key: string, value: string): GrpcService => ({
    ...sds.api_config_source?.grpc_services?.[0],
    initial_metadata: [{ key, value }],
  });
  const forHost = agentWith(tokenMetadata.destination, authorityOf(api));
  const { header, prefix = header === 'authorization' ? 'Bearer ' : '' } = api;
  const credential = extension('http.injected_credentials.generic', 'Generic', {
    credential: {
      name: secret,
      sds_config: {
        ...sds,
        api_config_source: { ...sds.api_config_source, grpc_services: [forHost] },
      },
    },
    header,
    header_value_prefix: prefix,
  });
  const noToken: ResponseMapper = {
    filter: isUnauthorized,
    status_code: 503,
    body_format_override: {
      text_format_source: {
        inline_string:
          'sigil: no token for the API %CEL(xds.virtual_host_name)%; "sigil-agent sds list" at the agent of this node says why\n',
      },
    },
  };
  return extension('filters.network.http_connection_manager', 'HttpConnectionManager', {
    stat_prefix: name,
    ...managerSettings,
    http_protocol_options: http1FromClients,
    generate_request_id: false,
    scheme_header_transformation: { match_upstream: true },
    route_config: {
      // Some gateways route by these.
      request_headers_to_remove: ['x-forwarded-proto', 'x-forwarded-host', 'forwarded'],
      request_headers_to_add: api.request_headers && literalHeaders(api.request_headers),
      ignore_port_in_host_matching: true,
      virtual_hosts: [
        {
          name: api.name,
          ...(api.rewrite_links && linksSettings(authorityOf(api), api.port)),
          domains: ['127.0.0.1', 'localhost'],
          routes: routes(api, name),
        },
      ],
    },
    http_filters: [
      earlyAnswerFilter,
      extension('filters.http.credential_injector', 'CredentialInjector', {
        overwrite: true,
        credential,
      }),
      ...(api.rewrite_links ? [linksFilter] : []),
      extension('filters.http.router', 'Router', { suppress_envoy_headers: true }),
    ],
    // It applies only to Envoy's own answers, and not to a 401 of the API.
    local_reply_config: { mappers: [noToken] },
    access_log: [reportRejections(agentWith(tokenMetadata.name, secret))],
  });
}

const isUnauthorized: AccessLogFilter = {
  status_code_filter: { comparison: { op: 'EQ', value: { default_value: 401 } } },
};

/** Tells the agent of the API's 401s, with nothing of the request. An agent serves Envoy's own access log only in the mesh. */
function reportRejections(agent: GrpcService): AccessLog {
  return {
    ...extension('access_loggers.open_telemetry', 'OpenTelemetryAccessLogConfig', {
      grpc_service: agent,
    }),
    filter: isUnauthorized,
  };
}

/** Envoy reads `%` in a value as the start of a command. */
function literalHeaders(headers: Readonly<Record<string, string>>): HeaderValueOption[] {
  return Object.entries(headers).map(([key, value]): HeaderValueOption => ({
    header: { key, value: value.replaceAll('%', '%%') },
  }));
}

function routes(api: OutsideApi, cluster: string): Route[] {
  const withHeader = (name: string, exact: string): RouteMatch => ({
    prefix: '/',
    headers: [{ name, string_match: { exact, ignore_case: true } }],
  });
  const route: RouteAction = {
    host_rewrite_literal: authorityOf(api),
    ...routeSettings,
  };
  const isSafe: RouteMatch = {
    prefix: '/',
    headers: [{ name: ':method', string_match: { safe_regex: { regex: 'GET|HEAD' } } }],
  };
  return [
    tokenCheckRoute,
    // The answer would hold the token.
    { match: withHeader(':method', 'TRACE'), direct_response: { status: 405 } },
    { match: withHeader('upgrade', 'websocket'), route: { ...route, cluster: `${cluster}_http1` } },
    { match: isSafe, route: { ...route, cluster, retry_policy: retrySafe } },
    { match: { prefix: '/' }, route: { ...route, cluster } },
  ];
}

function cluster(
  api: OutsideApi,
  name: string,
  protocol: UpstreamsHttpHttpProtocolOptions,
): Cluster {
  const endpoint: Endpoint = {
    address: { envoy_internal_address: { server_listener_name: tunnelName(api) } },
  };
  const { host, ca } = api;
  return {
    name,
    connect_timeout: '30s',
    ...limits,
    // Equal in both clusters of an API, so that a pod's bootstrap holds it once.
    load_assignment: {
      cluster_name: tunnelName(api),
      endpoints: [{ lb_endpoints: [{ endpoint }] }],
    },
    ...httpOptions(protocol),
    transport_socket: extension('transport_sockets.tls', 'UpstreamTlsContext', {
      sni: host,
      common_tls_context: {
        tls_params: { tls_maximum_protocol_version: 'TLSv1_3' },
        validation_context: {
          trusted_ca: ca
            ? { inline_string: ca }
            : { filename: '/etc/ssl/certs/ca-certificates.crt' },
          match_typed_subject_alt_names: [{ san_type: 'DNS', matcher: { exact: host } }],
        },
      },
    }),
  };
}
