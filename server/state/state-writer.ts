import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Gauge, Metrics } from '../../common/telemetry/metrics.ts';
import { readRevision } from '../datastore/sqlite/changes.ts';
import type { Connection } from '../datastore/sqlite/connection.ts';
import { trackWrites, type WriteKind } from '../datastore/sqlite/snapshot.ts';
import { ReplacedError } from './claimed-secret.ts';
import { usedRatio, warningRatio, whenFull } from './state-format.ts';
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

/** Decides when a running server writes its Secrets: essential rows before each commit, and the rest now and then. */
export class StateWriter {
  readonly #options: StateWriterOptions;
  readonly #writable: Gauge;
  readonly #used: Gauge;
  #failure: string | undefined;
  #saved = { revision: 0, atMs: -Infinity };
  #trafficAtMs = -Infinity;

  constructor(options: StateWriterOptions) {
    const { connection, metrics, trustDomain } = options;
    this.#options = options;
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
      if (kind === undefined) return undefined;
      // Only `refresh` waits for a failing API server, so that writes do not queue up.
      if (this.#failure !== undefined) throw new SpiffeError('STORAGE_UNAVAILABLE', this.#failure);
      return this.#save(kind).catch((error: unknown) => {
        if (!hasCode(error, 'RESOURCE_EXHAUSTED')) this.#noteFailure(error);
        throw error;
      });
    };
  }

  /** Why essential writes are refused. */
  get failure(): string | undefined {
    return this.#failure;
  }

  get usedRatio(): number {
    return usedRatio(this.#options.secrets.stateBytes);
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
    const isDue = (sinceMs: number, ms: number) => isLast || clock.monotonic() - sinceMs >= ms;
    try {
      await connection.betweenWrites(async () => {
        const isIntact = (await secrets.isIntact()) && this.#failure === undefined;
        const revision = readRevision(connection);
        const isBehind = revision !== this.#saved.revision && isDue(this.#saved.atMs, derivedMs);
        // An empty server leaves the Secret empty, so that it never replaces the data of a volume.
        if (revision > 0 && (!isIntact || isBehind))
          await this.#save(secrets.stateBytes === 0 ? 'growth' : 'removal');
        if (this.#failure !== undefined) log.info('The state Secret can be written again');
        this.#failure = undefined;
        this.#writable.set(1);
      });
    } catch (error) {
      this.#noteFailure(error);
      return;
    }
    if (!isDue(this.#trafficAtMs, trafficMs)) return;
    this.#trafficAtMs = clock.monotonic();
    await secrets.saveTraffic(connection, isLast).catch((error: unknown) => {
      log.warn('Failed to store the observed traffic', { error });
    });
  }

  async #save(kind: WriteKind): Promise<void> {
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
