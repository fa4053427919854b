import { Alarm } from '../../common/clock/alarm.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';

interface ReporterOptions {
  /** Sends a report and resolves with the interval that the server requests. 0 stops the reports. */
  readonly report: (signal: AbortSignal) => Promise<number>;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Sends holdings reports, for the console and for a replacement of the CA. Unless the server asks
 * for more, it gets one per connection and per bundle, after a sync.
 */
export class HoldingsReporter {
  readonly #options: ReporterOptions;
  readonly #alarm: Alarm;
  #mustAsk = true;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock);
  }

  reconnected(): void {
    this.#mustAsk = true;
  }

  bundleChanged(): void {
    this.#mustAsk = true;
  }

  serverAnswered(): void {
    if (this.#mustAsk) this.#alarm.ring();
    this.#mustAsk = false;
  }

  /** Runs until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    for (let pauseMs = 0; ;) {
      await this.#alarm.wait(pauseMs || foreverMs, signal);
      try {
        pauseMs = await this.#options.report(signal);
      } catch (error) {
        signal.throwIfAborted();
        if (hasCode(error, 'UNIMPLEMENTED')) pauseMs = 0;
        else this.#mustAsk = true;
        this.#options.log.debug('Failed to send the holdings report', { error });
      }
    }
  }
}

const foreverMs = 2 ** 40;
