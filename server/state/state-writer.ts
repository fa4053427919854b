import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Gauge, Metrics } from '../../common/telemetry/metrics.ts';
import { readRevision } from '../datastore/sqlite/changes.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import { trackWrites, type WriteKind } from '../datastore/sqlite/snapshot.ts';
import { ReplacedError } from './claimed-secret.ts';
import { usedRatio, warningRatio, whenFull, type SaveKind } from './state-format.ts';
import type { StateSecrets } from './state-secrets.ts';

interface StateWriterOptions {
  readonly secrets: StateSecrets;
  readonly connection: Connection;
  readonly trustDomain: TrustDomain;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Called if the server was replaced, or if its state is too large to begin with. */
  readonly onFatal: (error: Error) => void;
}

/**
 * Decides when a running server writes its Secrets:
 *
 * - Before a transaction with essential rows commits. If the write fails, so does the transaction.
 * - At a refresh, every `refreshMs`: if a Secret no longer holds this server's state, a write has
 *   failed, or the keys of an earlier key manager can go.
 * - For derived rows, at most every `derivedMs`, and for observed traffic every `trafficMs`. Both
 *   are also written at shutdown, and derived rows go with every other write if they fit.
 */
export class StateWriter {
  readonly #options: StateWriterOptions;
  readonly #writable: Gauge;
  readonly #used: Gauge;
  #failure: string | undefined;
  #saved: { readonly revision: number; readonly atMs: number };
  #isServing = false;
  #trafficAtMs = -Infinity;

  constructor(options: StateWriterOptions) {
    const { connection, metrics, trustDomain } = options;
    this.#options = options;
    // A server that fails to start leaves the state as it found it.
    this.#saved = { revision: readRevision(connection), atMs: -Infinity };
    this.#writable = metrics.gauge(
      'state_secret_writable',
      'Whether the server can write its state Secret',
    );
    this.#used = metrics.gauge(
      'state_secret_used_ratio',
      'How full the state Secret is; at 1, new entries, agents and tokens are refused',
    );
    const takeWriteKind = trackWrites(connection, trustDomain);
    connection.beforeCommit = () => {
      const kind = takeWriteKind();
      return kind === undefined ? undefined : this.#saveBeforeCommit(kind);
    };
  }

  /** Why essential writes are refused. */
  get failure(): string | undefined {
    return this.#failure;
  }

  get usedRatio(): number {
    return usedRatio(this.#options.secrets.stateBytes);
  }

  /** From now on, the keys of an earlier key manager are removed once nobody trusts them. */
  noteServing(): void {
    this.#isServing = true;
  }

  /** Calls `refresh` regularly, and a last time when the signal aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    for (let isLast = false; !isLast;) {
      await this.#options.clock.sleep(refreshMs, signal).catch(() => undefined);
      isLast = signal.aborted;
      await this.refresh(isLast);
    }
  }

  /** Checks the claim, and writes what is due. This also undoes a write that reached the Secret although it seemed to fail. */
  async refresh(isLast = false): Promise<void> {
    const { clock, connection, log, secrets } = this.#options;
    try {
      await connection.betweenWrites(() => this.#refreshState(isLast));
    } catch (error) {
      this.#noteFailure(error);
      return;
    }
    if (!isLast && clock.monotonic() - this.#trafficAtMs < trafficMs) return;
    this.#trafficAtMs = clock.monotonic();
    await secrets.saveTraffic(connection, isLast).catch((error: unknown) => {
      log.warn('Failed to store the observed traffic', { error });
    });
    // Without this note, a successor only waits a little longer.
    if (isLast) await secrets.noteStopped().catch(() => undefined);
  }

  #saveBeforeCommit(kind: WriteKind): Promise<void> {
    // Only `refresh` waits for a failing API server, so that writes do not queue up.
    if (this.#failure !== undefined) throw new SpiffeError('STORAGE_UNAVAILABLE', this.#failure);
    return this.#save(kind).catch((error: unknown) => {
      // A full Secret refuses only this write, and may still take a more important one.
      if (!hasCode(error, 'RESOURCE_EXHAUSTED')) this.#noteFailure(error);
      throw error;
    });
  }

  async #refreshState(isLast: boolean): Promise<void> {
    const { clock, connection, log, onFatal, secrets } = this.#options;
    const { isIntact, successor } = await secrets.inspect();
    const revision = readRevision(connection);
    const mayHoldFailedWrite = this.#failure !== undefined;
    const hasDroppedKeys = this.#isServing && secrets.dropUntrustedKeys(connection);
    const areDerivedRowsDue =
      revision !== this.#saved.revision &&
      (isLast || clock.monotonic() - this.#saved.atMs >= derivedMs);
    const isDue = !isIntact || mayHoldFailedWrite || hasDroppedKeys || areDerivedRowsDue;
    // An empty server leaves the Secret empty, so that it never replaces the data of a volume.
    const hasState = revision > 0;
    // The first write brings a volume's state, which must leave space for blocks, bans and keys.
    const isFirstWrite = secrets.stateBytes === 0;
    if (isDue && hasState) await this.#save(isFirstWrite ? 'growth' : 'refresh');
    if (mayHoldFailedWrite) log.info('The state Secret can be written again');
    this.#failure = undefined;
    this.#writable.set(1);
    this.#used.set(this.usedRatio);
    if (successor !== undefined && !isLast)
      onFatal(new ReplacedError(`${successor} has asked for the state`));
  }

  async #save(kind: SaveKind): Promise<void> {
    const { clock, connection, log, secrets } = this.#options;
    const [revision, before] = [readRevision(connection), this.usedRatio];
    await secrets.save(connection, kind);
    this.#saved = { revision, atMs: clock.monotonic() };
    this.#used.set(this.usedRatio);
    if (before < warningRatio && this.usedRatio >= warningRatio)
      log.warn('The state Secret is nearly full', { reason: whenFull });
  }

  #noteFailure(error: unknown): void {
    const { log, onFatal, secrets } = this.#options;
    const isTooLarge = secrets.stateBytes === 0 && hasCode(error, 'RESOURCE_EXHAUSTED');
    if (error instanceof ReplacedError || (isTooLarge && error instanceof Error)) onFatal(error);
    else if (this.#failure === undefined)
      log.error('Failed to write the state Secret; changes are refused until it works', { error });
    this.#failure = messageOf(error);
    this.#writable.set(0);
  }
}

const refreshMs = 10_000;
const derivedMs = 60_000;
const trafficMs = 120_000;
