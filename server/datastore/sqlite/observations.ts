import {
  observationOf,
  type ObservationRow,
  type ObservationStore,
  type ObservationUpdate,
} from '../observation-store.ts';
import type { Connection } from './connection.ts';

/** The observations of the mesh in SQLite. */
export class SqliteObservations implements ObservationStore {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  merge(cluster: string, updates: readonly ObservationUpdate[], nowMs: number): Promise<void> {
    return this.#connection.write('normal', () => {
      const newest = Number(this.#connection.get(newestPosition, cluster)?.['seq']);
      let position = Math.max(Math.floor(nowMs) * 1000, newest);
      for (const { key, added, minCount, firstMs, lastMs, data } of updates) {
        this.#connection.run(upsert, cluster, key, ++position, added, firstMs, lastMs, data);
        this.#connection.run(raise, minCount, cluster, key, minCount);
      }
    });
  }

  async since(cluster: string, position: number, limit: number): Promise<ObservationRow[]> {
    const rows = this.#connection.all(
      'SELECT * FROM mesh_observations WHERE cluster = ? AND seq > ? ORDER BY seq LIMIT ?',
      cluster,
      position,
      limit,
    );
    return Promise.resolve(rows.map(observationOf));
  }

  prune(cluster: string, beforeMs: number): Promise<number> {
    return this.#connection.write('normal', () =>
      this.#connection.run(
        'DELETE FROM mesh_observations WHERE cluster = ? AND last_ms < ?',
        cluster,
        beforeMs,
      ),
    );
  }

  delete(cluster: string, keys: readonly string[], beforeMs: number): Promise<void> {
    const sql = 'DELETE FROM mesh_observations WHERE cluster = ? AND key = ? AND last_ms < ?';
    return this.#connection.write('normal', () => {
      for (const key of keys) this.#connection.run(sql, cluster, key, beforeMs);
    });
  }
}

const newestPosition = 'SELECT max(seq) AS seq FROM mesh_observations WHERE cluster = ?';
const upsert = `INSERT INTO mesh_observations (cluster, key, seq, count, first_ms, last_ms, data)
  VALUES (?, ?, ?, ?, ?, ?, ?)
  ON CONFLICT (cluster, key) DO UPDATE SET
    seq = excluded.seq,
    count = min(count + excluded.count, ${Number.MAX_SAFE_INTEGER}),
    first_ms = min(first_ms, excluded.first_ms),
    last_ms = max(last_ms, excluded.last_ms),
    data = iif(excluded.last_ms >= last_ms, excluded.data, data)`;
const raise = 'UPDATE mesh_observations SET count = ? WHERE cluster = ? AND key = ? AND count < ?';
