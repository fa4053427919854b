// server/ca owns the server's X.509 and JWT authorities and signs with them. An authority is
// published in the bundle before it signs for agents and workloads, and is recorded in the journal
// so that a restart finds it. Nothing outlives the authority that signed it. Changes to the
// authorities run one at a time.

import { Alarm } from '../../common/clock/alarm.ts';
import { Backoff } from '../../common/clock/backoff.ts';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { KeyManager } from '../../common/keymanager/key-manager.ts';
import { runLoop } from '../../common/lifecycle/lifecycle.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Bundle, JwtAuthority } from '../../common/spiffe/bundle.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { subjectKeyIdOf } from '../../common/x509/key-identifier.ts';
import type { KeyType } from '../../common/x509/keys.ts';
import type { DistinguishedName } from '../../common/x509/name.ts';
import type { JwtKeyAuthority, X509CaAuthority } from './authority.ts';
import { createBundlePruning } from './bundle-pruning.ts';
import type { BundleRows } from './bundle-store.ts';
import type { CredentialComposer } from './credential-composer.ts';
import { Journal, type AuthorityKind, type JournalRows } from './journal.ts';
import { jwtKind, withKeys, type PublishUpstream } from './jwt-kind.ts';
import { createKeyCheck, type KeyCheck } from './key-check.ts';
import { spireProfile, type CertificateProfile } from './profile.ts';
import { Rotation, type RotationHost } from './rotation.ts';
import { confirmTurn, inTurn, type TurnLease } from './turns.ts';
import type { UpstreamAuthority } from './upstream-authority.ts';
import { RootAges, mergeUpstreamKeys, withAges } from './upstream-bundle.ts';
import { UpstreamClient } from './upstream-client.ts';
import { UpstreamRoots } from './upstream-roots.ts';
import { selfSigned, x509Kind } from './x509-kind.ts';

export interface CaManagerOptions {
  readonly trustDomain: TrustDomain;
  readonly caTtlMs: number;
  readonly caKeyType: KeyType;
  /** Defaults to `caKeyType`. */
  readonly jwtKeyType?: KeyType;
  readonly caSubject?: DistinguishedName;
  /** Defaults to SPIRE's. */
  readonly backdateMs?: number;
  readonly keys: KeyManager;
  readonly store: CaStore;
  readonly clock: Clock;
  readonly log: Logger;
  /** How long agents may take to pick up a new bundle: 10 s by default, twice SPIRE's sync interval. */
  readonly publishDelayMs?: number;
  /** When false, no JWT keys are created. */
  readonly jwtSvids?: boolean;
  /** Signs the CA certificates. Without it the CA is self-signed. */
  readonly upstream?: UpstreamAuthority;
  /** Modify credentials before signing. Each one gets the output of the previous one. */
  readonly composers?: readonly CredentialComposer[];
  /** Whether the store is in memory. */
  readonly isEphemeral?: boolean;
  /** Lets servers that share their keys and their database take turns at changing the authorities. */
  readonly lease?: TurnLease | undefined;
}

/** The CA manager's storage. Implemented by the datastore. */
export interface CaStore {
  readonly bundles: BundleRows;
  readonly journals: JournalRows;
}

/**
 * Owns the server's X.509 and JWT authorities. It restores them at startup, prepares and activates
 * them on schedule, and publishes them in the bundle before they sign. `CaSigner` does the signing.
 */
export class CaManager {
  readonly profile: CertificateProfile;
  readonly composers: readonly CredentialComposer[];
  readonly x509: Rotation<X509CaAuthority>;
  readonly jwt: Rotation<JwtKeyAuthority>;
  /** Tracks changes to the CA's roots by the upstream, operators and other servers. */
  readonly roots: UpstreamRoots;
  readonly checkKeys: KeyCheck;
  readonly #options: CaManagerOptions;
  readonly #journal: Journal;
  readonly #upstream: UpstreamClient | undefined;
  readonly #backoff = new Backoff(retries);
  readonly #alarm: Alarm;
  readonly #rootAges = new RootAges();
  readonly #bundles: BundleRows;
  readonly #pruneBundle: () => Promise<void>;
  #queue: Promise<unknown> = Promise.resolve();
  #failure: unknown;
  #isRestored = false;
  #startedWithoutCa = false;

  constructor(options: CaManagerOptions) {
    const { trustDomain, caTtlMs, caKeyType } = options;
    this.#options = options;
    this.#alarm = new Alarm(options.clock);
    this.composers = options.composers ?? [];
    this.#journal = new Journal(options.store.journals);
    this.#bundles = withAges(options.store.bundles, this.#rootAges, options.clock);
    this.profile = {
      trustDomain,
      caSubject: options.caSubject ?? spireProfile.caSubject,
      backdateMs: options.backdateMs ?? spireProfile.backdateMs,
    };
    this.#upstream = this.#upstreamClient();
    const source = this.#upstream ?? selfSigned(this.profile, caTtlMs, this.composers);
    const host = this.#host();
    this.x509 = new Rotation(x509Kind(caKeyType, source), host);
    const publish: PublishUpstream = async (key) => this.#upstream?.publishJwtKey(key);
    this.jwt = new Rotation(jwtKind(options.jwtKeyType ?? caKeyType, caTtlMs, publish), host);
    this.roots = new UpstreamRoots({ ...options, bundles: this.#bundles, x509: this.x509 });
    this.checkKeys = createKeyCheck(this, options.clock);
    this.#pruneBundle = createBundlePruning(this.#bundles, options);
  }

  /** Whether an upstream authority signs this server's CA. */
  get hasUpstream(): boolean {
    return this.#upstream !== undefined;
  }

  /** Whether `start` found no CA that it could use, and so created one. */
  get startedWithoutCa(): boolean {
    return this.#startedWithoutCa;
  }

  /**
   * Restores the stored authorities and creates missing ones. Nothing can be signed until it
   * resolves. Without a stored CA, it retries the upstream authority until the signal aborts.
   */
  async start(signal: AbortSignal = new AbortController().signal): Promise<void> {
    this.#upstream?.endWith(signal);
    await this.#enqueue(() => this.#restore());
    this.#startedWithoutCa = this.x509.current === undefined;
    while (!(await this.#tryToStart())) {
      await this.#options.clock.sleep(this.#backoff.next(), signal);
    }
  }

  /** Rotates when due or when woken, until the signal aborts. Failures are logged and retried. */
  run(signal: AbortSignal): void {
    const { log } = this.#options;
    this.#upstream?.run(signal);
    runLoop(
      signal,
      (error) => log.error('CA rotation ended', { error }),
      async () => {
        while (!signal.aborted) {
          await this.#alarm.wait(this.#pauseMs(), signal);
          await this.#tryToRotate();
        }
      },
    );
  }

  /** Makes the loop check the bundle now, because it may have changed. */
  wake(): void {
    this.#alarm.ring();
  }

  /**
   * Runs one rotation round, X.509 first because everything else needs a CA. Throws any failures at
   * the end.
   */
  rotate(): Promise<void> {
    return this.#enqueue(async () => {
      const failures = new Set<Error>();
      const attempt = (work: () => Promise<void>) =>
        work().catch((error: unknown) => {
          failures.add(error instanceof Error ? error : new Error(messageOf(error)));
        });
      await attempt(() => this.#review());
      await attempt(() => this.x509.rotate());
      if (this.x509.current !== undefined) {
        if (this.#hasJwt) await attempt(() => this.jwt.rotate());
        await attempt(() => this.#pruneBundle());
      }
      const [first, ...others] = failures;
      if (others.length > 0)
        throw new AggregateError(failures, [...failures].map(messageOf).join('; '));
      if (first !== undefined) throw first;
    });
  }

  /** Creates and publishes the next authority now, replacing an already prepared one. */
  prepare(kind: AuthorityKind): Promise<X509CaAuthority | JwtKeyAuthority> {
    return this.#enqueue(async () => {
      this.#requireActive(kind);
      return this[kind].prepare();
    });
  }

  /**
   * Activates the prepared authority. The old one keeps signing until the publish delay has passed.
   */
  activate(kind: AuthorityKind, authorityId: string): Promise<void> {
    return this.#enqueue(async () => {
      this.#requireActive(kind);
      const { next } = this[kind];
      if (authorityId === '' || next?.authorityId !== authorityId) {
        throw new SpiffeError('INVALID_ARGUMENT', 'authority id is not that of the next authority');
      }
      if (next.status !== 'prepared') {
        throw new SpiffeError('FAILED_PRECONDITION', 'only a prepared authority can be activated');
      }
      await this[kind].activate();
    });
  }

  /** Taints an authority that this server does not use. Agents then replace what it signed. */
  taint(kind: AuthorityKind, authorityId: string): Promise<void> {
    return this.#enqueue(async () => {
      await this[kind].taint(authorityId);
      this.#options.log.info(successMessages[kind].tainted, { local_authority_id: authorityId });
    });
  }

  /** Takes a tainted authority out of the bundle. */
  revoke(kind: AuthorityKind, authorityId: string): Promise<void> {
    return this.#enqueue(async () => {
      await this[kind].revoke(authorityId);
      this.#options.log.info(successMessages[kind].revoked, { local_authority_id: authorityId });
    });
  }

  /** Taints the upstream root that signed the old authority. */
  taintUpstream(subjectKeyId: string): Promise<void> {
    return this.#enqueue(async () => {
      this.#requireUpstream();
      await this.roots.taint(subjectKeyId);
      this.#options.log.info(successMessages.upstream.tainted, { subject_key_id: subjectKeyId });
    });
  }

  /** Removes a tainted upstream root from the bundle. */
  revokeUpstream(subjectKeyId: string): Promise<void> {
    return this.#enqueue(async () => {
      this.#requireUpstream();
      await this.roots.revoke(subjectKeyId);
      this.#options.log.info(successMessages.upstream.revoked, { subject_key_id: subjectKeyId });
    });
  }

  /**
   * Publishes a downstream server's JWT key, also to the upstream if there is one. Returns all
   * keys.
   */
  async publishJwtKey(key: JwtAuthority): Promise<readonly JwtAuthority[]> {
    const { clock, trustDomain } = this.#options;
    const keys = (await this.#upstream?.publishJwtKey(key)) ?? [];
    const add = (bundle: Bundle) => withKeys(bundle, [...keys, key]);
    return (await this.#bundles.change(trustDomain, add, clock.now())).jwtAuthorities;
  }

  /** Keeps this server's journal from being pruned. Call it periodically. */
  touchJournal(): Promise<void> {
    return this.#enqueue(() => this.#journal.touch(this.#options.clock.now()));
  }

  /** Why the last rotation failed; undefined as soon as one succeeded. For the health check. */
  get failure(): unknown {
    return this.#failure;
  }

  get #hasJwt(): boolean {
    return this.#options.jwtSvids !== false;
  }

  async #restore(): Promise<void> {
    if (this.#isRestored) return;
    await this.#journal.load(this.#ownAuthorityIds());
    await this.x509.restore();
    if (this.#hasJwt) await this.jwt.restore();
    this.#isRestored = true;
  }

  /** Adopts what another server with the same keys did in its turn. */
  async #follow(): Promise<void> {
    if (await this.#journal.isOutdated()) this.#isRestored = false;
    // After a failure, the other server may have created a key that it never recorded.
    if (!this.#isRestored || this.#failure !== undefined) await this.#options.keys.shared?.reload();
    await this.#restore();
  }

  /**
   * Returns true once there is a CA, even if other steps failed. Returns false to retry the
   * upstream.
   */
  async #tryToStart(): Promise<boolean> {
    try {
      await this.rotate();
      return true;
    } catch (error) {
      const canSign = this.x509.current !== undefined;
      if (!canSign && (!this.hasUpstream || hasCode(error, 'STORAGE_FAILED'))) throw error;
      this.#failure = error;
      this.#options.log.error('Failed to rotate the CA', { error });
      return canSign;
    }
  }

  async #tryToRotate(): Promise<void> {
    try {
      await this.rotate();
      this.#failure = undefined;
      this.#backoff.reset();
    } catch (error) {
      this.#failure = error;
      // A database outage is logged once elsewhere, so stay quiet until a rotation is due.
      if (isOnlyDatabaseOutage(error) && this.#dueAtMs() > this.#options.clock.now()) return;
      this.#options.log.error('Failed to rotate the CA', { error });
    }
  }

  /**
   * Returns the time until the next rotation is due, which matters for short lifetimes, but at most
   * SPIRE's 10 s.
   */
  #pauseMs(): number {
    if (this.#failure !== undefined) return this.#backoff.next();
    const due = this.#dueAtMs() - this.#options.clock.now();
    return Math.min(maxPauseMs, Math.max(minPauseMs, due));
  }

  #dueAtMs(): number {
    const jwt = this.#hasJwt ? this.jwt.dueAtMs() : Infinity;
    return Math.min(this.x509.dueAtMs(), jwt, this.roots.dueAtMs());
  }

  /** Reacts to bundle changes by operators, the upstream and other servers on this database. */
  async #review(): Promise<void> {
    const bundle = await this.roots.review();
    if (bundle !== undefined && this.#hasJwt) await this.jwt.review(bundle);
  }

  async #mergeUpstreamKeys(keys: readonly JwtAuthority[]): Promise<void> {
    const { clock, trustDomain } = this.#options;
    const change = (bundle: Bundle) => mergeUpstreamKeys(bundle, keys);
    const bundle = await this.#bundles.change(trustDomain, change, clock.now());
    if (this.#hasJwt) await this.jwt.review(bundle);
  }

  #requireActive(kind: AuthorityKind): void {
    if (this[kind].current !== undefined) return;
    throw new SpiffeError('UNAVAILABLE', 'server is initializing');
  }

  #requireUpstream(): void {
    if (this.hasUpstream) return;
    throw new SpiffeError('FAILED_PRECONDITION', 'upstream authority is not configured');
  }

  #upstreamClient(): UpstreamClient | undefined {
    const { upstream, caTtlMs, clock, log } = this.#options;
    if (upstream === undefined) return undefined;
    return new UpstreamClient({
      upstream,
      profile: this.profile,
      caTtlMs,
      composers: this.composers,
      knownSince: (rootDer) => this.#rootAges.since(rootDer),
      clock,
      log,
      onUpdate: {
        roots: (roots) => this.#enqueue(() => this.roots.applyUpstreamRoots(roots)),
        keys: (keys) => this.#enqueue(() => this.#mergeUpstreamKeys(keys)),
      },
    });
  }

  /**
   * Returns the IDs under which this server's journal row may be stored, one per CA key that it
   * holds.
   */
  #ownAuthorityIds(): string[] {
    return this.#options.keys
      .getKeys()
      .filter(({ id }) => id.startsWith('x509-CA-'))
      .toSorted((a, b) => a.id.localeCompare(b.id))
      .map(({ publicKeyDer }) => subjectKeyIdOf(publicKeyDer).toString('hex'));
  }

  #host(): RotationHost {
    const { trustDomain, keys, clock, log, isEphemeral = false } = this.#options;
    const delay = this.#options.publishDelayMs ?? defaultPublishDelayMs;
    return {
      trustDomain,
      keys,
      bundles: this.#bundles,
      journal: this.#journal,
      clock,
      log,
      publishDelayMs: delay,
      isEphemeral,
      confirmTurn: () => confirmTurn(this.#options.lease),
    };
  }

  /**
   * Serializes changes to the authorities, because operator calls and the rotation loop can
   * overlap.
   */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const { clock, lease } = this.#options;
    const followed = () => this.#follow().then(work);
    const result = this.#queue.then(lease ? () => inTurn(lease, clock, followed) : work);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}

/** SPIRE 1.15's log messages, which alerts match. */
const successMessages = {
  x509: {
    tainted: 'X.509 authority tainted successfully',
    revoked: 'X.509 authority revoked successfully',
  },
  jwt: {
    tainted: 'JWT authority tainted successfully',
    revoked: 'JWT authority revoked successfully',
  },
  upstream: {
    tainted: 'X.509 upstream authority tainted successfully',
    revoked: 'X.509 upstream authority successfully revoked',
  },
} as const;

function isOnlyDatabaseOutage(error: unknown): boolean {
  const all: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
  return all.every((one) => hasCode(one, 'STORAGE_UNAVAILABLE'));
}

export const defaultPublishDelayMs = 10_000;
const maxPauseMs = 10_000;
const minPauseMs = 100;
const retries = { initialMs: 1_000, maxMs: 30_000 };
