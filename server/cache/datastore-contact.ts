import type { Clock } from '../../common/clock/clock.ts';
import { messageOf, messageWithCauses } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Gauge, Metrics } from '../../common/telemetry/metrics.ts';
import type { LeaseStore } from '../datastore/lease-store.ts';
import { isStorageError } from '../datastore/storage-error.ts';

interface ContactOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

interface Outage {
  readonly sinceMs: number;
  readonly error: unknown;
}

/**
 * Tracks whether the datastore can be read, from the change follower's polls, and whether it can be written, from a
 * probe and from the writes for agents. The start and the end of an outage are each logged once. Both gauges are 0
 * until the first answer.
 */
export class DatastoreContact {
  readonly #options: ContactOptions;
  readonly #available: Gauge;
  readonly #writable: Gauge;
  #lastAnswerMs: number;
  #lastFailureMs: number;
  #outage: Outage | undefined;
  #writeOutage: Outage | undefined;
  #isProbeFailing = false;

  constructor(options: ContactOptions) {
    this.#options = options;
    this.#available = options.metrics.gauge(
      'datastore_available',
      'Whether the datastore answers: 1, or 0 while agents are served from memory',
    );
    this.#writable = options.metrics.gauge(
      'datastore_writable',
      'Whether the datastore accepts writes: 1, or 0 while it is unreachable, full or read-only',
    );
    this.#available.set(0);
    this.#writable.set(0);
    this.#lastAnswerMs = options.clock.now();
    this.#lastFailureMs = options.clock.monotonic();
  }

  /** When the datastore last responded. */
  get lastAnswerMs(): number {
    return this.#lastAnswerMs;
  }

  /** Why the datastore cannot be read, or undefined when it can. */
  get failure(): string | undefined {
    return this.#outage && messageOf(this.#outage.error);
  }

  /** Why the datastore cannot be written, with all causes. One that cannot be read cannot be written either. */
  get writeFailure(): string | undefined {
    const outage = this.#outage ?? this.#writeOutage;
    return outage && messageWithCauses(outage.error);
  }

  /** The time since the last failure, or since the server's start. */
  get healthyForMs(): number {
    return this.#options.clock.monotonic() - this.#lastFailureMs;
  }

  answered(): void {
    this.#lastAnswerMs = this.#options.clock.now();
    this.#logEnd(this.#outage, 'Datastore reachable again');
    this.#outage = undefined;
    this.#updateGauges();
  }

  failed(error: unknown): void {
    const message = 'Datastore unreachable; serving agents from the cache and rejecting writes';
    this.#outage = this.#continued(this.#outage, message, error);
    this.#writeOutage = undefined;
    this.#updateGauges();
  }

  /** Notes whether a write succeeds, and passes its result on. */
  async watchWrite<T>(write: Promise<T>): Promise<T> {
    try {
      const result = await write;
      this.#written();
      return result;
    } catch (error) {
      if (isStorageError(error)) this.#writeFailed(error);
      throw error;
    }
  }

  /** Rewrites one row that all servers share, so that an idle server notices failing writes too. Never rejects. */
  async probe(leases: LeaseStore): Promise<void> {
    const read = () => leases.find(probeClaim.name);
    try {
      await leases.take(probeClaim, (await read())?.beat ?? 0);
      // A nearly full datastore may accept the probe and nothing else.
      if (this.#isProbeFailing || this.healthyForMs >= failedWriteMs) this.#written();
      this.#isProbeFailing = false;
    } catch (error) {
      const [reading] = await Promise.allSettled([read()]);
      // The change follower reports a datastore that cannot even be read.
      if (reading.status === 'rejected') return;
      this.#isProbeFailing = true;
      this.#writeFailed(error);
    }
  }

  #written(): void {
    this.#logEnd(this.#writeOutage, 'Datastore writable again');
    this.#writeOutage = undefined;
    this.#updateGauges();
  }

  #writeFailed(error: unknown): void {
    if (this.#outage !== undefined) return;
    const message = 'Datastore not writable; serving known agents and rejecting changes';
    this.#writeOutage = this.#continued(this.#writeOutage, message, error);
    this.#updateGauges();
  }

  #continued(outage: Outage | undefined, startMessage: string, error: unknown): Outage {
    const { clock, log } = this.#options;
    if (outage === undefined) log.error(startMessage, { error });
    this.#lastFailureMs = clock.monotonic();
    return { sinceMs: outage?.sinceMs ?? this.#lastFailureMs, error };
  }

  #logEnd(outage: Outage | undefined, message: string): void {
    const { clock, log } = this.#options;
    if (outage === undefined) return;
    log.info(message, { duration_ms: Math.round(clock.monotonic() - outage.sinceMs) });
  }

  #updateGauges(): void {
    this.#available.set(Number(this.#outage === undefined));
    this.#writable.set(Number((this.#outage ?? this.#writeOutage) === undefined));
  }
}

const probeClaim = { name: 'write-probe', holder: '' };
/** How long a failed write counts although the probe succeeds, unless another write succeeds first. */
const failedWriteMs = 120_000;
