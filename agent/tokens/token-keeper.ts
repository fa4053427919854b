import { randomUUID } from 'node:crypto';
import { Backoff } from '../../common/clock/backoff.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { Secret } from '../../common/secret/secret.ts';
import type { TokenState } from '../../common/spiffe/identity-view.ts';
import { TokenRefusal, type Token } from './token-endpoint.ts';

interface KeeperOptions {
  readonly fetch: () => Promise<Token>;
  readonly clock: Clock;
  /** Called after each change of the state, before the listeners. */
  readonly onChange: () => void;
  /** Called when a renewal is due and nobody listens. The keeper has then ended. */
  readonly onUnused: () => void;
}

/**
 * Keeps one token fresh for all who listen. It renews the token at half its lifetime, keeps it while renewals fail, and
 * withdraws it when it expires. It outlives its listeners until the next attempt, so that reconnecting causes no request.
 */
export class TokenKeeper {
  /** Undefined until the first attempt has ended. */
  state: TokenState | undefined;
  readonly listeners = new Set<() => void>();
  readonly #options: KeeperOptions;
  readonly #backoff = new Backoff({ initialMs: minWaitMs, maxMs: 60_000 });
  /** When the next attempt starts, by the wall clock; Infinity during one. */
  #dueMs = Infinity;
  #attemptedMs = 0;
  /** Counts the calls of `renew`. One during an attempt outdates its result. */
  #demands = 0;
  #cancel = () => {};
  #hasEnded = false;
  readonly #startedMs: number;

  constructor(options: KeeperOptions) {
    this.#options = options;
    this.#startedMs = options.clock.now();
    void this.#attempt();
  }

  end(): void {
    this.#hasEnded = true;
    this.#cancel();
  }

  /** Renews the token now, or after the attempt that is under way. A failing endpoint keeps its backoff. */
  renew(): void {
    this.#demands++;
    this.#renewAt(0);
  }

  /** Renews a token that the API has rejected. An application can provoke that, so the rate is bounded. */
  rejected(): void {
    this.#renewAt(this.#attemptedMs + rejectedWaitMs);
  }

  #renewAt(atMs: number): void {
    if (this.#dueMs === Infinity || this.state?.error !== '') return;
    this.#dueMs = Math.min(this.#dueMs, atMs);
    this.#check();
  }

  async #attempt(): Promise<void> {
    const { clock, fetch } = this.#options;
    [this.#dueMs, this.#attemptedMs] = [Infinity, clock.now()];
    const demands = this.#demands;
    try {
      const { token, expiresAtMs } = await fetch();
      if (expiresAtMs <= clock.now()) throw new Error('the new token has already expired');
      this.#backoff.reset();
      const waitMs = this.#demands > demands ? 0 : (expiresAtMs - clock.now()) / 2;
      this.#dueMs = clock.now() + Math.max(minWaitMs, waitMs);
      this.#set({ token: { value: new Secret(token), id: randomUUID(), expiresAtMs }, error: '' });
    } catch (error) {
      const askedMs = error instanceof TokenRefusal ? error.retryAfterMs : 0;
      this.#dueMs =
        clock.now() + Math.max(this.#backoff.next(), Math.min(askedMs, maxRetryAfterMs));
      this.#set({ ...(this.state ?? { isStarting: true }), error: messageOf(error) });
    }
    this.#check();
  }

  #check(): void {
    const { clock, onUnused } = this.#options;
    this.#cancel();
    if (this.#hasEnded) return;
    const { token, error = '', isStarting } = this.state ?? {};
    if (isStarting && clock.now() >= this.#startedMs + startingMs) this.#set({ error });
    if (token !== undefined && token.expiresAtMs <= clock.now())
      this.#set({ error: error || 'it expired before its renewal had an answer' });
    if (this.#dueMs <= clock.now()) {
      if (this.listeners.size === 0) {
        onUnused();
        return;
      }
      void this.#attempt();
    }
    const nextMs = Math.min(this.#dueMs, this.state?.token?.expiresAtMs ?? Infinity);
    this.#cancel = clock.after(Math.min(nextMs - clock.now(), maxSleepMs), () => this.#check());
  }

  #set(state: TokenState): void {
    if (this.#hasEnded) return;
    this.state = state;
    this.#options.onChange();
    for (const listener of [...this.listeners]) listener();
  }
}

/** For this long after a restart, Envoys keep the tokens that they have. The agent does not know when those expire. */
const startingMs = 60_000;
const minWaitMs = 1_000;
const rejectedWaitMs = 20_000;
const maxRetryAfterMs = 3_600_000;
/** Timers stand still while a machine sleeps, and tokens expire meanwhile. */
const maxSleepMs = 10_000;
