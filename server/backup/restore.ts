import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { syncFile } from '../../common/files/atomic-file.ts';
import { makeFolder } from '../../common/files/make-folder.ts';
import {
  forgetTokens,
  holdDatabase,
  inspectDatabase,
  noteRestore,
} from '../datastore/sqlite/copy.ts';
import { restoringPathOf } from '../datastore/sqlite/database-path.ts';
import { lockForServer } from '../datastore/sqlite/server-lock.ts';
import { findCaExpiryMs } from './authorities.ts';
import { databaseName, identifierName, keysName, readManifest, type Manifest } from './manifest.ts';
import type { Places } from './places.ts';
import { findUndone, keepBlocksAndBans, type Undone } from './undone.ts';

export interface RestoreOptions {
  readonly places: Pick<Places, 'trustDomain' | 'databasePath' | 'keysPath' | 'identifierPath'>;
  /** A folder that `createBackup` made. */
  readonly input: string;
  /** Moves existing files aside instead of failing. */
  readonly force: boolean;
  /** Carries over the blocks and bans that were made since the backup. `version` is the program's. */
  readonly keepBlocks?: { readonly version: string } | undefined;
  readonly clock: Clock;
}

export interface Restored {
  readonly manifest: Manifest;
  /** The new paths of the files that were moved aside. */
  readonly putAside: readonly string[];
  readonly forgottenTokens: number;
  /** Enrollment profiles in force that have a replay limit. */
  readonly replayLimits: number;
}

/** What a restore would do. */
export interface RestorePreview {
  /** When the last CA of the backup expires; undefined if it has none. */
  readonly caExpiryMs: number | undefined;
  /** Undefined if no present state can be read. */
  readonly undone: Undone | undefined;
}

/**
 * Checks a backup, and compares it with the SQLite database that it would replace, if there is one.
 * Changes nothing. Throws FAILED_PRECONDITION and STORAGE_CORRUPT.
 */
export function previewRestore(
  places: { readonly trustDomain: Places['trustDomain']; readonly databasePath?: string },
  input: string,
  clock: Clock,
): RestorePreview {
  const { trustDomain, databasePath } = places;
  checkClock(check(trustDomain, input), clock);
  const backup = join(input, databaseName);
  const caExpiryMs = findCaExpiryMs(backup, trustDomain);
  if (databasePath === undefined) return { caExpiryMs, undone: undefined };
  // An interrupted restore has put the database aside, and its own copy has what it carried over.
  const present = existsSync(databasePath) ? databasePath : restoringPathOf(databasePath);
  return { caExpiryMs, undone: findUndone({ backup, present }, trustDomain, clock.now()) };
}

/**
 * Replaces the database and keys with a backup. Everything is checked and copied first. Existing
 * files are renamed, never deleted, and the database is renamed into place last. If the restore is
 * interrupted, the server refuses to start until it is run again. Throws FAILED_PRECONDITION while
 * a server or another process has the database open; also ALREADY_EXISTS, STORAGE_CORRUPT and
 * STORAGE_FAILED.
 */
export function restoreBackup(options: RestoreOptions): Restored {
  const { places, input, force, clock } = options;
  const manifest = check(places.trustDomain, input);
  checkClock(manifest, clock);
  const { databasePath, keysPath } = places;
  const restoring = restoringPathOf(databasePath);
  const isUnfinished = existsSync(restoring);
  const targets = [databasePath, keysPath].filter((path) => path !== undefined);
  const taken = targets.filter((path) => existsSync(path));
  if (taken.length > 0 && !force) {
    throw new SpiffeError(
      'ALREADY_EXISTS',
      isUnfinished
        ? `an earlier restore was not finished: run it again with -force`
        : `${taken.map((path) => JSON.stringify(path)).join(' and ')} would be replaced: -force puts what is there aside`,
    );
  }
  makeFolder(dirname(databasePath), 0o750);
  // Keep servers from starting while the database is being replaced.
  const lock = lockForServer(databasePath, 'stop it first');
  try {
    const undone = options.keepBlocks && previewRestore(places, input, clock).undone;
    const replaced = withDatabaseHeld(databasePath, () =>
      prepare(options, manifest, restoring, undone),
    );
    renameSync(restoring, databasePath);
    syncFile(dirname(databasePath));
    return { manifest, ...replaced };
  } finally {
    lock.release();
  }
}

function withDatabaseHeld<T>(databasePath: string, work: () => T): T {
  const held = holdDatabase(databasePath);
  try {
    return work();
  } finally {
    // Release before the new database takes the name: on close, SQLite deletes the WAL by name.
    held.release();
  }
}

/** Copies the database before moving anything. Afterwards only its final rename remains. */
function prepare(
  { places, input, clock, keepBlocks }: RestoreOptions,
  manifest: Manifest,
  restoring: string,
  undone: Undone | undefined,
): Omit<Restored, 'manifest'> {
  const nowMs = clock.now();
  const forgotten = installFile(join(input, databaseName), restoring, (path) => {
    if (keepBlocks !== undefined && undone !== undefined)
      keepBlocksAndBans(path, undone, { codeVersion: keepBlocks.version, nowMs });
    return {
      forgottenTokens: forgetTokens(path),
      replayLimits: noteRestore(path, nowMs + clockSkewMs),
    };
  });
  const putAside = [
    ...installKeys(input, manifest, places, nowMs),
    ...moveAside(databaseFiles(places.databasePath), nowMs),
  ];
  return { putAside, ...forgotten };
}

/** Installs the key manager's file, if the backup has it. Returns the new name of the one that was there. */
export function installKeys(
  input: string,
  { files }: Manifest,
  { keysPath, identifierPath }: Pick<Places, 'keysPath' | 'identifierPath'>,
  nowMs: number,
): string[] {
  const [name, path] =
    keysPath === undefined ? [identifierName, identifierPath] : [keysName, keysPath];
  if (path === undefined || files[name] === undefined) return [];
  makeFolder(dirname(path), 0o700);
  const putAside = moveAside([path], nowMs);
  installFile(join(input, name), path, () => undefined);
  return putAside;
}

/** Renames the files that exist, and returns their new names. */
export function moveAside(paths: readonly string[], nowMs: number): string[] {
  const suffix = `.before-restore-${new Date(nowMs).toISOString().replaceAll(/[-:.]/g, '')}`;
  const existing = paths.filter((path) => existsSync(path));
  for (const path of existing) renameSync(path, path + suffix);
  return existing.map((path) => path + suffix);
}

/** The WAL must go with its database, or SQLite would apply it to the next one of that name. */
export function databaseFiles(path: string): string[] {
  return [path, `${path}-wal`, `${path}-shm`];
}

/**
 * Margin added to the restore time, which is compared with the issue times of tokens. If an API
 * server's clock is ahead, a token used since the backup would look newer than the restore and be
 * valid again. Tokens issued within this margin therefore count as issued before the restore. A
 * local clock that is further behind the backup than this is rejected.
 */
export const clockSkewMs = 60_000;

function checkClock({ created_at }: Manifest, clock: Clock): void {
  const now = clock.now();
  if (Date.parse(created_at) <= now + clockSkewMs) return;
  throw new SpiffeError(
    'FAILED_PRECONDITION',
    `the clock of this machine (${new Date(now).toISOString()}) is behind the time of the backup (${created_at}): set it first`,
  );
}

function check(trustDomain: Places['trustDomain'], input: string): Manifest {
  const manifest = readManifest(input);
  if (manifest.trust_domain !== trustDomain) {
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `the backup is of trust domain ${JSON.stringify(manifest.trust_domain)}, not ${JSON.stringify(trustDomain)}`,
    );
  }
  if (manifest.files[databaseName] === undefined) {
    throw new SpiffeError('STORAGE_CORRUPT', 'the backup has no database');
  }
  return manifest;
}

/**
 * Installs a file atomically: copies it next to the target, applies `change`, syncs and renames it.
 */
function installFile<T>(source: string, target: string, change: (path: string) => T): T {
  const copy = `${target}.copy`;
  for (const suffix of ['', '-wal', '-shm', '-journal']) rmSync(copy + suffix, { force: true });
  copyFileSync(source, copy);
  chmodSync(copy, 0o600);
  if (source.endsWith(databaseName)) inspectDatabase(copy);
  const result = change(copy);
  chownToFolderOwner(copy);
  syncFile(copy);
  renameSync(copy, target);
  syncFile(dirname(target));
  return result;
}

/** Gives the file to the folder's owner, for a restore by root on behalf of a non-root server. */
function chownToFolderOwner(path: string): void {
  const { uid, gid } = statSync(dirname(path));
  try {
    chownSync(path, uid, gid);
  } catch {
    // Only root may change the owner. Any other user is restoring its own files.
  }
}
