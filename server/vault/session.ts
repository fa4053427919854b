import { readFile } from 'node:fs/promises';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { Secret } from '../../common/secret/secret.ts';
import type { VaultAccess } from './access.ts';
import { callVault, type VaultAnswer, type VaultRequest } from './vault-http.ts';

interface SessionOptions {
  readonly access: VaultAccess;
  readonly clock: Clock;
  readonly log: Logger;
  /** Stops token renewal. */
  readonly signal: AbortSignal;
}

interface Token {
  readonly secret: Secret<string>;
  readonly expiresAtMs: number;
}

/**
 * Manages the Vault token: logs in on demand, renews after two thirds of the lease for as long as Vault allows, and
 * replaces the token when it expires or is rejected. A rejected token is kept until a login succeeds, because a policy
 * may have refused only that request, and a single-use secret ID allows no second login.
 */
export class VaultSession {
  readonly #options: SessionOptions;
  #token: Token | undefined;
  #loggingIn: Promise<Token> | undefined;
  #stopRenewal: () => void = () => undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => this.#drop(), { once: true });
  }

  /** Calls Vault with the token. If a cached token is rejected, logs in again and retries once. */
  async call(request: VaultRequest, signal: AbortSignal): Promise<VaultAnswer> {
    const known = this.#valid();
    const token = known ?? (await this.#login(signal));
    try {
      return await callVault(
        this.#options.access,
        { ...request, token: token.secret.reveal() },
        signal,
      );
    } catch (error) {
      if (!hasCode(error, 'PERMISSION_DENIED') || known === undefined) throw error;
      // A concurrent call may have replaced the token already.
      const replacement = this.#token === known ? undefined : this.#valid();
      const fresh = replacement ?? (await this.#login(signal).catch(failedAfter(error)));
      return callVault(this.#options.access, { ...request, token: fresh.secret.reveal() }, signal);
    }
  }

  #drop(): void {
    this.#stopRenewal();
    this.#token = undefined;
  }

  #valid(): Token | undefined {
    const token = this.#token;
    return token !== undefined && this.#options.clock.now() < token.expiresAtMs ? token : undefined;
  }

  /** Concurrent calls share one login. */
  #login(signal: AbortSignal): Promise<Token> {
    return (this.#loggingIn ??= this.#authenticate(signal)
      .then((lease) => this.#keep(lease))
      .finally(() => (this.#loggingIn = undefined)));
  }

  async #authenticate(signal: AbortSignal): Promise<Lease> {
    const { access } = this.#options;
    const { login } = access;
    const call = callVault.bind(undefined, access);
    const post = async (mount: string, body: object) =>
      leaseOf((await call({ method: 'POST', path: `auth/${mount}/login`, body }, signal)).auth);
    switch (login.kind) {
      case 'token': {
        const { token } = login;
        const request = { method: 'GET', path: 'auth/token/lookup-self', token } as const;
        const answer = await call(request, signal).catch(explainRejectedToken);
        const { ttl, renewable } = answer.data ?? {};
        return leaseOf({ client_token: token, lease_duration: ttl, renewable });
      }
      case 'cert':
        return post(login.mount, login.role === '' ? {} : { name: login.role });
      case 'approle':
        return post(login.mount, { role_id: login.roleId, secret_id: login.secretId });
      case 'k8s': {
        const jwt = (await readFile(login.tokenPath, 'utf8')).trim();
        return post(login.mount, { role: login.role, jwt });
      }
    }
  }

  #keep({ token, leaseMs, renewable }: Lease): Token {
    const { clock } = this.#options;
    this.#stopRenewal();
    const expiresAtMs = leaseMs === 0 ? Infinity : clock.now() + leaseMs;
    this.#token = { secret: new Secret(token), expiresAtMs };
    if (leaseMs > 0 && renewable) this.#renewAfter(Math.max((leaseMs * 2) / 3, minRenewalMs));
    return this.#token;
  }

  #renewAfter(ms: number): void {
    const { clock, log, signal } = this.#options;
    this.#stopRenewal = clock.after(ms, () => {
      if (signal.aborted) return;
      this.#renew().catch((error: unknown) => {
        log.warn('Failed to renew the token for Vault', { error });
        const left = (this.#token?.expiresAtMs ?? 0) - clock.now();
        // Retry while there is time left. After expiry, the next call logs in again.
        if (left > minRenewalMs) this.#renewAfter(Math.max(left / 3, minRenewalMs));
      });
    });
  }

  async #renew(): Promise<void> {
    const token = this.#valid()?.secret.reveal();
    if (token === undefined) {
      throw new SpiffeError('UNAVAILABLE', 'the token expired before it could be renewed');
    }
    const request = { method: 'POST', path: 'auth/token/renew-self', token, body: {} } as const;
    const { auth } = await callVault(this.#options.access, request, this.#options.signal);
    const lease = leaseOf({ client_token: token, ...auth });
    // A login may have replaced the token meanwhile.
    if (this.#token?.secret.reveal() !== token) return;
    this.#options.log.debug('Renewed the token for Vault', { ttl: lease.leaseMs / 1000 });
    // On renewal, a lease of 0 means that the token has expired, not that it never expires.
    if (lease.leaseMs === 0) this.#drop();
    else this.#keep(lease);
  }
}

function failedAfter(refusal: unknown): (cause: unknown) => never {
  return (cause) => {
    const text = `${messageOf(refusal)}; a new login failed too: ${messageOf(cause)}`;
    throw new SpiffeError('PERMISSION_DENIED', text, { cause });
  };
}

function explainRejectedToken(cause: unknown): never {
  if (!hasCode(cause, 'PERMISSION_DENIED')) throw cause;
  const advice =
    'the token of token_auth is wrong, was revoked, or has reached its maximum TTL; restart the server with a periodic token, or use another login';
  throw new SpiffeError('PERMISSION_DENIED', `${messageOf(cause)}: ${advice}`, { cause });
}

interface Lease {
  readonly token: string;
  /** 0 means that the token never expires. */
  readonly leaseMs: number;
  readonly renewable: boolean;
}

function leaseOf(auth: VaultAnswer['auth']): Lease {
  const { client_token: token, lease_duration: seconds, renewable } = auth ?? {};
  if (typeof token !== 'string' || token === '' || typeof seconds !== 'number') {
    throw new SpiffeError('UNAVAILABLE', 'the Vault login response has no token');
  }
  return { token, leaseMs: seconds * 1000, renewable: renewable === true };
}

const minRenewalMs = 1_000;
