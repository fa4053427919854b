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
  /** Called when the server may have new data. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly log: Logger;
  readonly random?: RandomUnit;
}

/**
 * The reason why a watch ended.
 * - `moved`: the agent has another connection.
 * - `unserved`: the server has no Watch API (SPIRE). The agent tries again after a reconnect.
 * - `over`: the server ended the watch to move it to a fresh connection.
 * - `lost`: any other reason.
 */
type Ending = 'moved' | 'unserved' | 'over' | 'lost';

const retryPolicy = { initialMs: 1_000, maxMs: 60_000 };
/** A watch that ends sooner counts as lost, so the agent backs off. */
const minWatchMs = 5_000;
const foreverMs = 2 ** 40;

/**
 * Listens for the server's change notices, so that the agent need not wait for its next
 * poll. The watch is only a shortcut: the agent keeps polling.
 */
export class ServerWatch {
  readonly #options: ServerWatchOptions;
  readonly #alarm: Alarm;
  readonly #backoff: Backoff;
  readonly #random: RandomUnit;
  #isServerUnreachable = false;
  /** Whether the missing Watch API has been logged. It is logged again only after an outage. */
  #isUnservedLogged = false;
  #isOpen = false;
  #attempt: AbortController | undefined;

  constructor(options: ServerWatchOptions) {
    this.#options = options;
    this.#random = options.random ?? randomUnit;
    this.#alarm = new Alarm(options.clock);
    this.#backoff = new Backoff(retryPolicy, this.#random);
  }

  /** True while the server is sending change notices. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Moves the watch to the agent's new connection. */
  connected(): void {
    this.#attempt?.abort(new Error('there is a new connection'));
    this.#alarm.ring();
  }

  /** Retries at once after a reconnect: the server is back, and one without the Watch API may have been upgraded. */
  reconnected(): void {
    if (this.#attempt !== undefined) return;
    // Keeps `serverAnswered` from ringing again.
    this.#isServerUnreachable = false;
    this.#alarm.ring();
  }

  /** Records that another call to the server failed. */
  serverFailed(error: unknown): void {
    if (!hasCode(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED')) return;
    this.#isServerUnreachable = true;
    this.#isUnservedLogged = false;
  }

  /** Retries at once when the server answers after an outage. */
  serverAnswered(): void {
    if (this.#isServerUnreachable && this.#attempt === undefined) this.#alarm.ring();
    this.#isServerUnreachable = false;
  }

  /** Runs until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    for (let pauseMs = foreverMs; ;) {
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
      if (notices++ === 0) log.debug('Watching the server for changes');
      else log.debug('Received a change notification from the server');
      onChange();
    };
    try {
      await watch(onNotice, AbortSignal.any([signal, attempt.signal]));
      if (attempt.signal.aborted) return 'moved';
      return lastedMs() >= minWatchMs ? 'over' : 'lost';
    } catch (error) {
      signal.throwIfAborted();
      if (attempt.signal.aborted) return 'moved';
      if (hasCode(error, 'UNIMPLEMENTED')) return 'unserved';
      if (lastedMs() >= minWatchMs) this.#backoff.reset();
      log.debug('Lost the change watch on the server', {
        error,
        duration_ms: Math.round(lastedMs()),
      });
      // The agent was evicted or banned. A sync determines which.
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
        return foreverMs;
      case 'over':
        this.#backoff.reset();
        return 0;
      case 'unserved':
        // Log once, because SPIRE closes connections every few minutes and each new one is tried
        // again.
        if (!this.#isUnservedLogged)
          this.#options.log.info('Server does not support change notifications; polling');
        this.#isUnservedLogged = true;
        return foreverMs;
      case 'lost':
        // A restarting server loses all its agents at once, so spread their reconnects over a
        // second.
        return this.#backoff.next() * (0.5 + this.#random());
    }
  }
}

function isRefusal(error: unknown): boolean {
  return hasCode(error, 'AGENT_EXPIRED', 'AGENT_NOT_ATTESTED', 'AGENT_NOT_ACTIVE', 'AGENT_BANNED');
}
