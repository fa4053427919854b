// This folder holds the `sql` datastore plugin. It validates SPIRE's settings and opens the SQLite
// or PostgreSQL implementation in `server/datastore`. Unsupported database types and options are
// rejected with the reason.
import { z } from 'zod';
import { definePlugin } from '../../../../common/catalog/plugin.ts';
import type { Clock } from '../../../../common/clock/clock.ts';
import { durationSchema } from '../../../../common/config/schema.ts';
import { messageOf } from '../../../../common/errors/spiffe-error.ts';
import { silentLogger, type Logger } from '../../../../common/log/logger.ts';
import { databaseTypeSchema } from '../../../datastore/database-type.ts';
import type { Datastore } from '../../../datastore/datastore.ts';
import { parseConnectionString } from '../../../datastore/postgres/connection-string.ts';
import type { Connection } from '../../../datastore/sqlite/connection.ts';
import { locateDatabase } from '../../../datastore/sqlite/database-path.ts';
import { openSqliteDatastore } from '../../../datastore/sqlite/sqlite-datastore.ts';

interface SqlHost {
  readonly clock: Clock;
  readonly version: string;
  /** Receives warnings and PostgreSQL connection events. */
  readonly log?: Logger;
  readonly onSqliteOpen?: (connection: Connection) => void;
}

const noMysql =
  'there is no MySQL datastore; use "sqlite3" or "postgres", and copy SPIRE\'s data with "sigil-server takeover -spireConfig"';

const refusedTypes: Readonly<Record<string, string>> = {
  mysql: noMysql,
  aws_mysql: noMysql,
  aws_postgres:
    'AWS IAM authentication is not implemented; use "postgres" with a passfile that you renew',
};

const databaseType = databaseTypeSchema.superRefine((type, context) => {
  if (type === 'sqlite3' || type === 'postgres') return;
  const reason = refusedTypes[type] ?? 'use "sqlite3" or "postgres"';
  const message = `database type ${JSON.stringify(type)} is not supported: ${reason}`;
  context.addIssue({ code: 'custom', message });
});

const config = z
  .strictObject({
    database_type: databaseType,
    connection_string: z.string().min(1),
    disable_migration: z.boolean().default(false),
    // PostgreSQL only; SQLite has one connection. 0 selects the default, as in SPIRE.
    max_open_conns: z.int().nonnegative().max(1000).default(0),
    max_idle_conns: z.int().nonnegative().max(1000).optional(),
    conn_max_lifetime: durationSchema().optional(),
    ro_connection_string: z
      .literal('', 'is not supported: a replica may be behind, and reads come from memory')
      .optional(),
    log_sql: z.literal(false, 'is not supported: the database can log its statements').optional(),
  })
  .superRefine(({ database_type: type, connection_string: text }, context) => {
    if (type !== 'postgres') return;
    try {
      parseConnectionString(text);
    } catch (error) {
      const message = messageOf(error).replace(/^connection_string: /, '');
      context.addIssue({ code: 'custom', path: ['connection_string'], message });
    }
  });

/** The embedded SQLite database, or a PostgreSQL that several servers share. */
export const sql = definePlugin({
  type: 'DataStore',
  name: 'sql',
  config,
  create: (settings, host: SqlHost) =>
    settings.database_type === 'postgres'
      ? openPostgres(settings, host)
      : openSqlite(settings, host),
});

function openSqlite(settings: z.output<typeof config>, host: SqlHost): Datastore {
  for (const reason of locateDatabase(settings.connection_string).warnings) {
    host.log?.warn('Check the connection_string of the datastore', { reason });
  }
  return openSqliteDatastore({
    path: settings.connection_string,
    disableMigration: settings.disable_migration,
    codeVersion: host.version,
    nowMs: host.clock.now(),
    oneServer: true,
    onOpen: host.onSqliteOpen,
  });
}

/** Opens PostgreSQL, loading the driver on demand. */
async function openPostgres(settings: z.output<typeof config>, host: SqlHost): Promise<Datastore> {
  const { createPostgresDatastore } =
    await import('../../../datastore/postgres/postgres-datastore.ts');
  const { max_open_conns: open, max_idle_conns: idle, conn_max_lifetime: lifetime } = settings;
  return createPostgresDatastore({
    connectionString: settings.connection_string,
    disableMigration: settings.disable_migration,
    codeVersion: host.version,
    clock: host.clock,
    log: host.log ?? silentLogger,
    ...(open > 0 && { maxOpenConns: open }),
    ...(idle !== undefined && { maxIdleConns: idle }),
    ...(lifetime !== undefined && { connMaxLifetimeMs: lifetime }),
  });
}
