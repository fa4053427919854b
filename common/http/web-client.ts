import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { z } from 'zod';
import { Backoff } from '../clock/backoff.ts';
import type { Clock } from '../clock/clock.ts';
import { withDeadline } from '../clock/deadline.ts';
import { withFallback } from '../clock/with-fallback.ts';
import { SpiffeError, messageOf, hasCode } from '../errors/spiffe-error.ts';
import { parseJsonAs } from '../text/json-as.ts';
import { findRetryAfterMs, follow } from './follow.ts';
import { readBody, reasonOf } from './https-request.ts';
import { request as requestHttp } from './node-http.ts';
import { OutwardAgent } from './outward-agent.ts';
import { directHeadStartMs, findValidProxy } from './proxy-fallback.ts';
import { proxyLogin, tlsToProxy } from './proxy-tunnel.ts';

export interface WebRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** An object is sent as JSON. */
  readonly body?: string | object;
  readonly signal: AbortSignal;
  /** The proxy for a plain HTTP URL. */
  readonly httpProxy?: URL;
}

export interface WebResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** An unsuccessful HTTP status. The message omits the query and body, which may hold secrets. */
export class HttpStatusError extends SpiffeError {
  readonly status: number;

  constructor(url: string, status: number) {
    super('UNAVAILABLE', `${nameOf(url)} answered with status ${status}`);
    this.status = status;
  }
}

/** A `catch` handler that turns status 404 into undefined and rethrows any other error. */
export function unlessMissing(error: unknown): undefined {
  if (!(error instanceof HttpStatusError && error.status === 404)) throw error;
}

/**
 * Client for cloud APIs and registries. Makes up to three attempts, each limited in time and size.
 * Only `download` follows redirects.
 */
export class WebClient {
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the response, whatever its status. Throws UNAVAILABLE if no complete response arrives.
   */
  async send(url: string, request: WebRequest): Promise<WebResponse> {
    const backoff = new Backoff({ initialMs: 500, maxMs: 2000 });
    for (let attempt = 1; ; attempt++) {
      const isLast = attempt === maxAttempts;
      let waitMs = backoff.next();
      try {
        const response = await withDeadline(this.#clock, timeoutMs, request.signal, (signal) =>
          exchange(new URL(url), { ...request, signal }),
        );
        if (isLast || (response.status < 500 && response.status !== 429)) return response;
        const askedMs = findRetryAfterMs(response.headers['retry-after'], this.#clock.now());
        waitMs = Math.max(waitMs, askedMs ?? 0);
        if (waitMs > maxWaitMs) return response;
      } catch (cause) {
        request.signal.throwIfAborted();
        if (isLast || hasCode(cause, 'RESOURCE_EXHAUSTED'))
          throw new SpiffeError('UNAVAILABLE', `${nameOf(url)}: ${messageOf(cause)}`, { cause });
      }
      await this.#clock.sleep(waitMs, request.signal);
    }
  }

  /** Returns the body of a successful response. Throws HttpStatusError for any other status. */
  async read(url: string, request: WebRequest): Promise<Buffer> {
    const { status, body } = await this.send(url, request);
    if (status >= 300) throw new HttpStatusError(url, status);
    return body;
  }

  /**
   * Like `read`, for a public file: follows redirects, and uses the proxy for plain HTTP too, if the direct route fails or
   * is slow.
   */
  async download(url: string, outer: AbortSignal): Promise<Buffer> {
    const done = new AbortController();
    const signal = AbortSignal.any([outer, done.signal]);
    const send = async (target: URL) => {
      const httpProxy = target.protocol === 'http:' ? findValidProxy(target) : undefined;
      const direct = this.send(target.href, { signal });
      const response = await (httpProxy === undefined
        ? direct
        : withFallback(this.#clock, direct, directHeadStartMs, () =>
            this.send(target.href, { signal, httpProxy }),
          ));
      return { ...response, header: (name: string) => response.headers[name]?.toString() };
    };
    try {
      const { status, body } = await follow(new URL(url), send, { clock: this.#clock, signal });
      if (status >= 300) throw new HttpStatusError(url, status);
      return body;
    } catch (error) {
      throw error instanceof AggregateError
        ? new SpiffeError('UNAVAILABLE', reasonOf(error))
        : error;
    } finally {
      done.abort();
    }
  }

  async readJson<T>(schema: z.ZodType<T>, url: string, request: WebRequest): Promise<T> {
    return parseJsonAs(schema, await this.read(url, request), `the response from ${nameOf(url)}`);
  }
}

async function exchange(
  url: URL,
  { body, httpProxy, ...request }: WebRequest,
): Promise<WebResponse> {
  const isJson = typeof body === 'object';
  const headers = {
    'user-agent': 'sigil',
    ...(isJson && { 'content-type': 'application/json' }),
    ...request.headers,
    ...(httpProxy && { host: url.host, ...proxyLogin(httpProxy) }),
  };
  const peer = httpProxy === undefined ? url : new URL(httpProxy.origin);
  const options = { ...request, headers, ...(httpProxy && { path: url.href }) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    // Plain HTTP is direct by default, because metadata services must never go through a proxy.
    const sent =
      peer.protocol === 'https:'
        ? requestHttps(peer, { ...options, ...(httpProxy ? tlsToProxy(peer) : { agent }) }, resolve)
        : requestHttp(peer, { ...options, agent: false }, resolve);
    sent.on('error', reject).end(isJson ? JSON.stringify(body) : body);
  });
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    body: await readBody(response, maxBytes),
  };
}

function nameOf(url: string): string {
  const { origin, pathname } = new URL(url);
  return origin + pathname;
}

const agent = new OutwardAgent();
const maxAttempts = 3;
/** A response that asks for a longer wait is not retried. */
const maxWaitMs = 10_000;
const timeoutMs = 10_000;
/** Enough for a page of a scale set or an image's bill of materials. */
const maxBytes = 16 * 1024 * 1024;
