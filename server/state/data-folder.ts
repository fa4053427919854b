// With a state Secret, the data folder is a cache. It has a random ID, which the Secret names as its
// source, and a record of what was last written or loaded, by which its own copy gets a lineage.
import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { findFile, writeFileAtomically } from '../../common/files/atomic-file.ts';
import { makeFolder } from '../../common/files/make-folder.ts';
import { databaseFiles, moveAside } from '../backup/restore.ts';
import { readRevision } from '../datastore/sqlite/changes.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { buildDatabase, readSnapshot } from '../datastore/sqlite/snapshot.ts';
import type { Tables } from '../datastore/sqlite/table-rows.ts';
import { newestOf } from './choose-copy.ts';
import type { StateConfig } from './state-config.ts';
import { findCopy, includes, type StateCopy } from './state-copy.ts';
import { pack, packState, unpack, type StateSource, type StoredState } from './state-format.ts';
import { keyFilesIn, readKeyFiles, storedKeysOf } from './stored-keys.ts';

const label = 'the data folder';

/** Returns the folder's ID, which it creates if necessary. */
export function folderIdOf({ databasePath }: StateConfig): string {
  const stored = findFile(`${databasePath}.id`)?.toString();
  if (stored !== undefined) return stored;
  const id = randomUUID();
  writeFileAtomically(`${databasePath}.id`, id, 0o600);
  return id;
}

/** Records the copy that the folder and the Secrets now have in common. */
export function recordCopy({ databasePath }: StateConfig, { values }: StateCopy): void {
  const stored = [values.state, values['source'], values['lineage']];
  const text = stored.map((value) => value?.toString('base64') ?? '').join('\n');
  writeFileAtomically(`${databasePath}.secret`, text, 0o600);
}

/**
 * Returns the state in the folder, and the copy from which that was made. Returns undefined if the
 * folder is empty or damaged, or has lost something that it had written.
 */
export function findFolderCopy(
  config: StateConfig,
  inSecrets: readonly StateCopy[],
): { readonly copy: StateCopy; readonly base: StateCopy | undefined } | undefined {
  if (!existsSync(config.databasePath)) return undefined;
  const folder = folderIdOf(config);
  const writtenFromHere = inSecrets.filter(({ source }) => source.folder === folder);
  const [base] = newestOf([...writtenFromHere, ...readRecord(config)]).toSorted(
    (a, b) => b.source.revision - a.source.revision,
  );
  let connection;
  try {
    connection = new Connection(config.databasePath);
    const revision = readRevision(connection);
    if (revision === 0 || revision < (base?.source.revision ?? 0)) return undefined;
    const stored = base === undefined ? {} : (unpack(label, base.values.state) as StoredState);
    const keys = storedKeysOf(readKeyFiles(config, keyFilesIn(stored)));
    const copy = findCopy(label, {
      state: packState(keys, readSnapshot(connection).essential),
      source: pack({ folder, revision } satisfies StateSource),
      lineage: base?.values['lineage'],
    });
    if (copy === undefined || base === undefined) return copy && { copy, base };
    // A server loaded this from 0.5 and ended before its first write. Then 0.5 has continued.
    const isLeftover = copy.digest === base.digest && !base.values['lineage']?.length;
    if (isLeftover && inSecrets.length > 0 && !inSecrets.some((other) => includes(other, base)))
      return undefined;
    // The folder holds all of its base, also where 0.5 wrote that and recorded no lineage.
    const ownChanges = copy.digest === base.digest ? [] : [[copy.digest, 1] as const];
    return { copy: { ...copy, writers: [...base.writers, ...ownChanges] }, base };
  } catch {
    // The Secret replaces a damaged database and a lost key file.
    return undefined;
  } finally {
    connection?.close();
  }
}

/**
 * Replaces the database and the key manager's file with a copy and more rows, and returns the new
 * names of the old files. An interrupted call can be repeated. Throws STORAGE_CORRUPT.
 */
export function fillFolder(
  config: StateConfig,
  copy: StateCopy,
  moreRows: (schema: number) => readonly Tables[],
  by: { readonly codeVersion: string; readonly nowMs: number },
): string[] {
  const { databasePath, keysPath, identifierPath } = config;
  const { state, derived, source = Buffer.of() } = copy.values;
  const stored = unpack(copy.label, state) as StoredState;
  const { revision } = unpack(copy.label, source) as StateSource;
  const derivedRows = derived === undefined ? [] : [unpack(copy.label, derived) as Tables];
  const parts = [stored.tables, ...derivedRows, ...moreRows(stored.schema)];
  const loading = `${databasePath}.loading`;
  for (const path of databaseFiles(loading)) rmSync(path, { force: true });
  buildDatabase(loading, { schema: stored.schema, revision, parts }, by);
  chmodSync(loading, 0o600);

  // From here until the last rename, the folder has no database, and so counts as empty.
  const putAside = moveAside(databaseFiles(databasePath), by.nowMs);
  rmSync(`${databasePath}.id`, { force: true });
  const { keys, identifier } = keyFilesIn(stored);
  const [path, content] = keysPath === undefined ? [identifierPath, identifier] : [keysPath, keys];
  if (path !== undefined && content !== undefined) {
    makeFolder(dirname(path), 0o700);
    putAside.push(...moveAside([path], by.nowMs));
    writeFileAtomically(path, content, 0o600);
  }
  recordCopy(config, copy);
  renameSync(loading, databasePath);
  return putAside;
}

function readRecord({ databasePath }: StateConfig): StateCopy[] {
  const lines = findFile(`${databasePath}.secret`)?.toString().split('\n') ?? [];
  const [state, source, lineage] = lines.map((line) => Buffer.from(line, 'base64'));
  const copy = findCopy(label, { state, source, lineage });
  return copy === undefined ? [] : [copy];
}
