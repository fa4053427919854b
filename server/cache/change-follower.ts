// server/cache holds in-memory copies of the entries, agents, bundles, relationships and profiles.
// Only the change follower updates them, from the datastore's change log, so every server on a
// database converges on the same state. Agents are served from the cache, also during a database
// outage.

import type { Clock } from '../../common/clock/clock.ts';
import { repeat } from '../../common/lifecycle/repeat.ts';

/** The follower's source. Implemented by the datastore's change log. */
interface Changes {
  revision(): Promise<number>;
  since(revision: number, limit: number): Promise<readonly ChangedRecord[] | undefined>;
  subscribe(listener: () => void): () => void;
}

interface ChangedRecord {
  readonly revision: number;
  readonly kind: string;
  readonly key: string;
}

/** The part of the cache that mirrors one kind of stored record. */
export interface Mirror {
  /** Reloads all records. */
  reload(): Promise<void>;
  /** Reloads these records, and drops those that no longer exist. */
  refresh(keys: readonly string[]): Promise<void>;
}

interface FollowerOptions {
  readonly changes: Changes;
  readonly mirrors: Readonly<Record<string, Mirror>>;
  readonly clock: Clock;
  /** How often to poll for changes by other servers. */
  readonly pollMs: number;
  /** Receives the result of each poll. */
  readonly contact: { answered(): void; failed(error: unknown): void };
}

/**
 * Keeps mirrors in sync with the store by following its change log. Changes by this process apply
 * at once, changes by other servers within the poll interval.
 */
export class ChangeFollower {
  readonly #options: FollowerOptions;
  #revision = 0;
  #isConsistent = false;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  constructor(options: FollowerOptions) {
    this.#options = options;
  }

  /** The revision that the mirrors show. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether all mirrors are at one revision, with no update partly applied. */
  get isConsistent(): boolean {
    return this.#isConsistent;
  }

  /**
   * Loads everything, then follows changes until the signal aborts. Later failures are logged and
   * retried.
   */
  async start(signal: AbortSignal): Promise<void> {
    await this.#reload();
    const stop = this.#options.changes.subscribe(() => this.#catchUpSoon());
    signal.addEventListener('abort', stop, { once: true });
    void this.#poll(signal);
  }

  /** Resolves when the mirrors show everything that was stored before the call. */
  async catchUp(): Promise<void> {
    // Check this first: a queued run starts a few microtasks after `#running` is cleared.
    if (this.#next !== undefined) return this.#next;
    if (this.#running === undefined) return this.#run();
    // The current run may already have read the log, so queue one more run for all waiters.
    this.#next = this.#running
      .catch(() => undefined)
      .then(() => {
        this.#next = undefined;
        return this.#run();
      });
    return this.#next;
  }

  #run(): Promise<void> {
    this.#running = this.#follow().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #follow(): Promise<void> {
    for (;;) {
      const changes = await this.#options.changes.since(this.#revision, pageSize);
      if (changes === undefined) return this.#reload();
      const last = changes.at(-1);
      if (last === undefined) return;
      this.#isConsistent = false;
      for (const [kind, mirror] of Object.entries(this.#options.mirrors)) {
        const keys = changes.filter((change) => change.kind === kind).map((change) => change.key);
        if (keys.length > 0) await mirror.refresh([...new Set(keys)]);
      }
      this.#revision = last.revision;
      this.#isConsistent = true;
      if (changes.length < pageSize) return;
    }
  }

  async #reload(): Promise<void> {
    const revision = await this.#options.changes.revision();
    this.#isConsistent = false;
    for (const mirror of Object.values(this.#options.mirrors)) await mirror.reload();
    this.#revision = revision;
    this.#isConsistent = true;
  }

  #catchUpSoon(): void {
    const { contact } = this.#options;
    void this.catchUp().then(
      () => contact.answered(),
      (error: unknown) => contact.failed(error),
    );
  }

  #poll(signal: AbortSignal): Promise<void> {
    const { clock, pollMs: everyMs } = this.#options;
    return repeat({ clock, everyMs, signal }, () => this.#catchUpSoon());
  }
}

const pageSize = 1000;
