import type { IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, type AgentOptions } from 'node:https';
import { isIPv6 } from 'node:net';
import type { Clock } from '../../common/clock/clock.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { BodyReader, readExcerpt, send } from '../../common/kube/http.ts';
import type { Logger } from '../../common/log/logger.ts';
import {
  readKubeletCredentials,
  sameToken,
  sameTransport,
  type KubeletCredentials,
  type SecureKubelet,
} from './kubelet-credentials.ts';
import { KubeletAgent } from './kubelet-trust.ts';
import { Agent as HttpAgent } from '../../common/http/node-http.ts';

export type KubeletEndpoint =
  | { readonly kind: 'read_only'; readonly port: number }
  | ({ readonly kind: 'secure' } & SecureKubelet);

interface KubeletClientOptions {
  readonly endpoint: KubeletEndpoint;
  /** How often the credential files are reread. */
  readonly reloadIntervalMs: number;
  readonly clock: Clock;
  readonly log: Logger;
}

interface Transport {
  readonly agent: HttpAgent | HttpsAgent;
  readonly credentials: KubeletCredentials;
}

/**
 * Calls `GET /pods` on this node's kubelet. Rereads the credential files periodically, and
 * immediately if the kubelet's certificate is not trusted or our token is rejected. If the files
 * cannot be read, the working credentials stay in use.
 */
export class KubeletClient {
  readonly #options: KubeletClientOptions;
  readonly #url: URL;
  readonly #body = new BodyReader(maxBodyBytes);
  #transport: Transport;
  #loadedMs: number;

  /** Reads the credential files. Throws INVALID_ARGUMENT if one is missing or invalid. */
  constructor(options: KubeletClientOptions) {
    this.#options = options;
    this.#url = podsUrl(options.endpoint);
    this.#transport = this.#open(this.#read());
    this.#loadedMs = options.clock.monotonic();
  }

  /**
   * Returns the response body, which is valid until the next call. Calls must not overlap. Throws
   * UNAVAILABLE with the kubelet's message.
   */
  async fetchPods(signal: AbortSignal): Promise<Buffer> {
    const { clock, reloadIntervalMs } = this.#options;
    if (clock.monotonic() - this.#loadedMs >= reloadIntervalMs) this.#reload();
    try {
      return await this.#fetch(signal);
    } catch (error) {
      if (!isStaleCredential(error) || !this.#reload()) throw asUnavailable(error);
    }
    return this.#fetch(signal).catch((error: unknown) => {
      throw asUnavailable(error);
    });
  }

  close(): void {
    this.#transport.agent.destroy();
  }

  async #fetch(signal: AbortSignal): Promise<Buffer> {
    const deadline = new AbortController();
    const cancel = this.#options.clock.after(timeoutMs, () =>
      deadline.abort(new Error(`no answer within ${timeoutMs} ms`)),
    );
    const { agent, credentials } = this.#transport;
    const token = credentials.token?.reveal();
    try {
      const response = await send({
        url: this.#url,
        method: 'GET',
        agent,
        headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
        signal: AbortSignal.any([signal, deadline.signal]),
      });
      if (response.statusCode !== 200) throw await statusError(response);
      return await this.#body.read(response);
    } catch (error) {
      signal.throwIfAborted();
      if (deadline.signal.aborted) throw deadline.signal.reason as Error;
      if (
        this.#url.protocol === 'http:' &&
        (error as NodeJS.ErrnoException).code === 'ECONNRESET'
      ) {
        throw new Error(
          `${messageOf(error)}; if port ${this.#url.port} takes TLS, set it as kubelet_secure_port and not as kubelet_read_only_port`,
          { cause: error },
        );
      }
      throw error;
    } finally {
      cancel();
    }
  }

  /** Reloads the credentials, and returns true if they changed. */
  #reload(): boolean {
    const old = this.#transport;
    this.#loadedMs = this.#options.clock.monotonic();
    let credentials: KubeletCredentials;
    try {
      credentials = this.#read();
    } catch (error) {
      this.#options.log.error('Failed to reload the credentials for the kubelet', {
        event: 'attestor_failed',
        error,
      });
      return false;
    }
    if (sameTransport(old.credentials, credentials)) {
      this.#transport = { agent: old.agent, credentials };
      return !sameToken(old.credentials, credentials);
    }
    this.#transport = this.#open(credentials);
    old.agent.destroy();
    return true;
  }

  #read(): KubeletCredentials {
    const { endpoint } = this.#options;
    return endpoint.kind === 'secure'
      ? readKubeletCredentials(endpoint)
      : { ca: undefined, clientCertificate: undefined, token: undefined };
  }

  #open(credentials: KubeletCredentials): Transport {
    const { endpoint } = this.#options;
    const agent =
      endpoint.kind === 'secure'
        ? secureAgent(endpoint, credentials)
        : new HttpAgent({ keepAlive: true });
    return { agent, credentials };
  }
}

class KubeletStatusError extends SpiffeError {
  readonly status: number;

  constructor(status: number, text: string) {
    super('UNAVAILABLE', `unexpected status code on pods response: ${status} ${text}`);
    this.status = status;
  }
}

async function statusError(response: IncomingMessage): Promise<KubeletStatusError> {
  return new KubeletStatusError(response.statusCode ?? 0, await readExcerpt(response));
}

function asUnavailable(error: unknown): unknown {
  if (error instanceof SpiffeError || isAbort(error)) return error;
  return new SpiffeError('UNAVAILABLE', `unable to perform request: ${messageOf(error)}`, {
    cause: error,
  });
}

function isAbort(error: unknown): boolean {
  return error instanceof Error && error.name === 'AbortError';
}

/** Returns true for errors that reloading the credential files may fix. */
function isStaleCredential(error: unknown): boolean {
  if (error instanceof KubeletStatusError) return error.status === 401;
  const { code = '' } = error as NodeJS.ErrnoException;
  return /CERT|SIGNATURE|SELF_SIGNED|ERR_TLS|ERR_SSL/.test(code);
}

function podsUrl(endpoint: KubeletEndpoint): URL {
  if (endpoint.kind === 'read_only') return new URL(`http://127.0.0.1:${endpoint.port}/pods`);
  const { host, port } = endpoint;
  return new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${port}/pods`);
}

function secureAgent(
  { names, certificatePath }: SecureKubelet,
  { ca, clientCertificate }: KubeletCredentials,
): HttpsAgent {
  const options: AgentOptions = {
    keepAlive: true,
    // A resumed session would skip the verification.
    maxCachedSessions: 0,
    minVersion: 'TLSv1.2',
    ...(clientCertificate !== undefined && {
      cert: clientCertificate.certPem,
      key: clientCertificate.keyPem.reveal(),
    }),
  };
  if (ca === undefined) return new HttpsAgent({ ...options, rejectUnauthorized: false });
  return new KubeletAgent({ ca, names, certificatePath }, options);
}

const timeoutMs = 10_000;
const maxBodyBytes = 64 * 1024 * 1024;
