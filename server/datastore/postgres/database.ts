import { Pool, type Client, type PoolClient } from 'pg';
import type { Clock } from '../../../common/clock/clock.ts';
import type { Logger } from '../../../common/log/logger.ts';
import type { Row } from '../rows.ts';
import { clientClass, connectClient, type TimeLimits } from './client.ts';
import { ConnectGate, pauseAfter } from './connect-gate.ts';
import type { ConnectionSettings } from './connection-string.ts';
import { DatabaseFailure, failureOf, unreachable } from './failures.ts';
import { HostRing } from './host-ring.ts';
import { lockStatement, type Lock } from './locks.ts';
import { recordChanges, Transaction } from './transaction.ts';

/** The pool limits, named after SPIRE's keys. A lifetime of 0 means unlimited. */
interface PoolLimits {
  readonly maxOpen: number;
  readonly maxIdle: number;
  readonly maxLifetimeMs: number;
}

interface DatabaseOptions {
  readonly settings: ConnectionSettings;
  readonly pool: PoolLimits;
  readonly limits: TimeLimits;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Owns the connection pool and runs transactions. Failures surface quickly as STORAGE_FAILED, or as
 * STORAGE_UNAVAILABLE when they are retryable. A statement or transaction is retried only when it
 * certainly had no effect.
 */
export class Database {
  readonly #options: DatabaseOptions;
  readonly #pool: Pool;
  readonly #gate: ConnectGate;
  readonly #hosts: HostRing;
  /** The session settings of new connections. */
  readonly #session: Record<string, string>;
  #timeline: string | undefined;
  isBesideSpire = false;
  /**
   * The schema's OID, which scopes the advisory locks and the notification channel. 0 before
   * migration.
   */
  schemaOid = 0;
  /** Called with the newest revision after each commit that wrote to the change log. */
  onCommit: (revision: number) => void = () => undefined;

  constructor(options: DatabaseOptions) {
    const { limits, pool } = options;
    this.#session = { ...options.settings.session };
    const settings = { ...options.settings, session: this.#session };
    this.#options = { ...options, settings };
    this.#gate = new ConnectGate(options.clock);
    this.#hosts = new HostRing(settings.hosts);
    this.#pool = new Pool({
      max: pool.maxOpen,
      maxLifetimeSeconds: Math.ceil(pool.maxLifetimeMs / 1000),
      idleTimeoutMillis: idleMs,
      connectionTimeoutMillis: settings.connectTimeoutMs ?? limits.connectMs,
      Client: clientClass(settings, limits, this.#hosts),
      verify: (client, done) => void this.#inspect(client).then(() => done(), done),
    });
    this.#pool.on('error', (error) => {
      options.log.debug('Lost an idle database connection', { error: failureOf(error) });
    });
  }

  /**
   * The WAL timeline of the newest connection. It changes when a replica was promoted or a backup
   * restored, and then the last commits may be gone.
   */
  get timeline(): string | undefined {
    return this.#timeline;
  }

  /** Makes all connections use this schema. Call it before the pool has any. */
  useSchemaBesideSpire(quotedName: string): void {
    this.#session['search_path'] = quotedName;
    this.isBesideSpire = true;
  }

  /** Returns an unconnected client outside the pool. The caller must close it. */
  createClient(): Client {
    const { settings, limits } = this.#options;
    return new (clientClass(settings, limits, this.#hosts))();
  }

  /** Like `createClient`, but connects. Throws what `unreachable` returns. */
  async connect(limits: Partial<TimeLimits> = {}): Promise<Client> {
    const { settings, limits: defaults } = this.#options;
    try {
      return await connectClient(settings, { ...defaults, ...limits }, this.#hosts);
    } catch (error) {
      throw unreachable(error);
    }
  }

  /** Runs one reading statement; a lost connection is replaced once. */
  async all(sql: string, ...values: unknown[]): Promise<Row[]> {
    return this.#withRetries(async () => {
      const lease = await this.#acquire();
      try {
        const { rows } = await lease.client.query<Row>(sql, values);
        lease.release();
        return rows;
      } catch (error) {
        throw lease.fail(error);
      }
    });
  }

  /**
   * Runs `work` in one transaction, which a throw rolls back. `work` may run several times. Its
   * changes get their revisions just before the commit; see `recordChanges`.
   */
  async write<T>(
    options: { readonly nowMs: number; readonly lock?: Lock },
    work: (transaction: Transaction) => Promise<T>,
  ): Promise<T> {
    return this.#withRetries(() => this.#transact(options, work));
  }

  /** Closes the pool after the operations in progress. */
  async close(): Promise<void> {
    await this.#pool.end();
  }

  async #withRetries<T>(work: () => Promise<T>): Promise<T> {
    for (let attempt = 0; ; attempt++) {
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof DatabaseFailure)) throw error;
        const attempts = { conflict: 8, lost: 2, stuck: 1, refused: 1 }[error.kind];
        if (attempt + 1 >= attempts) throw error;
        if (error.kind === 'conflict') await this.#options.clock.sleep(pauseAfter(attempt) / 10);
      }
    }
  }

  async #transact<T>(
    { nowMs, lock }: { readonly nowMs: number; readonly lock?: Lock },
    work: (transaction: Transaction) => Promise<T>,
  ): Promise<T> {
    const lease = await this.#acquire();
    let result: T;
    let revision: number | undefined;
    try {
      const transaction = new Transaction(lease.client, this.schemaOid);
      await transaction.run(this.#begin(lock));
      result = await work(transaction);
      revision = await recordChanges(transaction, nowMs);
    } catch (error) {
      throw await lease.rollBack(error);
    }
    await commit(lease);
    if (revision !== undefined) this.onCommit(revision);
    return result;
  }

  /** The lock comes with BEGIN, so that it costs no round trip. */
  #begin(lock: Lock | undefined): string {
    const begin = 'BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE';
    if (lock === undefined) return begin;
    return `${begin}; ${lockStatement(lock, this.schemaOid)}`;
  }

  async #acquire(): Promise<Lease> {
    if (this.#pool.idleCount === 0 && this.#gate.reason !== undefined) {
      throw unreachable(this.#gate.reason);
    }
    let client: PoolClient;
    try {
      client = await this.#hosts.tryEach(() => this.#pool.connect());
    } catch (error) {
      if (this.#pool.totalCount < this.#options.pool.maxOpen) this.#gate.failed(error);
      throw unreachable(error);
    }
    this.#gate.succeeded();
    const isSpare = () => this.#pool.idleCount >= this.#options.pool.maxIdle;
    return new Lease(client, isSpare);
  }

  /** Checks a new connection before its first use. */
  async #inspect(client: PoolClient): Promise<void> {
    // Force synchronous commits, whatever the role's default, because the datastore promises
    // durability.
    const { rows } = await client.query<{ standby: boolean }>(
      `SELECT pg_is_in_recovery() AS standby, CASE WHEN current_setting('synchronous_commit') = 'off'
         THEN set_config('synchronous_commit', 'on', false) END`,
    );
    if (rows[0]?.standby === true) throw new Error('this is a standby, not the primary');
    this.#timeline = await timelineOf(client);
  }
}

/** A client checked out of the pool. Call exactly one method to return it. */
class Lease {
  readonly client: PoolClient;
  readonly #isSpare: () => boolean;

  constructor(client: PoolClient, isSpare: () => boolean) {
    this.client = client;
    this.#isSpare = isSpare;
  }

  release(broken = false): void {
    this.client.release(broken || this.#isSpare());
  }

  /** Returns the client to the pool after a single statement failed. */
  fail(error: unknown): DatabaseFailure {
    const failure = failureOf(error);
    this.release(isBroken(failure));
    return failure;
  }

  /**
   * Rolls back and returns the error to throw. A suspect connection is closed, which also rolls
   * back.
   */
  async rollBack(error: unknown): Promise<unknown> {
    let broken = isBroken(error);
    if (!broken) {
      try {
        await this.client.query('ROLLBACK');
      } catch {
        // Report the original error, not the failed rollback.
        broken = true;
      }
    }
    this.release(broken);
    return error;
  }
}

function isBroken(error: unknown): boolean {
  return error instanceof DatabaseFailure && (error.kind === 'lost' || error.kind === 'stuck');
}

/**
 * Commits. If the connection is lost here, the outcome is unknown, so the transaction is never
 * retried: the caller gets an error, and anything that was stored appears in the change log.
 */
async function commit(lease: Lease): Promise<void> {
  try {
    await lease.client.query('COMMIT');
  } catch (error) {
    const failure = lease.fail(error);
    if (!isBroken(failure)) throw failure;
    const message = 'database connection was lost at commit; the change may or may not be stored';
    throw new DatabaseFailure('refused', 'STORAGE_UNAVAILABLE', message, error);
  }
  lease.release();
}

/** Returns undefined when the database does not expose the timeline, as on some cloud services. */
async function timelineOf(client: PoolClient): Promise<string | undefined> {
  try {
    const { rows } = await client.query<{ timeline: string }>(
      'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) AS timeline',
    );
    return rows[0]?.timeline;
  } catch (error) {
    if (failureOf(error).kind === 'refused') return undefined;
    throw error;
  }
}

/** As in SPIRE. */
const idleMs = 30_000;
