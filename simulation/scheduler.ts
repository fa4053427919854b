import { settle } from './determinism.ts';
import { minuteMs } from './time.ts';

interface Event {
  readonly dueMs: number;
  /** When it runs: the due time plus the slack. */
  atMs: number;
  readonly run: () => void;
  /** False once the program that set the timer has ended. */
  readonly isAlive: () => boolean;
}

const startMs = Date.UTC(2026, 0, 1);
const maxSlackMs = 30 * minuteMs;
/** The slack as a share of the time since the last `markChanged`. */
const slackShare = 0.2;
/** Shorter timers only batch work, and are always exact. */
const minDelayedTimerMs = 100;

/**
 * The clock and event queue of a simulated world. Idle programs poll every few seconds, which would
 * dominate the cost of a run. So their timers fire late, by a slack that grows while nothing
 * changes in the world.
 */
export class Scheduler {
  /** While true, no timer is late. */
  isExact = false;
  eventsRun = 0;
  /** How long all machines have been suspended. The date moves meanwhile, but no timer does. */
  suspendedMs = 0;
  #now = 0;
  #changedAtMs = 0;
  /** The next event is last. */
  readonly #events: Event[] = [];

  /** Milliseconds since the start of the run. */
  get now(): number {
    return this.#now;
  }

  /** The true date. */
  get date(): number {
    return startMs + this.suspendedMs + this.#now;
  }

  /** The number of timers, without those of programs that have ended. */
  get pending(): number {
    return this.#events.filter(({ isAlive }) => isAlive()).length;
  }

  /** How late a timer that is set now fires. */
  get slackMs(): number {
    if (this.isExact) return 0;
    return Math.min(Math.floor((this.#now - this.#changedAtMs) * slackShare), maxSlackMs);
  }

  /** Records that the world changed, which removes the slack from all timers. */
  markChanged(): void {
    this.#changedAtMs = this.#now;
    for (const event of this.#events) event.atMs = Math.max(event.dueMs, this.#now);
    this.#events.sort((a, b) => b.dueMs - a.dueMs);
  }

  /** Sets an exact timer and returns a function that cancels it. */
  after(ms: number, run: () => void): () => void {
    return this.#add(ms, 0, run);
  }

  /** Sets a program's timer, which may fire late, and never fires once `isAlive` returns false. */
  afterAtLeast(ms: number, run: () => void, isAlive?: () => boolean): () => void {
    return this.#add(ms, ms < minDelayedTimerMs ? 0 : this.slackMs, run, isAlive);
  }

  wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  waitAtLeast(ms: number): Promise<void> {
    return new Promise((resolve) => this.afterAtLeast(ms, resolve));
  }

  /**
   * Advances time by `ms`, or until `isOver` returns true. The work that an event starts settles
   * before the next event.
   */
  async advance(ms: number, isOver = () => false): Promise<void> {
    const endMs = this.#now + ms;
    for (;;) {
      await settle();
      if (isOver()) return;
      const next = this.#events.at(-1);
      this.#now = Math.min(next?.atMs ?? endMs, endMs);
      if (next === undefined || next.atMs > endMs) return;
      this.#events.pop();
      this.eventsRun++;
      if (next.isAlive()) next.run();
    }
  }

  /** Advances time until the promise settles. The promise must have a deadline. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isOver = false;
    const over = () => (isOver = true);
    promise.then(over, over);
    await this.advance(Infinity, () => isOver);
    return promise;
  }

  #add(ms: number, slackMs: number, run: () => void, isAlive = () => true): () => void {
    if (ms === Infinity) return () => undefined;
    const events = this.#events;
    // As in Node, a timer takes at least a millisecond.
    const dueMs = this.#now + Math.max(Math.ceil(ms), 1);
    const event = { dueMs, atMs: dueMs + slackMs, run, isAlive };
    events.splice(events.findLastIndex(({ atMs }) => atMs > event.atMs) + 1, 0, event);
    return () => {
      const at = events.indexOf(event);
      if (at >= 0) events.splice(at, 1);
    };
  }
}
