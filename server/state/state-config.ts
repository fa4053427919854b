import { z } from 'zod';
import type { PluginBlock } from '../../common/config/plugins.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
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
  readonly trustDomain: TrustDomain;
  readonly databasePath: string;
  /** The file with the keys. */
  readonly keysPath?: string;
  /** The file with the name of the keys in a key service. */
  readonly identifierPath?: string;
}

/** Adds the files that the Secret replaces. Throws CONFIG_INVALID for plugins whose state it cannot hold. */
export function resolveStateSecret(
  block: z.output<typeof stateSecretSchema>,
  trustDomain: TrustDomain,
  plugins: readonly PluginBlock[],
): StateConfig {
  const { database_type: type, connection_string: text = '' } = settingsOf(plugins, 'DataStore');
  const databasePath = type === 'sqlite3' ? databasePathOf(followTakeover(text)) : undefined;
  if (databasePath === undefined)
    throw new SpiffeError('CONFIG_INVALID', 'needs a SQLite file as the datastore');
  if (plugins.some((one) => one.enabled && one.type === 'KeyManager' && one.name === 'memory'))
    throw new SpiffeError('CONFIG_INVALID', 'cannot keep the keys of the key manager "memory"');
  return { ...block, trustDomain, databasePath, ...keyFilesOf(plugins) };
}
