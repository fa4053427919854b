import type { Client } from 'pg';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { agentColumns, type Row } from '../rows.ts';
import {
  inBatches,
  snapshotTables,
  readTables,
  usedDatabase,
  type ShowProgress,
  type Snapshot,
  type SpireTables,
} from '../takeover.ts';
import { putBundle } from './bundles.ts';
import { connectClient, defaultLimits, longLimits } from './client.ts';
import { parseConnectionString } from './connection-string.ts';
import type { Database } from './database.ts';
import { insertEntries } from './entry-sql.ts';
import { putRelationship } from './federation.ts';
import { HostRing } from './host-ring.ts';
import { keysOf } from './match-set.ts';
import type { Transaction } from './transaction.ts';

/** Reads SPIRE's database in one read-only transaction. SPIRE may be running. Throws STORAGE_FAILED. */
export function readSpireSchema(where: string, show: ShowProgress): Promise<SpireTables> {
  return withClient(where, "unable to read SPIRE's database", async (client) => {
    await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
    return readTables(async (sql) => (await client.query<Row>(sql)).rows, show);
  });
}

/** Creates the empty schema that a server uses from now on in place of SPIRE's. */
export function createSchemaBesideSpire(where: string): Promise<void> {
  return withClient(where, "unable to create a schema beside SPIRE's", async (client) => {
    await enterSchemaBesideSpire(client, { create: true });
  });
}

/** Switches the client to the schema beside the configured one. Returns its quoted name, or undefined if there is none. */
export async function enterSchemaBesideSpire(client: Client, { create }: { create: boolean }) {
  const { rows } = await client.query<{ name: string; exists: boolean }>(
    `SELECT name, to_regnamespace(name) IS NOT NULL AS exists
     FROM quote_ident(left(current_schema(), 48) || '_sigil_takeover') AS name`,
  );
  const { name, exists } = rows[0] ?? { name: '', exists: false };
  if (!exists && !create) return undefined;
  if (!exists) await client.query(`CREATE SCHEMA ${name}`);
  await client.query(`SET search_path = ${name}`);
  return name;
}

/**
 * Switches the client, and all later connections of `database`, to the schema that a takeover created beside the
 * configured one. Does nothing if there is none.
 */
export async function followTakeover(client: Client, database: Database): Promise<void> {
  const name = await enterSchemaBesideSpire(client, { create: false });
  if (name !== undefined) database.useSchemaBesideSpire(name);
}

/** Implements `TakeoverStore.replace`. */
export function replaceContent(
  database: Database,
  snapshot: Snapshot,
  nowMs: number,
  show: ShowProgress,
): Promise<void> {
  // A server that starts meanwhile waits for this lock when it records its first change.
  return database.write({ nowMs, lock: 'bundles' }, async (transaction) => {
    const row = await transaction.get('SELECT revision, current_schema() FROM change_counter');
    if (row?.['revision'] !== 0) {
      throw usedDatabase(`the schema ${JSON.stringify(row?.['current_schema'])}`);
    }
    for (const table of snapshotTables) await transaction.run(`DELETE FROM ${table}`);
    for (const bundle of snapshot.bundles) await putBundle(transaction, bundle);
    for (const one of snapshot.relationships) await putRelationship(transaction, one, undefined);
    for (const batch of inBatches(snapshot.entries, 'entries', show)) {
      await insertEntries(transaction, batch);
    }
    for (const batch of inBatches(snapshot.agents, 'agents', show)) {
      await insertAgents(transaction, batch);
    }
    for (const { activeAuthorityId, data } of snapshot.journals) {
      await transaction.run(
        'INSERT INTO ca_journals (active_authority_id, data, updated_at_ms) VALUES ($1, $2, $3)',
        activeAuthorityId,
        data,
        nowMs,
      );
    }
    transaction.discardChanges();
  });
}

async function insertAgents(transaction: Transaction, agents: Snapshot['agents']): Promise<void> {
  const rows = agents
    .map(agentColumns)
    .map((row) => ({ ...row, selector_keys: keysOf(row.selectors) }));
  const columns = Object.keys(rows[0] ?? {}).join(', ');
  await transaction.run(
    `INSERT INTO agents (${columns}) SELECT ${columns} FROM json_populate_recordset(NULL::agents, $1)`,
    JSON.stringify(rows),
  );
}

/** Runs `work` on a connection of its own. Closing it rolls back an open transaction. */
export async function withClient<T>(
  where: string,
  failure: string,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const settings = parseConnectionString(where);
  const limits = { ...defaultLimits, ...longLimits };
  let client: Client | undefined;
  try {
    client = await connectClient(settings, limits, new HostRing(settings.hosts));
    return await work(client);
  } catch (cause) {
    if (cause instanceof SpiffeError) throw cause;
    throw new SpiffeError('STORAGE_FAILED', failure, { cause });
  } finally {
    await client?.end().catch(() => undefined);
  }
}
