import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { findFile } from '../../common/files/atomic-file.ts';
import { importRows } from '../datastore/postgres/import-rows.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { migrate } from '../datastore/sqlite/migrations.ts';
import { essentialTables } from '../datastore/sqlite/snapshot.ts';
import { databaseName, keysName } from './manifest.ts';
import { installKeys, restoreBackup, type Restored, type RestoreOptions } from './restore.ts';

/**
 * Restores a backup of SQLite into an empty PostgreSQL database, and its keys into this server's key file. If it fails,
 * the database stays empty. Throws as `restoreBackup` does.
 */
export async function restoreIntoPostgres(
  options: Omit<RestoreOptions, 'places'> & {
    readonly places: Omit<RestoreOptions['places'], 'databasePath'>;
    readonly connectionString: string;
    readonly version: string;
  },
): Promise<Restored> {
  const { places, input, force, clock } = options;
  const folder = mkdtempSync(join(tmpdir(), 'sigil-restore-'));
  let connection: Connection | undefined;
  try {
    const { trustDomain, keysPath } = places;
    const databasePath = join(folder, databaseName);
    const restored = restoreBackup({ ...options, places: { trustDomain, databasePath } });
    const by = { disabled: false, codeVersion: options.version, nowMs: clock.now() };
    const copy = (connection = new Connection(databasePath));
    migrate(copy, by);
    let putAside: string[] = [];
    const beforeCommit = () => {
      const hasKeys = keysPath !== undefined && restored.manifest.files[keysName] !== undefined;
      const isSame = hasKeys
        ? findFile(keysPath)?.equals(readFileSync(join(input, keysName)))
        : undefined;
      if (isSame === false && !force) {
        const rule = `${JSON.stringify(keysPath)} would be replaced: -force puts what is there aside`;
        throw new SpiffeError('ALREADY_EXISTS', rule);
      }
      if (isSame !== true) putAside = installKeys(input, restored.manifest, places, clock.now());
    };
    const tables = [...essentialTables, 'agent_reports', 'mesh_observations', 'history']
      .values()
      .map((table) => [table, copy.all(`SELECT * FROM ${table}`)] as const);
    await importRows(options.connectionString, tables, { ...by, beforeCommit });
    return { ...restored, putAside };
  } finally {
    connection?.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
