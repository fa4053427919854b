import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { restoreBackup, type Restored, type RestoreOptions } from '../backup/restore.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { migrate } from '../datastore/sqlite/migrations.ts';
import type { StateSecrets } from './state-secrets.ts';

/** Throws the error unless it says that the state is damaged. A restore replaces such a state too. */
export function ignoreDamage(error: unknown): undefined {
  if (!hasCode(error, 'STORAGE_CORRUPT') && !hasCode(error, 'STORAGE_FAILED')) throw error;
}

/**
 * Restores a backup into the data folder, and from there into the Secrets. The result continues the
 * lineage of the replaced state, so no copy of that can win over it. Throws as `restoreBackup` and
 * `save` do.
 */
export async function restoreIntoSecret(
  secrets: StateSecrets,
  options: RestoreOptions & { readonly version: string },
): Promise<Restored> {
  const { places, force, clock, version: codeVersion } = options;
  if ((await secrets.isFilled()) && !force) {
    const rule = `${secrets.label} would be overwritten: back it up, and pass -force`;
    throw new SpiffeError('ALREADY_EXISTS', rule);
  }
  await secrets.load().catch(ignoreDamage);
  const restored = restoreBackup(options);
  const connection = new Connection(places.databasePath);
  try {
    migrate(connection, { disabled: false, codeVersion, nowMs: clock.now() });
    await secrets.save(connection, 'keys');
    await secrets.saveTraffic(connection, false);
    await secrets.noteStopped();
  } finally {
    connection.close();
  }
  return restored;
}
