import { randomUUID } from 'node:crypto';
import type { Clock } from '../../common/clock/clock.ts';
import type { LeaseClaim, LeaseStore } from '../datastore/lease-store.ts';

/** One server's part in a lease. It takes over when the holder released it or stopped renewing it. */
export class Lease {
  readonly claim: LeaseClaim;
  readonly #store: LeaseStore;
  readonly #clock: Clock;
  #seen = { beat: -1, atMs: 0 };
  #isHeld = false;

  constructor(name: string, store: LeaseStore, clock: Clock) {
    this.claim = { name, holder: randomUUID() };
    this.#store = store;
    this.#clock = clock;
  }

  /** As of the last look. The store checks the claim again in each write of entries. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** A holder that does not renew keeps the lease until another server takes it. */
  async look({ renew, take }: { readonly renew: boolean; readonly take: boolean }): Promise<void> {
    const { holder = '', beat = 0 } = (await this.#store.find(this.claim.name)) ?? {};
    const nowMs = this.#clock.monotonic();
    if (beat !== this.#seen.beat) this.#seen = { beat, atMs: nowMs };
    const isOwn = holder === this.claim.holder;
    const isFree = holder === '' || nowMs - this.#seen.atMs >= patienceMs;
    const writes = isOwn ? renew : take && isFree;
    this.#isHeld = writes ? await this.#store.take(this.claim, beat) : isOwn;
  }

  /** Asks the store. */
  async isStillHeld(): Promise<boolean> {
    return (await this.#store.find(this.claim.name))?.holder === this.claim.holder;
  }

  async release(): Promise<void> {
    if (this.#isHeld) await this.#store.release(this.claim);
    this.#isHeld = false;
  }
}

const patienceMs = 5_000;
