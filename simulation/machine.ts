import type { Clock } from '../common/clock/clock.ts';
import { silentLogger, type Logger } from '../common/log/logger.ts';
import { minuteMs } from './time.ts';
import type { Scheduler } from './scheduler.ts';

/**
 * One run of a program. After it ends, its timers do not fire and its simulated I/O must have no
 * effect.
 */
export interface ProgramRun {
  readonly clock: Clock;
  readonly log: Logger;
  readonly isAlive: () => boolean;
}

/** A machine with a wall clock, and a supervisor that restarts its program when startup fails. */
export abstract class Machine {
  readonly name: string;
  log: Logger = silentLogger;
  readonly #scheduler: Scheduler;
  #skew = { offsetMs: 0, drift: 0, sinceMs: 0 };
  #wrongUntilMs = -Infinity;
  #programRun: object | undefined;

  constructor(name: string, scheduler: Scheduler) {
    this.name = name;
    this.#scheduler = scheduler;
  }

  get isRunning(): boolean {
    return this.#programRun !== undefined;
  }

  /** How far its wall clock is ahead. */
  get offsetMs(): number {
    const { drift, offsetMs, sinceMs } = this.#skew;
    return Math.floor(offsetMs + drift * (this.#scheduler.now - sinceMs));
  }

  /**
   * True if the wall clock is nearly right and the program has had a minute to notice a correction.
   */
  get hasAccurateClock(): boolean {
    return (
      Math.abs(this.offsetMs) < minuteMs && this.#scheduler.now > this.#wrongUntilMs + minuteMs
    );
  }

  /** Sets the clock's error. `drift` is the time gained per unit of time. */
  setClock(offsetMs: number, drift = 0): void {
    const { now } = this.#scheduler;
    if (this.offsetMs !== 0) this.#wrongUntilMs = now;
    this.#skew = { offsetMs, drift, sinceMs: now };
  }

  /** Ends a suspension, which the program sees as a jump of its wall clock. */
  resume(): void {
    this.#wrongUntilMs = this.#scheduler.now;
  }

  /** Starts the program unless it is running. */
  start(): void {
    if (this.isRunning) return;
    const programRun = (this.#programRun = {});
    const isAlive = () => this.#programRun === programRun;
    this.boot({ clock: this.#clock(isAlive), log: this.log, isAlive }).catch((error: unknown) => {
      if (!isAlive()) return;
      this.log.error('The program did not start', { error });
      this.kill();
      this.#scheduler.afterAtLeast(minuteMs, () => this.start());
    });
  }

  /** Simulates `kill -9` or a power cut. */
  kill(): void {
    this.#programRun = undefined;
    this.disconnect();
  }

  protected abstract boot(programRun: ProgramRun): Promise<void>;
  /** Closes the sockets and connections of the program. */
  protected abstract disconnect(): void;

  #clock(isAlive: () => boolean): Clock {
    const scheduler = this.#scheduler;
    const after: Clock['after'] = (ms, run) => scheduler.afterAtLeast(ms, run, isAlive);
    return {
      now: () => scheduler.date + this.offsetMs,
      monotonic: () => scheduler.now + 1,
      after,
      sleep: (ms, signal) =>
        new Promise((resolve, reject) => {
          const abort = () => {
            cancel();
            reject(signal?.reason instanceof Error ? signal.reason : new Error('aborted'));
          };
          const cancel = after(ms, () => {
            signal?.removeEventListener('abort', abort);
            resolve();
          });
          if (signal?.aborted === true) abort();
          else signal?.addEventListener('abort', abort, { once: true });
        }),
    };
  }
}
