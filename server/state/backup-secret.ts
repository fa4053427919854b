import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { createBackup, type BackupOptions } from '../backup/backup.ts';
import { databaseName, identifierName, keysName, type Manifest } from '../backup/manifest.ts';
import { ClaimedSecret } from './claimed-secret.ts';
import { fillFolder } from './data-folder.ts';
import type { StateConfig } from './state-config.ts';
import { findCopy } from './state-copy.ts';
import { secretApiOf, type StateHost } from './state-secrets.ts';

/**
 * Makes a backup of the state in one Secret, such as a diverged copy, and changes nothing else.
 * Throws NOT_FOUND, STORAGE_UNAVAILABLE, and as `createBackup` does.
 */
export async function backUpSecret(
  name: string,
  config: StateConfig,
  options: BackupOptions & StateHost,
): Promise<Manifest> {
  const secret = new ClaimedSecret(secretApiOf(config, options), config.namespace, name, 'none');
  const copy = findCopy(secret.label, await secret.read());
  if (copy === undefined) throw new SpiffeError('NOT_FOUND', `${secret.label} holds no state`);
  const folder = mkdtempSync(join(tmpdir(), 'sigil-backup-'));
  try {
    const paths = {
      databasePath: join(folder, databaseName),
      ...(config.keysPath !== undefined && { keysPath: join(folder, keysName) }),
      ...(config.identifierPath !== undefined && { identifierPath: join(folder, identifierName) }),
    };
    const by = { codeVersion: options.version, nowMs: Math.floor(options.clock.now()) };
    fillFolder({ ...config, ...paths }, copy, () => [], by);
    return createBackup({ ...options, places: { ...options.places, ...paths } });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
