import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '../../../common/clock/clock.ts';
import type { ObservationStore, ObservationUpdate } from '../../datastore/observation-store.ts';
import { Groups } from '../../cluster/groups.ts';
import { isValid, keyOf, laneOf, subjectOf, type Fact, type Observation } from './fact.ts';
import { mergeSightings } from './merge-sightings.ts';
import { RowQuota } from './row-quota.ts';

interface MirrorOptions {
  readonly cluster: string;
  readonly store: ObservationStore;
  readonly retentionMs: number;
  readonly clock: Clock;
}

interface Sighting {
  readonly atMs: number;
  readonly added?: number;
  readonly minCount?: number;
}

type Pending = Omit<ObservationUpdate, 'data'> & { readonly fact: Fact };

export type ObservationsView = Pick<ObservationMirror, 'find' | 'all' | 'sync'>;

/** The stored observations of a cluster, in memory. Writes are batched, and become visible only once they are read back from the database, as on other servers. */
export class ObservationMirror {
  /** Whether the last `sync` failed, so that the rows may be outdated. */
  isFailing = false;
  readonly #options: MirrorOptions;
  readonly #rows = new Map<string, Observation>();
  readonly #pending = new Map<string, Pending>();
  /** The updates that are no longer pending, and have not been read back yet. */
  readonly #written = new Map<string, Pending>();
  /** The keys of the stored rows. */
  readonly #lanes = new Groups<string>();
  readonly #quota = new RowQuota();
  /** By kind and subject: the keys that `find` has hashed. A status looks up the rows of a node for each of its pods. */
  readonly #keys = new Map<string, Map<string, string>>();
  #position = 0;
  #syncing: Promise<unknown> = Promise.resolve();

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  find<Kind extends Fact['kind']>(kind: Kind, subject: string): Observation<Kind> | undefined {
    const keys = this.#keys.get(kind) ?? new Map<string, string>();
    const key = keys.get(subject) ?? keyOf(kind, subject);
    this.#keys.set(kind, keys.set(subject, key));
    return this.#rows.get(key) as Observation<Kind> | undefined;
  }

  all<Kind extends Fact['kind']>(kind: Kind): Observation<Kind>[] {
    return [...this.#rows.values().filter((row) => row.kind === kind)] as Observation<Kind>[];
  }

  inLaneOf(fact: Fact): Observation[] {
    return [...this.#lanes.of(laneOf(fact))].flatMap((key) => this.#rows.get(key) ?? []);
  }

  /** Queues a sighting for the next `sync`. Returns false if its row does not fit. */
  note(fact: Fact, { atMs, added = 0, minCount = 0 }: Sighting): boolean {
    const key = keyOf(fact.kind, subjectOf(fact));
    const [known, next] = [this.#findLatest(key), { fact, lastMs: atMs }];
    const merged = known ? mergeSightings(known, next, atMs - this.#options.retentionMs) : next;
    if (!this.#quota.admit(key, merged.fact)) return false;
    this.#queue({ key, added, minCount, firstMs: atMs, ...merged });
    return true;
  }

  /** Writes what is pending, then reads what any server wrote. With `due`, updates that can wait stay pending. */
  sync(what: 'all' | 'due'): Promise<void> {
    const syncing = this.#syncing.then(async () => {
      await this.#write(what);
      await this.#read();
      this.#written.clear();
    });
    this.#syncing = syncing.then(
      () => (this.isFailing = false),
      () => (this.isFailing = true),
    );
    return syncing;
  }

  /** Deletes the rows that were not seen within the retention period, and returns their number. */
  prune(): Promise<number> {
    const { store, cluster, clock, retentionMs } = this.#options;
    const beforeMs = Math.floor(clock.now() - retentionMs);
    for (const [key, row] of this.#rows) {
      if (row.lastMs >= beforeMs || this.#pending.has(key)) continue;
      this.#rows.delete(key);
      this.#lanes.delete(laneOf(row), key);
    }
    this.#keys.clear();
    this.#quota.clear();
    for (const row of this.#rows.values()) this.#charge(row);
    for (const { fact } of this.#pending.values()) this.#charge(fact);
    return store.prune(cluster, beforeMs);
  }

  #findLatest(key: string): Pick<Pending, 'fact' | 'lastMs'> | undefined {
    const row = this.#rows.get(key);
    return (
      this.#pending.get(key) ?? this.#written.get(key) ?? (row && { fact: row, lastMs: row.lastMs })
    );
  }

  #queue(update: Pending): void {
    const { key } = update;
    const before = this.#pending.get(key) ?? { ...update, added: 0 };
    this.#pending.set(key, {
      ...(update.lastMs >= before.lastMs ? update : before),
      added: before.added + update.added,
      minCount: Math.max(before.minCount, update.minCount),
      firstMs: Math.min(before.firstMs, update.firstMs),
    });
  }

  /** Charges a row under today's key, so that the rows which version 0.3 stored for each short-lived pod count once. */
  #charge(fact: Fact): void {
    this.#quota.add(keyOf(fact.kind, subjectOf(fact)), fact);
  }

  async #write(what: 'all' | 'due'): Promise<void> {
    const { store, cluster, clock } = this.#options;
    const canWait = ({ key, fact }: Pending) =>
      (fact.kind === 'workload' || (fact.kind === 'connection' && fact.outcome === 'mtls')) &&
      clock.now() - (this.#rows.get(key)?.lastMs ?? 0) < maxDelayMs;
    const due = [...this.#pending.values()].filter((one) => what === 'all' || !canWait(one));
    for (let start = 0; start < due.length; start += pageSize) {
      // SQLite answers without yielding, and a change of a policy must not wait for all pages.
      if (start > 0) await nextTurn();
      const page = due
        .slice(start, start + pageSize)
        .flatMap(({ key }) => this.#pending.get(key) ?? []);
      for (const update of page) {
        this.#pending.delete(update.key);
        this.#written.set(update.key, update);
      }
      const updates = page.map(({ fact, ...update }) => ({
        ...update,
        data: JSON.stringify(fact),
      }));
      await store.merge(cluster, updates, clock.now()).catch((error: unknown) => {
        // The write may have been committed, so it is repeated without its increments.
        for (const update of page) this.#queue({ ...update, added: 0 });
        throw error;
      });
    }
  }

  async #read(): Promise<void> {
    const { store, cluster } = this.#options;
    for (let isMore = true; isMore;) {
      const rows = await store.since(cluster, this.#position, pageSize);
      for (const { key, position, data, ...seen } of rows) {
        const fact = JSON.parse(data) as Fact;
        this.#position = position;
        if (!isValid(fact)) continue;
        this.#rows.set(key, { ...fact, ...seen });
        this.#lanes.add(laneOf(fact), key);
        this.#charge(fact);
      }
      isMore = rows.length === pageSize;
      if (isMore) await nextTurn();
    }
  }
}

const pageSize = 1_000;
/** How long a repeated mTLS connection may wait. These are nearly all updates, and a delay makes no report more optimistic. */
const maxDelayMs = 30_000;
