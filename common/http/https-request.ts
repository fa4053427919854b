import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import type { Clock } from '../clock/clock.ts';
import { messageOf, SpiffeError } from '../errors/spiffe-error.ts';
import { keyExchangeOptions } from '../x509/key-exchange.ts';
import { request as httpRequest } from './node-http.ts';
import { connectWithProxyFallback } from './proxy-fallback.ts';

export interface HttpsRequest {
  readonly url: URL;
  readonly method?: 'GET' | 'HEAD' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The CAs for Node's own verification. `verify` decides what to do with its result. */
  readonly ca?: readonly string[];
  /** Throws if the server is not the expected one. Runs before the request is sent. */
  verify(socket: TLSSocket): void;
  /** Allows only TLS 1.3 with a post-quantum key exchange. */
  readonly requirePqKem?: boolean | undefined;
  readonly timeoutMs: number;
  readonly maxBytes: number;
  readonly clock: Pick<Clock, 'after'>;
  readonly signal: AbortSignal;
}

export interface HttpsResponse {
  readonly status: number;
  readonly header: (name: string) => string | undefined;
  readonly body: Buffer;
}

/**
 * Sends one request on a dedicated connection, with `timeoutMs` for the whole exchange. Does not
 * follow redirects. Throws UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, or the error of
 * `verify`.
 */
export async function sendHttps(request: HttpsRequest): Promise<HttpsResponse> {
  const { clock, signal, timeoutMs, url } = request;
  const controller = new AbortController();
  const end = () => controller.abort(signal.reason);
  if (signal.aborted) end();
  signal.addEventListener('abort', end, { once: true });
  const cancel = clock.after(timeoutMs, () => {
    const text = `no answer from ${JSON.stringify(url.origin)} within ${timeoutMs / 1000} s`;
    controller.abort(new SpiffeError('DEADLINE_EXCEEDED', text));
  });
  try {
    return await exchange(request, controller.signal);
  } catch (error) {
    if (controller.signal.aborted) throw controller.signal.reason;
    throw error instanceof SpiffeError ? error : unreachable(url, error);
  } finally {
    cancel();
    signal.removeEventListener('abort', end);
  }
}

async function exchange(request: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse> {
  signal.throwIfAborted();
  const route = await connectWithProxyFallback(request.url, request.clock, signal);
  const socket = connect({ ...connectionOptions(request), socket: route });
  const stop = () => socket.destroy(signal.reason as Error);
  signal.addEventListener('abort', stop, { once: true });
  try {
    if (signal.aborted) stop();
    await waitForHandshake(socket);
    request.verify(socket);
    const response = await sendRequest(request, socket);
    return {
      status: response.statusCode ?? 0,
      header: (name) => response.headers[name]?.toString(),
      body: await readBody(response, request.maxBytes),
    };
  } finally {
    signal.removeEventListener('abort', stop);
    socket.destroy();
  }
}

function connectionOptions({ url, ca, requirePqKem }: HttpsRequest): ConnectionOptions {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  return {
    host,
    port: url.port === '' ? 443 : Number(url.port),
    ...(isIP(host) === 0 && { servername: host }),
    ...(ca !== undefined && { ca: [...ca] }),
    ...keyExchangeOptions(requirePqKem),
    ALPNProtocols: ['http/1.1'],
    // `verify` checks the server before anything is sent.
    rejectUnauthorized: false,
  };
}

function waitForHandshake(socket: TLSSocket): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<undefined>();
  // Keep the listener attached, so that a later error is not unhandled.
  socket.on('error', reject);
  socket.once('close', () => reject(new Error('connection closed during the TLS handshake')));
  socket.once('secureConnect', () => resolve(undefined));
  return promise;
}

function sendRequest(
  { url, method = 'GET', headers, body }: HttpsRequest,
  socket: TLSSocket,
): Promise<IncomingMessage> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  httpRequest(
    {
      method,
      path: `${url.pathname}${url.search}`,
      headers: {
        host: url.host,
        accept: 'application/json',
        'accept-encoding': 'identity',
        'user-agent': 'sigil',
        connection: 'close',
        ...headers,
        ...(body !== undefined && { 'content-length': String(Buffer.byteLength(body)) }),
      },
      maxHeaderSize: 16 * 1024,
      createConnection: () => socket,
    },
    resolve,
  )
    .on('error', reject)
    .end(body);
  return promise;
}

/** Throws RESOURCE_EXHAUSTED above `limit` bytes. */
export async function readBody(response: IncomingMessage, limit: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > limit) {
      throw new SpiffeError('RESOURCE_EXHAUSTED', `response is longer than ${limit} bytes`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, size);
}

function unreachable(url: URL, cause: unknown): SpiffeError {
  return new SpiffeError('UNAVAILABLE', `${JSON.stringify(url.origin)}: ${reasonOf(cause)}`, {
    cause,
  });
}

/**
 * Returns an error's text. Connecting to several addresses fails with an AggregateError that has no
 * message.
 */
export function reasonOf(cause: unknown): string {
  if (cause instanceof AggregateError) {
    return [...new Set(cause.errors.map(reasonOf))].join(', ');
  }
  return messageOf(cause);
}
