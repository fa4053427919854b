import type { PluginBlock } from '../../common/config/plugins.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { settingsOf } from '../backup/places.ts';
import { databasePathOf } from '../datastore/sqlite/database-path.ts';
import { readSpireFile } from '../datastore/sqlite/takeover.ts';
import type { ShowProgress, SpireTables } from '../datastore/takeover.ts';

interface SpireDatabase {
  /** The path or the connection string, which may contain a password. */
  readonly address: string;
  readonly isFile: boolean;
  /** Loads the driver and reads all tables. */
  read(show: ShowProgress): Promise<SpireTables>;
}

/** Returns the database that SPIRE's configuration names. Throws FAILED_PRECONDITION for one that cannot be read. */
export function spireDatabaseOf(plugins: readonly PluginBlock[]): SpireDatabase {
  const settings = settingsOf(plugins, 'DataStore');
  const { database_type: type = '', connection_string: address = '' } = settings;
  switch (type) {
    case 'sqlite3': {
      const path = databasePathOf(address) ?? refuse(inMemory);
      return { address: path, isFile: true, read: (show) => readSpireFile(path, show) };
    }
    case 'postgres': {
      const read = async (show: ShowProgress) =>
        (await import('../datastore/postgres/takeover.ts')).readSpireSchema(address, show);
      return { address, isFile: false, read };
    }
    case 'mysql': {
      const read = async (show: ShowProgress) =>
        (await import('../datastore/mysql/takeover.ts')).readSpireMysql(settings, show);
      return { address, isFile: false, read };
    }
    case 'aws_postgres':
    case 'aws_mysql':
      return refuse(
        `a takeover cannot log in to ${JSON.stringify(type)} with AWS IAM: pass a copy of SPIRE's configuration as -spireConfig, with database_type = "${type.slice('aws_'.length)}" and a password or an RDS token`,
      );
    default:
      return refuse(
        `a takeover reads "sqlite3", "postgres" or "mysql", not ${JSON.stringify(type)}`,
      );
  }
}

const inMemory =
  "SPIRE's SQLite database is in memory, where a takeover cannot read it: move the entries and agents without a takeover, see docs/migrating-from-spire.md";

function refuse(rule: string): never {
  throw new SpiffeError('FAILED_PRECONDITION', rule);
}
