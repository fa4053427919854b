import type { SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import { blockOf, type Block, type BlockStore } from '../block-store.ts';
import type { SqliteChanges } from './changes.ts';
import type { Connection } from './connection.ts';

export class SqliteBlocks implements BlockStore {
  readonly #connection: Connection;
  readonly #changes: SqliteChanges;

  constructor(connection: Connection, changes: SqliteChanges) {
    this.#connection = connection;
    this.#changes = changes;
  }

  async list(): Promise<readonly Block[]> {
    const rows = this.#connection.all('SELECT * FROM blocks ORDER BY spiffe_id');
    return Promise.resolve(rows.map(blockOf));
  }

  async create({ spiffeId, createdAtMs, x509ExpiryMs, jwtExpiryMs }: Block): Promise<boolean> {
    const sql = 'INSERT INTO blocks VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING';
    return this.#write(createdAtMs, sql, spiffeId, createdAtMs, x509ExpiryMs, jwtExpiryMs);
  }

  async delete(spiffeId: SpiffeId, nowMs: number): Promise<boolean> {
    return this.#write(nowMs, 'DELETE FROM blocks WHERE spiffe_id = ?', spiffeId);
  }

  #write(nowMs: number, sql: string, spiffeId: SpiffeId, ...more: number[]): Promise<boolean> {
    return this.#connection.write('full', () => {
      const isChanged = this.#connection.run(sql, spiffeId, ...more) > 0;
      if (isChanged) this.#changes.record('block', spiffeId, nowMs);
      return isChanged;
    });
  }
}
