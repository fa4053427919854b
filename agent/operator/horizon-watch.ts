import type { Clock } from '../../common/clock/clock.ts';
import { repeat } from '../../common/lifecycle/repeat.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Metrics } from '../../common/telemetry/metrics.ts';
import type { OutageHorizon } from './outage-horizon.ts';

interface HorizonWatchOptions {
  readonly horizons: () => readonly OutageHorizon[];
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** How often the gauges are updated; an update walks the cached SVIDs. */
const updateIntervalMs = 30_000;
/** How often the warning is repeated during an outage. */
const repeatMs = 600_000;

/**
 * Publishes the outage horizon, and logs how long identities will last when the server becomes
 * unreachable. Gauges hold timestamps, because a duration would be wrong between updates.
 */
export class HorizonWatch {
  readonly #options: HorizonWatchOptions;
  readonly #identity;
  readonly #trust;
  readonly #exported = new Set<string>();
  #outageSinceMs: number | undefined;
  #warnedMs = 0;
  #first = true;
  #lostMs = Infinity;

  constructor(options: HorizonWatchOptions) {
    this.#options = options;
    this.#identity = options.metrics.gauge(
      'outage_identity_horizon_timestamp_seconds',
      'When the first workload loses its identity if the server is gone from now on; +Inf: none',
      ['trust_domain_id'],
    );
    this.#trust = options.metrics.gauge(
      'outage_trust_horizon_timestamp_seconds',
      'When the last X.509 authority of the trust domain expires; +Inf: there is none',
      ['trust_domain_id'],
    );
  }

  /** Updates the gauges until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    this.update();
    await repeat({ clock: this.#options.clock, everyMs: updateIntervalMs, signal }, () =>
      this.update(),
    );
  }

  /** Updates the gauges. */
  update(): readonly OutageHorizon[] {
    const horizons = this.#options.horizons();
    const [own] = horizons;
    if (own !== undefined) {
      // An expired SVID is no longer in use, but its loss lasts until the server is back.
      const isLost = this.#outageSinceMs !== undefined && this.#lostMs <= this.#options.clock.now();
      if (!isLost) this.#lostMs = own.firstLost?.notAfterMs ?? Infinity;
      this.#identity.set(this.#lostMs / 1000, { trust_domain_id: own.trustDomain });
    }
    const gone = new Set(this.#exported);
    for (const { trustDomain, trustLostAtMs } of horizons) {
      this.#trust.set((trustLostAtMs ?? Infinity) / 1000, { trust_domain_id: trustDomain });
      this.#exported.add(trustDomain);
      gone.delete(trustDomain);
    }
    // A series cannot be deleted, so it gets a time that fires no alert.
    for (const name of gone) this.#trust.set(Infinity, { trust_domain_id: name });
    return horizons;
  }

  /** Records a successful sync. */
  synced(): void {
    const { clock, log } = this.#options;
    if (this.#first) this.update();
    this.#first = false;
    if (this.#outageSinceMs === undefined) return;
    const outageMs = Math.round(clock.monotonic() - this.#outageSinceMs);
    log.info('Server is reachable again', { duration_ms: outageMs });
    this.#outageSinceMs = undefined;
    this.update();
  }

  /** Records a failed sync. */
  failed(): void {
    const now = this.#options.clock.monotonic();
    const first = this.#outageSinceMs === undefined;
    this.#outageSinceMs ??= now;
    if (!first && now - this.#warnedMs < repeatMs) return;
    this.#warnedMs = now;
    for (const horizon of this.update()) this.#warn(horizon);
  }

  #warn({ firstLost, identities, trustDomain }: OutageHorizon): void {
    if (firstLost === undefined) return;
    this.#options.log.warn(
      'Server unreachable; workload SVIDs will start to expire at expires_at',
      {
        trust_domain_id: trustDomain,
        expires_at: new Date(firstLost.notAfterMs).toISOString(),
        spiffe_id: firstLost.spiffeId,
        entry_id: firstLost.entryId,
        count: identities,
      },
    );
  }
}
