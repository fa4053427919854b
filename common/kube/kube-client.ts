// common/kube is a small Kubernetes API client: credentials from a pod or a kubeconfig, JSON calls
// with retries, and list-and-watch. Credentials are read again for every request, so rotation needs
// no restart, and errors never quote them.

import { createInterface } from 'node:readline';
import { Backoff } from '../clock/backoff.ts';
import type { Clock } from '../clock/clock.ts';
import { messageOf, SpiffeError } from '../errors/spiffe-error.ts';
import type { FindClusterAccess } from './cluster-access.ts';
import { readBody, readExcerpt, send, type HttpCall } from './http.ts';

type Method = HttpCall['method'];

/** Both default to JSON. */
interface MediaTypes {
  readonly contentType?: string;
  readonly accept?: string;
}

/**
 * An error from the API server or from the connection to it. The code is UNAVAILABLE if the call is
 * retryable.
 */
export class KubeApiError extends SpiffeError {
  /** The HTTP status; undefined if there was no response. */
  readonly status: number | undefined;
  /** The delay that the server requested with Retry-After. */
  readonly retryAfterMs: number | undefined;

  constructor(
    status: number | undefined,
    message: string,
    options: { readonly cause?: unknown; readonly retryAfterMs?: number | undefined } = {},
  ) {
    super(isTransient(status) ? 'UNAVAILABLE' : 'INTERNAL', message, options);
    this.status = status;
    this.retryAfterMs = options.retryAfterMs;
  }
}

interface KubeClientOptions {
  readonly access: FindClusterAccess;
  readonly clock: Clock;
  /** The deadline for one call, including its retries. */
  readonly timeoutMs?: number;
  readonly maxBodyBytes?: number;
  /**
   * Default 3. With 1, nothing is retried, not even with renewed credentials. Responses with
   * Retry-After do not count as attempts.
   */
  readonly maxAttempts?: number;
}

/**
 * Makes JSON calls to an API server. Each call has a deadline, within which transient errors are
 * retried.
 */
export class KubeClient {
  readonly #options: Required<KubeClientOptions>;

  constructor(options: KubeClientOptions) {
    this.#options = {
      timeoutMs: 8_000,
      maxBodyBytes: 32 * 1024 * 1024,
      maxAttempts: 3,
      ...options,
    };
  }

  get(path: string, signal: AbortSignal, media: Pick<MediaTypes, 'accept'> = {}): Promise<unknown> {
    return this.#call('GET', path, undefined, signal, media);
  }

  post(path: string, body: unknown, signal: AbortSignal): Promise<unknown> {
    return this.#call('POST', path, JSON.stringify(body), signal);
  }

  delete(path: string, signal: AbortSignal, options?: object): Promise<unknown> {
    return this.#call('DELETE', path, options && JSON.stringify(options), signal);
  }

  /** Sends a server-side apply. The object's other fields are unchanged. */
  apply(path: string, fields: unknown, manager: string, signal: AbortSignal): Promise<unknown> {
    const query = `fieldManager=${encodeURIComponent(manager)}&force=true`;
    const body = JSON.stringify(fields);
    return this.#call('PATCH', `${path}?${query}`, body, signal, {
      contentType: 'application/apply-patch+yaml',
    });
  }

  /** Sends a JSON merge patch (RFC 7396). */
  mergePatch(path: string, patch: unknown, signal: AbortSignal): Promise<unknown> {
    const type = 'application/merge-patch+json';
    return this.#call('PATCH', path, JSON.stringify(patch), signal, { contentType: type });
  }

  /**
   * Yields the events of a watch until the server closes it or `signal` aborts. There is no
   * deadline. A short `Retry-After` of a 429 is waited out, because it is no outage.
   */
  async *watch(
    path: string,
    signal: AbortSignal,
    options: { readonly accept?: string; readonly onOpen?: () => void } = {},
  ): AsyncGenerator<unknown, void> {
    const { clock } = this.#options;
    let response = await this.#send('GET', path, undefined, signal, options);
    for (let waitedMs = 0; response.statusCode !== 200;) {
      const error = await errorOfResponse(response, clock);
      const waitMs = Math.max(error.retryAfterMs ?? Infinity, retryMs);
      waitedMs += waitMs;
      if (error.status !== 429 || waitedMs > maxThrottledWatchMs) throw error;
      await clock.sleep(waitMs, signal);
      response = await this.#send('GET', path, undefined, signal, options);
    }
    try {
      options.onOpen?.();
      for await (const line of createInterface({ input: response })) {
        if (line !== '') yield parseJson(line);
      }
    } finally {
      response.destroy();
    }
  }

  async #call(
    method: Method,
    path: string,
    body: string | undefined,
    signal: AbortSignal,
    media?: MediaTypes,
  ): Promise<unknown> {
    const { clock, maxAttempts, timeoutMs } = this.#options;
    const deadline = new AbortController();
    const expire = () =>
      deadline.abort(new KubeApiError(undefined, `no answer within ${timeoutMs} ms`));
    const cancel = clock.after(timeoutMs, expire);
    const deadlineMs = clock.monotonic() + timeoutMs;
    const backoff = new Backoff({ initialMs: retryMs, maxMs: 2_000 });
    const either = AbortSignal.any([signal, deadline.signal]);
    let renewed = maxAttempts === 1;
    try {
      for (let attempts = 0; ;) {
        try {
          return await this.#once(method, path, body, either, media);
        } catch (error) {
          either.throwIfAborted();
          const { status, retryAfterMs } = error instanceof KubeApiError ? error : {};
          // Credentials are read for each attempt, and may have been replaced since the last one.
          const isStale = status === 401 && !renewed;
          const isThrottled = retryAfterMs !== undefined && maxAttempts > 1;
          if (isStale) renewed = true;
          else if (!isWorthRetrying(error)) throw error;
          else if (!isThrottled && ++attempts >= maxAttempts) throw error;
          const waitMs = isThrottled ? Math.max(retryAfterMs, retryMs) : backoff.next();
          // If the wait would pass the deadline, report the server's error instead of a timeout.
          if (isThrottled && clock.monotonic() + waitMs >= deadlineMs) throw error;
          await clock.sleep(waitMs, either);
        }
      }
    } finally {
      cancel();
    }
  }

  async #once(
    method: Method,
    path: string,
    body: string | undefined,
    signal: AbortSignal,
    media?: MediaTypes,
  ): Promise<unknown> {
    const response = await this.#send(method, path, body, signal, media);
    const status = response.statusCode ?? 0;
    if (status < 200 || status > 299) throw await errorOfResponse(response, this.#options.clock);
    try {
      // Parse the whole body, because an API server indents its JSON for some user agents.
      return parseJson((await readBody(response, this.#options.maxBodyBytes)).toString());
    } catch (cause) {
      if (cause instanceof SpiffeError) throw cause;
      throw new KubeApiError(undefined, `the response was interrupted: ${messageOf(cause)}`, {
        cause,
      });
    }
  }

  async #send(
    method: Method,
    path: string,
    body: string | undefined,
    signal: AbortSignal,
    { contentType = 'application/json', accept = 'application/json' }: MediaTypes = {},
  ) {
    const access = await untilAborted(this.#options.access(), signal);
    const { server, agent, headers } = access;
    const url = new URL(`${server.pathname.replace(/\/$/, '')}${path}`, server);
    try {
      const response = await send({
        url,
        method,
        agent,
        headers: { ...headers.reveal(), accept, 'user-agent': 'sigil' },
        signal,
        ...(body !== undefined && { body, contentType }),
      });
      if (response.statusCode === 401) access.refused?.();
      return response;
    } catch (cause) {
      if (cause instanceof SpiffeError) throw cause;
      throw new KubeApiError(undefined, messageOf(cause), { cause });
    }
  }
}

async function errorOfResponse(
  response: Parameters<typeof readExcerpt>[0],
  clock: Pick<Clock, 'now'>,
): Promise<KubeApiError> {
  const status = response.statusCode ?? 0;
  const text = await readExcerpt(response, 4096).catch(() => '');
  return new KubeApiError(status, statusMessage(text) ?? `status ${status}: ${text}`, {
    retryAfterMs: findDelay(response.headers['retry-after'], clock.now()),
  });
}

/** Parses Retry-After (RFC 9110 §10.2.3): seconds or a date. */
function findDelay(value: string | undefined, nowMs: number): number | undefined {
  if (value === undefined) return undefined;
  const ms = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - nowMs;
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}

/** Waits for `work` unless `signal` aborts first. Credentials may come from a slow exec plugin. */
async function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const abort = () => reject(signal.reason as Error);
  if (signal.aborted) abort();
  signal.addEventListener('abort', abort, { once: true });
  try {
    return await Promise.race([work, promise]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** Returns the message of a Kubernetes Status object. */
function statusMessage(text: string): string | undefined {
  try {
    const { message } = JSON.parse(text) as { message?: unknown };
    return typeof message === 'string' ? message : undefined;
  } catch {
    // A proxy's error response need not be JSON.
    return undefined;
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    // Drop the cause: the parser's message would quote the response, which may hold a token.
    throw new KubeApiError(undefined, 'the response is not valid JSON');
  }
}

function isTransient(status: number | undefined): boolean {
  return status === undefined || status === 408 || status === 429 || status >= 500;
}

function isWorthRetrying(error: unknown): boolean {
  return error instanceof KubeApiError && isTransient(error.status);
}

const retryMs = 200;
/** Less than the time that `ListWatch` gives a watch to open. */
const maxThrottledWatchMs = 6_000;
