/** Builds the filter that reads the requests on a port of `sigil/http-ports`. It authorizes each, and tells the application who called. */
import { earlyAnswerFilter } from '../../envoy/early-answer.ts';
import { peerIdHeader } from '../../envoy/filters.ts';
import { routeSettings } from '../../envoy/http-options.ts';
import type { Extension } from '../../envoy/messages.ts';
import type {
  Duration,
  FilterStateMatcher,
  HeaderValueOption,
  HttpConnectionManager,
  HttpProtocolOptions,
  ResponseMapper,
  Route,
  RouteAction,
} from '../../proto/gen/envoy-config.js';
import { stateKeys } from './call-state.ts';
import { httpAccessLogs } from './http-reports.ts';
import { router, transparentManager } from './http-settings.ts';
import { closingFilter } from './lua-routes.ts';
import { extension, logIf, readState, servedFilter, setHeader } from './parts.ts';
import { requestPolicy } from './request-policy.ts';
import { sidecar } from './sidecar.ts';

interface HttpOptions {
  readonly fetchTimeout: Duration;
  readonly waitsForPolicy: boolean;
  /** Further fields of the connection manager. */
  readonly fields?: HttpConnectionManager;
  /** Further fields of its `common_http_protocol_options`. */
  readonly protocolOptions?: HttpProtocolOptions;
}

/** Returns the HTTP connection manager. Like TCP connections, its requests pass through the grants listener. */
export function httpManager(options: HttpOptions): Extension {
  const { fetchTimeout, waitsForPolicy, fields, protocolOptions } = options;
  // One policy without rules allows nobody, whereas no policy allows everybody.
  const allowsNobody = [{ rules: [] }];
  const beforePolicies = requestPolicy(waitsForPolicy ? allowsNobody : [], []);
  const own: HttpConnectionManager = {
    stat_prefix: 'in_http',

    // Applications trust the caller's header, so a client must not set it. The route overwrites it among the headers.
    // Some servers merge trailers into the headers, so it is also removed from those.
    route_config: {
      request_headers_to_add: [setHeader(callerHeader, caller)],
      virtual_hosts: [{ name: 'application', domains: ['*'], routes: routes(waitsForPolicy) }],
    },
    http_filters: [
      earlyAnswerFilter,
      closingFilter(),
      servedFilter(sidecar.filters.httpPolicy, fetchTimeout, beforePolicies),
      extension('filters.http.header_mutation', 'HeaderMutation', {
        mutations: {
          request_trailers_mutations: [{ remove: callerHeader }, { remove: peerIdHeader }],
        },
      }),
      router,
    ],
    local_reply_config: { mappers: [...explainDenial(), closeWithoutApplication] },

    // A rule must see the path that the application will act on. Otherwise `/public/../admin` would match `/public`.
    normalize_path: true,
    merge_slashes: true,
    path_with_escaped_slashes_action: 'KEEP_UNCHANGED',

    // Otherwise Envoy sets `x-forwarded-proto: https` for each mTLS caller.
    early_header_mutation_extensions: [
      extension('http.early_header_mutation.header_mutation', 'HeaderMutation', {
        mutations: [{ append: forwardedAsHttp }],
      }),
    ],
    access_log: httpAccessLogs(),
    access_log_options: {
      flush_log_on_tunnel_successfully_established: true,
      access_log_flush_interval: '60s',
    },
  };
  return transparentManager({ ...own, ...fields }, protocolOptions);
}

/** Has no dash, because CGI-like servers treat an underscore as a dash, so a client could forge the header in that form. */
const callerHeader = 'sigilcaller';
const caller = readState(stateKeys.caller);

/** Returns the routes. The first that matches wins. */
function routes(waitsForPolicy: boolean): Route[] {
  const refuseDisguisedDots: Route = {
    match: { safe_regex: { regex: disguisedDots() } },
    direct_response: { status: 400 },
  };
  const to = (cluster: string): RouteAction => ({ cluster, ...routeSettings });
  const toGrants: Route = { match: { prefix: '/' }, route: to(sidecar.grants) };
  if (waitsForPolicy) return [refuseDisguisedDots, toGrants];

  const hasNoGrantsYet: FilterStateMatcher = {
    key: stateKeys.isUnrestricted,
    string_match: { exact: 'true' },
  };
  const toUnrestricted: Route = {
    match: { prefix: '/', filter_state: [hasNoGrantsYet] },
    route: to(sidecar.unrestricted),
  };
  return [refuseDisguisedDots, toUnrestricted, toGrants];
}

/**
 * Matches the paths that become `..` only in the application. Servlet containers read `/..;x/` as `/../`, many servers take
 * `%2F` for a slash, and some decode twice. The HTTP rules of an agent before 0.4 rely on this to keep a request within its prefix.
 */
function disguisedDots(): string {
  const [dots, escapedSlash] = ['(\\.|%2e){1,2}', '%2f|%5c'];
  const beforeDisguise = `(/|${escapedSlash})${dots}(;|%3b|${escapedSlash})`;
  return `(?i).*(${beforeDisguise}|(${escapedSlash})${dots}(/|$)|%25(2e|2f|5c)).*`;
}

/** Returns the answers to a denied request, after which the caller holds nothing in the sidecar. The first that matches wins. */
function explainDenial(): ResponseMapper[] {
  const text = `sigil: no policy lets ${caller} make this request on port %DOWNSTREAM_LOCAL_PORT%`;
  const ifDenied = (condition: string) =>
    logIf(`response.code_details.startsWith('rbac_access_denied') && ${condition}`);
  const inBody: ResponseMapper = {
    body_format_override: { text_format_source: { inline_string: `${text}\n` } },
  };
  return [
    {
      filter: ifDenied("request.protocol != 'HTTP/2'"),
      ...inBody,
      headers_to_add: [setHeader('connection', 'close')],
    },
    // Envoy sends this body as the header `grpc-message`.
    {
      filter: ifDenied(
        "request.headers['content-type'] in ['application/grpc','application/grpc+proto']",
      ),
      ...inBody,
    },
    // A body would keep the stream open until the caller gives it a window.
    {
      filter: ifDenied('true'),
      body: { inline_string: '' },
      headers_to_add: [setHeader('sigil-denied', text)],
    },
  ];
}

/** Makes a client leave a pod whose application refused or closed the connection, as it would over TCP. */
const closeWithoutApplication: ResponseMapper = {
  filter: { response_flag_filter: { flags: ['UF', 'UC'] } },
  headers_to_add: [setHeader('connection', 'close')],
};

const forwardedAsHttp: HeaderValueOption = {
  header: { key: 'x-forwarded-proto', value: 'http' },
  append_action: 'ADD_IF_ABSENT',
};
