import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { chooseCopy } from './choose-copy.ts';
import { ClaimedSecret, ForbiddenError } from './claimed-secret.ts';
import type { SecretApi, SecretData } from './claimed-secret.ts';
import { keepDivergedCopy, whenDiverged } from './diverged-copies.ts';
import type { StateConfig } from './state-config.ts';
import { findCopy, includes, isNewer, type StateCopy } from './state-copy.ts';

/** The values of both Secrets. */
export interface PairData {
  /** Undefined if the server may not use that Secret. */
  readonly primary: SecretData | undefined;
  readonly mirror: SecretData;
}

/**
 * The two Secrets that hold the state. No manifest declares the primary, so no way of applying one
 * can change it. The mirror is the only Secret that 0.5 knows: it lets that release continue after
 * a rollback, and ends the writes of its servers. Methods throw STORAGE_UNAVAILABLE.
 */
export class SecretPair {
  readonly primary: ClaimedSecret;
  readonly mirror: ClaimedSecret;
  /** Why the server uses only the mirror, as it does with a role that was written for 0.5. */
  primaryRefusal: string | undefined;
  readonly #api: SecretApi;
  readonly #config: StateConfig;
  readonly #clock: Clock;
  readonly #log: Logger;

  constructor(api: SecretApi, config: StateConfig, holder: string, clock: Clock, log: Logger) {
    const { namespace, name } = config;
    this.primary = new ClaimedSecret(api, namespace, `${name}-primary`, holder);
    this.mirror = new ClaimedSecret(api, namespace, name, holder);
    this.#api = api;
    this.#config = config;
    this.#clock = clock;
    this.#log = log;
  }

  async read(): Promise<PairData> {
    const mirror = await this.mirror.read();
    return { mirror, primary: await this.#unlessForbidden(this.primary.read()) };
  }

  /** Ends the writes of every other server, and any handover. Returns what the Secrets held. */
  async claim(): Promise<PairData> {
    const mirror = await this.mirror.claim();
    const claim = this.primary.claim({ successor: undefined });
    return { mirror, primary: await this.#unlessForbidden(claim) };
  }

  /**
   * Writes values into both Secrets, and returns all of them. `own` is the state that this server
   * holds. Throws ReplacedError.
   */
  async write(data: SecretData, own: StateCopy | undefined): Promise<PairData> {
    const writePrimary = (values: SecretData) =>
      this.#unlessForbidden(
        this.primary.write(values, (found, isHolder) =>
          this.#resolveConflict(this.primary, found, isHolder, own),
        ),
      );
    const mirror = await this.mirror.write(data, async (found, isHolder) => {
      // A replaced server must not write into a mirror that was emptied or put back.
      if (!isHolder) await writePrimary({});
      await this.#resolveConflict(this.mirror, found, isHolder, own);
    });
    return { mirror, primary: await writePrimary(data) };
  }

  /** Stores a copy that the server does not continue with, and logs where. */
  async keepDiverged(copy: StateCopy): Promise<void> {
    try {
      const kept = await keepDivergedCopy(this.#api, this.#config, copy);
      this.#log.error('Two copies of the state have diverged; the server continues with one', {
        reason: `the other was in ${copy.label}, and is now in ${kept}: ${whenDiverged}`,
      });
    } catch (error) {
      if (!(error instanceof ForbiddenError)) throw error;
      // A quota also answers 403. That must not pass for a role without the primary.
      if (this.primaryRefusal === undefined)
        throw new SpiffeError('STORAGE_UNAVAILABLE', error.message);
      const reason = error.message;
      this.#log.error('Failed to keep a diverged copy of the state', { name: copy.label, reason });
    }
  }

  /** Logs that a Secret has gone back, as it does after a restore of etcd. */
  warnIfOlder(found: StateCopy, own: StateCopy): void {
    if (!isNewer(own, found)) return;
    const message = 'A Secret holds an older state than the server, which writes its own';
    this.#log.warn(message, { name: found.label });
  }

  /** Returns if this server may write over what it has found, and otherwise throws ReplacedError. */
  async #resolveConflict(
    secret: ClaimedSecret,
    data: SecretData,
    isHolder: boolean,
    own: StateCopy | undefined,
  ): Promise<void> {
    const found = findCopy(secret.label, data);
    if (found !== undefined && own !== undefined) this.warnIfOlder(found, own);
    if (isHolder) return;
    if (own === undefined) {
      // Of two servers without a state, the one that claimed last creates it.
      if (found !== undefined || data['holder'] !== undefined) throw secret.replacedBy(data);
      return;
    }
    if (found === undefined) return;
    // A successor has everything that this server has written.
    if (includes(found, own)) throw secret.replacedBy(data);
    // Another installation takes over only through the primary. A new root that 0.5 has made in an
    // emptied mirror does not.
    const isPrimary = secret === this.primary || this.primaryRefusal !== undefined;
    const copies = isPrimary ? [found, own] : [own, found];
    const { chosen, diverged } = chooseCopy(copies, this.#clock.now());
    for (const copy of diverged) await this.keepDiverged(copy);
    if (chosen === found) throw secret.replacedBy(data);
  }

  async #unlessForbidden(call: Promise<SecretData>): Promise<SecretData | undefined> {
    try {
      const data = await call;
      this.primaryRefusal = undefined;
      return data;
    } catch (error) {
      if (!(error instanceof ForbiddenError)) throw error;
      this.primaryRefusal = error.message;
      return undefined;
    }
  }
}
