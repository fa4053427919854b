import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../common/clock/clock.ts';
import { allKeys, planEntry } from './plan/entry-plan.ts';
import { planFederation } from './plan/federation-plan.ts';
import { Removals } from './plan/removals.ts';
import type { Situation } from './plan/situation.ts';
import { writeSlice, type Writer } from './writer.ts';

/** Works off the keys whose wanted or stored entries changed, oldest first, a slice at a time. */
export class Reconciler {
  readonly #situation: Situation;
  readonly #writer: Writer;
  readonly #clock: Clock;
  readonly #removals = new Removals();
  readonly #keys = new Set<string>();

  constructor(situation: Situation, writer: Writer, clock: Clock) {
    this.#situation = situation;
    this.#writer = writer;
    this.#clock = clock;
  }

  touch(keys: Iterable<string>): void {
    for (const key of keys) this.#keys.add(key);
  }

  touchAll(): void {
    this.touch(allKeys(this.#situation));
  }

  /** Queues the keys that wait for a time up to `untilMs`. */
  touchWaiting(untilMs: number): void {
    this.touch(this.#removals.dueBy(untilMs).filter((key) => key !== federationKey));
  }

  setTrusted(isTrusted: boolean): void {
    this.#removals.setTrusted(isTrusted, this.#clock.monotonic());
  }

  /** Brings the wishes up to date, and gives the event loop its turns. */
  async refresh(): Promise<void> {
    let sliceEndMs = this.#clock.monotonic() + sliceMs;
    for (const keys of this.#situation.model.refresh()) {
      this.touch(keys);
      if (this.#clock.monotonic() < sliceEndMs) continue;
      await nextTurn();
      sliceEndMs = this.#clock.monotonic() + sliceMs;
    }
  }

  /** Writes until nothing is left. Rejects when the store fails; the next pass goes on from there. */
  async pass(leads: () => boolean): Promise<void> {
    await this.refresh();
    while (leads() && this.#keys.size > 0) {
      await this.#writeSlice();
      if (this.#keys.size > writeSlice) await nextTurn();
      await this.refresh();
    }
    // A server that comes to lead begins with all keys.
    if (!leads()) this.#keys.clear();
    else {
      const plan = this.#removals.plan(federationKey, this.#clock.monotonic(), (mayRemove) =>
        planFederation(this.#situation, mayRemove),
      );
      await this.#writer.writeFederation(plan);
    }
  }

  async #writeSlice(): Promise<void> {
    const nowMs = this.#clock.monotonic();
    const keys = [...this.#keys.values().take(writeSlice)];
    const steps = keys.flatMap((key) => {
      this.#keys.delete(key);
      return this.#removals.plan(key, nowMs, (mayRemove) =>
        planEntry(this.#situation, key, mayRemove),
      );
    });
    try {
      await this.#writer.writeEntries(steps);
    } catch (error) {
      // The successor of an entry may be among what was not written.
      this.setTrusted(false);
      this.touch(keys);
      throw error;
    }
  }
}

const federationKey = 'federation';
const sliceMs = 5;
