import {
  DatabaseSync,
  type SQLInputValue,
  type SQLOutputValue,
  type StatementSync,
} from 'node:sqlite';
import { systemClock, type Clock } from '../../../common/clock/clock.ts';
import { accessAdvice } from '../../../common/errors/errno-text.ts';
import { hasCode, SpiffeError } from '../../../common/errors/spiffe-error.ts';

/**
 * `full` is on disk at commit. `normal` survives a crash of the process, but not necessarily of the
 * machine.
 */
export type Durability = 'normal' | 'full';

type Row = Record<string, SQLOutputValue>;

/** How long a write waits for another process that holds the database. */
const busyTimeoutMs = 5000;
const lockPollMs = 5;
const inUse = 'database is in use by another process';

/**
 * One connection with prepared statements. Transactions are synchronous, so nothing else in this
 * process can interleave with one. While `beforeCommit` delays a commit, writes wait, and reads see only what is committed.
 */
export class Connection {
  /** Runs at the end of each `write`. The commit waits for its promise, and its failure rolls the transaction back. */
  beforeCommit: (() => Promise<void> | undefined) | undefined;
  readonly #db: DatabaseSync;
  readonly #path: string;
  readonly #statements = new Map<string, StatementSync>();
  readonly #clock: Clock;
  /** Settles with the last write that waits for the lock; undefined when none waits. */
  #waiting: Promise<unknown> | undefined;
  #durability: Durability | undefined;
  #inTransaction = false;
  #isCommitDelayed = false;
  #reader: Connection | undefined;
  #afterCommit: (() => void)[] = [];

  /** Opens or creates the file. Throws STORAGE_FAILED. */
  constructor(path: string, clock: Clock = systemClock) {
    this.#clock = clock;
    this.#path = path;
    try {
      this.#db = new DatabaseSync(path, {
        enableForeignKeyConstraints: true,
        timeout: busyTimeoutMs,
      });
      this.#db.exec('PRAGMA journal_mode = WAL');
      this.#db.exec('PRAGMA trusted_schema = OFF');
    } catch (cause) {
      throw failed(`unable to open database ${JSON.stringify(path)}`, cause);
    }
  }

  all(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#guard(() =>
      this.#forReads()
        .#prepare(sql)
        .all(...values),
    );
  }

  get(sql: string, ...values: SQLInputValue[]): Row | undefined {
    return this.#guard(() =>
      this.#forReads()
        .#prepare(sql)
        .get(...values),
    );
  }

  /** Returns the number of rows changed. */
  run(sql: string, ...values: SQLInputValue[]): number {
    return this.#guard(() => Number(this.#prepare(sql).run(...values).changes));
  }

  /** Runs an INSERT; returns the row id. */
  insert(sql: string, ...values: SQLInputValue[]): number {
    return this.#guard(() => Number(this.#prepare(sql).run(...values).lastInsertRowid));
  }

  /** Inserts a row whose keys are the column names; returns the row id. */
  insertRow(table: string, row: Readonly<Record<string, SQLInputValue>>): number {
    const names = Object.keys(row);
    const sql = `INSERT INTO ${table} (${names.join(', ')}) VALUES (${names.map(() => '?').join(', ')})`;
    return this.insert(sql, ...Object.values(row));
  }

  /** Several statements without values, for migrations. */
  script(sql: string): void {
    this.#guard(() => this.#db.exec(sql));
  }

  /**
   * Runs `work` in one transaction; what it throws rolls everything back. While another process holds the write lock,
   * writes wait in order without blocking this process, and reject with STORAGE_UNAVAILABLE after 5 s.
   */
  async write<T>(durability: Durability, work: () => T): Promise<T> {
    const isBegun = this.#waiting === undefined && this.#tryToBegin(durability);
    const result = isBegun ? this.#finish(work) : this.#writeAfter(this.#waiting, durability, work);
    return result instanceof Promise ? this.#holdWrites(result) : result;
  }

  /** Runs `work` after the writes that wait now. Later ones wait until it has settled. */
  betweenWrites(work: () => Promise<void>): Promise<void> {
    return this.#holdWrites(Promise.resolve(this.#waiting).then(work));
  }

  /** As `write`, but the whole process waits for the lock. For migrations, which run before anything is served. */
  writeBlocking<T>(durability: Durability, work: () => T): T {
    this.#begin(durability);
    const result = this.#orRollback(work);
    this.#commit();
    return result;
  }

  /** Runs `listener` after the current transaction commits. A rollback discards it. */
  afterCommit(listener: () => void): void {
    if (this.#inTransaction && !this.#afterCommit.includes(listener)) {
      this.#afterCommit.push(listener);
    }
  }

  close(): void {
    this.#reader?.close();
    this.#statements.clear();
    this.#guard(() => this.#db.close());
  }

  #forReads(): Connection {
    return this.#isCommitDelayed ? (this.#reader ??= new Connection(this.#path)) : this;
  }

  async #holdWrites<T>(result: Promise<T>): Promise<T> {
    const settled = result.catch(() => undefined);
    this.#waiting = settled;
    await settled;
    if (this.#waiting === settled) this.#waiting = undefined;
    return result;
  }

  async #writeAfter<T>(
    earlier: Promise<unknown> | undefined,
    durability: Durability,
    work: () => T,
  ): Promise<T> {
    const deadlineMs = this.#clock.monotonic() + busyTimeoutMs;
    await earlier;
    while (!this.#tryToBegin(durability)) {
      if (this.#clock.monotonic() >= deadlineMs)
        throw new SpiffeError('STORAGE_UNAVAILABLE', inUse);
      await this.#clock.sleep(lockPollMs);
    }
    return this.#finish(work);
  }

  /** Reads keep SQLite's own timeout: with a write-ahead log they wait only while a crashed writer's log is recovered. */
  #tryToBegin(durability: Durability): boolean {
    this.script('PRAGMA busy_timeout = 0');
    try {
      this.#begin(durability);
      return true;
    } catch (error) {
      if (hasCode(error, 'STORAGE_UNAVAILABLE') && error.message === inUse) return false;
      throw error;
    } finally {
      this.script(`PRAGMA busy_timeout = ${busyTimeoutMs}`);
    }
  }

  #begin(durability: Durability): void {
    this.#setDurability(durability);
    this.run('BEGIN IMMEDIATE');
  }

  #finish<T>(work: () => T): T | Promise<T> {
    const result = this.#orRollback(work);
    const delay = this.#orRollback(() => this.beforeCommit?.());
    if (delay !== undefined) return this.#commitAfter(delay).then(() => result);
    this.#commit();
    return result;
  }

  #orRollback<T>(work: () => T): T {
    this.#inTransaction = true;
    try {
      return work();
    } catch (error) {
      this.#rollback();
      throw error;
    } finally {
      this.#inTransaction = false;
    }
  }

  async #commitAfter(delay: Promise<void>): Promise<void> {
    this.#isCommitDelayed = true;
    try {
      await delay;
    } catch (error) {
      this.#rollback();
      throw error;
    } finally {
      this.#isCommitDelayed = false;
    }
    this.#commit();
  }

  #commit(): void {
    this.#orRollback(() => this.run('COMMIT'));
    const listeners = this.#afterCommit;
    this.#afterCommit = [];
    for (const listener of listeners) listener();
  }

  #rollback(): void {
    this.#afterCommit = [];
    try {
      this.#db.exec('ROLLBACK');
    } catch {
      // SQLite has rolled back by itself, as it does when the disk is full.
    }
  }

  #setDurability(durability: Durability): void {
    if (this.#durability === durability) return;
    this.script(`PRAGMA synchronous = ${durability === 'full' ? 'FULL' : 'NORMAL'}`);
    this.#durability = durability;
  }

  #prepare(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (statement === undefined) {
      statement = this.#db.prepare(sql);
      this.#statements.set(sql, statement);
    }
    return statement;
  }

  #guard<T>(work: () => T): T {
    try {
      return work();
    } catch (cause) {
      const code = Number((cause as { errcode?: unknown }).errcode) & 0xff;
      const transient = transientErrors.get(code);
      if (transient === undefined) throw failed('database operation failed', cause);
      throw new SpiffeError('STORAGE_UNAVAILABLE', transient, { cause });
    }
  }
}

/** SQLite's primary result codes for transient errors. */
const transientErrors: ReadonlyMap<number, string> = new Map([
  [5, inUse],
  [6, inUse],
  [13, 'disk of the database is full'],
]);

/** Wraps an error of SQLite, which reports a lack of permission as SQLITE_READONLY or SQLITE_CANTOPEN. */
export function failed(message: string, cause: unknown): SpiffeError {
  const code = Number((cause as { errcode?: unknown }).errcode) & 0xff;
  const advice = code === 8 || code === 14 ? accessAdvice() : '';
  return new SpiffeError('STORAGE_FAILED', message + advice, { cause });
}
