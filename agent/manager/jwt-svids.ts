import { Backoff } from '../../common/clock/backoff.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { JwtSvid } from '../../common/spiffe/jwt-svid.ts';
import type { RegistrationEntry } from '../../common/spiffe/registration-entry.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { isFromTheFuture } from './rotation.ts';

interface JwtSvidsOptions {
  readonly mint: (
    entryId: string,
    audience: readonly string[],
    signal: AbortSignal,
  ) => Promise<JwtSvid>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly maxSize: number;
  /** How long callers wait for the replacement of a token that is about to expire. */
  readonly hitTimeoutMs: number;
  /** Called with the number of cached tokens whenever it changes. */
  readonly onSize?: (size: number) => void;
}

/** A request that callers share. */
interface Minting {
  readonly startedMs: number;
  readonly svid: Promise<JwtSvid>;
}

const mintTimeoutMs = 30_000;
/** Error codes that are not retried, because a retry cannot help or no caller is still waiting. */
const final = [
  'INVALID_ARGUMENT',
  'UNIMPLEMENTED',
  'CANCELLED',
  'DEADLINE_EXCEEDED',
  'AGENT_BANNED',
  'CLOCKS_DISAGREE',
] as const;

/**
 * Caches JWT-SVIDs by SPIFFE ID and audience. Concurrent callers share one request. After half its
 * lifetime a token is renewed in the background, so a hung server delays no caller. Only in the
 * last quarter do callers wait for the replacement, and never past the token's expiry.
 */
export class JwtSvids {
  readonly #options: JwtSvidsOptions;
  /** Ordered by last use, oldest first. */
  readonly #cached = new Map<string, JwtSvid>();
  readonly #minting = new Map<string, Minting>();

  constructor(options: JwtSvidsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#cached.size;
  }

  /** Returns a token. Throws the server's error, CLOCKS_DISAGREE or DEADLINE_EXCEEDED. */
  async fetch(entry: RegistrationEntry, audience: readonly string[]): Promise<JwtSvid> {
    // A token with a jti is used once, so each caller gets its own.
    if (entry.jwtSvidIncludeJti) return this.mint(entry, audience);
    const known = this.#use(keyOf(entry.spiffeId, audience));
    if (known === undefined) return this.#mintOnce(entry, audience).svid;
    const { clock, log } = this.#options;
    const lifetimeMs = known.expiresAtMs - known.issuedAtMs;
    if (known.expiresAtMs - clock.now() > lifetimeMs / 2) return known;
    const renewal = this.#mintOnce(entry, audience);
    const waitMs = this.#maxWaitMs(known, renewal);
    if (waitMs <= 0) return known;
    try {
      return await this.#within(waitMs, renewal.svid);
    } catch (error) {
      if (clock.now() >= known.expiresAtMs) throw error;
      log.warn('Failed to renew JWT-SVID; using the cached one', { entry_id: entry.id, error });
      return known;
    }
  }

  /** Returns how long to wait for a token's replacement. */
  #maxWaitMs({ expiresAtMs, issuedAtMs }: JwtSvid, { startedMs }: Minting): number {
    const { clock, hitTimeoutMs } = this.#options;
    const leftMs = expiresAtMs - clock.now();
    if (leftMs > (expiresAtMs - issuedAtMs) / 4) return 0;
    return Math.min(startedMs + hitTimeoutMs - clock.monotonic(), leftMs / 2);
  }

  /**
   * Drops the tokens that a tainted authority of the agent's trust domain signed, and returns their
   * number.
   */
  bundleChanged(bundle: Bundle): number {
    const tainted = bundle.jwtAuthorities.filter((key) => key.tainted).map(({ keyId }) => keyId);
    if (tainted.length === 0) return 0;
    const before = this.#cached.size;
    for (const [key, { token }] of this.#cached) {
      if (tainted.includes(keyIdOf(token))) this.#cached.delete(key);
    }
    this.#sizeChanged();
    return before - this.#cached.size;
  }

  #use(key: string): JwtSvid | undefined {
    const found = this.#cached.get(key);
    this.#cached.delete(key);
    const nowMs = this.#options.clock.now();
    if (found === undefined || found.expiresAtMs <= nowMs) return undefined;
    if (isFromTheFuture(found.issuedAtMs, nowMs)) return undefined;
    this.#cached.set(key, found);
    return found;
  }

  #mintOnce(entry: RegistrationEntry, audience: readonly string[]): Minting {
    const key = JSON.stringify([entry.id, keyOf(entry.spiffeId, audience)]);
    const running = this.#minting.get(key);
    if (running !== undefined) return running;
    const svid = this.mint(entry, audience)
      .then((svid) => {
        this.#keep(keyOf(svid.spiffeId, audience), svid);
        return svid;
      })
      .finally(() => this.#minting.delete(key));
    // Avoid an unhandled rejection if no caller awaits the result.
    svid.catch(() => undefined);
    const minting = { startedMs: this.#options.clock.monotonic(), svid };
    this.#minting.set(key, minting);
    return minting;
  }

  #keep(key: string, svid: JwtSvid): void {
    this.#cached.delete(key);
    this.#cached.set(key, svid);
    for (const oldest of this.#cached.keys()) {
      if (this.#cached.size <= this.#options.maxSize) break;
      this.#cached.delete(oldest);
    }
    this.#sizeChanged();
  }

  #sizeChanged(): void {
    this.#options.onSize?.(this.#cached.size);
  }

  /** Returns a token with its whole lifetime left, and does not cache it. */
  async mint(entry: RegistrationEntry, audience: readonly string[]): Promise<JwtSvid> {
    const { clock, mint } = this.#options;
    const ending = new AbortController();
    const cancel = clock.after(mintTimeoutMs, () => ending.abort(tooLate()));
    const backoff = new Backoff({ initialMs: 1_000, maxMs: 24_000 });
    try {
      for (;;) {
        try {
          return requireTimely(await mint(entry.id, audience, ending.signal), clock.now());
        } catch (error) {
          if (ending.signal.aborted || hasCode(error, ...final)) throw error;
          await clock.sleep(backoff.next(), ending.signal).catch(() => {
            // The server's last error is more useful than the timeout.
            throw error;
          });
        }
      }
    } finally {
      cancel();
    }
  }

  /** Waits up to `ms` for the token. The request continues after a timeout, and its result is cached. */
  async #within(ms: number, svid: Promise<JwtSvid>): Promise<JwtSvid> {
    const late = Promise.withResolvers<never>();
    const cancel = this.#options.clock.after(ms, () => late.reject(tooLate()));
    try {
      return await Promise.race([svid, late.promise]);
    } finally {
      cancel();
    }
  }
}

/**
 * Rejects a token whose validity is further from now than the allowed clock skew, because peers
 * would reject it too.
 */
function requireTimely(svid: JwtSvid, nowMs: number): JwtSvid {
  const { expiresAtMs, issuedAtMs } = svid;
  if (!isFromTheFuture(issuedAtMs, nowMs) && !isFromTheFuture(nowMs, expiresAtMs)) return svid;
  const seconds = Math.round(Math.abs(issuedAtMs - nowMs) / 1000);
  throw new SpiffeError(
    'CLOCKS_DISAGREE',
    `the new JWT-SVID is dated ${seconds} s ${issuedAtMs > nowMs ? 'ahead' : 'back'}; compare the clocks of this node and of the servers`,
  );
}

function keyOf(spiffeId: SpiffeId, audience: readonly string[]): string {
  return JSON.stringify([spiffeId, ...[...new Set(audience)].sort()]);
}

function tooLate(): SpiffeError {
  return new SpiffeError('DEADLINE_EXCEEDED', 'the server did not sign the JWT-SVID in time');
}

export function keyIdOf(token: string): string {
  const header: unknown = JSON.parse(
    Buffer.from(token.split('.')[0] ?? '', 'base64url').toString(),
  );
  return (header as { kid?: string }).kid ?? '';
}
