/**
 * The HTTP settings that HTTP ports, pools, outside APIs and `envoy bootstrap` share. Envoy's defaults suit a proxy at the edge.
 * Beside one application, a call that succeeds over TCP must also succeed over HTTP.
 *
 * These defaults stay:
 *
 * - The limits on control frames, empty frames and stream resets. Any caller can send those before a policy sees it.
 * - No HTTP/2 pings, at which gRPC servers hang up. TCP keepalives find a dead peer.
 * - No limit on the duration of a request or stream. The application decides that.
 * - An unused connection to a server closes after an hour, and retries back off from 25 to 250 ms.
 * - A request body is kept for a retry only while it fits the stream's buffer, so that retries need no further memory.
 */
import type {
  Cluster,
  Http1ProtocolOptions,
  Http2ProtocolOptions,
  HttpConnectionManager,
  RetryPolicy,
  RouteAction,
} from '../proto/gen/envoy-config.js';
import { extension } from './messages.ts';

/** The largest value that Envoy accepts for a limit. */
export const unlimited = 2 ** 31 - 1;

/**
 * What Envoy buffers for each direction of a connection before it stops reading. Its default is 1 MiB. It reads up to 128 KiB
 * at once, so with a lower limit it would pause and resume after each read of a bulk transfer.
 */
export const bufferBytes = 128 * 1024;

/** Cluster fields that lift Envoy's limits of 1,024 connections and requests and of 3 concurrent retries. */
export const limits: Omit<Cluster, 'name'> = {
  per_connection_buffer_limit_bytes: bufferBytes,
  circuit_breakers: {
    thresholds: [
      {
        max_connections: unlimited,
        max_pending_requests: unlimited,
        max_requests: unlimited,
        max_retries: unlimited,
      },
    ],
  },
};

/** The bootstrap extension without which Envoy has no internal listeners. */
export const internalListeners = extension('bootstrap.internal_listener', 'InternalListener', {
  // A stalled connection fills this buffer as well as those on both sides of it.
  // A size below `bufferBytes` saves that memory, and costs a bulk transfer about 3 % more CPU.
  buffer_size_kb: 64,
});

const windows: Http2ProtocolOptions = {
  // A paused stream holds two to four times this. The default is 16 MiB.
  initial_stream_window_size: 384 * 1024,
  // Paused streams must not use it up, or they stall all others. The default is 24 MiB.
  initial_connection_window_size: unlimited,
};

export const http2ToServers: Http2ProtocolOptions = {
  ...windows,
  // Envoy sends this many requests before it knows the server's limit, and opens more connections for the rest.
  // RFC 9113 §6.5.2 recommends that a server take 100.
  max_concurrent_streams: 100,
};

/** The fields of every connection manager. Envoy 1.28 knows them all. */
export const managerSettings: HttpConnectionManager = {
  // Watches and event streams are silent for longer than the default of five minutes.
  stream_idle_timeout: '0s',
  // Any caller can send headers before a policy sees its request, so their size and time are bounded.
  max_request_headers_kb: 128,
  request_headers_timeout: '10s',
  // With any other value, Envoy discards the end of a response that it cannot write for that long. It
  // also delays each close by it, as that of a websocket. `early-answer.ts` does this timeout's job.
  delayed_close_timeout: '0s',
  server_header_transformation: 'PASS_THROUGH',
  upgrade_configs: [{ upgrade_type: 'websocket' }],
  // Health checks and nginx's `proxy_pass` speak HTTP/1.0.
  http_protocol_options: { accept_http_10: true, default_host_for_http_10: 'localhost' },
  // A gRPC client has one connection, and queues the calls beyond this limit. The default is 1,024.
  http2_protocol_options: { ...windows, max_concurrent_streams: 16_384 },
};

/** Also ignores the offer of TLS that Apache HttpClient makes with each request. It needs Envoy 1.34. */
export const http1FromClients: Http1ProtocolOptions = {
  ...managerSettings.http_protocol_options,
  ignore_http_11_upgrade: [{ prefix: 'TLS/' }],
};

/** Repeats only a request that the server cannot have seen, such as one that met its GOAWAY or its limit of streams. */
const retryUnseen: RetryPolicy = {
  retry_on: 'connect-failure,refused-stream,reset-before-request',
  // A server that takes few streams refuses most of a burst, on each new connection.
  num_retries: 10,
};

/** The fields of every route. The default timeout of 15 seconds would end downloads and streams. */
export const routeSettings: RouteAction = { timeout: '0s', retry_policy: retryUnseen };

/**
 * For GET and HEAD, which are safe (RFC 9110 §9.2.1): also repeats a request whose connection closed without an answer.
 * An HTTP port must not use it, because a changed policy closes connections, and a retry is not authorized again.
 */
export const retrySafe: RetryPolicy = { ...retryUnseen, retry_on: 'reset' };
