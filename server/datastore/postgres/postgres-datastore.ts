// This folder implements the datastore on a PostgreSQL database that several servers share, with
// one module per store. The schema is migrated before any store is used, and a change feed reports
// the commits of all servers. An outage fails individual operations, and the datastore reconnects
// by itself.
import type { Clock } from '../../../common/clock/clock.ts';
import type { Logger } from '../../../common/log/logger.ts';
import type { Datastore } from '../datastore.ts';
import { PostgresAgents } from './agents.ts';
import { PostgresBlocks } from './blocks.ts';
import { PostgresBundles } from './bundles.ts';
import { ChangeFeed } from './change-feed.ts';
import { PostgresChanges } from './changes.ts';
import { defaultLimits, type TimeLimits } from './client.ts';
import { parseConnectionString } from './connection-string.ts';
import { Database } from './database.ts';
import { PostgresEnrollment } from './enrollment.ts';
import { PostgresEntries } from './entries.ts';
import { startFailureOf } from './failures.ts';
import { PostgresFederation } from './federation.ts';
import { PostgresFleet } from './fleet.ts';
import { PostgresHistory } from './history.ts';
import { PostgresJournals } from './journals.ts';
import { PostgresLeases } from './leases.ts';
import { migrate } from './migrations.ts';
import { PostgresObservations } from './observations.ts';
import { PostgresReviewers } from './reviewers.ts';
import { replaceContent } from './takeover.ts';
import { PostgresTokens } from './tokens.ts';
import { channelOf } from './transaction.ts';

export interface PostgresOptions {
  /** Keywords as libpq takes them, or a `postgres://` URL. */
  readonly connectionString: string;
  readonly disableMigration: boolean;
  readonly codeVersion: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** The maximum number of open connections, not counting the change feed's. Default 10. */
  readonly maxOpenConns?: number;
  /** The maximum number of idle connections. Defaults to `maxOpenConns`. */
  readonly maxIdleConns?: number;
  /** After this age a connection is replaced. Default 0, never. */
  readonly connMaxLifetimeMs?: number;
  readonly limits?: Partial<TimeLimits>;
}

/**
 * Connects, migrates, and follows the changes of all servers. Throws CONFIG_INVALID for a bad
 * connection string, STORAGE_UNAVAILABLE when the database is unreachable, and STORAGE_FAILED when
 * it is unusable. A later outage fails individual operations, and the datastore reconnects by
 * itself.
 */
export async function createPostgresDatastore(options: PostgresOptions): Promise<Datastore> {
  const { clock, log, maxOpenConns = defaultMaxOpen } = options;
  const database = new Database({
    settings: parseConnectionString(options.connectionString),
    pool: {
      maxOpen: maxOpenConns,
      maxIdle: options.maxIdleConns ?? maxOpenConns,
      maxLifetimeMs: options.connMaxLifetimeMs ?? 0,
    },
    limits: { ...defaultLimits, ...options.limits },
    clock,
    log,
  });
  try {
    await migrate(database, {
      disabled: options.disableMigration,
      codeVersion: options.codeVersion,
      nowMs: clock.now(),
    });
    // The first connection records the initial WAL timeline.
    await database.all('SELECT 1');
  } catch (error) {
    await database.close();
    throw startFailureOf(error);
  }
  return openStores(database, clock, log);
}

async function openStores(database: Database, clock: Clock, log: Logger): Promise<Datastore> {
  const changes = new PostgresChanges(database);
  database.onCommit = (revision) => changes.announce(revision);
  const feed = new ChangeFeed({
    channel: channelOf(database.schemaOid),
    connect: () => database.createClient(),
    onRevision: (revision) => changes.announce(revision),
    beginPoll: () => changes.beginPoll(),
    clock,
    log,
  });
  await feed.start();
  return {
    changes,
    entries: new PostgresEntries(database),
    agents: new PostgresAgents(database),
    bundles: new PostgresBundles(database),
    federation: new PostgresFederation(database),
    journals: new PostgresJournals(database),
    enrollment: new PostgresEnrollment(database),
    tokens: new PostgresTokens(database),
    fleet: new PostgresFleet(database),
    observations: new PostgresObservations(database),
    blocks: new PostgresBlocks(database),
    history: new PostgresHistory(database),
    leases: new PostgresLeases(database),
    reviewers: new PostgresReviewers(database),
    takeover: {
      isBesideSpire: database.isBesideSpire,
      replace: (...args) => replaceContent(database, ...args),
    },
    async close() {
      await feed.stop();
      await database.close();
    },
  };
}

/**
 * With SPIRE's 100, one server would exhaust PostgreSQL's default limit. One event loop needs only
 * a few.
 */
const defaultMaxOpen = 10;
