// common/http holds the HTTP/1.1 server behind the health, metrics and other web endpoints, and the
// clients for outbound HTTPS. Peers are untrusted: the server limits sizes, times and connections,
// and the clients limit time and response size.

import fastify, { type FastifyInstance } from 'fastify';
import { lookup } from 'node:dns/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Server as TlsServer } from 'node:tls';
import { SpiffeError } from '../errors/spiffe-error.ts';
import type { Logger } from '../log/logger.ts';
import { limitHandshakes, limitPerAddress, type HandshakeRate } from './connection-limit.ts';
import { secureOptions, watchTls, type HttpTls, type HttpTlsOptions } from './server-tls.ts';
import { hostAndPort } from '../text/host-port.ts';

export type { HttpTls };

export interface HttpResponse {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
  /** The Location header of a redirect. */
  readonly location?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface HttpRequest {
  readonly method: string;
  /** Without the query. */
  readonly path: string;
  /** The query string, without the question mark. */
  readonly query: string;
  /** The Host header; empty if absent. */
  readonly host: string;
  /** The client's IP address. */
  readonly address: string;
  /** The Authorization header; empty if absent. */
  readonly authorization: string;
  /** The Cookie and Origin headers that browsers send. */
  readonly cookie?: string | undefined;
  readonly origin?: string | undefined;
  /** Empty unless the server accepts bodies. */
  readonly body: Uint8Array;
}

/** Handles any method on its path. A thrown error is logged and becomes a 500 response. */
export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

export interface HttpServerOptions extends HttpTlsOptions {
  readonly host: string;
  /** 0 selects any free port. */
  readonly port: number;
  /** Handlers by exact path. */
  readonly routes: Readonly<Record<string, HttpHandler>>;
  /** Handles all other paths, which otherwise get 404. */
  readonly fallback?: HttpHandler;
  /** Passes request bodies to the handlers. Otherwise they are read and discarded. */
  readonly acceptBodies?: boolean;
  /** Default 64 KiB. */
  readonly maxBodyBytes?: number;
  /** Default 256: probes and scrapers need a handful. */
  readonly maxConnections?: number;
  /** The limit per address or IPv6 /64. Default: a quarter of `maxConnections`. */
  readonly maxConnectionsPerAddress?: number;
  /** Overrides `defaultTimeouts`. */
  readonly timeouts?: Partial<HttpTimeouts>;
  /** The TLS handshake rate per address or IPv6 /64. Defaults to that of the server's API port. */
  readonly handshakes?: HandshakeRate;
  /** Serves TLS if present. A function is called for each connection and must be fast. */
  readonly tls?: HttpTls | (() => HttpTls);
}

/**
 * Client timeouts, measured from the first byte or from connecting. A late client is disconnected
 * shortly after the timeout.
 */
interface HttpTimeouts {
  readonly headersMs: number;
  /** For the whole request, including its body. */
  readonly requestMs: number;
  /** Between requests, and while the client does not read a response. */
  readonly idleMs: number;
}

const defaultTimeouts: HttpTimeouts = { headersMs: 10_000, requestMs: 10_000, idleMs: 30_000 };

export interface HttpServer {
  readonly port: number;
  /** Closes every connection and resolves when none is left. */
  close(): Promise<void>;
}

/**
 * Starts an HTTP server and resolves when it is listening. Limits request bodies, headers, times
 * and connections. Throws UNAVAILABLE if it cannot bind the address.
 */
export async function createHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const app = createApp(options);
  for (const [path, handler] of Object.entries(options.routes)) {
    app.all(path, async (request, reply) =>
      send(reply, await runHandler(handler, requestOf(request), options.log)),
    );
  }
  const fallback = options.fallback ?? (() => notFound);
  app.setNotFoundHandler(async (request, reply) =>
    send(reply, await runHandler(fallback, requestOf(request), options.log)),
  );
  try {
    await app.listen({ host: await addressOf(options.host), port: options.port });
  } catch (cause) {
    await app.close();
    const address = hostAndPort(options.host, options.port);
    throw new SpiffeError('UNAVAILABLE', `unable to listen on ${JSON.stringify(address)}`, {
      cause,
    });
  }
  const { port } = app.server.address() as AddressInfo;
  return { port, close: () => app.close() };
}

/**
 * Resolves `localhost` to one address, preferring IPv4, as SPIRE's servers do. Fastify would listen
 * on all of its addresses, and limits and certificate renewal would apply only to the first.
 */
async function addressOf(host: string): Promise<string> {
  if (host !== 'localhost') return host;
  const { address } = await lookup(host, { order: 'ipv4first' });
  return address;
}

function createApp(options: HttpServerOptions): FastifyInstance {
  const { tls, log, acceptBodies = false, maxConnections = 256 } = options;
  const perAddress = options.maxConnectionsPerAddress ?? Math.ceil(maxConnections / 4);
  const { headersMs, requestMs, idleMs } = { ...defaultTimeouts, ...options.timeouts };
  const http = {
    maxHeaderSize: 8 * 1024,
    headersTimeout: headersMs,
    // By default Node checks every 30 seconds, so a 10-second timeout could take 40.
    connectionsCheckingInterval: Math.min(headersMs, requestMs) / 4,
  };
  const settings = {
    logger: false,
    bodyLimit: options.maxBodyBytes ?? 64 * 1024,
    requestTimeout: requestMs,
    connectionTimeout: idleMs,
    keepAliveTimeout: idleMs,
    forceCloseConnections: true,
    // Fastify's default response would echo the malformed input.
    frameworkErrors: (_error: unknown, _request: unknown, reply: object) =>
      void send(reply as Reply, badRequest),
    // No route has a schema, and fastify's default compilers use more memory than the rest of it.
    schemaController: {
      compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas },
    },
  };
  const app: FastifyInstance =
    tls === undefined
      ? fastify({ ...settings, http })
      : fastify({ ...settings, https: { ...http, ...secureOptions(tls, options) } });
  if (tls !== undefined) watchTls(app.server as unknown as TlsServer, tls, options);
  app.server.maxConnections = maxConnections;
  limitPerAddress(app.server, perAddress, log);
  if (tls !== undefined) limitHandshakes(app.server, log, options.handshakes);
  // Accept any content type. Unless `acceptBodies` is set, read and discard the body.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_, body, done) =>
    done(null, acceptBodies ? body : undefined),
  );
  limitUnreadResponses(app);
  // RFC 9112 §3.2: reject multiple Host headers, which recipients may interpret differently.
  app.addHook('onRequest', ({ raw }, reply, done) => {
    if (raw.socket.destroyed) return;
    if ((raw.headersDistinct['host']?.length ?? 0) > 1) send(reply, badRequest);
    else done();
  });
  app.setErrorHandler((error: { statusCode?: number }, _, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500) log.error('Failed to answer an HTTP request', { error });
    return send(reply, { ...internalError, status });
  });
  return app;
}

/**
 * Closes a connection that pipelines requests without reading the responses. Node handles every
 * request in one read, which can hold two thousand, before it checks for backpressure. Counts
 * before any other listener runs, because fastify itself responds to an undecodable path.
 */
function limitUnreadResponses({ server }: FastifyInstance): void {
  const unread = new WeakMap<Socket, number>();
  server.prependListener('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
    const count = (unread.get(socket) ?? 0) + 1;
    unread.set(socket, count);
    response.once('close', () => unread.set(socket, (unread.get(socket) ?? 1) - 1));
    if (count > maxUnread) socket.destroy();
  });
  // Otherwise Node responds by itself. RFC 9110 §10.1.1 leaves this to the server, and no
  // legitimate client sends an unknown expectation.
  server.on('checkExpectation', ({ socket }: IncomingMessage) => socket.destroy());
}

function noSchemas(): never {
  throw new Error('routes have no schema');
}

async function runHandler(
  handler: HttpHandler,
  request: HttpRequest,
  log: Logger,
): Promise<HttpResponse> {
  try {
    return await handler(request);
  } catch (error) {
    log.error('Failed to answer an HTTP request', { error });
    return internalError;
  }
}

interface Received {
  readonly method: string;
  readonly url: string;
  readonly host: string;
  readonly ip: string;
  readonly headers: Partial<Record<'authorization' | 'cookie' | 'origin', string | undefined>>;
  readonly body: unknown;
}

function requestOf({ body, headers, host, ip, method, url }: Received): HttpRequest {
  return {
    method,
    path: url.split('?', 1)[0] ?? url,
    query: url.includes('?') ? url.slice(url.indexOf('?') + 1) : '',
    host,
    address: ip,
    authorization: headers.authorization ?? '',
    cookie: headers.cookie,
    origin: headers.origin,
    body: body instanceof Uint8Array ? body : noBody,
  };
}

interface Reply {
  code(status: number): this;
  type(contentType: string): this;
  header(name: string, value: string): this;
  send(body: string): unknown;
}

function send(
  reply: Reply,
  { status, contentType, body, location, headers = {} }: HttpResponse,
): unknown {
  for (const [name, value] of Object.entries(headers)) reply.header(name, value);
  if (location !== undefined) reply.header('location', location);
  return reply.code(status).type(contentType).send(body);
}

/** Browsers and libraries send one request at a time per connection. */
const maxUnread = 8;
const badRequest: HttpResponse = { status: 400, contentType: 'text/plain', body: 'bad request\n' };
const notFound: HttpResponse = { status: 404, contentType: 'text/plain', body: 'not found\n' };
const internalError: HttpResponse = {
  status: 500,
  contentType: 'text/plain',
  body: 'request failed\n',
};

const noBody = new Uint8Array();
