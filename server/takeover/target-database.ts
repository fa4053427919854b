import { systemClock } from '../../common/clock/clock.ts';
import type { PluginBlock } from '../../common/config/plugins.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { settingsOf } from '../backup/places.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { longLimits } from '../datastore/postgres/client.ts';
import { createPostgresDatastore } from '../datastore/postgres/postgres-datastore.ts';
import { checkTargetSchema } from '../datastore/postgres/takeover-check.ts';
import { createSchemaBesideSpire } from '../datastore/postgres/takeover.ts';
import { databasePathOf } from '../datastore/sqlite/database-path.ts';
import { openSqliteDatastore } from '../datastore/sqlite/sqlite-datastore.ts';
import { checkTargetFile, createFileBesideSpire } from '../datastore/sqlite/takeover.ts';

/** The database that a takeover fills. */
interface TargetDatabase {
  /** Throws what `open` and storing a copy would throw, and changes nothing. */
  check(): void | Promise<void>;
  /** Opens Sigil's datastore. It ignores `disable_migration`, because the tables may not exist yet. */
  open(codeVersion: string): Promise<Datastore>;
}

/**
 * Returns the database of Sigil's validated configuration, or one beside it if that is at `spireAddress`. Throws
 * FAILED_PRECONDITION for one in memory.
 */
export function targetDatabaseOf(
  plugins: readonly PluginBlock[],
  spireAddress: string,
): TargetDatabase {
  const { database_type: type, connection_string: text = '' } = settingsOf(plugins, 'DataStore');
  const options = { disableMigration: false, clock: systemClock };
  if (type === 'postgres') {
    const connection = { connectionString: text, log: silentLogger, limits: longLimits };
    return {
      check: () => checkTargetSchema(text, text === spireAddress),
      async open(codeVersion) {
        if (text === spireAddress) await createSchemaBesideSpire(text);
        return createPostgresDatastore({ ...options, ...connection, codeVersion });
      },
    };
  }
  const path = databasePathOf(text);
  if (path === undefined) {
    const rule =
      "Sigil's SQLite database is in memory, so the copy would be lost: name a file in connection_string";
    throw new SpiffeError('FAILED_PRECONDITION', rule);
  }
  const file = { path: text, oneServer: true, lockAdvice: 'it has taken over already' };
  return {
    check: () => checkTargetFile(path, path === spireAddress),
    open(codeVersion) {
      if (path === spireAddress) createFileBesideSpire(path);
      const nowMs = systemClock.now();
      return Promise.resolve(openSqliteDatastore({ ...options, ...file, nowMs, codeVersion }));
    },
  };
}
