import { resolve } from 'node:path';
import { z } from 'zod';
import { dataOf } from '../../common/catalog/prepare-plugins.ts';
import { decode } from '../../common/config/decode.ts';
import type { PluginBlock } from '../../common/config/plugins.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { databaseTypeSchema } from '../datastore/database-type.ts';
import { databasePathOf, followTakeover } from '../datastore/sqlite/database-path.ts';

/** The locations of the server's data, from its configuration. */
export interface Places {
  readonly trustDomain: TrustDomain;
  readonly socketPath: string;
  readonly databasePath: string;
  /** Absent when the keys are not in a file. */
  readonly keysPath?: string;
  /** The file by which the server finds its keys in a key service. */
  readonly identifierPath?: string;
  /** What the backup will not contain, and why. */
  readonly warnings: readonly string[];
}

interface PlacesConfig {
  readonly trustDomain: TrustDomain;
  readonly socketPath: string;
  readonly plugins: readonly PluginBlock[];
}

/**
 * Returns the data locations of a validated configuration. Throws FAILED_PRECONDITION unless the
 * datastore is a SQLite file.
 */
export function placesOf({ trustDomain, socketPath, plugins }: PlacesConfig): Places {
  const datastore = settingsOf(plugins, 'DataStore');
  if (datastore.database_type === 'postgres') {
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      'the datastore is PostgreSQL: use pg_dump and pg_restore for it, see docs/backup.md',
    );
  }
  const databasePath = databasePathOf(followTakeover(datastore.connection_string ?? ':memory:'));
  if (databasePath === undefined) {
    throw new SpiffeError('FAILED_PRECONDITION', 'the datastore is in memory: there is no file');
  }
  const shared = { trustDomain, socketPath, databasePath, ...keyFilesOf(plugins) };
  if (shared.keysPath !== undefined) return { ...shared, warnings: [] };
  const keyManager = plugins.find(({ type, enabled }) => type === 'KeyManager' && enabled);
  return { ...shared, warnings: [missingKeysWarning(keyManager)] };
}

export function keyFilesOf(
  plugins: readonly PluginBlock[],
): Pick<Places, 'keysPath' | 'identifierPath'> {
  const { keys_path: keys, key_identifier_file: identifier } = settingsOf(plugins, 'KeyManager');
  if (keys !== undefined) return { keysPath: resolve(keys) };
  return identifier ? { identifierPath: resolve(identifier) } : {};
}

function missingKeysWarning(keyManager: PluginBlock | undefined): string {
  if (keyManager === undefined || keyManager.name === 'memory') {
    return 'the key manager keeps no file: a restored server makes a new authority, which agents learn from its bundle';
  }
  const keys = `the CA's keys, which stay with the key manager ${JSON.stringify(keyManager.name)}`;
  return `${keys}. A restored server makes a new authority if rotations have replaced these keys since`;
}

/** Whether the datastore ends with the process. */
export function isInMemory(plugins: readonly PluginBlock[]): boolean {
  const { database_type: type, connection_string: text = '' } = settingsOf(plugins, 'DataStore');
  return type === 'sqlite3' && databasePathOf(text) === undefined;
}

/** Returns the storage settings of the enabled plugin of this type. */
export function settingsOf(plugins: readonly PluginBlock[], type: string) {
  const block = plugins.find((plugin) => plugin.type === type && plugin.enabled);
  return block === undefined ? {} : decode(dataOf(block), settingsSchema);
}

/**
 * Reads only the keys that locate data. The plugins' own schemas have already validated the rest.
 */
const settingsSchema = z
  .object({
    database_type: databaseTypeSchema.optional(),
    connection_string: z.string().optional(),
    root_ca_path: z.string().optional(),
    client_cert_path: z.string().optional(),
    client_key_path: z.string().optional(),
    keys_path: z.string().optional(),
    vault_addr: z.string().optional(),
    key_identifier_file: z.string().optional(),
  })
  .catchall(z.unknown());
