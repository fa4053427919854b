// This folder obtains and rotates the agent's own X509-SVID, and tracks whether the server still
// accepts the agent. The old SVID stays in use until a new one works, and no failure exits the
// process.
import { formatDuration } from '../../common/config/duration.ts';
import { Alarm } from '../../common/clock/alarm.ts';
import { Backoff, type RandomUnit } from '../../common/clock/backoff.ts';
import { hasCodeWithin } from '../../common/errors/spiffe-error.ts';
import type { Channel } from '../../common/rpc/contract.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import { isSameState, stateOf, type AgentState } from './agent-state.ts';
import { isExpired, logFieldsOf, requireCurrent, type AgentSvid } from './agent-svid.ts';
import { isRefusal, isUnknownAuthority, withRemedy } from './denial.ts';
import {
  credentialOf,
  denialOf,
  nextIdentity,
  type Credential,
  type IdentityEvent,
  type IdentityState,
} from './identity-state.ts';
import { UnknownAuthorityWatch, type RebootstrapPolicy } from './rebootstrap.ts';
import { RotationSchedule, type RotationScheduleOptions } from './rotation-schedule.ts';
import { StoredIdentity, type StoredIdentityOptions } from './stored-identity.ts';
import { SvidRequester, type SvidRequesterOptions } from './svid-requester.ts';

export interface KeeperOptions
  extends StoredIdentityOptions, RotationScheduleOptions, SvidRequesterOptions {
  /**
   * Connects to the server as the agent. Each handshake verifies the server against the current
   * `bundle()`.
   */
  readonly dial: (svid: AgentSvid, bundle: () => Bundle) => Channel;
  readonly client: SvidRequesterOptions['client'] & { use(channel: Channel | undefined): void };
  /** The name of the configured node attestor. */
  readonly attestorType: string;
  readonly rebootstrap: RebootstrapPolicy;
  /** Holds the agent's only copy of its own bundle. The disk, an attestation and each sync write it. */
  readonly trust: { readonly bundle: Bundle | undefined; setBundle(bundle: Bundle): void };
  /** Called when the agent becomes or stays active with a new SVID. */
  readonly onActive: () => void;
  readonly onState: (state: AgentState) => void;
  readonly random?: RandomUnit;
}

/** By default, an agent ID begins with the name of the attestor. A template may put anything else there. */
const attestorInId =
  /\/spire\/agent\/(aws_iid|azure_imds|azure_msi|gcp_iit|http_challenge|join_token|k8s_psat|sshpop|tpm_devid|x509pop)\//;
const retryPolicy = { initialMs: 1_000, maxMs: 60_000 };
/**
 * The backoff after a refusal. It is longer, because an early retry only fills the server's log.
 */
const refusedPolicy = { initialMs: 30_000, maxMs: 300_000 };
const minRotationIntervalMs = 1_000;
/** A new cluster's bundle can appear at any time, and checking for it does not load the server. */
const bundleRetryMs = 5_000;
/** How long a new installation may take to start its server, and to bring its bundle to a node. */
const installationMs = 120_000;
/** How often to check whether a clock correction has made an expired SVID valid again. */
const lapsedCheckMs = 5_000;

/**
 * Maintains the agent's own SVID: attests, renews before expiry, and attests again when the server
 * requires it. It retries forever and never exits the process. The old SVID stays in use until a
 * new one works.
 */
export class AgentSvidKeeper {
  readonly #options: KeeperOptions;
  readonly #alarm: Alarm;
  readonly #retry: Backoff;
  readonly #refused: Backoff;
  readonly #authorityWatch: UnknownAuthorityWatch;
  readonly #stored: StoredIdentity;
  readonly #schedule: RotationSchedule;
  readonly #requester: SvidRequester;
  readonly #startedMs: number;
  #identity: IdentityState = { kind: 'none' };

  constructor(options: KeeperOptions) {
    this.#stored = new StoredIdentity(options);
    this.#schedule = new RotationSchedule(options);
    this.#requester = new SvidRequester(
      options,
      this.#stored,
      this.#schedule,
      () => this.#credential,
    );
    this.#options = options;
    this.#startedMs = options.clock.monotonic();
    this.#alarm = new Alarm(options.clock);
    this.#retry = new Backoff(retryPolicy, options.random);
    this.#refused = new Backoff(refusedPolicy, options.random);
    this.#authorityWatch = new UnknownAuthorityWatch(options.rebootstrap);
  }

  get state(): AgentState {
    return stateOf(this.#identity);
  }

  /** Records a failed call, and re-attests if the server rejected the agent's SVID. */
  serverFailed(error: unknown): void {
    const { clock, log } = this.#options;
    if (isUnknownAuthority(error)) {
      this.#authorityWatch.recordFailure(clock.now(), this.#svid?.reattestable ?? true);
    }
    const wasAccepted = !this.#isDenied();
    this.#apply({ kind: 'call_failed', error });
    if (!wasAccepted || !this.#isDenied()) return;
    log.warn('The server no longer accepts the X509-SVID of the agent', { error });
    this.#alarm.ring();
  }

  /** Stores a new bundle for the next start, and renews the SVID if its authority is tainted. */
  bundleChanged(bundle: Bundle): void {
    this.#stored.saveBundle(bundle);
    this.#alarm.ring();
  }

  /** Records that the server accepted the agent. */
  serverAnswered(): void {
    this.#authorityWatch.reset();
    this.#apply({ kind: 'call_succeeded' });
  }

  /** Runs until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    this.#restore();
    for (;;) {
      await this.#sleep(await this.#step(signal), signal);
    }
  }

  /** Sleeps for `ms`, but wakes early if a clock correction makes an expired SVID valid again. */
  async #sleep(ms: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const endMs = clock.monotonic() + ms;
    for (let leftMs = ms; ; leftMs = endMs - clock.monotonic()) {
      const hasLapsed = this.#svid !== undefined && !this.#hasValidSvid();
      const sliceMs = hasLapsed ? Math.min(leftMs, lapsedCheckMs) : leftMs;
      if (await this.#alarm.wait(Math.max(sliceMs, 0), signal)) return;
      if (sliceMs >= leftMs || this.#hasValidSvid()) return;
    }
  }

  /** Attests or rotates if due, and returns how long to sleep. */
  async #step(signal: AbortSignal): Promise<number> {
    this.#stored.flush();
    this.#resume();
    try {
      if (this.#needsAttestation()) await this.#attest(signal);
      else if (this.#schedule.isDue(this.#credential, this.#bundle)) await this.#rotate(signal);
      this.#retry.reset();
      this.#refused.reset();
      // If the clock is ahead, every new SVID is due immediately, so enforce a minimum interval.
      return this.#schedule.msUntilCheck(this.#credential) || minRotationIntervalMs;
    } catch (error) {
      signal.throwIfAborted();
      return this.#failed(error);
    }
  }

  /** Reactivates an SVID that is valid again after a clock correction. */
  #resume(): void {
    const [identity, bundle] = [this.#identity, this.#bundle];
    if (identity.kind !== 'lapsed' || bundle === undefined) return;
    if (!this.#hasValidSvid() || this.#isDenied()) return;
    const { svid } = identity.credential;
    this.#options.log.warn('The X509-SVID of the agent is valid again by the wall clock', {
      spiffe_id: svid.id,
    });
    this.#activate(svid, bundle);
  }

  #needsAttestation(): boolean {
    const now = this.#options.clock.now();
    return !this.#hasValidSvid() || this.#isDenied() || this.#authorityWatch.isDue(now);
  }

  get #bundle(): Bundle | undefined {
    return this.#options.trust.bundle;
  }

  get #credential(): Credential | undefined {
    return credentialOf(this.#identity);
  }

  get #svid(): AgentSvid | undefined {
    return this.#credential?.svid;
  }

  #isDenied(): boolean {
    return denialOf(this.#identity) !== undefined;
  }

  #hasValidSvid(): boolean {
    return this.#svid !== undefined && !isExpired(this.#svid, this.#options.clock.now());
  }

  #failed(failure: unknown): number {
    const { log } = this.#options;
    const error = this.#withRemedy(failure);
    if (isUnknownAuthority(error)) this.serverFailed(error);
    this.#apply({ kind: 'attempt_failed', error, isExpired: !this.#hasValidSvid() });
    const refused = isRefusal(error) && this.#needsAttestation();
    const backoffMs = refused ? this.#refused.next() : this.#retry.next();
    const retryMs = this.#requester.lacksBundle ? Math.min(backoffMs, bundleRetryMs) : backoffMs;
    const message = this.#needsAttestation()
      ? 'Failed to attest'
      : 'Failed to rotate the X509-SVID of the agent';
    const fields = { error, retry_interval: formatDuration(Math.round(retryMs)) };
    if (this.#mayAwaitInstallation(error)) log.info(message, fields);
    else log.error(message, { event: 'agent_svid_failed', ...fields });
    return retryMs;
  }

  /** Returns true for a failure that is usual while a new agent starts together with its server. */
  #mayAwaitInstallation(error: unknown): boolean {
    const hasAttestedBefore = this.#bundle !== undefined;
    const waitedMs = this.#options.clock.monotonic() - this.#startedMs;
    if (hasAttestedBefore || waitedMs >= installationMs || isUnknownAuthority(error)) return false;
    return this.#requester.lacksBundle || hasCodeWithin(error, 'UNAVAILABLE');
  }

  /** Adds instructions for the operator if the agent cannot replace its expired SVID. */
  #withRemedy(error: unknown): unknown {
    const now = this.#options.clock.now();
    const hasExpired = this.#svid !== undefined && isExpired(this.#svid, now);
    const canReattest = this.#svid?.reattestable ?? this.#options.storage.data.reattestable;
    return hasExpired ? withRemedy(error, !canReattest) : error;
  }

  /** Restores the identity from an earlier run if it is still usable. */
  #restore(): void {
    const { attestorType, clock, log, rebootstrap } = this.#options;
    const restored = this.#stored.restore();
    if (restored.kind !== 'nothing') this.#options.trust.setBundle(restored.bundle);
    if (restored.kind !== 'identity') return;
    const { bundle, svid } = restored;
    if (rebootstrap.mode === 'always' && !svid.reattestable) {
      log.warn('rebootstrap_mode "always" has no effect: this agent cannot attest again');
    }
    if (isExpired(svid, clock.now())) {
      log.warn('The stored X509-SVID has expired; attesting again', { spiffe_id: svid.id });
      this.#apply({
        kind: 'restored_expired',
        credential: this.#schedule.newCredential(svid, bundle),
      });
      return;
    }
    try {
      this.#activate(svid, bundle);
      log.info('Using the stored X509-SVID of the agent', logFieldsOf(svid));
      if ((attestorInId.exec(svid.id)?.[1] ?? attestorType) !== attestorType) {
        log.warn('The stored X509-SVID of the agent is from another node attestor', {
          attestor: attestorType,
          hint: 'to attest with the configured one, stop the agent and delete agent-data.json',
        });
      }
    } catch (error) {
      log.warn('The stored X509-SVID is not usable; attesting again', { error });
    }
  }

  async #attest(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const cached = this.#authorityWatch.isDue(clock.now()) ? undefined : this.#bundle;
    const { svid, bundle } = await this.#requester.attest(cached, signal);
    log.info('Node attestation was successful', logFieldsOf(svid));
    this.#authorityWatch.reset();
    this.#stored.save(svid, bundle);
    this.#activate(svid, bundle);
  }

  async #rotate(signal: AbortSignal): Promise<void> {
    const { log } = this.#options;
    const { svid, bundle } = { svid: this.#svid, bundle: this.#bundle };
    if (svid === undefined || bundle === undefined || svid.reattestable) {
      await this.#attest(signal);
    } else {
      const renewed = await this.#requester.renew(signal);
      this.#acceptRenewed(renewed, this.#bundle ?? bundle);
    }
    if (this.#svid !== undefined) {
      log.info('Rotated the X509-SVID of the agent', logFieldsOf(this.#svid));
    }
  }

  /**
   * Activates a renewed SVID. The server drops the old SVID when the new one is first used, and
   * this agent cannot re-attest. So while the old SVID has time left, the new one must be valid and
   * stored first.
   */
  #acceptRenewed(svid: AgentSvid, bundle: Bundle): void {
    const current = this.#credential;
    if (this.#schedule.isNearExpiry(current) || this.#schedule.isTainted(current, this.#bundle))
      this.#stored.save(svid, bundle);
    else {
      requireCurrent(svid, this.#options.clock.now());
      this.#stored.saveOrThrow(svid, bundle);
    }
    this.#activate(svid, bundle);
  }

  /** Switches to a connection with the new SVID. Pending calls finish on the old one. */
  #activate(svid: AgentSvid, bundle: Bundle): void {
    const { client, dial, onActive, trust } = this.#options;
    const credential = this.#schedule.newCredential(svid, bundle);
    trust.setBundle(bundle);
    client.use(dial(svid, () => this.#bundle ?? bundle));
    this.#apply({ kind: 'obtained', credential });
    onActive();
  }

  /** Applies an event. No other code changes the identity state. */
  #apply(event: IdentityEvent): void {
    const { log, onState } = this.#options;
    const before = this.state;
    this.#identity = nextIdentity(this.#identity, event);
    const { state } = this;
    if (isSameState(state, before)) return;
    if (state.kind === 'withdrawn') {
      log.error('The server refuses this agent; no identity is served', { error: state.error });
    }
    onState(state);
  }
}
