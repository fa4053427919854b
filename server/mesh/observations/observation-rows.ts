import { Groups } from '../../../common/collections/groups.ts';
import type { SharedEnds } from '../report/shared-ends.ts';
import {
  keyOf,
  laneOf,
  namespaceOf,
  ownerOf,
  subjectOf,
  type Fact,
  type Observation,
} from './fact.ts';
import { RowQuota } from './row-quota.ts';

/** The observations that a server holds in memory, by their keys in the database, within a limit. */
export class ObservationRows {
  /** Each row that is held is charged here. */
  readonly quota = new RowQuota();
  /** By namespace: the last time of a row for which there was no memory. */
  readonly #evictedUntilMs = new Map<string, number>();
  readonly #rows = new Map<string, Observation>();
  readonly #byLane = new Groups<string>();
  /** By the reporting namespace, in the order of their last writes. */
  readonly #byOwner = new Groups<string>();
  /** The connections between two namespaces, by the one that did not report them. */
  readonly #byPeer = new Groups<string>();
  readonly #ends: SharedEnds;

  constructor(ends: SharedEnds) {
    this.#ends = ends;
  }

  get size(): number {
    return this.#rows.size;
  }

  get(key: string): Observation | undefined {
    return this.#rows.get(key);
  }

  owners(): string[] {
    return [...this.#byOwner.keys()];
  }

  /** Returns the rows that a namespace reported, oldest first. */
  ownedBy(namespace: string): IteratorObject<readonly [key: string, row: Observation]> {
    const keys = this.#byOwner.of(namespace).values();
    return keys.map((key) => [key, this.#rows.get(key) as Observation] as const);
  }

  /** Returns the rows of a namespace and its connections with others; for the empty one, all. */
  about(namespace: string): Observation[] {
    if (namespace === '') return [...this.#rows.values()];
    return this.#rowsOf([...this.#byOwner.of(namespace), ...this.#byPeer.of(namespace)]);
  }

  inLaneOf(fact: Fact): Observation[] {
    return this.#rowsOf([...this.#byLane.of(laneOf(fact))]);
  }

  set(key: string, row: Observation): void {
    const before = this.#rows.get(key);
    if (before !== undefined) this.#index('delete', key, before);
    this.#rows.set(key, this.#withSharedEnds(row));
    this.#index('add', key, row);
    this.quota.add(quotaKeyOf(key, row), row);
  }

  /** Also releases what was charged for a row that is not held yet. */
  delete(key: string, row: Observation): void {
    const held = this.#rows.get(key);
    if (held !== undefined) this.#index('delete', key, held);
    this.#rows.delete(key);
    this.quota.release(quotaKeyOf(key, row), row);
  }

  /** While the rows are too many, deletes the oldest of the largest namespace. */
  evictExcess(): void {
    while (this.quota.isOverdrawn) {
      const owners = this.owners().filter((name) => name !== '');
      const [largest] = owners.sort((a, b) => this.quota.usedBy(b) - this.quota.usedBy(a));
      if (largest === undefined) return;
      for (const [key, row] of [...this.ownedBy(largest).take(rowsPerEviction)]) {
        this.delete(key, row);
        this.#evictedUntilMs.set(largest, Math.max(row.lastMs, this.evictedUntilMs(largest)));
      }
    }
  }

  evictedUntilMs(namespace: string): number {
    return this.#evictedUntilMs.get(namespace) ?? -Infinity;
  }

  forgetEvictions(beforeMs: number): void {
    for (const [namespace, untilMs] of this.#evictedUntilMs)
      if (untilMs < beforeMs) this.#evictedUntilMs.delete(namespace);
  }

  #rowsOf(keys: readonly string[]): Observation[] {
    return keys.map((key) => this.#rows.get(key) as Observation);
  }

  #index(verb: 'add' | 'delete', key: string, row: Observation): void {
    const owner = ownerOf(row);
    this.#byOwner[verb](owner, key);
    if (row.kind !== 'connection') return;
    this.#byLane[verb](laneOf(row), key);
    for (const peer of [namespaceOf(row.from.name), namespaceOf(row.to.name)])
      if (peer !== owner && peer !== '') this.#byPeer[verb](peer, key);
  }

  /** Changes the row, which was just parsed, because a copy would take more memory. */
  #withSharedEnds(row: Observation): Observation {
    if (row.kind !== 'connection') return row;
    return Object.assign(row, { from: this.#ends.share(row.from), to: this.#ends.share(row.to) });
  }
}

/** Version 0.3 stored a row for each short-lived pod. Under today's key they count once. */
function quotaKeyOf(key: string, fact: Fact): string {
  const todaysKey = keyOf(fact.kind, subjectOf(fact));
  // Returning `key` where it is equal saves a copy of that string.
  return todaysKey === key ? key : todaysKey;
}

const rowsPerEviction = 100;
