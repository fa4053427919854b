import { Alarm } from '../../common/clock/alarm.ts';
import { Backoff, randomUnit, type RandomUnit } from '../../common/clock/backoff.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';

interface ServerWatchOptions {
  /**
   * Watches on the current connection: calls `onNotice` once when the watch is open, then for each
   * change. Resolves when the server ends the watch with OK.
   */
  readonly watch: (onNotice: () => void, signal: AbortSignal) => Promise<void>;
  /** Called when there may be something new at the server. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly log: Logger;
  readonly random?: RandomUnit;
}

/**
 * How a watch ended.
 * - `moved`: the agent has another connection.
 * - `unserved`: the server has no Watch API (SPIRE); the agent asks again after a reconnect.
 * - `over`: the server ended the watch to move it to a fresh connection.
 * - `lost`: anything else.
 */
type Ending = 'moved' | 'unserved' | 'over' | 'lost';

const retryPolicy = { initialMs: 1_000, maxMs: 60_000 };
/** A watch that ends sooner counts as lost, so the agent backs off. */
const shortestMs = 5_000;
const forEverMs = 2 ** 40;

/**
 * Listens for the server's change notices, so that the agent need not wait for its next
 * poll. The watch is only a shortcut: the agent keeps polling.
 */
export class ServerWatch {
  readonly #options: ServerWatchOptions;
  readonly #alarm: Alarm;
  readonly #backoff: Backoff;
  readonly #random: RandomUnit;
  #isServerAway = false;
  /** The server has no Watch API. */
  #isUnserved = false;
  /** The missing Watch API was logged; only an outage makes us log it again. */
  #isToldOf = false;
  #isOpen = false;
  #attempt: AbortController | undefined;

  constructor(options: ServerWatchOptions) {
    this.#options = options;
    this.#random = options.random ?? randomUnit;
    this.#alarm = new Alarm(options.clock);
    this.#backoff = new Backoff(retryPolicy, this.#random);
  }

  /** True while the server has promised to tell of changes. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Moves the watch to the agent's new connection. */
  connected(): void {
    this.#attempt?.abort(new Error('there is a new connection'));
    this.#alarm.ring();
  }

  /** After a reconnect, asks a server without the Watch API again: it may have been upgraded. */
  reconnected(): void {
    if (!this.#isUnserved || this.#attempt !== undefined) return;
    // Keeps `serverAnswered` from ringing again.
    this.#isServerAway = false;
    this.#alarm.ring();
  }

  /** Records that another call to the server failed. */
  serverFailed(error: unknown): void {
    if (!hasCode(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED')) return;
    this.#isServerAway = true;
    this.#isToldOf = false;
  }

  /** Retries at once when the server answers after an outage. */
  serverAnswered(): void {
    if (this.#isServerAway && this.#attempt === undefined) this.#alarm.ring();
    this.#isServerAway = false;
  }

  /** Runs until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    for (let pauseMs = forEverMs; ;) {
      if (pauseMs > 0) await this.#alarm.wait(pauseMs, signal);
      pauseMs = this.#pauseAfter(await this.#watch(signal));
    }
  }

  async #watch(signal: AbortSignal): Promise<Ending> {
    const { clock, log, onChange, watch } = this.#options;
    const attempt = new AbortController();
    this.#attempt = attempt;
    const startedMs = clock.monotonic();
    const lastedMs = () => clock.monotonic() - startedMs;
    let notices = 0;
    const onNotice = () => {
      this.#isOpen = true;
      this.#isUnserved = false;
      if (notices++ === 0) log.debug('Watching the server for changes');
      else log.debug('The server says that something changed');
      onChange();
    };
    try {
      await watch(onNotice, AbortSignal.any([signal, attempt.signal]));
      if (attempt.signal.aborted) return 'moved';
      return lastedMs() >= shortestMs ? 'over' : 'lost';
    } catch (error) {
      signal.throwIfAborted();
      if (attempt.signal.aborted) return 'moved';
      if (hasCode(error, 'UNIMPLEMENTED')) return 'unserved';
      if (lastedMs() >= shortestMs) this.#backoff.reset();
      log.debug('The watch of the server was lost', { error, duration_ms: Math.round(lastedMs()) });
      // The agent was evicted or banned: a sync finds out which.
      if (notices > 0 && isRefusal(error)) onChange();
      return 'lost';
    } finally {
      this.#isOpen = false;
      this.#attempt = undefined;
    }
  }

  #pauseAfter(ending: Ending): number {
    switch (ending) {
      case 'moved':
        // `connected` has rung the alarm already.
        return forEverMs;
      case 'over':
        this.#backoff.reset();
        return 0;
      case 'unserved':
        // SPIRE ends connections every few minutes, and is asked again on each.
        if (!this.#isToldOf) this.#options.log.info('The server does not tell of changes; polling');
        this.#isToldOf = true;
        this.#isUnserved = true;
        return forEverMs;
      case 'lost':
        // A server that restarts loses all its agents at once: they come back over a second.
        return this.#backoff.next() * (0.5 + this.#random());
    }
  }
}

function isRefusal(error: unknown): boolean {
  return hasCode(error, 'AGENT_EXPIRED', 'AGENT_NOT_ATTESTED', 'AGENT_NOT_ACTIVE', 'AGENT_BANNED');
}
