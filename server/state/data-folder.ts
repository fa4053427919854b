// With a state Secret, the data folder is a cache. It has a random ID, which the Secret names as its source.
import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { findFile, writeFileAtomically } from '../../common/files/atomic-file.ts';
import { makeFolder } from '../../common/files/make-folder.ts';
import { databaseFiles, moveAside } from '../backup/restore.ts';
import { readRevision } from '../datastore/sqlite/changes.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { buildDatabase } from '../datastore/sqlite/snapshot.ts';
import type { Tables } from '../datastore/sqlite/table-rows.ts';
import type { StateConfig } from './state-config.ts';
import type { StateSource, StoredState } from './state-format.ts';

/** Returns the folder's ID, which it creates if necessary. */
export function folderIdOf({ databasePath }: StateConfig): string {
  const stored = findFile(idPathOf(databasePath))?.toString();
  if (stored !== undefined) return stored;
  const id = randomUUID();
  writeFileAtomically(idPathOf(databasePath), id, 0o600);
  return id;
}

/** Returns true if the Secret was written from this folder, and the folder has lost nothing since. */
export function isSourceOf(config: StateConfig, source: StateSource): boolean {
  const { databasePath, keysPath = databasePath } = config;
  if (source.folder !== folderIdOf(config) || ![databasePath, keysPath].every(existsSync))
    return false;
  let connection;
  try {
    connection = new Connection(databasePath);
    return readRevision(connection) >= source.revision;
  } catch {
    // The Secret also replaces a damaged database.
    return false;
  } finally {
    connection?.close();
  }
}

/** Replaces the database and the key file, and returns the new names of the old files. An interrupted call can be repeated. */
export function fillFolder(
  { databasePath, keysPath }: StateConfig,
  state: StoredState & { readonly revision: number; readonly more: readonly Tables[] },
  by: { readonly codeVersion: string; readonly nowMs: number },
): string[] {
  const loading = `${databasePath}.loading`;
  for (const path of [idPathOf(databasePath), ...databaseFiles(loading)])
    rmSync(path, { force: true });
  buildDatabase(loading, { ...state, parts: [state.tables, ...state.more] }, by);
  chmodSync(loading, 0o600);
  const putAside = moveAside(databaseFiles(databasePath), by.nowMs);
  if (keysPath !== undefined && state.keys !== undefined) {
    makeFolder(dirname(keysPath), 0o700);
    putAside.push(...moveAside([keysPath], by.nowMs));
    writeFileAtomically(keysPath, state.keys, 0o600);
  }
  renameSync(loading, databasePath);
  return putAside;
}

function idPathOf(databasePath: string): string {
  return `${databasePath}.id`;
}
