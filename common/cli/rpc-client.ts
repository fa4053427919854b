import { formatDuration } from '../config/duration.ts';
import { hasCode, SpiffeError } from '../errors/spiffe-error.ts';
import type { GrpcStatusName } from '../errors/codes.ts';
import type { Channel, ClientStream, Init, Method } from '../rpc/contract.ts';
import { dialUnix } from '../rpc/client/rpc-channel.ts';
import { RpcError } from '../rpc/client/rpc-error.ts';

/** A connection to a local agent or server for the duration of one command. */
export interface RpcClient {
  call<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
    failure?: string,
  ): Promise<Response>;
  /** Sends one request and yields the responses. Leaving the loop cancels the call. */
  stream<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
    signal?: AbortSignal,
  ): AsyncIterable<Response>;
}

interface RpcClientOptions {
  readonly socketPath: string;
  /** The program expected on the socket, for the hint when nothing listens. */
  readonly peer: 'agent' | 'server';
  /** Describes the expected socket, for the hint when the peer does not implement a method. */
  readonly place?: string;
  readonly timeoutMs?: number;
  readonly metadata?: Readonly<Record<string, string>>;
}

/**
 * Connects to the socket, calls `run` and closes the connection. Errors use SPIRE's format, `rpc
 * error: code = NotFound desc = entry not found`, prefixed with the call's `failure` text if given.
 * Connection errors include the socket path.
 */
export async function withRpcClient<T>(
  options: RpcClientOptions,
  run: (client: RpcClient) => Promise<T>,
): Promise<T> {
  const channel = dialUnix(options.socketPath, { maxMessageBytes: maxResponseBytes });
  try {
    return await run(new ChannelClient(channel, options));
  } finally {
    channel.close();
  }
}

/** Formats an RPC error as grpc-go does. */
function rpcErrorText(error: RpcError): string {
  return `rpc error: code = ${goCodeName(error.grpcCode)} desc = ${error.message}`;
}

/** Returns Go's name for a status code, such as `NotFound` for NOT_FOUND. */
export function goCodeName(name: GrpcStatusName | 'OK'): string {
  if (name === 'OK') return name;
  if (name === 'CANCELLED') return 'Canceled';
  return name
    .toLowerCase()
    .replaceAll(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

class ChannelClient implements RpcClient {
  readonly #channel: Channel;
  readonly #options: RpcClientOptions;

  constructor(channel: Channel, options: RpcClientOptions) {
    this.#channel = channel;
    this.#options = options;
  }

  async call<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
    failure?: string,
  ): Promise<Response> {
    const { timeoutMs = defaultTimeoutMs, metadata = {} } = this.#options;
    try {
      return await this.#channel.unary(method, request, { timeoutMs, metadata });
    } catch (error) {
      throw this.#explained(error, failure);
    }
  }

  async *stream<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
    signal?: AbortSignal,
  ): AsyncIterable<Response> {
    const { timeoutMs, metadata = {} } = this.#options;
    const stream: ClientStream<Request, Response> = this.#channel.open(method, {
      metadata,
      ...(timeoutMs === undefined ? {} : { timeoutMs }),
      ...(signal === undefined ? {} : { signal }),
    });
    try {
      await stream.send(method.request.encode(request).finish());
      stream.end();
      yield* stream.messages;
    } catch (error) {
      throw this.#explained(error);
    } finally {
      stream.cancel();
    }
  }

  #explained(error: unknown, failure?: string): unknown {
    if (!(error instanceof RpcError)) return error;
    const text =
      this.#dialErrorText(error) ??
      this.#timeoutText(error) ??
      `${rpcErrorText(error)}${this.#socketHint(error)}`;
    const whole = failure === undefined ? text : `${failure}: ${text}`;
    return new SpiffeError(error.code, whole, { cause: error });
  }

  #socketHint({ grpcCode, message }: RpcError): string {
    const { place } = this.#options;
    if (place === undefined || grpcCode !== 'UNIMPLEMENTED') return '';
    const isUnknown = /^unknown service|does not implement the method/.test(message);
    return isUnknown ? `; does -socketPath name ${place}?` : '';
  }

  /**
   * Describes a client-side timeout. Returns undefined for other errors, including a deadline that
   * the peer reports.
   */
  #timeoutText(error: RpcError): string | undefined {
    const isOurs = error.message.startsWith('Deadline exceeded after');
    if (error.grpcCode !== 'DEADLINE_EXCEEDED' || !isOurs) return undefined;
    const { socketPath, peer, timeoutMs = defaultTimeoutMs } = this.#options;
    const rule = `no answer from ${JSON.stringify(socketPath)} within ${formatDuration(timeoutMs)}`;
    return `rpc error: code = DeadlineExceeded desc = ${rule}; is the ${peer} stopped or overloaded?`;
  }

  /** Describes a failure to connect to the socket. Returns undefined for other errors. */
  #dialErrorText(error: RpcError): string | undefined {
    if (!hasCode(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED')) return undefined;
    const { socketPath, peer } = this.#options;
    const [, reason, address = ''] = /connect (E[A-Z]+) (.*)/s.exec(error.message) ?? [];
    // The peer may be reporting a failed connection of its own.
    if (reason === undefined || !address.startsWith(socketPath)) return undefined;
    const what = `could not dial ${JSON.stringify(socketPath)}: ${reasons.get(reason) ?? reason}`;
    if (reason === 'EACCES')
      return `${what}; check the owner and mode of the socket and its folder, and whether SELinux denies the access`;
    return `${what}; is the ${peer} running? (-socketPath names its socket)`;
  }
}

const reasons: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'no such file or directory'],
  ['ECONNREFUSED', 'connection refused'],
  ['EACCES', 'permission denied'],
  ['ENOTSOCK', 'not a socket'],
]);

const defaultTimeoutMs = 30_000;

/** Far above the limit for untrusted peers, because one response can hold thousands of bundles. */
const maxResponseBytes = 256 * 1024 * 1024;
