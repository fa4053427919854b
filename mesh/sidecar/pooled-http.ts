/**
 * Builds the calling side of a Service port in `sigil/pooled-http-ports`. The sidecar reads the application's requests, and
 * sends them over a pool of kept mTLS connections to the address that the application dialled. So kube-proxy still chooses the pod.
 */
import { earlyAnswerFilter } from '../../envoy/early-answer.ts';
import { routeSettings } from '../../envoy/http-options.ts';
import { socketAddress, type Extension } from '../../envoy/messages.ts';
import type {
  AccessLog,
  Cluster,
  HttpConnectionManager,
  RouteAction,
  Matcher_MatcherList_Predicate as Predicate,
} from '../../proto/gen/envoy-config.js';
import { inputMatches, matchInput } from './chain-matcher.ts';
import { router, transparentManager, transparentUpstream } from './http-settings.ts';
import {
  celFormat,
  extension,
  setHeader,
  setListenerState,
  stateValue,
  staticCluster,
} from './parts.ts';

/** The cluster of a pool is named `ADDRESS:PORT` with this suffix. */
export const poolSuffix = '/pool';

/** Returns the listener filter that marks the calls to these `ADDRESS:PORT`. Envoy must already have their pools. */
export function pooledFilter(destinations: readonly string[]): Extension {
  const list = destinations.map((one) => `'${one}'`).join();
  const mark = stateValue(pooledKey, celFormat(`destination.address in [${list}] ? 'true' : ''`));
  return setListenerState(destinations.length === 0 ? [] : [mark]);
}

export function isPooled(): Predicate {
  return inputMatches(matchInput('FilterStateInput', { key: pooledKey }), { exact: 'true' });
}

/** Returns the connection manager that reads the application's requests. */
export function poolingManager(accessLogs: readonly AccessLog[]): Extension {
  const route: RouteAction = { cluster_header: clusterHeader, ...routeSettings };
  const fields: HttpConnectionManager = {
    stat_prefix: 'out_http',
    forward_client_cert_details: 'ALWAYS_FORWARD_ONLY',
    early_header_mutation_extensions: [
      extension('http.early_header_mutation.header_mutation', 'HeaderMutation', {
        mutations: [
          { append: setHeader(clusterHeader, `%DOWNSTREAM_LOCAL_ADDRESS%${poolSuffix}`) },
        ],
      }),
    ],
    route_config: {
      request_headers_to_remove: [clusterHeader],
      virtual_hosts: [
        { name: 'pool', domains: ['*'], routes: [{ match: { prefix: '/' }, route }] },
      ],
    },
    http_filters: [earlyAnswerFilter, router],
    access_log: accessLogs,
    // Ends an HTTP/1 connection only by a header of a response, so that no request meets the close.
    http1_safe_max_connection_duration: true,
  };
  // A connection that the application keeps must notice that its destination is no longer pooled.
  return transparentManager(fields, { max_connection_duration: '60s' });
}

/** Returns the fields that make the cluster of this name a pool. */
export function poolOptions(name: string): Cluster {
  const [, address = '', port] = /^\[?(.*?)\]?:(\d+)\//.exec(name) ?? [];
  const connections = transparentUpstream(
    {
      // Each new connection goes to a pod of kube-proxy's choice, which spreads the calls of one HTTP/2 client.
      max_requests_per_connection: 100,
      max_connection_duration: '30s',
      // Shorter than that of common servers, so that no request meets their close. HTTP/2 pings would make gRPC servers hang up.
      idle_timeout: '1s',
    },
    // Refused streams count as requests. With 100 at once, a connection would be used up before it knows the server's limit.
    { max_concurrent_streams: 20 },
  );
  // An ORIGINAL_DST cluster would make a host, and so a connection, for each of the first concurrent requests.
  const fields: Cluster = { ...connections, type: 'STATIC', lb_policy: 'ROUND_ROBIN' };
  return staticCluster(name, socketAddress(address, Number(port)), fields);
}

const pooledKey = 'sigil.pooled';
/** Envoy can take a request's cluster only from a header. */
const clusterHeader = 'sigilcluster';
