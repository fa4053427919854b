import { messageOf, SpiffeError } from '../common/errors/spiffe-error.ts';
import type { Clock } from '../common/clock/clock.ts';
import type { CloseSignal } from '../common/rpc/contract.ts';
import type { AgentState } from './svid/agent-state.ts';

interface ServingOptions {
  readonly clock: Clock;
  /** True after the first good sync. */
  readonly isSynced: () => boolean;
}

/** Whether the agent may serve identities now, and if not, why. */
export class Serving {
  readonly #options: ServingOptions;
  #state: AgentState = { kind: 'attesting' };
  readonly #withdrawalListeners: ((error: SpiffeError) => void)[] = [];
  #waiters: (() => void)[] = [];

  constructor(options: ServingOptions) {
    this.#options = options;
  }

  get state(): AgentState {
    return this.#state;
  }

  /**
   * For health checks. An agent that lost its own identity still serves its cache, but is not
   * ready: it cannot renew anything.
   */
  get isReady(): boolean {
    const state = this.#state;
    return this.#isServing && !(state.kind === 'attesting' && state.error !== undefined);
  }

  /** Throws UNAVAILABLE with the reason while nothing may be served. */
  check(): void {
    if (!this.#isServing) throw this.reason();
  }

  /** As `check`, but waits for the first sync up to `ms`. */
  async wait(ms: number, signal: CloseSignal): Promise<void> {
    if (this.#isComing && !signal.aborted) await this.#firstSync(ms, signal);
    this.check();
  }

  /** Yields `isReady` now and after each change, until the signal is aborted. */
  async *readiness(signal: AbortSignal): AsyncGenerator<boolean> {
    let last: boolean | undefined;
    while (!signal.aborted) {
      if (last !== this.isReady) yield (last = this.isReady);
      else await this.#woken(signal);
    }
  }

  /** Calls `listener` each time the server withdraws this agent. */
  onWithdrawn(listener: (error: SpiffeError) => void): void {
    this.#withdrawalListeners.push(listener);
  }

  /** Records the agent's attestation state. */
  enter(state: AgentState): void {
    this.#state = state;
    if (state.kind === 'withdrawn') {
      for (const listener of this.#withdrawalListeners) listener(this.reason());
    }
    this.wake();
  }

  /** Makes all waiters check the state again. */
  wake(): void {
    for (const waiter of this.#waiters.splice(0)) waiter();
  }

  get #isServing(): boolean {
    return this.#state.kind !== 'withdrawn' && this.#options.isSynced();
  }

  /** The first sync is still expected. */
  get #isComing(): boolean {
    return this.#state.kind !== 'withdrawn' && !this.#options.isSynced();
  }

  async #firstSync(ms: number, signal: CloseSignal): Promise<void> {
    const over = new AbortController();
    const cancel = this.#options.clock.after(ms, () => over.abort());
    signal.addEventListener('abort', () => over.abort());
    while (this.#isComing && !over.signal.aborted) await this.#woken(over.signal);
    cancel();
  }

  async #woken(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const wake = () => resolve(undefined);
    this.#waiters.push(wake);
    signal.addEventListener('abort', wake, { once: true });
    await promise;
    signal.removeEventListener('abort', wake);
    this.#waiters = this.#waiters.filter((waiter) => waiter !== wake);
  }

  /** Why nothing may be served; valid only while `isReady` is false. */
  reason(): SpiffeError {
    const state = this.#state;
    if (state.kind === 'withdrawn') {
      return unavailable(`the server refuses this agent: ${messageOf(state.error)}`);
    }
    if (state.kind === 'attesting') {
      const why = state.error === undefined ? '' : `: ${messageOf(state.error)}`;
      return unavailable(`the agent is not attested yet${why}`);
    }
    return unavailable('the agent has not synchronized with the server yet');
  }
}

function unavailable(message: string): SpiffeError {
  return new SpiffeError('UNAVAILABLE', message);
}
