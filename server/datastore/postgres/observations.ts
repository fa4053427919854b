import {
  observationOf,
  type ObservationRow,
  type ObservationStore,
  type ObservationUpdate,
} from '../observation-store.ts';
import type { Database } from './database.ts';

/** Stores mesh observations in PostgreSQL. Their lock makes positions become visible in order. */
export class PostgresObservations implements ObservationStore {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  merge(cluster: string, updates: readonly ObservationUpdate[], nowMs: number): Promise<void> {
    const columns = (...names: readonly (keyof ObservationUpdate)[]) =>
      names.map((name) => updates.map((update) => update[name]));
    return this.#database.write({ nowMs, lock: 'observations' }, async (transaction) => {
      const values = columns('key', 'added', 'firstMs', 'lastMs', 'data');
      await transaction.run(upsert, cluster, Math.floor(nowMs) * 1000, ...values);
      await transaction.run(raise, cluster, ...columns('key', 'minCount'));
    });
  }

  async since(cluster: string, position: number, limit: number): Promise<ObservationRow[]> {
    const rows = await this.#database.all(
      'SELECT * FROM mesh_observations WHERE cluster = $1 AND seq > $2 ORDER BY seq LIMIT $3',
      cluster,
      position,
      limit,
    );
    return rows.map(observationOf);
  }

  prune(cluster: string, beforeMs: number): Promise<number> {
    return this.#database.write({ nowMs: beforeMs, lock: 'observations' }, (transaction) =>
      transaction.run(
        'DELETE FROM mesh_observations WHERE cluster = $1 AND last_ms < $2',
        cluster,
        beforeMs,
      ),
    );
  }

  delete(cluster: string, keys: readonly string[], beforeMs: number): Promise<void> {
    return this.#database.write({ nowMs: beforeMs, lock: 'observations' }, async (transaction) => {
      await transaction.run(
        'DELETE FROM mesh_observations WHERE cluster = $1 AND key = ANY($2::text[]) AND last_ms < $3',
        cluster,
        keys,
        beforeMs,
      );
    });
  }
}

const upsert = `INSERT INTO mesh_observations AS stored (cluster, key, seq, count, first_ms, last_ms, data)
  SELECT $1::text, key, greatest($2::bigint, (SELECT max(seq) FROM mesh_observations WHERE cluster = $1)) + place,
    added, first_ms, last_ms, data
  FROM unnest($3::text[], $4::bigint[], $5::bigint[], $6::bigint[], $7::text[])
    WITH ORDINALITY AS given (key, added, first_ms, last_ms, data, place)
  ON CONFLICT (cluster, key) DO UPDATE SET
    seq = excluded.seq,
    count = least(stored.count + excluded.count, ${Number.MAX_SAFE_INTEGER}),
    first_ms = least(stored.first_ms, excluded.first_ms),
    last_ms = greatest(stored.last_ms, excluded.last_ms),
    data = CASE WHEN excluded.last_ms >= stored.last_ms THEN excluded.data ELSE stored.data END`;
const raise = `UPDATE mesh_observations AS stored SET count = given.min_count
  FROM unnest($2::text[], $3::bigint[]) AS given (key, min_count)
  WHERE stored.cluster = $1 AND stored.key = given.key AND stored.count < given.min_count`;
