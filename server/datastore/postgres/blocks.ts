import type { SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import { blockOf, type Block, type BlockStore } from '../block-store.ts';
import type { Database } from './database.ts';

export class PostgresBlocks implements BlockStore {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  async list(): Promise<readonly Block[]> {
    return (await this.#database.all('SELECT * FROM blocks ORDER BY spiffe_id')).map(blockOf);
  }

  async create({ spiffeId, createdAtMs, x509ExpiryMs, jwtExpiryMs }: Block): Promise<boolean> {
    const sql = 'INSERT INTO blocks VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING';
    return this.#write(createdAtMs, sql, spiffeId, createdAtMs, x509ExpiryMs, jwtExpiryMs);
  }

  async delete(spiffeId: SpiffeId, nowMs: number): Promise<boolean> {
    return this.#write(nowMs, 'DELETE FROM blocks WHERE spiffe_id = $1', spiffeId);
  }

  #write(nowMs: number, sql: string, spiffeId: SpiffeId, ...more: number[]): Promise<boolean> {
    return this.#database.write({ nowMs }, async (transaction) => {
      const isChanged = (await transaction.run(sql, spiffeId, ...more)) > 0;
      if (isChanged) transaction.record('block', spiffeId);
      return isChanged;
    });
  }
}
