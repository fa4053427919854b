// This folder holds the parts of the drill that takes an installation through ten years, on
// loopback. It never sets the machine's clock: each process preloads a library that shifts its own.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, PermanentFailure } from '../../harness/poll.ts';
import type { Workspace } from '../../harness/workspace.ts';

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

interface ShiftedClock {
  readonly path: string;
  /** How far it is ahead of the drill's time. */
  readonly skewMs: number;
  /** Whether the process's timers fire when time leaps. */
  readonly firesTimers: boolean;
}

/** The time of a drill. It runs as the real time does, and leaps on request. */
export class ShiftedTime {
  readonly #workspace: Workspace;
  readonly #library: string;
  readonly #clocks: ShiftedClock[] = [];
  #elapsedMs = 0;

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
    this.#library = workspace.path('shift-clock.so');
    const source = join(import.meta.dirname, 'shift-clock.c');
    execFileSync('cc', ['-shared', '-fPIC', '-O2', '-o', this.#library, source]);
  }

  /** The sum of all leaps. */
  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  now(): number {
    return Date.now() + this.#elapsedMs;
  }

  /** Adds a clock, and returns the words that run a command with it. */
  addClock(options: Omit<ShiftedClock, 'path'>): string[] {
    const clock = { ...options, path: this.#workspace.path(`clock-${this.#clocks.length}`) };
    this.#clocks.push(clock);
    this.#write(clock, 'w');
    return ['env', `LD_PRELOAD=${this.#library}`, `SIGIL_CLOCK_FILE=${clock.path}`];
  }

  leap(ms: number): void {
    this.#elapsedMs += ms;
    // Truncating a mapped file would kill its readers.
    for (const clock of this.#clocks) this.#write(clock, 'r+');
  }

  /**
   * Like `eventually`, but skips 15 seconds each second, so that retries come soon. Fails if it
   * has to skip more than an hour.
   */
  until<T>(what: string, check: () => Promise<T | undefined>): Promise<T> {
    const startMs = this.#elapsedMs;
    let leaptAtMs = performance.now();
    return eventually(what, async () => {
      if (this.#elapsedMs - startMs > hourMs)
        throw new PermanentFailure(`after an hour still not: ${what}`);
      if (performance.now() - leaptAtMs > 1_000) {
        this.leap(15_000);
        leaptAtMs = performance.now();
      }
      return check();
    });
  }

  #write({ path, skewMs, firesTimers }: ShiftedClock, flag: string): void {
    const offsetsMs = [this.#elapsedMs + skewMs, firesTimers ? this.#elapsedMs : 0];
    const seconds = BigInt64Array.from(offsetsMs, (ms) => BigInt(Math.round(ms / 1000)));
    writeFileSync(path, seconds, { flag });
  }
}
