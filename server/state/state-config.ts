import { z } from 'zod';
import type { PluginBlock } from '../../common/config/plugins.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { keyFilesOf, settingsOf } from '../backup/places.ts';
import { databasePathOf, followTakeover } from '../datastore/sqlite/database-path.ts';

const objectName = z.string().regex(/^[a-z0-9][-.a-z0-9]{0,199}$/, 'must be a Kubernetes name');

/** Sigil only: the block `state_secret`. */
export const stateSecretSchema = z.strictObject({
  namespace: objectName,
  name: objectName.default('sigil-state'),
  kubeconfig_path: z.string().default(''),
});

export interface StateConfig extends z.output<typeof stateSecretSchema> {
  readonly databasePath: string;
  /** The file with the keys, or with their name in a key service. */
  readonly keysPath: string | undefined;
}

/** Adds the files that the Secret replaces. Throws CONFIG_INVALID for plugins whose state it cannot hold. */
export function resolveStateSecret(
  block: z.output<typeof stateSecretSchema>,
  plugins: readonly PluginBlock[],
): StateConfig {
  const { database_type: type, connection_string: text = '' } = settingsOf(plugins, 'DataStore');
  const databasePath = type === 'sqlite3' ? databasePathOf(followTakeover(text)) : undefined;
  if (databasePath === undefined)
    throw new SpiffeError('CONFIG_INVALID', 'needs a SQLite file as the datastore');
  if (plugins.some((one) => one.enabled && one.type === 'KeyManager' && one.name === 'memory'))
    throw new SpiffeError('CONFIG_INVALID', 'cannot keep the keys of the key manager "memory"');
  const { keysPath, identifierPath } = keyFilesOf(plugins);
  return { ...block, databasePath, keysPath: keysPath ?? identifierPath };
}
