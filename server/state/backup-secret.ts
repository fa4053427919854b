// Backups and previews read the Secrets through a temporary folder, and leave the server's files alone.
import { mkdtempSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { makeFolder } from '../../common/files/make-folder.ts';
import { createBackup, type BackupOptions } from '../backup/backup.ts';
import { databaseName, identifierName, keysName, type Manifest } from '../backup/manifest.ts';
import { ClaimedSecret } from './claimed-secret.ts';
import { fillFolder } from './data-folder.ts';
import type { StateConfig } from './state-config.ts';
import { findCopy } from './state-copy.ts';
import { secretApiOf, StateSecrets, type StateHost } from './state-secrets.ts';

type StatePaths = Pick<StateConfig, 'databasePath' | 'keysPath' | 'identifierPath'>;

/**
 * Calls `read` with the paths of the newest state, or with none if the data folder holds it. Throws
 * STORAGE_UNAVAILABLE and STORAGE_CORRUPT.
 */
export function readNewestState<T>(
  config: StateConfig,
  host: StateHost,
  read: (paths: Partial<StatePaths>) => T,
): Promise<T> {
  return inTemporaryFolder(config, async (paths) => {
    const isCopied = await new StateSecrets(config, host).copyNewestTo({ ...config, ...paths });
    return read(isCopied ? paths : {});
  });
}

/**
 * Makes a backup of the state in one Secret, such as a diverged copy. Throws NOT_FOUND,
 * STORAGE_UNAVAILABLE, and as `createBackup` does.
 */
export function backUpSecret(
  name: string,
  config: StateConfig,
  options: BackupOptions & StateHost,
): Promise<Manifest> {
  return inTemporaryFolder(config, async (paths) => {
    const secret = new ClaimedSecret(secretApiOf(config, options), config.namespace, name, 'none');
    const copy = findCopy(secret.label, await secret.read());
    if (copy === undefined) throw new SpiffeError('NOT_FOUND', `${secret.label} holds no state`);
    const by = { codeVersion: options.version, nowMs: Math.floor(options.clock.now()) };
    fillFolder({ ...config, ...paths }, copy, () => [], by);
    return createBackup({ ...options, places: { ...options.places, ...paths } });
  });
}

async function inTemporaryFolder<T>(
  config: StateConfig,
  use: (paths: StatePaths) => Promise<T>,
): Promise<T> {
  // Private keys may be written there, and in a pod hardly anywhere else.
  const dataFolder = dirname(config.databasePath);
  makeFolder(dataFolder, 0o750);
  const folder = mkdtempSync(join(dataFolder, 'reading-'));
  try {
    return await use({
      databasePath: join(folder, databaseName),
      ...(config.keysPath !== undefined && { keysPath: join(folder, keysName) }),
      ...(config.identifierPath !== undefined && { identifierPath: join(folder, identifierName) }),
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
