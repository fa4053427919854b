// This folder implements the datastore on an embedded SQLite file, with one module per store. The
// schema is migrated before any store is used. Only one server may open the file at a time, and a
// database whose restore was interrupted is refused.
import { chmodSync, existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { makeFolder } from '../../../common/files/make-folder.ts';
import type { Datastore } from '../datastore.ts';
import { SqliteAgents } from './agents.ts';
import { SqliteBlocks } from './blocks.ts';
import { SqliteBundles } from './bundles.ts';
import { SqliteChanges } from './changes.ts';
import { Connection } from './connection.ts';
import { SqliteEnrollment } from './enrollment.ts';
import {
  followTakeover,
  locateDatabase,
  restoringPathOf,
  type DatabaseLocation,
} from './database-path.ts';
import { SqliteEntries } from './entries.ts';
import { SqliteFederation } from './federation.ts';
import { SqliteFleet } from './fleet.ts';
import { SqliteHistory } from './history.ts';
import { SqliteJournals } from './journals.ts';
import { SqliteLeases } from './leases.ts';
import { migrate } from './migrations.ts';
import { SqliteObservations } from './observations.ts';
import { SqliteReviewers } from './reviewers.ts';
import { lockForServer } from './server-lock.ts';
import { replaceContent } from './takeover.ts';
import { SqliteTokens } from './tokens.ts';

interface SqliteOptions {
  /** A path, a `file:` URI, or `:memory:`. */
  readonly path: string;
  readonly disableMigration: boolean;
  readonly codeVersion: string;
  readonly nowMs: number;
  /**
   * Takes the server lock, so that another server cannot open the file until this datastore is
   * closed.
   */
  readonly oneServer?: boolean;
  /** Ends the error message when another server has the lock. */
  readonly lockAdvice?: string;
  /** Gets the connection after the migration, before any store uses it. */
  readonly onOpen?: ((connection: Connection) => void) | undefined;
}

/**
 * Opens the embedded database, creating the file (mode 0600) and its folder when they are missing. Throws
 * FAILED_PRECONDITION when another server has it.
 */
export function openSqliteDatastore(given: SqliteOptions): Datastore {
  const options = { ...given, path: followTakeover(given.path) };
  const lock = lockFor(options);
  try {
    return openLocked(options, lock, options.path !== given.path);
  } catch (error) {
    lock.release();
    throw error;
  }
}

function openLocked(
  options: SqliteOptions,
  lock: { release(): void },
  isBesideSpire: boolean,
): Datastore {
  const connection = openMigrated(options);
  const changes = new SqliteChanges(connection);
  const entries = new SqliteEntries(connection, changes);
  const bundles = new SqliteBundles(connection, changes, entries);
  const tokens = new SqliteTokens(connection);
  const enrollment = new SqliteEnrollment(connection, changes);
  const agents = new SqliteAgents(connection, changes, entries, enrollment, tokens);
  const federation = new SqliteFederation(connection, changes, bundles);
  const stores = { entries, changes, agents, bundles, federation };
  const content = { ...stores, connection, path: locateDatabase(options.path).path ?? ':memory:' };
  return {
    ...stores,
    takeover: { isBesideSpire, replace: (...args) => replaceContent(content, ...args) },
    journals: new SqliteJournals(connection),
    enrollment,
    tokens,
    fleet: new SqliteFleet(connection),
    observations: new SqliteObservations(connection),
    blocks: new SqliteBlocks(connection, changes),
    history: new SqliteHistory(connection),
    leases: new SqliteLeases(connection),
    reviewers: new SqliteReviewers(connection),
    close() {
      connection.close();
      lock.release();
      return Promise.resolve();
    },
  };
}

function lockFor({ path, oneServer = false, lockAdvice }: SqliteOptions): { release(): void } {
  const databasePath = locateDatabase(path).path;
  if (!oneServer || databasePath === undefined) return { release: () => undefined };
  prepareFolder(databasePath);
  return lockForServer(databasePath, lockAdvice);
}

function openMigrated(options: SqliteOptions): Connection {
  const connection = connect(locateDatabase(options.path));
  try {
    migrate(connection, {
      disabled: options.disableMigration,
      codeVersion: options.codeVersion,
      nowMs: options.nowMs,
    });
    options.onOpen?.(connection);
  } catch (error) {
    connection.close();
    throw error;
  }
  return connection;
}

function connect({ path, options }: DatabaseLocation): Connection {
  if (path === undefined) return new Connection(':memory:');
  refuseUnfinishedRestore(path);
  // The other modes forbid creating the file.
  if ((options.get('mode') ?? 'rwc') === 'rwc') prepareFile(path);
  return new Connection(
    options.size === 0 ? path : `${pathToFileURL(path).href}?${options.toString()}`,
  );
}

/**
 * Throws after an interrupted restore, when the database and keys may be a mix of old and restored
 * files.
 */
function refuseUnfinishedRestore(databasePath: string): void {
  if (!existsSync(restoringPathOf(databasePath))) return;
  throw new SpiffeError(
    'STORAGE_FAILED',
    `a restore of ${JSON.stringify(databasePath)} was not finished: run "sigil-server restore -force" again`,
  );
}

/** Creates the file with mode 0600, because SQLite's default mode lets others read it. */
function prepareFile(path: string): void {
  prepareFolder(path);
  if (existsSync(path)) return;
  guarded(path, () => {
    new Connection(path).close();
    chmodSync(path, 0o600);
  });
}

function prepareFolder(path: string): void {
  guarded(path, () => makeFolder(dirname(path), 0o750));
}

function guarded(path: string, work: () => void): void {
  try {
    work();
  } catch (cause) {
    if (cause instanceof SpiffeError) throw cause;
    throw new SpiffeError('STORAGE_FAILED', `unable to create database ${JSON.stringify(path)}`, {
      cause,
    });
  }
}
