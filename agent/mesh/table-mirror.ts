// This folder connects the mesh to the agent. Sidecars keep their configuration while the server is
// unreachable.
import { Alarm } from '../../common/clock/alarm.ts';
import { Backoff } from '../../common/clock/backoff.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { staleKey, Table, type Row } from '../../mesh/destinations/table.ts';
import type { Init } from '../../common/rpc/contract.ts';
import type { TableChange, WatchTableRequest } from '../../common/rpc/services/server-mesh.ts';

interface TableMirrorOptions {
  /** Resolves when the server ends the watch. */
  readonly watch: (
    request: Init<WatchTableRequest>,
    onChange: (change: TableChange) => void,
    signal: AbortSignal,
  ) => Promise<void>;
  /** Called when a watch has delivered its first change, and when the table turns stale or current. */
  readonly onRenewed?: () => void;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Mirrors the server's mesh destination table. Applies only complete changes, and keeps the table
 * while the server is unreachable.
 */
export class TableMirror {
  readonly table = new Table();
  readonly #options: TableMirrorOptions;
  readonly #alarm: Alarm;
  #attempt = new AbortController();
  #isFailing = false;
  #hasWarned = false;
  /** When the table stopped being current; undefined while it is. */
  #outdatedSinceMs: number | undefined = -Infinity;

  constructor(options: TableMirrorOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock);
  }

  /**
   * How long the table may have been out of date, because no watch is open or the server cannot watch the cluster. It is 0
   * while the table is current, and Infinity if it never was.
   */
  get ageMs(): number {
    if (this.#outdatedSinceMs === undefined) return 0;
    return Math.max(1, this.#options.clock.monotonic() - this.#outdatedSinceMs);
  }

  /** True if the server has said that it cannot watch the cluster. */
  get isStale(): boolean {
    return this.table.get(staleKey) !== undefined;
  }

  /** Starts the watch, or moves it to the agent's new connection. */
  connected(): void {
    this.#attempt.abort();
    this.#alarm.ring();
  }

  /** Retries a failed watch without waiting for the backoff. */
  retryNow(): void {
    if (this.#isFailing) this.#alarm.ring();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { watch, clock, log } = this.#options;
    let firstFailureMs: number | undefined;
    const backoff = new Backoff({ initialMs: 100, maxMs: 3_000 });
    signal.addEventListener('abort', () => this.#attempt.abort(), { once: true });
    for (let pauseMs = longPauseMs; ;) {
      await this.#alarm.wait(pauseMs, signal);
      const attempt = (this.#attempt = new AbortController());
      try {
        await watch(watchRequestOf(this.table), this.#receiver(backoff), attempt.signal);
        pauseMs = backoff.next();
      } catch (error) {
        if (attempt.signal.aborted) continue;
        pauseMs = hasCode(error, 'UNIMPLEMENTED', 'FAILED_PRECONDITION')
          ? longPauseMs
          : backoff.next();
        firstFailureMs ??= clock.monotonic();
        // The server refuses an agent without workloads, which is normal while a machine starts.
        const awaitsFirstWorkload =
          hasCode(error, 'FAILED_PRECONDITION') &&
          this.table.version === '' &&
          clock.monotonic() - firstFailureMs < longPauseMs;
        if (!awaitsFirstWorkload && !this.#hasWarned) {
          log.warn(
            'Failed to watch the mesh destination table; sidecars keep their configuration',
            { error },
          );
          this.#hasWarned = true;
        }
        this.#isFailing = true;
      } finally {
        this.#outdatedSinceMs ??= this.#options.clock.monotonic();
      }
    }
  }

  #receiver(backoff: Backoff): (change: TableChange) => void {
    const { table } = this;
    const receive = createReceiver(table);
    let wasStale: boolean | undefined;
    return (change) => {
      const shouldLog = this.#isFailing || table.version === '';
      if (!receive(change)) return;
      backoff.reset();
      this.#isFailing = false;
      this.#hasWarned = false;
      if (this.isStale) this.#outdatedSinceMs ??= this.#options.clock.monotonic();
      else this.#outdatedSinceMs = undefined;
      if (wasStale !== this.isStale) this.#options.onRenewed?.();
      wasStale = this.isStale;
      if (shouldLog) this.#options.log.info('The mesh table is complete', { count: table.size });
    };
  }
}

/** Returns a function that applies the messages of one watch to the table. It returns false while a change is incomplete. */
export function createReceiver(table: Table): (change: TableChange) => boolean {
  const rows = new Map<string, Row>();
  return (change) => {
    if (change.replaces_all) for (const key of table.keys()) rows.set(key, { key });
    for (const bucket of change.replaces_buckets)
      for (const key of table.buckets.keysOf(bucket)) rows.set(key, { key });
    for (const row of change.rows) rows.set(row.key, row);
    if (change.version === '') return false;
    table.change(rows.values());
    rows.clear();
    return true;
  };
}

/** Describes the agent's table to a server. */
export function watchRequestOf({ version, buckets }: Table): Init<WatchTableRequest> {
  const digests = version !== '' && { bucket_digests: Buffer.from(buckets.digests) };
  return { version, knows_shared_rows: true, ...digests };
}

const longPauseMs = 60_000;
