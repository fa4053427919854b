/** Adds to the settings of `envoy/transparent-http.ts` what needs the mesh's own version of Envoy. */
import { http1FromClients, http2ToServers } from '../../envoy/http-options.ts';
import { typedConfig, type Extension } from '../../envoy/messages.ts';
import {
  httpOptions,
  maxHeaders,
  maxResponseHeadersKb,
  transparentHttp1,
  transparentHttp1FromClients,
  transparentSettings,
} from '../../envoy/transparent-http.ts';
import type {
  Cluster,
  Http2ProtocolOptions,
  HttpConnectionManager,
  HttpProtocolOptions,
  OverloadAction,
} from '../../proto/gen/envoy-config.js';
import { extension } from './parts.ts';

/** Returns a connection manager without Envoy's default headers and timeouts. `protocolOptions` extend its `common_http_protocol_options`. */
export function transparentManager(
  fields: HttpConnectionManager,
  protocolOptions: HttpProtocolOptions = {},
): Extension {
  return extension('filters.network.http_connection_manager', 'HttpConnectionManager', {
    ...transparentSettings({ idle_timeout: never, ...protocolOptions }),
    stream_flush_timeout: never,
    generate_request_id: false,
    http_protocol_options: { ...transparentHttp1FromClients, ...http1FromClients },
    ...fields,
  });
}

/** Returns the fields of a cluster that speaks the client's version of HTTP. */
export function transparentUpstream(
  protocolOptions: HttpProtocolOptions = {},
  http2: Http2ProtocolOptions = {},
): Cluster {
  return httpOptions({
    use_downstream_protocol_config: {
      http_protocol_options: transparentHttp1,
      http2_protocol_options: { ...http2ToServers, ...http2 },
    },
    common_http_protocol_options: {
      max_headers_count: maxHeaders,
      max_response_headers_kb: maxResponseHeadersKb,
      ...protocolOptions,
    },
  });
}

export const router = extension('filters.http.router', 'Router', { suppress_envoy_headers: true });

const heap = extension('resource_monitors.fixed_heap', 'FixedHeapConfig', {
  max_heap_size_bytes: 128 * 2 ** 20,
});

/** Closes idle HTTP connections, and streams whose complete response is not read, while Envoy's heap is large. A caller that no policy allows could otherwise keep any number open. */
export const closeIdleConnections: { monitor: Extension; action: OverloadAction } = {
  monitor: heap,
  action: {
    name: 'envoy.overload_actions.reduce_timeouts',
    triggers: [{ name: heap.name, threshold: { value: 1 } }],
    typed_config: typedConfig('envoy.config.overload.v3.ScaleTimersOverloadActionConfig', {
      timer_scale_factors: [
        { timer: 'HTTP_DOWNSTREAM_CONNECTION_IDLE', min_timeout: '10s' },
        { timer: 'HTTP_DOWNSTREAM_STREAM_FLUSH', min_timeout: '10s' },
      ],
    }),
  },
};

/** 30 days, because `closeIdleConnections` can only shorten a timeout that is set. */
const never = '2592000s';
