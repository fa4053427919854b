import { usedDatabase } from '../takeover.ts';
import { checkServer, migrateLocked } from './migrations.ts';
import { enterSchemaBesideSpire, withClient } from './takeover.ts';

/** Creates the schema and the tables as a takeover would, and rolls that back. Throws what the takeover would throw. */
export function checkTargetSchema(where: string, isBesideSpire: boolean): Promise<void> {
  return withClient(where, "unable to create Sigil's tables", async (client) => {
    await client.query('BEGIN READ WRITE');
    await enterSchemaBesideSpire(client, { create: isBesideSpire });
    await checkServer(client);
    const get = async (sql: string) => (await client.query<Record<string, unknown>>(sql)).rows[0];
    // Before the migration, which would lock the tables of a running server.
    if ((await get(`SELECT to_regclass('change_counter') AS name`))?.['name'] !== null) {
      const row = await get('SELECT revision, current_schema() FROM change_counter');
      if (row?.['revision'] !== 0) {
        throw usedDatabase(`the schema ${JSON.stringify(row?.['current_schema'])}`);
      }
    }
    await migrateLocked(client, { disabled: false, codeVersion: '', nowMs: 0 });
  });
}
