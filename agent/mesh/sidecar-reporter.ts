import { Alarm } from '../../common/clock/alarm.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { sidecarReportMs, type SidecarReport } from '../../mesh/xds/sidecar-report.ts';

interface SidecarReporterOptions {
  /** Returns undefined while the agent takes no part in a mesh. */
  readonly read: () => SidecarReport | undefined;
  readonly send: (report: SidecarReport, signal: AbortSignal) => Promise<unknown>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Tells the server what each sidecar of the node has accepted. Each report replaces the previous one. */
export class SidecarReporter {
  readonly #options: SidecarReporterOptions;
  readonly #alarm: Alarm;
  /** The last report that the server took, as JSON. */
  #sent: string | undefined;

  constructor(options: SidecarReporterOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock);
  }

  changed(): void {
    this.#alarm.ring();
  }

  /** Sends the report again, because a server may have stopped before it stored the last one. */
  repeat(): void {
    this.#sent = undefined;
    this.#alarm.ring();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { read, send, clock, log } = this.#options;
    for (let dueMs = 0; ;) {
      await this.#alarm.wait(Math.max(dueMs - clock.monotonic(), 0), signal);
      // One change of a policy causes several answers from each sidecar.
      await clock.sleep(coalesceMs, signal);
      const report = read();
      const text = JSON.stringify(report);
      if (text === this.#sent && clock.monotonic() < dueMs) continue;
      dueMs = clock.monotonic() + (text === this.#sent ? sidecarReportMs : confirmMs);
      this.#sent = text;
      if (report === undefined) continue;
      try {
        await send(report, signal);
      } catch (error) {
        log.debug('Failed to report the state of sidecars', { error });
        // A server of 0.3 lacks the method.
        dueMs = clock.monotonic() + (hasCode(error, 'UNIMPLEMENTED') ? sidecarReportMs : retryMs);
      }
    }
  }
}

const coalesceMs = 500;
const retryMs = 3_000;
/** Servers order reports by their own clocks, so a change that went to a server whose clock is behind is sent once more. */
const confirmMs = 10_000;
