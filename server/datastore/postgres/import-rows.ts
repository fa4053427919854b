import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { parseEntryRow, type Row } from '../rows.ts';
import type { MigrationOptions } from '../schema-version.ts';
import { identityOf } from './entry-sql.ts';
import { lockStatement } from './locks.ts';
import { keysOf } from './match-set.ts';
import { checkServer, migrateLocked } from './migrations.ts';
import { enterSchemaBesideSpire, withClient } from './takeover.ts';

/**
 * Copies the rows of a SQLite database with today's schema into an unused database, in one transaction. Throws
 * ALREADY_EXISTS and STORAGE_FAILED.
 */
export function importRows(
  where: string,
  tables: Iterable<readonly [name: string, rows: readonly Row[]]>,
  options: MigrationOptions & { readonly beforeCommit: () => void },
): Promise<void> {
  return withClient(where, 'unable to restore into PostgreSQL', async (client) => {
    await enterSchemaBesideSpire(client, { create: false });
    const schemaOid = await checkServer(client);
    await client.query('BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE');
    for (const lock of ['migration', 'bundles'] as const)
      await client.query(lockStatement(lock, schemaOid));
    await migrateLocked(client, options);
    if ((await client.query('SELECT 1 FROM bundles LIMIT 1')).rows.length > 0) {
      const rule = 'the PostgreSQL database already holds a trust domain: name an empty one';
      throw new SpiffeError('ALREADY_EXISTS', rule);
    }
    for (const [table, rows] of tables) {
      for (let at = 0; at < rows.length; at += batchSize) {
        const batch = rows.slice(at, at + batchSize).map((row) => convert(table, row));
        const columns = Object.keys(batch[0] ?? {}).map((name) => client.escapeIdentifier(name));
        await client.query(
          `INSERT INTO ${table} (${columns.join()})
           SELECT ${columns.join()} FROM json_populate_recordset(NULL::${table}, $1)`,
          [JSON.stringify(batch)],
        );
      }
    }
    // At revision 0, a database counts as the copy of a takeover, which the next one may replace.
    await client.query('UPDATE change_counter SET revision = revision + 1');
    options.beforeCommit();
    await client.query('COMMIT');
  });
}

/** The schemas differ only in who numbers the rows, and in the columns by which sets are searched. */
function convert(table: string, row: Row): object {
  const shared = Object.entries(row)
    .filter(([name]) => name !== 'row_id')
    .map(([name, value]): [string, unknown] => [
      name,
      value instanceof Uint8Array ? `\\x${Buffer.from(value).toString('hex')}` : value,
    ]);
  return {
    ...Object.fromEntries(shared),
    ...('selectors' in row && { selector_keys: keysOf(String(row['selectors'])) }),
    ...(table === 'entries' && {
      identity: identityOf(parseEntryRow(row)),
      federates_with_keys: keysOf(String(row['federates_with'])),
    }),
  };
}

const batchSize = 1_000;
