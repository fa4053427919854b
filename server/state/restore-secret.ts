import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { restoreBackup, type Restored, type RestoreOptions } from '../backup/restore.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { migrate } from '../datastore/sqlite/migrations.ts';
import type { StateSecrets } from './state-secrets.ts';

/** Restores a backup into the data folder, and from there into the Secrets. Throws as `restoreBackup` and `save` do. */
export async function restoreIntoSecret(
  secrets: StateSecrets,
  options: RestoreOptions & { readonly version: string },
): Promise<Restored> {
  const { places, force, clock, version: codeVersion } = options;
  if ((await secrets.isFilled()) && !force) {
    const rule = `${secrets.label} would be overwritten: back it up, and pass -force`;
    throw new SpiffeError('ALREADY_EXISTS', rule);
  }
  const restored = restoreBackup(options);
  const connection = new Connection(places.databasePath);
  try {
    migrate(connection, { disabled: false, codeVersion, nowMs: clock.now() });
    await secrets.claim();
    await secrets.save(connection, 'keys');
    await secrets.saveTraffic(connection, false);
  } finally {
    connection.close();
  }
  return restored;
}
