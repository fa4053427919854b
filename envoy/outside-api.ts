/**
 * Builds a loopback port that leads to exactly one outside HTTPS host, and adds a token from SDS to each request. Nothing in a
 * request can choose another host, and without a token no request leaves.
 */
import { z } from 'zod';
import type {
  Cluster,
  Endpoint,
  Filter,
  Listener,
  ResponseMapper,
  Route,
  RouteAction,
  RouteMatch,
  SdsSecretConfig,
  UpstreamsHttpHttpProtocolOptions,
} from '../proto/gen/envoy-config.js';
import { extension, socketAddress, typedConfig } from './messages.ts';

export const apiNameSchema = z
  .string()
  .regex(
    /^[a-z]([-a-z\d]{0,38}[a-z\d])?$/,
    'must be up to 40 lower-case letters, digits and inner dashes, and start with a letter',
  );

/** Where an API is, and how it takes its token. */
export const apiHostFields = {
  host: z
    .string()
    .regex(
      /^(?=.{1,253}$)([-a-z\d]+\.)*[a-z][-a-z\d]*$/,
      'must be a DNS name in lower case, without scheme or port',
    ),
  remote_port: z.int().min(1).max(65_535).default(443),
  header: z
    .string()
    .regex(/^[-a-z\d]{1,64}$/, 'must be a header name in lower case')
    .default('authorization'),
  /** By default `Bearer ` in the header `authorization`, and nothing in another. */
  prefix: z
    .string()
    .regex(/^[ -~]{0,64}$/, 'must be up to 64 ASCII characters')
    .optional(),
  /** By default the CAs of Envoy's machine or image. */
  ca: z.string().includes('-----BEGIN CERTIFICATE-----', 'must be certificates in PEM').optional(),
};

export interface OutsideApi extends z.output<z.ZodObject<typeof apiHostFields>> {
  readonly name: string;
  /** The port on 127.0.0.1. */
  readonly port: number;
}

/** How long Envoy's start waits for a token. A pod must start without one. */
export const tokenFetchTimeoutMs = 5_000;

/** Returns the SDS name of an API's token. Without `spiffeId`, the agent chooses among the workload's identities. */
export function tokenName(api: string, spiffeId: string | undefined): string {
  return spiffeId === undefined ? `token:${api}` : `token:${api}:${spiffeId}`;
}

/** `secret` is the SdsSecretConfig of the token. `clusterFields` are added to both clusters. */
export function outsideApiParts(
  api: OutsideApi,
  secret: SdsSecretConfig,
  clusterFields: Cluster = {},
) {
  const name = `api_${api.name}`;
  const listener: Listener = {
    name,
    address: socketAddress('127.0.0.1', api.port),
    filter_chains: [{ filters: [manager(api, name, secret)] }],
  };
  // Few servers accept a websocket over HTTP/2.
  const protocols: Record<string, UpstreamsHttpHttpProtocolOptions> = {
    [name]: { auto_config: {} },
    [`${name}_http1`]: http1Only,
  };
  const clusters = Object.entries(protocols).map(([own, options]) => ({
    ...cluster(api, own, options),
    ...clusterFields,
  }));
  return { listener, clusters };
}

const http1Only: UpstreamsHttpHttpProtocolOptions = {
  explicit_http_config: { http_protocol_options: {} },
};

function manager(api: OutsideApi, name: string, secret: SdsSecretConfig): Filter {
  const { header, prefix = header === 'authorization' ? 'Bearer ' : '' } = api;
  const credential = extension('http.injected_credentials.generic', 'Generic', {
    credential: secret,
    header,
    header_value_prefix: prefix,
  });
  const noToken: ResponseMapper = {
    filter: { status_code_filter: { comparison: { op: 'EQ', value: { default_value: 401 } } } },
    status_code: 503,
    body: {
      inline_string: `sigil: no token for the API ${api.name}; "sigil-agent sds list" at the agent of this node says why\n`,
    },
  };
  return extension('filters.network.http_connection_manager', 'HttpConnectionManager', {
    stat_prefix: name,
    stream_idle_timeout: '0s',
    generate_request_id: false,
    server_header_transformation: 'PASS_THROUGH',
    scheme_header_transformation: { match_upstream: true },
    upgrade_configs: [{ upgrade_type: 'websocket' }],
    route_config: {
      // Some gateways route by these.
      request_headers_to_remove: ['x-forwarded-proto', 'x-forwarded-host', 'forwarded'],
      virtual_hosts: [
        {
          name,
          domains: ['127.0.0.1', 'localhost'].flatMap((host) => [host, `${host}:${api.port}`]),
          routes: routes(api, name),
        },
      ],
    },
    http_filters: [
      extension('filters.http.credential_injector', 'CredentialInjector', {
        overwrite: true,
        credential,
      }),
      extension('filters.http.router', 'Router', { suppress_envoy_headers: true }),
    ],
    // It applies only to Envoy's own answers, and not to a 401 of the API.
    local_reply_config: { mappers: [noToken] },
  });
}

function routes({ host, remote_port: port }: OutsideApi, cluster: string): Route[] {
  const withHeader = (name: string, exact: string): RouteMatch => ({
    prefix: '/',
    headers: [{ name, string_match: { exact, ignore_case: true } }],
  });
  const route: RouteAction = {
    host_rewrite_literal: port === 443 ? host : `${host}:${port}`,
    timeout: '0s',
  };
  return [
    // The answer would hold the token.
    { match: withHeader(':method', 'TRACE'), direct_response: { status: 405 } },
    { match: withHeader('upgrade', 'websocket'), route: { ...route, cluster: `${cluster}_http1` } },
    { match: { prefix: '/' }, route: { ...route, cluster } },
  ];
}

function cluster(
  { host, remote_port: port, ca }: OutsideApi,
  name: string,
  protocol: UpstreamsHttpHttpProtocolOptions,
): Cluster {
  const optionsType = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';
  const dns = typedConfig('envoy.extensions.clusters.dns.v3.DnsCluster', {
    all_addresses_in_single_endpoint: true,
    dns_lookup_family: 'ALL',
    dns_refresh_rate: '15s',
    dns_failure_refresh_rate: { base_interval: '1s', max_interval: '10s' },
    typed_dns_resolver_config: extension('network.dns_resolver.cares', 'CaresDnsResolverConfig', {
      dns_resolver_options: { no_default_search_domain: true },
    }),
  });
  const endpoint: Endpoint = { address: socketAddress(host, port) };
  return {
    name,
    cluster_type: { name: 'envoy.clusters.dns', typed_config: dns },
    wait_for_warm_on_init: false,
    connect_timeout: '30s',
    load_assignment: { cluster_name: name, endpoints: [{ lb_endpoints: [{ endpoint }] }] },
    typed_extension_protocol_options: { [optionsType]: typedConfig(optionsType, protocol) },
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
