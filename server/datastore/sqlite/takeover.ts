import { closeSync, existsSync, openSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { checkWritable } from '../../../common/files/make-folder.ts';
import { agentColumns } from '../rows.ts';
import {
  inBatches,
  snapshotTables,
  readTables,
  usedDatabase,
  type ShowProgress,
  type Snapshot,
  type SpireTables,
} from '../takeover.ts';
import type { SqliteAgents } from './agents.ts';
import type { SqliteBundles } from './bundles.ts';
import type { SqliteChanges } from './changes.ts';
import { failed, type Connection } from './connection.ts';
import { besideSpirePathOf, followTakeover } from './database-path.ts';
import type { SqliteEntries } from './entries.ts';
import type { SqliteFederation } from './federation.ts';

/** Reads SPIRE's database in one read-only transaction. SPIRE may be running. Throws STORAGE_FAILED. */
export async function readSpireFile(path: string, show: ShowProgress): Promise<SpireTables> {
  let db: DatabaseSync | undefined;
  try {
    // SQLite reports a missing file as it does a lack of permission.
    statSync(path);
    // An entry's expiry may exceed 2^53.
    const opened = new DatabaseSync(path, { readOnly: true, timeout: 5000, readBigInts: true });
    db = opened;
    db.exec('BEGIN');
    return await readTables((sql) => opened.prepare(sql).all(), show);
  } catch (cause) {
    if (cause instanceof SpiffeError) throw cause;
    throw failed(`unable to read ${JSON.stringify(path)} as SPIRE's database`, cause);
  } finally {
    db?.close();
  }
}

/** Throws what a takeover into this file would throw, and changes nothing. */
export function checkTargetFile(configured: string, isBesideSpire: boolean): void {
  const path = isBesideSpire ? besideSpirePathOf(configured) : followTakeover(configured);
  for (const one of [path, dirname(path)]) checkWritable(one);
  if (!existsSync(path) || statSync(path).size === 0) return;
  const db = new DatabaseSync(path, { readOnly: true, timeout: 5000 });
  try {
    const has = (sql: string) => db.prepare(sql).get() !== undefined;
    const isUsed =
      has(`SELECT 1 FROM sqlite_schema WHERE name = 'changes'`) &&
      has(`SELECT 1 FROM sqlite_sequence WHERE name = 'changes' AND seq > 0`);
    if (isUsed) throw usedDatabase(`the database ${JSON.stringify(path)}`);
  } finally {
    db.close();
  }
}

/** Creates the empty file that a server opens from now on in place of SPIRE's. */
export function createFileBesideSpire(spirePath: string): void {
  const path = besideSpirePathOf(spirePath);
  try {
    closeSync(openSync(path, 'a', 0o600));
  } catch (cause) {
    throw failed(`unable to create database ${JSON.stringify(path)}`, cause);
  }
}

interface Stores {
  readonly path: string;
  readonly connection: Connection;
  readonly changes: SqliteChanges;
  readonly bundles: SqliteBundles;
  readonly federation: SqliteFederation;
  readonly entries: SqliteEntries;
  readonly agents: SqliteAgents;
}

/** Implements `TakeoverStore.replace`. */
export function replaceContent(
  { path, connection, changes, bundles, federation, entries, agents }: Stores,
  snapshot: Snapshot,
  nowMs: number,
  show: ShowProgress,
): Promise<void> {
  return connection.write('full', () => {
    if (changes.newest() > 0) throw usedDatabase(`the database ${JSON.stringify(path)}`);
    for (const table of snapshotTables) connection.run(`DELETE FROM ${table}`);
    for (const bundle of snapshot.bundles) bundles.put(bundle, nowMs);
    for (const one of snapshot.relationships) federation.put(one, undefined, nowMs);
    for (const batch of inBatches(snapshot.entries, 'entries', show)) {
      for (const entry of batch) entries.insert(entry);
    }
    for (const batch of inBatches(snapshot.agents, 'agents', show)) {
      for (const agent of batch) {
        agents.writeSelectors(connection.insertRow('agents', agentColumns(agent)), agent);
      }
    }
    for (const { activeAuthorityId, data } of snapshot.journals) {
      const row = { active_authority_id: activeAuthorityId, data, updated_at_ms: nowMs };
      connection.insertRow('ca_journals', row);
    }
    connection.script(`DELETE FROM changes; DELETE FROM sqlite_sequence WHERE name = 'changes'`);
  });
}
