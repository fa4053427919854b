import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Authority, AuthorityStatus, Slot } from './authority.ts';
import type { BundleItem, Created, KindRules } from './authority-kind.ts';
import type { BundleRows } from './bundle-store.ts';
import type { JournalEntry } from './journal.ts';
import { activateAtMs, prepareAtMs, publishDelayMs } from './schedule.ts';
import { SlotKeys, type SlotKeysHost } from './slot-keys.ts';

/** The dependencies of a rotation of either kind. */
export interface RotationHost extends SlotKeysHost {
  readonly trustDomain: TrustDomain;
  readonly bundles: BundleRows;
  readonly clock: Clock;
  /** How long an authority must have been in the bundle before it signs. */
  readonly publishDelayMs: number;
  /** Throws if another server with the same keys has taken over meanwhile. */
  readonly confirmTurn: () => Promise<void>;
}

/**
 * Rotates the two slots of one kind. `current` is the active authority; `next` is its prepared
 * successor or its old predecessor. Methods must not run concurrently; the CA manager queues them.
 */
export class Rotation<T extends Authority> {
  readonly #rules: KindRules<T>;
  readonly #host: RotationHost;
  readonly #keys: SlotKeys<T>;
  #current: T | undefined;
  #next: T | undefined;
  #replaceAgainMs = 0;

  constructor(rules: KindRules<T>, host: RotationHost) {
    this.#rules = rules;
    this.#host = host;
    this.#keys = new SlotKeys(rules, host);
  }

  get current(): T | undefined {
    return this.#current;
  }

  /**
   * The prepared authority once its activation is due, otherwise `current`. The schedule alone decides, so an authority
   * takes over also while the journal cannot be written, and on all servers that share it.
   */
  get effective(): T | undefined {
    const next = this.#next;
    if (next === undefined || !this.#isActivationDue(this.#host.clock.now())) return this.#current;
    const active = withStatus(next, 'active');
    return this.#maySign(active) ? active : this.#current;
  }

  get next(): T | undefined {
    return this.#next;
  }

  /**
   * Returns the authority that signs now: the active one after its publish delay, until then the
   * old one. Throws UNAVAILABLE when neither may sign.
   */
  signer(): T {
    const signer = this.#findSigner();
    if (signer !== undefined) return signer;
    throw new SpiffeError(
      'UNAVAILABLE',
      `${this.#rules.label} is not available for signing: it was published a moment ago, or is not there yet`,
    );
  }

  /**
   * Like `signer`, but ignores the publish delay if necessary. Returns undefined when no authority
   * is verifiable.
   */
  earlySigner(): T | undefined {
    const current = this.#current;
    return this.#findSigner() ?? (this.#isFutureDated(current) ? undefined : current);
  }

  /** Returns the bundle's authorities of this kind, whichever server they belong to. */
  itemsOf(bundle: Bundle): readonly BundleItem[] {
    return this.#rules.items(bundle);
  }

  /** Restores the journal's authorities that are still in the key manager and the bundle. */
  async restore(): Promise<void> {
    const now = this.#host.clock.now();
    const bundle = await this.#host.bundles.find(this.#host.trustDomain);
    const entries = this.#host.journal.entries(this.#rules.kind).toReversed();
    const active = entries.find((entry) => entry.status === 'active');
    if (active !== undefined && active.notAfterMs <= now) {
      this.#host.log.warn(
        'The active authority has expired; replacing it',
        this.#logFields(active),
      );
    }
    const usable = entries.flatMap((entry) => {
      if (entry.notAfterMs <= now) return [];
      const restored = this.#restoreOne(entry, bundle);
      if (typeof restored !== 'string') return restored;
      const isNewest = entries.find(({ slot }) => slot === entry.slot) === entry;
      if (entry.status !== 'old' && isNewest) this.#logDrop(entry, restored);
      return [];
    });
    const current = usable.find((authority) => authority.status === 'active');
    this.#current = current;
    this.#next = usable.find((authority) => authority.slot !== current?.slot);
    if (current === undefined && this.#next !== undefined) await this.activate();
  }

  /** Prepares and activates what is due. */
  async rotate(): Promise<void> {
    await this.#reactivateOld();
    await this.#replaceFutureDated();
    const now = this.#host.clock.now();
    const current = this.#current;
    if (current === undefined || now >= prepareAtMs(current)) {
      if (this.#next?.status !== 'prepared') await this.prepare();
    }
    if (this.#isActivationDue(this.#host.clock.now())) await this.activate();
  }

  /** Returns when `rotate` next has work. The time is in the past when the work is overdue. */
  dueAtMs(): number {
    const current = this.#current;
    if (current === undefined || this.#isFutureDated(current)) return 0;
    if (this.#next?.status !== 'prepared') return prepareAtMs(current);
    return Math.min(current.notAfterMs, Math.max(activateAtMs(current), this.#next.signsFromMs));
  }

  /** Creates and publishes the next authority, replacing a prepared or old one. */
  async prepare(): Promise<T> {
    const { clock, journal, log } = this.#host;
    // The old key is about to be overwritten, so the active authority must start signing now.
    if (this.#next?.status === 'old') await this.signNow();
    // The last active authority keeps its key even if it has expired, because the clock may be wrong.
    const active =
      this.#current ??
      journal.entries(this.#rules.kind).findLast(({ status }) => status === 'active');
    const slot: Slot = active?.slot === 'A' ? 'B' : 'A';
    // A prepared authority loses its key now. A key service may replace the key even if the call fails.
    this.dropPrepared();
    await this.#host.confirmTurn();
    const key = await this.#keys.create(slot);
    const created = await this.#rules.create(key, clock.now());
    const signsFromMs = await this.#publish(created);
    const place = { slot, key, signsFromMs, status: 'prepared' as const };
    const prepared = this.#rules.place(created.authority, place);
    await this.#host.confirmTurn();
    await journal.record(this.#rules.kind, [this.#entryOf(prepared)], clock.now());
    this.#next = prepared;
    log.info('Authority prepared', this.#logFields(prepared));
    return prepared;
  }

  /** Makes the next authority the active one, and the active one old. */
  async activate(): Promise<void> {
    const { clock, journal, log } = this.#host;
    const next = this.#next;
    if (next === undefined) throw this.#stateError('nothing is prepared');
    const active = withStatus(next, 'active');
    const old = this.#current === undefined ? undefined : withStatus(this.#current, 'old');
    const changed = [active, ...(old === undefined ? [] : [old])];
    const entries = changed.map((authority) => this.#entryOf(authority));
    await journal.record(this.#rules.kind, entries, clock.now());
    this.#current = active;
    this.#next = old;
    log.info('Authority activated', this.#logFields(active));
  }

  /**
   * Reacts to changes of the bundle. If the old authority is tainted or missing, it stops signing.
   * If the active one is, it is replaced at once, but keeps signing until then, which is better
   * than not signing.
   */
  async review(bundle: Bundle): Promise<void> {
    await this.#reviewNext(bundle);
    const [current, now] = [this.#current, this.#host.clock.now()];
    if (current === undefined) return;
    const trust = this.#rules.trustOf(bundle, current);
    if (trust === 'trusted' || now < this.#replaceAgainMs) return;
    this.#host.log.warn('Replacing the active authority', {
      ...this.#logFields(current),
      reason: trust === 'tainted' ? 'it is tainted' : this.#rules.whyUnknown(bundle, current),
    });
    // Rate-limited, because an upstream may keep signing with the same root.
    this.#replaceAgainMs = now + replaceAgainMs;
    await this.replace();
    await this.#reviewNext((await this.#host.bundles.find(this.#host.trustDomain)) ?? bundle);
  }

  /** Makes the next authority the active one, preparing one when none is. */
  async replace(): Promise<void> {
    if (this.#next?.status !== 'prepared') await this.prepare();
    await this.activate();
  }

  /** Discards the prepared authority, so that a new one is created. */
  dropPrepared(): void {
    if (this.#next?.status === 'prepared') this.#next = undefined;
  }

  /**
   * Taints an authority of the bundle that is neither active nor prepared here, so that everything
   * it signed is replaced. The active one signs from now on, even within its publish delay: agents
   * replace tainted SVIDs at once, and spire-agent has already discarded them by then. An operator
   * who taints is expected to have waited for the bundle to propagate.
   */
  async taint(authorityId: string): Promise<void> {
    this.#requireIdle(authorityId);
    const { bundles, trustDomain, clock } = this.#host;
    this.#requireItem(await bundles.find(trustDomain), authorityId);
    await this.signNow();
    const change = (bundle: Bundle) => {
      if (this.#requireItem(bundle, authorityId).tainted) return undefined;
      return this.#rules.taint(bundle, authorityId);
    };
    await bundles.change(trustDomain, change, clock.now());
    if (this.#next?.authorityId === authorityId) this.#next = neverSigning(this.#next);
  }

  /** Takes a tainted authority out of the bundle: nothing it signed is trusted any more. */
  async revoke(authorityId: string): Promise<void> {
    this.#requireIdle(authorityId);
    const { bundles, trustDomain, clock } = this.#host;
    const change = (bundle: Bundle) => {
      if (!this.#requireItem(bundle, authorityId).tainted) {
        throw this.#stateError(`${JSON.stringify(authorityId)} is not tainted`);
      }
      return this.#rules.remove(bundle, authorityId);
    };
    await bundles.change(trustDomain, change, clock.now());
    if (this.#next?.authorityId === authorityId) this.#next = undefined;
  }

  /** Ends the publish delay of the active authority. */
  async signNow(): Promise<void> {
    const { clock, journal } = this.#host;
    const current = this.#current;
    if (current === undefined || current.signsFromMs <= clock.now()) return;
    const signing = { ...current, signsFromMs: clock.now() };
    await journal.record(this.#rules.kind, [this.#entryOf(signing)], clock.now());
    this.#current = signing;
  }

  async #reviewNext(bundle: Bundle): Promise<void> {
    const next = this.#next;
    if (next === undefined) return;
    const trust = this.#rules.trustOf(bundle, next);
    if (trust === 'trusted') return;
    if (next.status !== 'old') {
      this.#logDrop(
        next,
        trust === 'tainted' ? 'it is tainted' : this.#rules.whyUnknown(bundle, next),
      );
      if (trust !== 'tainted') this.#keys.keep(next.key);
      this.#next = undefined;
      return;
    }
    // spire-agent replaces a tainted X509-SVID only once, so the replacement must not be tainted too.
    if (trust === 'tainted') await this.signNow();
    if (trust === 'unknown' || this.#maySign(this.#current)) this.#next = neverSigning(next);
  }

  /**
   * Reactivates the old authority when the active one was created under a wrong clock. Agents may
   * not have the active one, and would not have a new one, but they trust the old one.
   */
  async #reactivateOld(): Promise<void> {
    const current = this.#current;
    if (current === undefined || !this.#maySign(this.#next)) return;
    if (this.#isFutureDated(current) || this.#host.clock.now() >= current.notAfterMs)
      await this.activate();
  }

  /** Replaces authorities that were created while the clock was ahead. */
  async #replaceFutureDated(): Promise<void> {
    if (this.#next?.status === 'prepared' && this.#isFutureDated(this.#next)) {
      this.#logDrop(this.#next, 'it is dated in the future');
      // The clock may be behind instead.
      this.#keys.keep(this.#next.key);
      this.#next = undefined;
    }
    const current = this.#current;
    if (current === undefined || !this.#isFutureDated(current)) return;
    const fields = this.#logFields(current);
    this.#host.log.warn('The active authority is dated in the future; replacing it', fields);
    await this.replace();
  }

  #isFutureDated(authority: T | undefined): boolean {
    if (authority === undefined || !this.#rules.isDated) return false;
    return authority.issuedAtMs > this.#host.clock.now() + clockToleranceMs;
  }

  #findSigner(): T | undefined {
    return [this.effective, this.#next].find((authority) => this.#maySign(authority));
  }

  #maySign(authority: T | undefined): authority is T {
    const { clock, publishDelayMs: maxWaitMs } = this.#host;
    const now = clock.now();
    if (authority === undefined || authority.status === 'prepared') return false;
    if (now >= authority.notAfterMs || this.#isFutureDated(authority)) return false;
    const waitMs = authority.signsFromMs - now;
    // A wait longer than the publish delay means that it ended before the clock was set back.
    return waitMs <= 0 || (waitMs > maxWaitMs && waitMs !== Infinity);
  }

  #isActivationDue(now: number): boolean {
    const [current, next] = [this.#current, this.#next];
    if (next?.status !== 'prepared') return false;
    if (current === undefined || now >= current.notAfterMs) return true;
    return now >= activateAtMs(current) && now >= next.signsFromMs;
  }

  /**
   * Adds the authority to the bundle and returns when it may sign: at once if there is no other
   * valid authority.
   */
  async #publish(created: Created<T>): Promise<number> {
    const { bundles, trustDomain, clock } = this.#host;
    const now = clock.now();
    const seen = { another: false };
    const change = (bundle: Bundle) => {
      seen.another = this.#rules.items(bundle).some((item) => item.notAfterMs > now);
      return created.publish(bundle);
    };
    await bundles.change(trustDomain, change, now);
    const delay = publishDelayMs(created.authority, this.#host.publishDelayMs);
    if (!seen.another) return now;
    return Math.max(now, (created.knownSinceMs ?? clock.now()) + delay);
  }

  /** Returns the authority, or why it cannot be used. */
  #restoreOne(entry: JournalEntry, bundle: Bundle | undefined): T | string {
    const key = this.#keys.find(entry);
    const restored = key && this.#rules.restore(entry, key);
    if (key === undefined || restored === undefined) return 'its key is not in the key manager';
    const { slot, status, signsFromMs } = entry;
    const authority = this.#rules.place(restored, { slot, status, signsFromMs, key });
    const trust = bundle && this.#rules.trustOf(bundle, authority);
    if (bundle === undefined || trust === 'unknown') {
      if (status !== 'old') this.#keys.keep(key);
      return bundle ? this.#rules.whyUnknown(bundle, authority) : 'the database has no bundle';
    }
    // An active authority under a tainted root is replaced by the first review.
    const isDone = trust === 'tainted' && (status === 'old' || this.#hasItem(bundle, authority));
    return isDone ? neverSigning(authority) : authority;
  }

  /** Throws unless the authority is neither active nor prepared. */
  #requireIdle(authorityId: string): void {
    if (authorityId === '') throw invalid('authority id is missing');
    const [current, next] = [this.#current, this.#next];
    if (authorityId === current?.authorityId) {
      throw invalid(`${this.#rules.label} ${JSON.stringify(authorityId)} is active`);
    }
    if (authorityId === next?.authorityId && next.status !== 'old') {
      throw invalid(`${this.#rules.label} ${JSON.stringify(authorityId)} is not old`);
    }
  }

  #requireItem(bundle: Bundle | undefined, authorityId: string): BundleItem {
    const item = bundle && this.#itemOf(bundle, authorityId);
    if (item !== undefined) return item;
    throw invalid(`no ${this.#rules.label} ${JSON.stringify(authorityId)} was found`);
  }

  /** Whether the authority is itself in the bundle. */
  #hasItem(bundle: Bundle, { authorityId }: T): boolean {
    return this.#itemOf(bundle, authorityId) !== undefined;
  }

  #itemOf(bundle: Bundle, authorityId: string) {
    return this.#rules.items(bundle).find((item) => item.authorityId === authorityId);
  }

  #entryOf(authority: T): JournalEntry {
    const { slot, authorityId, status, issuedAtMs, notAfterMs, signsFromMs } = authority;
    const chainDer = this.#rules.chainOf(authority);
    return { slot, authorityId, status, issuedAtMs, notAfterMs, signsFromMs, chainDer };
  }

  #logDrop(authority: T | JournalEntry, reason: string): void {
    this.#host.log.warn('Dropping an authority', { ...this.#logFields(authority), reason });
  }

  #logFields(authority: T | JournalEntry) {
    return {
      type: this.#rules.kind,
      slot: authority.slot,
      local_authority_id: authority.authorityId,
      issued_at: new Date(authority.issuedAtMs).toISOString(),
      expiration: new Date(authority.notAfterMs).toISOString(),
    };
  }

  #stateError(rule: string): SpiffeError {
    return new SpiffeError('FAILED_PRECONDITION', `${this.#rules.label}: ${rule}`);
  }
}

const replaceAgainMs = 60_000;
/** Smaller backward clock steps are common and resolve themselves within a minute. */
const clockToleranceMs = 60_000;

function withStatus<T extends Authority>(authority: T, status: AuthorityStatus): T {
  return { ...authority, status };
}

/**
 * Disables signing but keeps the authority for revocation. Anything it signed would be replaced at
 * once.
 */
function neverSigning<T extends Authority>(authority: T): T {
  return { ...authority, signsFromMs: Infinity };
}

function invalid(message: string): SpiffeError {
  return new SpiffeError('INVALID_ARGUMENT', message);
}
