/** What one server adds to an observation. */
export interface ObservationUpdate {
  readonly key: string;
  /** Added to the stored count. */
  readonly added: number;
  /** The count becomes at least this. */
  readonly minCount: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Replaces the stored data, unless that has a later `lastMs`. */
  readonly data: string;
}

export interface ObservationRow extends Omit<ObservationUpdate, 'added' | 'minCount'> {
  readonly position: number;
  readonly count: number;
}

/**
 * Stores the traffic that each cluster's sidecars observed. It does not use the change log, and
 * shares no lock with other stores.
 */
export interface ObservationStore {
  /**
   * Merges updates with distinct keys into the stored rows. Positions start above `nowMs` in
   * microseconds, so that a database which lost its last commits never reuses one.
   */
  merge(cluster: string, updates: readonly ObservationUpdate[], nowMs: number): Promise<void>;
  /** Returns the rows that were added or changed after a position, in that order. */
  since(cluster: string, position: number, limit: number): Promise<readonly ObservationRow[]>;
  /** Deletes the rows whose `lastMs` is before a time, and returns their number. */
  prune(cluster: string, beforeMs: number): Promise<number>;
  /** Deletes the rows with these keys, unless their `lastMs` has reached `beforeMs`. */
  delete(cluster: string, keys: readonly string[], beforeMs: number): Promise<void>;
}

export function observationOf(row: Readonly<Record<string, unknown>>): ObservationRow {
  return {
    key: String(row['key']),
    position: Number(row['seq']),
    count: Number(row['count']),
    firstMs: Number(row['first_ms']),
    lastMs: Number(row['last_ms']),
    data: String(row['data']),
  };
}
