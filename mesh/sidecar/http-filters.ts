/** Builds the filter that reads the requests on a port of `sigil/http-ports`. It authorizes each, and tells the application who called. */
import type { EnvoyMessage } from '../../envoy/messages.ts';
import { callTags, stateKeys } from './call-state.ts';
import { accessLog, extension, logIf, readState, servedFilter, setHeader } from './parts.ts';
import { requestPolicy } from './request-policy.ts';
import { sidecar } from './sidecar.ts';

interface HttpOptions {
  readonly fetchTimeout: string;
  readonly waitsForPolicy: boolean;
  /** Further fields of the connection manager. */
  readonly fields?: EnvoyMessage;
  /** Further fields of its `common_http_protocol_options`. */
  readonly protocolOptions?: EnvoyMessage;
}

/** Returns the HTTP connection manager. Like TCP connections, its requests pass through the grants listener. */
export function httpManager(options: HttpOptions): EnvoyMessage {
  const { fetchTimeout, waitsForPolicy, fields, protocolOptions } = options;
  // One policy without rules allows nobody, whereas no policy allows everybody.
  const allowsNobody = [{ rules: [] }];
  const beforePolicies = requestPolicy(waitsForPolicy ? allowsNobody : [], []);
  return extension('filters.network.http_connection_manager', 'HttpConnectionManager', {
    stat_prefix: 'in_http',

    // Applications trust the caller's header, so a client must not set it. The route overwrites it among the headers.
    // Some servers merge trailers into the headers, so it is also removed from those.
    route_config: {
      request_headers_to_add: [setHeader(callerHeader, caller)],
      virtual_hosts: [{ name: 'application', domains: ['*'], routes: routes(waitsForPolicy) }],
    },
    http_filters: [
      servedFilter(sidecar.filters.httpPolicy, fetchTimeout, beforePolicies),
      extension('filters.http.header_mutation', 'HeaderMutation', {
        mutations: { request_trailers_mutations: [{ remove: callerHeader }] },
      }),
      extension('filters.http.router', 'Router', { suppress_envoy_headers: true }),
    ],
    local_reply_config: { mappers: [explainDenial()] },

    // A rule must see the path that the application will act on. Otherwise `/public/../admin` would match `/public`.
    // Applications disagree on whether `%2F` separates segments, so it is refused.
    normalize_path: true,
    merge_slashes: true,
    path_with_escaped_slashes_action: 'REJECT_REQUEST',

    ...transparent,
    common_http_protocol_options: {
      idle_timeout: '0s',
      max_headers_count: 1_000,
      ...protocolOptions,
    },
    ...fields,
    access_log: accessLogs(),
    access_log_options: {
      flush_log_on_tunnel_successfully_established: true,
      access_log_flush_interval: '60s',
    },
  });
}

/** Has no dash, because CGI-like servers treat an underscore as a dash, so a client could forge the header in that form. */
const callerHeader = 'sigilcaller';
const caller = readState(stateKeys.caller);

/** Returns the routes. The first that matches wins. */
function routes(waitsForPolicy: boolean): EnvoyMessage[] {
  // Some paths become `..` only in the application. Normalisation turns `/%2e%2e;x/` into `/..;x/`, which servlet
  // containers read as `/../`, and some servers decode twice.
  const refuseDisguisedDots = {
    match: { safe_regex: { regex: '(?i).*(/\\.\\.?(;|%3b)|%25(2e|2f|5c)).*' } },
    direct_response: { status: 400 },
  };
  const toGrants = { match: { prefix: '/' }, route: { cluster: sidecar.grants, timeout: '0s' } };
  if (waitsForPolicy) return [refuseDisguisedDots, toGrants];

  const hasNoGrantsYet = { key: stateKeys.isUnrestricted, string_match: { exact: 'true' } };
  const toUnrestricted = {
    match: { prefix: '/', filter_state: [hasNoGrantsYet] },
    route: { cluster: sidecar.unrestricted, timeout: '0s' },
  };
  return [refuseDisguisedDots, toUnrestricted, toGrants];
}

function explainDenial(): EnvoyMessage {
  const text = `sigil: no policy lets ${caller} make this request on port %DOWNSTREAM_LOCAL_PORT%\n`;
  return {
    filter: logIf(isDenied()),
    body_format_override: { text_format_source: { inline_string: text } },
  };
}

function accessLogs(): EnvoyMessage[] {
  const { deniedRequest, auditedRequest, openRequest } = sidecar.logs;
  const tags = {
    custom_tags: [...callTags, { tag: 'request', value: '%REQ(:METHOD)% %PATH(NQ:PATH)%' }],
  };
  const when = (...types: string[]) => ({ log_type_filter: { types } });
  const atEnd = when('DownstreamEnd');
  const atEndIf = (condition: string) => ({ and_filter: { filters: [atEnd, logIf(condition)] } });
  const whileOpen = when('DownstreamTunnelSuccessfullyEstablished', 'DownstreamPeriodic');
  return [
    accessLog(deniedRequest, atEndIf(isDenied()), tags),
    accessLog(auditedRequest, atEndIf(wouldBeDenied()), tags),
    // The agent closes the connections of a websocket or long request that a changed policy denies.
    accessLog(openRequest, whileOpen, tags),
    { ...requestCounter(), filter: atEnd },
  ];
}

/** Returns the access logger behind the metric `envoy_sigil_requests`. */
function requestCounter(): EnvoyMessage {
  const tags = [
    { name: 'caller', value_format: caller },
    { name: 'status', value_format: '%RESPONSE_CODE%' },
  ];
  return extension('access_loggers.stats', 'Config', {
    stats_scope: { prefix: 'sigil' },
    counters: [{ stat: { name: 'requests', tags }, value_fixed: 1 }],
  });
}

function isDenied(): string {
  return "response.code_details.startsWith('rbac_access_denied')";
}

/** Decides whether the policies in mode Audit would deny the request. */
function wouldBeDenied(): string {
  return "metadata.filter_metadata['envoy.filters.http.rbac']['shadow_engine_result'] == 'denied'";
}

const forwardedAsHttp = {
  header: { key: 'x-forwarded-proto', value: 'http' },
  append_action: 'ADD_IF_ABSENT',
};

/** Turns off Envoy's default headers, limits and timeouts. */
const transparent = {
  stream_idle_timeout: '0s',
  max_request_headers_kb: 1_024,
  delayed_close_timeout: '1s',
  generate_request_id: false,
  server_header_transformation: 'PASS_THROUGH',
  proxy_100_continue: true,
  upgrade_configs: [{ upgrade_type: 'websocket' }],
  http_protocol_options: {
    accept_http_10: true,
    allow_custom_methods: true,
    default_host_for_http_10: 'localhost',
    enable_trailers: true,
  },
  // Otherwise Envoy sets `x-forwarded-proto: https` for each mTLS caller.
  early_header_mutation_extensions: [
    extension('http.early_header_mutation.header_mutation', 'HeaderMutation', {
      mutations: [{ append: forwardedAsHttp }],
    }),
  ],
};
