import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { messageOf, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import { trustDomainOf, type SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { restoresTable } from './api-server-schema.ts';
import type { Connection } from './connection.ts';
import { schemaVersion } from './migrations.ts';

/** A summary of a database file's content. */
export interface DatabaseSummary {
  readonly schemaVersion: number;
  /** Taken from the first entry or agent; undefined when there is none. */
  readonly trustDomain: TrustDomain | undefined;
  readonly entries: number;
  readonly agents: number;
  /** The active authority of each server's journal. */
  readonly activeAuthorities: readonly string[];
}

/** Runs a query without changing the database. */
export type RowReader = Pick<Connection, 'all'>;

/** Reads a database file of any schema. Throws NOT_FOUND, STORAGE_FAILED and STORAGE_CORRUPT. */
export function readDatabase<T>(path: string, read: (rows: RowReader) => T): T {
  return withDatabase(path, (db) =>
    read({ all: (sql, ...values) => db.prepare(sql).all(...values) }),
  );
}

/**
 * Copies a snapshot of a database into a new file, without blocking writers. Throws NOT_FOUND and
 * STORAGE_FAILED.
 */
export function copyDatabase(path: string, target: string): void {
  withDatabase(path, (db) => {
    try {
      db.prepare('VACUUM INTO ?').run(target);
    } catch (cause) {
      if (isInvalidDatabase(cause)) throw cause;
      const [from, to] = [path, target].map((name) => JSON.stringify(name));
      const text = `unable to copy database ${from} to ${to}: ${messageOf(cause)}`;
      throw new SpiffeError('STORAGE_FAILED', text, { cause });
    }
  });
}

/**
 * Checks a database file's integrity and summarizes it. Throws NOT_FOUND, STORAGE_FAILED, or
 * STORAGE_CORRUPT for a file that is damaged or was written by SPIRE or a newer Sigil.
 */
export function inspectDatabase(path: string): DatabaseSummary {
  return withDatabase(path, (db) => {
    const problems = rowsOf(db, 'PRAGMA integrity_check').map((row) =>
      String(row['integrity_check']),
    );
    if (problems.join() !== 'ok')
      throw corrupt(path, `is damaged: ${problems.slice(0, 3).join('; ')}`);
    const version = Number(one(db, 'SELECT max(version) AS value FROM sigil_migrations'));
    if (version > schemaVersion) {
      throw corrupt(path, `has schema version ${version}; this program knows ${schemaVersion}`);
    }
    const ids = [
      one(db, 'SELECT spiffe_id AS value FROM entries LIMIT 1'),
      one(db, 'SELECT spiffe_id AS value FROM agents LIMIT 1'),
    ].filter((id) => typeof id === 'string');
    return {
      schemaVersion: version,
      trustDomain: ids[0] === undefined ? undefined : trustDomainOf(ids[0] as SpiffeId),
      entries: Number(one(db, 'SELECT count(*) AS value FROM entries')),
      agents: Number(one(db, 'SELECT count(*) AS value FROM agents')),
      activeAuthorities: rowsOf(db, 'SELECT active_authority_id AS value FROM ca_journals').map(
        (row) => String(row['value']),
      ),
    };
  });
}

/**
 * Deletes all tokens from a copy, because any that was used or revoked since would be valid again.
 * Returns the number of join and cluster tokens. Agents request new node tokens by themselves.
 */
export function forgetTokens(path: string): number {
  return withDatabase(path, (db) => {
    const forget = (table: string) =>
      // A database from an earlier release lacks the newer tables.
      hasTable(db, table) ? Number(db.prepare(`DELETE FROM ${table}`).run().changes) : 0;
    const forgotten = forget('join_tokens') + forget('bootstrap_tokens');
    forget('node_tokens');
    return forgotten;
  });
}

/**
 * Locks all other processes out of a database until released. Throws FAILED_PRECONDITION if another
 * process, such as a running server, has it open, because that process holds a shared lock. A
 * damaged or missing file counts as not in use.
 */
export function holdDatabase(path: string): { release(): void } {
  if (!existsSync(path)) return { release: () => undefined };
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path, { timeout: holdTimeoutMs });
    // In this mode the lock outlives the transaction.
    db.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; ROLLBACK');
  } catch (cause) {
    db?.close();
    if (!isBusy(cause)) return { release: () => undefined };
    const text = `database ${JSON.stringify(path)} is in use by another process: stop every server first`;
    throw new SpiffeError('FAILED_PRECONDITION', text, { cause });
  }
  const held = db;
  return { release: () => held.close() };
}

/**
 * Records a restore, because the copy lacks the enrollment tokens used since the backup. Returns
 * how many profiles in force have a replay limit; only their agents are affected.
 */
export function noteRestore(path: string, nowMs: number): number {
  return withDatabase(path, (db) => {
    db.exec(restoresTable());
    db.prepare('INSERT INTO enrollment_restores (restored_at_ms) VALUES (?)').run(nowMs);
    if (!hasTable(db, 'enrollment_profiles')) return 0;
    const limited = `SELECT count(*) AS value FROM enrollment_profiles
      WHERE state = 'bound' AND json_extract(spec, '$.replayLimit')`;
    return Number(one(db, limited));
  });
}

function withDatabase<T>(path: string, work: (db: DatabaseSync) => T): T {
  // Opening it would create it.
  if (!existsSync(path)) {
    throw new SpiffeError('NOT_FOUND', `database ${JSON.stringify(path)} does not exist`);
  }
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path, { timeout: busyTimeoutMs });
    return work(db);
  } catch (cause) {
    if (cause instanceof SpiffeError) throw cause;
    if (isInvalidDatabase(cause)) throw corrupt(path, 'is not a database of Sigil', cause);
    const text = `unable to read database ${JSON.stringify(path)}: ${messageOf(cause)}`;
    throw new SpiffeError('STORAGE_FAILED', text, { cause });
  } finally {
    db?.close();
  }
}

function hasTable(db: DatabaseSync, name: string): boolean {
  const sql = "SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ?";
  return db.prepare(sql).get(name) !== undefined;
}

function rowsOf(db: DatabaseSync, sql: string) {
  return db.prepare(sql).all();
}

function one(db: DatabaseSync, sql: string): unknown {
  return db.prepare(sql).get()?.['value'];
}

/** True for SQLITE_ERROR (a missing table), SQLITE_CORRUPT and SQLITE_NOTADB. */
function isInvalidDatabase(cause: unknown): boolean {
  return [1, 11, 26].includes(Number((cause as { errcode?: unknown }).errcode) & 0xff);
}

/** SQLITE_BUSY and SQLITE_LOCKED. */
function isBusy(cause: unknown): boolean {
  return [5, 6].includes(Number((cause as { errcode?: unknown }).errcode) & 0xff);
}

function corrupt(path: string, what: string, cause?: unknown): SpiffeError {
  return new SpiffeError('STORAGE_CORRUPT', `${JSON.stringify(path)} ${what}`, { cause });
}

const busyTimeoutMs = 5_000;
const holdTimeoutMs = 1_000;
