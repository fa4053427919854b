import { readdir, readFile, stat } from 'node:fs/promises';
import { request as httpRequest, type IncomingMessage, type RequestOptions } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import {
  checkServerIdentity,
  connect,
  type ConnectionOptions,
  type PeerCertificate,
} from 'node:tls';
import { systemClock } from '../../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { follow } from '../../common/http/follow.ts';
import { readBody, reasonOf } from '../../common/http/https-request.ts';
import { connectWithProxyFallback } from '../../common/http/proxy-fallback.ts';
import { hostAndPort } from '../../common/text/host-port.ts';
import { normalizeSaved } from '../../common/text/utf8-text.ts';
import { systemRoots } from '../../common/x509/system-roots.ts';
import type { VaultAccess } from './access.ts';

export interface VaultRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** Below `/v1/`. */
  readonly path: string;
  readonly token?: string;
  readonly body?: object;
  /** Returns an empty answer for an empty list or a missing object. A missing mount still fails. */
  readonly isOptional?: boolean;
  /** Without it, an HTTPS request gets a connection of its own. */
  readonly pool?: VaultPool;
}

/** A Vault response. Any field may be missing. */
export interface VaultAnswer {
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly auth?: {
    readonly client_token?: unknown;
    readonly lease_duration?: unknown;
    readonly renewable?: unknown;
  } | null;
}

/**
 * Sends a request, and repeats it for two seconds while a standby is behind or a gateway has no server. Throws
 * PERMISSION_DENIED for a 403, UNAVAILABLE for all other failures.
 */
export async function callVault(
  access: VaultAccess,
  { method, path, token, body, isOptional = false, pool }: VaultRequest,
  signal: AbortSignal,
): Promise<VaultAnswer> {
  const payload = body === undefined ? undefined : JSON.stringify(body);
  const url = new URL(`${access.address.pathname.replace(/\/+$/, '')}/v1/${path}`, access.address);
  const limited = AbortSignal.any([signal, AbortSignal.timeout(callTimeoutMs)]);
  const options: RequestOptions = {
    method,
    signal: limited,
    maxHeaderSize: 16 * 1024,
    headers: {
      accept: 'application/json',
      'x-vault-request': 'true',
      ...(access.namespace !== '' && { 'x-vault-namespace': access.namespace }),
      ...(token !== undefined && { 'x-vault-token': token }),
      ...(payload !== undefined && {
        'content-type': 'application/json',
        'content-length': String(Buffer.byteLength(payload)),
      }),
    },
  };
  const send = async (target: URL) => {
    const isPooled = pool !== undefined && target.protocol === 'https:';
    const tls = isPooled ? { agent: pool } : await tlsOf(access, target, limited);
    const { address, socketPath } = access;
    const unix = socketPath !== '' && target.origin === address.origin && { socketPath };
    const response = await sendRequest(target, { ...options, ...tls, ...unix }, payload);
    return {
      status: response.statusCode ?? 0,
      header: (name: string) => response.headers[name]?.toString(),
      body: String(await readBody(response, maxResponseBytes)),
    };
  };
  try {
    // A standby server redirects to the active one.
    const exchange = () => follow(url, send, { clock: systemClock, signal: limited });
    let response = await exchange();
    for (const pauseMs of retryPausesMs) {
      if (!retriedStatuses.includes(response.status)) break;
      await systemClock.sleep(pauseMs, limited);
      response = await exchange();
    }
    return readAnswer(response.status, response.body, isOptional);
  } catch (cause) {
    const code = hasCode(cause, 'PERMISSION_DENIED') ? 'PERMISSION_DENIED' : 'UNAVAILABLE';
    throw new SpiffeError(code, `Vault ${method} ${path}: ${reasonOf(cause)}`, { cause });
  }
}

/** Keeps HTTPS connections open for frequent requests, because loading the CAs for each would block the event loop. */
export class VaultPool extends Agent {
  readonly #access: VaultAccess;

  constructor(access: VaultAccess) {
    super({ keepAlive: true, timeout: idleMs });
    this.#access = access;
  }

  override createConnection(
    options: RequestOptions,
    done: (error: Error | null, stream: Duplex) => void,
  ): undefined {
    const url = new URL(`https://${hostAndPort(options.host ?? '', Number(options.port))}`);
    tlsOf(this.#access, url, AbortSignal.timeout(callTimeoutMs))
      .then((tls) => connect({ ...(options as ConnectionOptions), ...tls }))
      .then(
        (stream) => done(null, stream),
        (error: unknown) => done(error as Error, undefined as never),
      );
  }
}

/** Reads the TLS files for each connection, so that renewed files take effect at once. */
async function tlsOf(access: VaultAccess, url: URL, signal: AbortSignal) {
  if (url.protocol !== 'https:') return {};
  const { clientCertPath, clientKeyPath, serverName } = access;
  return {
    agent: false,
    minVersion: 'TLSv1.2' as const,
    rejectUnauthorized: access.verifies,
    ca: await rootsOf(access),
    ...(serverName !== '' && {
      servername: isIP(serverName) === 0 ? serverName : '',
      checkServerIdentity: (_: string, shown: PeerCertificate) =>
        checkServerIdentity(serverName, shown),
    }),
    ...(clientCertPath !== '' && { cert: normalizeSaved(await readFile(clientCertPath)) }),
    ...(clientKeyPath !== '' && { key: normalizeSaved(await readFile(clientKeyPath)) }),
    socket: await connectWithProxyFallback(url, systemClock, signal),
  };
}

async function rootsOf({ caCertPath, caPem, caFolder }: VaultAccess): Promise<(string | Buffer)[]> {
  if (caCertPath !== '') return [normalizeSaved(await readFile(caCertPath))];
  if (caPem !== '') return [caPem];
  if (caFolder === '') return [...systemRoots()];
  const roots = [];
  for (const name of await readdir(caFolder, { recursive: true })) {
    const path = join(caFolder, name);
    if ((await stat(path)).isFile()) roots.push(normalizeSaved(await readFile(path)));
  }
  return roots;
}

function sendRequest(
  url: URL,
  options: RequestOptions,
  payload: string | undefined,
): Promise<IncomingMessage> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
  send(url, options, resolve).on('error', reject).end(payload);
  return promise;
}

/** Parses a response. A body that is not JSON is never quoted, because it could contain anything. */
function readAnswer(status: number, body: string, isOptional: boolean): VaultAnswer {
  if (status === 204) return {};
  const answer = parse(body);
  if (status >= 200 && status < 300 && answer !== undefined) return answer;
  const { errors } = (answer ?? {}) as { readonly errors?: unknown };
  if (isOptional && status === 404 && Array.isArray(errors) && errors.length === 0) return {};
  const details = Array.isArray(errors)
    ? errors.map((error) => String(error).trim()).join('; ')
    : '';
  const text = `status ${status}${details === '' ? '' : `: ${details.slice(0, 500)}`}`;
  throw new SpiffeError(status === 403 ? 'PERMISSION_DENIED' : 'UNAVAILABLE', text);
}

function parse(body: string): VaultAnswer | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    // The caller reports the status; a 2xx response without JSON is also a failure.
    return undefined;
  }
}

const callTimeoutMs = 15_000;
const retriedStatuses = [412, 502, 504];
const retryPausesMs = [100, 500, 1_500];
const idleMs = 30_000;
const maxResponseBytes = 1024 * 1024;
