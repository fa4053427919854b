import { Alarm } from '../../common/clock/alarm.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';

interface ReporterOptions {
  /** Resolves with the pause that the server wants; 0 for no more reports. */
  readonly report: (signal: AbortSignal) => Promise<number>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Reports for the console. A server that has none is asked once for each connection, after a sync. */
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

  serverAnswered(): void {
    if (this.#mustAsk) this.#alarm.ring();
    this.#mustAsk = false;
  }

  /** Runs until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    for (let pauseMs = 0; ;) {
      await this.#alarm.wait(pauseMs || forEverMs, signal);
      try {
        pauseMs = await this.#options.report(signal);
      } catch (error) {
        signal.throwIfAborted();
        if (hasCode(error, 'UNIMPLEMENTED')) pauseMs = 0;
        else this.#mustAsk = true;
        this.#options.log.debug('The server took no report for its console', { error });
      }
    }
  }
}

const forEverMs = 2 ** 40;
