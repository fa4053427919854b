// common/rpc/client implements `Channel` on grpc-js, over Unix sockets and TLS. On TLS, no request
// is sent until `verifyServer` has accepted the server's chain. Failed calls throw `RpcError`.

import {
  ChannelCredentials,
  Client,
  connectivityState,
  Metadata,
  status as grpcStatus,
  type CallOptions as GrpcCallOptions,
  type ClientOptions,
  logVerbosity,
  setLogVerbosity,
} from '@grpc/grpc-js';
import { systemClock, type Clock } from '../../clock/clock.ts';
import { clientStreamOf } from './client-stream.ts';
import type { CallOptions, Channel, ClientStream, Encoded, Init, Method } from '../contract.ts';
import { defaultLimits } from '../limits.ts';
import { rpcErrorFrom, type ConnectErrorSource } from './rpc-error.ts';
import { TlsChannelCredentials, type VerifyServer } from './tls-channel-credentials.ts';
import type { TlsCredentials } from '../server/tls-listener.ts';
import { hostAndPort } from '../../text/host-port.ts';

/** A channel that can reconnect after its credentials change. */
export interface RpcChannel extends Channel {
  /**
   * Makes new calls use a new connection with the current credentials. In-flight calls finish on
   * the old one.
   */
  reconnect(): void;
}

export interface DialOptions {
  /** The size limit of one received message. Default 4 MiB. */
  readonly maxMessageBytes?: number;
  /** The reconnect backoff grows from `firstRedialMs` to `maxRedialMs`. */
  readonly firstRedialMs?: number;
  readonly maxRedialMs?: number;
}

export interface TlsDialOptions extends DialOptions {
  readonly host: string;
  readonly port: number;
  /** Called for each handshake. Returns undefined to send no client certificate. */
  readonly credentials?: () => TlsCredentials | undefined;
  readonly verifyServer: VerifyServer;
  /** Called for every connection to a verified server, once calls can use it. */
  readonly onConnected?: () => void;
  /** Allows only TLS 1.3 with a post-quantum key exchange. */
  readonly requirePqKem?: boolean | undefined;
  readonly clock?: Clock;
}

/** Creates a channel to a Unix socket. It connects on the first call. */
export function dialUnix(path: string, options: DialOptions = {}): RpcChannel {
  return new GrpcChannel(() => ({
    client: new Client(`unix:${path}`, ChannelCredentials.createInsecure(), clientOptions(options)),
    connectErrors: { find: () => undefined },
  }));
}

/**
 * Creates a TLS channel, which connects on the first call and balances round-robin over the host's
 * addresses. If `verifyServer` throws, calls fail with that error's code. While the server is down,
 * the channel dials it at least every 2.5 s, also if it gets no answer.
 */
export function dialTls(options: TlsDialOptions): RpcChannel {
  const { host, port, verifyServer, credentials = () => undefined, clock = systemClock } = options;
  const { onConnected = () => undefined } = options;
  const target = `dns:${hostAndPort(host, port)}`;
  return new GrpcChannel(() => {
    const handshakeMs = defaultLimits.tlsHandshakeMs;
    // Until the HTTP/2 handshake is over, a new call still fails with the last attempt's error.
    const onVerified = (): void => whenReady(client, systemClock.now() + handshakeMs, onConnected);
    const common = { host, port, credentials, verifyServer, onVerified, clock, handshakeMs };
    const tls = new TlsChannelCredentials({ ...common, requirePqKem: options.requirePqKem });
    const client = new Client(target, tls, clientOptions(options));
    return { client, connectErrors: tls };
  });
}

/**
 * Calls `onReady` if the client becomes ready by the deadline. grpc-js's own `waitForReady` would
 * revive a client that is closed meanwhile, which then dials for ever.
 */
function whenReady(client: Client, deadlineMs: number, onReady: () => void): void {
  const channel = client.getChannel();
  const check = (error?: Error) => {
    const state = channel.getConnectivityState(false);
    if (error !== undefined || state === connectivityState.SHUTDOWN) return;
    if (state === connectivityState.READY) onReady();
    else channel.watchConnectivityState(state, deadlineMs, check);
  };
  setImmediate(check);
}

interface Dialled {
  readonly client: Client;
  readonly connectErrors: ConnectErrorSource;
}

/** A grpc-js client that, once retired, closes after its last call. */
class Connection {
  readonly client: Client;
  readonly connectErrors: ConnectErrorSource;
  #calls = 0;
  #retired = false;

  constructor({ client, connectErrors }: Dialled) {
    this.client = client;
    this.connectErrors = connectErrors;
  }

  /** Counts a call. Returns a function to call when it finishes. */
  begin(): () => void {
    this.#calls++;
    return () => {
      this.#calls--;
      this.#closeIfDone();
    };
  }

  retire(): void {
    this.#retired = true;
    this.#closeIfDone();
  }

  #closeIfDone(): void {
    if (this.#retired && this.#calls === 0) this.client.close();
  }
}

class GrpcChannel implements RpcChannel {
  readonly #dial: () => Dialled;
  #current: Connection;
  #isClosed = false;

  constructor(dial: () => Dialled) {
    // grpc-js would write peer-supplied text to stderr, bypassing the log. The statuses carry what
    // matters.
    setLogVerbosity(logVerbosity.NONE);
    this.#dial = dial;
    this.#current = new Connection(dial());
  }

  unary<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request> | Encoded,
    options: CallOptions = {},
  ): Promise<Response> {
    const { client, connectErrors } = this.#current;
    const { signal } = options;
    const onDone = this.#begin();
    return new Promise((resolve, reject) => {
      const call = client.makeUnaryRequest(
        method.path,
        (message: Init<Request> | Encoded) => encode(method, message),
        (bytes) => method.response.decode(bytes),
        request,
        metadataOf(options),
        grpcOptions(options),
        (error, response) => {
          onDone(error?.code);
          signal?.removeEventListener('abort', cancel);
          if (error !== null) reject(rpcErrorFrom(error, connectErrors, signal?.reason));
          // Without an error there is a response.
          else resolve(response as Response);
        },
      );
      const cancel = () => call.cancel();
      if (signal?.aborted === true) cancel();
      else signal?.addEventListener('abort', cancel, { once: true });
    });
  }

  open<Request, Response>(
    method: Method<Request, Response>,
    options: CallOptions = {},
  ): ClientStream<Request, Response> {
    const { client, connectErrors } = this.#current;
    // On the wire, every kind of call is bidirectional.
    const call = client.makeBidiStreamRequest(
      method.path,
      (message: unknown) => encode(method, message as Init<Request> | Encoded),
      (bytes) => method.response.decode(bytes),
      metadataOf(options),
      grpcOptions(options),
    );
    const onDone = this.#begin();
    call.once('status', ({ code }) => onDone(code));
    return clientStreamOf(call, connectErrors, options.signal);
  }

  reconnect(): void {
    const old = this.#current;
    this.#current = new Connection(this.#dial());
    old.retire();
  }

  close(): void {
    this.#isClosed = true;
    this.#current.client.close();
  }

  /**
   * Counts a call and reconnects if it times out. The connection may be silently dead, because a
   * load balancer lost the server or a firewall dropped the flow. Pings would detect that sooner,
   * but grpc-go servers disconnect clients that ping.
   */
  #begin(): (code: grpcStatus | undefined) => void {
    const connection = this.#current;
    const onDone = connection.begin();
    return (code) => {
      const isSuspect = code === grpcStatus.DEADLINE_EXCEEDED && connection === this.#current;
      if (isSuspect && !this.#isClosed) this.reconnect();
      onDone();
    };
  }
}

function clientOptions(options: DialOptions): ClientOptions {
  return {
    'grpc.enable_channelz': 0,
    // A connection must not be shared between channels with different credentials.
    'grpc.use_local_subchannel_pool': 1,
    'grpc.max_receive_message_length': options.maxMessageBytes ?? defaultLimits.maxMessageBytes,
    'grpc.initial_reconnect_backoff_ms': options.firstRedialMs ?? 200,
    // grpc-js varies each pause by 20 %, which spreads the agents of a restarted server.
    'grpc.max_reconnect_backoff_ms': options.maxRedialMs ?? 2000,
    // Re-resolve sooner than the default 30 s, so that a moved server's new address is found.
    'grpc.dns_min_time_between_resolutions_ms': 5000,
    // Do not look up TXT records; SPIRE's agent does not either.
    'grpc.service_config_disable_resolution': 1,
    'grpc.service_config': JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
    // Never put a proxy from the environment between agent and server.
    'grpc.enable_http_proxy': 0,
  };
}

function grpcOptions({ timeoutMs }: CallOptions): GrpcCallOptions {
  // grpc-js measures deadlines with the system clock.
  return timeoutMs === undefined ? {} : { deadline: systemClock.now() + timeoutMs };
}

function metadataOf(options: CallOptions): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(options.metadata ?? {})) metadata.set(name, value);
  return metadata;
}

function encode<Request>(
  method: Method<Request, unknown>,
  message: Init<Request> | Encoded,
): Buffer {
  const bytes = message instanceof Uint8Array ? message : method.request.encode(message).finish();
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
