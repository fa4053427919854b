import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { PeerIdentity } from '../../common/rpc/contract.ts';
import type { Selector } from '../../common/spiffe/selector.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { Agent, AgentPruning } from '../datastore/datastore.ts';
import type { AgentIndex } from '../cache/agent-index.ts';
import type { DatastoreContact } from '../cache/datastore-contact.ts';
import { isStorageError } from '../datastore/storage-error.ts';
import { provenKey, type AgentSigner, type AgentSvid } from './agent-svid.ts';
import { findRecordedSvid, standsFor } from './extension-rules.ts';
import type { Extensions } from './extensions.ts';

/** The part of the datastore that holds agents. */
interface AgentRecords {
  find(id: SpiffeId): Promise<Agent | undefined>;
  promote(id: SpiffeId, serialNumber: string, nowMs: number): Promise<boolean>;
  setRenewal(
    id: SpiffeId,
    serialNumber: string,
    expiresAtMs: number,
    nowMs: number,
  ): Promise<boolean>;
  setExpiry(
    id: SpiffeId,
    serialNumber: string,
    expiresAtMs: number,
    nowMs: number,
  ): Promise<boolean>;
  setVersion(id: SpiffeId, version: string, nowMs: number): Promise<boolean>;
  delete(id: SpiffeId, nowMs: number): Promise<boolean>;
  ban(id: SpiffeId, nowMs: number): Promise<boolean>;
  prune(options: AgentPruning, nowMs: number): Promise<readonly SpiffeId[]>;
}

interface AgentsOptions {
  readonly store: AgentRecords;
  readonly index: AgentIndex;
  readonly signer: AgentSigner;
  readonly extensions: Extensions;
  readonly contact: Pick<DatastoreContact, 'healthyForMs' | 'writeFailure' | 'watchWrite'>;
  /** Detects outdated enrollments. Absent when there are no profiles. */
  readonly bindings?: { mustReattest(agent: Agent): boolean };
  readonly follower: { catchUp(): Promise<void> };
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Manages agents after attestation. An agent is active while it presents the last recorded
 * X509-SVID, or an extension of it. A renewed SVID replaces that one on first use. A banned
 * agent has neither.
 */
export class Agents {
  readonly #options: AgentsOptions;

  constructor(options: AgentsOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the caller is an active agent. Queries the datastore only if the cache disagrees
   * with the caller. Throws AGENT_EXPIRED, AGENT_NOT_ATTESTED, AGENT_BANNED, AGENT_NOT_ACTIVE or
   * AGENT_MUST_REATTEST.
   */
  async authorize(svid: PeerIdentity): Promise<void> {
    const { clock, contact } = this.#options;
    if (clock.now() > svid.notAfterMs) {
      throw refusal('AGENT_EXPIRED', svid.spiffeId, 'SVID is expired');
    }
    if (this.#isCachedAs('serialNumber', svid)) {
      this.#recordExpiry(svid);
      return;
    }
    // During an outage the cache is enough to accept a renewed X509-SVID. A later call records
    // its use.
    if (contact.writeFailure !== undefined && this.#isCachedAs('newSerialNumber', svid)) return;
    try {
      await this.#authorizeByStore(svid);
    } catch (error) {
      if (!isStorageError(error) || !this.#isCachedAs('newSerialNumber', svid)) throw error;
    }
  }

  /** Records the expiry of an extension after the outage, so that its agent does not look expired. The call does not wait. */
  #recordExpiry({ spiffeId, serialNumber, notAfterMs }: PeerIdentity): void {
    const { clock, contact, index, store } = this.#options;
    const agent = index.get(spiffeId);
    if (agent === undefined || agent.serialNumber === serialNumber) return;
    if (notAfterMs <= agent.expiresAtMs || contact.writeFailure !== undefined) return;
    const write = store.setExpiry(spiffeId, agent.serialNumber, notAfterMs, clock.now());
    // The contact reports a failure, and a later call tries again.
    contact.watchWrite(write).catch(() => undefined);
  }

  #isCachedAs(field: 'serialNumber' | 'newSerialNumber', svid: PeerIdentity): boolean {
    const agent = this.#options.index.get(svid.spiffeId);
    if (agent === undefined) return false;
    return standsFor(svid.serialNumber, agent[field]) && !this.#isOutdated(agent);
  }

  /**
   * Checks the datastore, because another server may just have attested, renewed or evicted the
   * agent.
   */
  async #authorizeByStore(svid: PeerIdentity): Promise<void> {
    const agent = await this.#options.store.find(svid.spiffeId);
    if (agent === undefined) throw refusal('AGENT_NOT_ATTESTED', svid.spiffeId, 'is not attested');
    if (agent.serialNumber === '') throw refusal('AGENT_BANNED', svid.spiffeId, 'is banned');
    if (this.#isOutdated(agent)) await this.#refuseOutdated(agent);
    if (standsFor(svid.serialNumber, agent.serialNumber)) return;
    if (standsFor(svid.serialNumber, agent.newSerialNumber) && (await this.#promote(agent))) return;
    throw refusal(
      'AGENT_NOT_ACTIVE',
      svid.spiffeId,
      `expected to have serial number ${JSON.stringify(agent.serialNumber)}; has ${JSON.stringify(svid.serialNumber)}`,
    );
  }

  /** Returns the agent's node selectors, which decide the entries it serves. */
  selectorsOf(id: SpiffeId): readonly Selector[] {
    return this.#options.index.get(id)?.selectors ?? noSelectors;
  }

  /** Signs a new X509-SVID; the old one works until the new one is first used. `csrDer` may be missing. */
  renew(caller: PeerIdentity, csrDer: Uint8Array | undefined): Promise<AgentSvid> {
    return this.#options.extensions.recordOrExtend({
      agentId: caller.spiffeId,
      csrDer,
      record: () => this.#recordRenewal(caller, csrDer),
      findBasis: (agent) =>
        agent.canReattest ? undefined : findRecordedSvid(agent, caller.serialNumber),
    });
  }

  async #recordRenewal(
    { spiffeId: id, serialNumber }: PeerIdentity,
    csrDer: Uint8Array | undefined,
  ): Promise<AgentSvid> {
    const { store, signer, clock, log, follower } = this.#options;
    const agent = await store.find(id);
    if (agent === undefined) throw notFound();
    if (agent.canReattest) {
      throw new SpiffeError('AGENT_MUST_REATTEST', 'agent must reattest instead of renew');
    }
    if (csrDer === undefined) throw new SpiffeError('INVALID_ARGUMENT', 'params cannot be nil');
    if (csrDer.length === 0) throw new SpiffeError('INVALID_ARGUMENT', 'missing CSR');
    // Otherwise this renewal would overwrite the caller's serial number, and a lost answer would lock the agent out.
    if (standsFor(serialNumber, agent.newSerialNumber)) await this.#promote(agent);
    log.info('Renewing agent SVID', { agent_id: id });
    const svid = await signer.signAgentX509Svid(id, provenKey(csrDer), { canReattest: false });
    const recorded = await store.setRenewal(id, svid.serialNumber, svid.notAfterMs, clock.now());
    if (!recorded) throw notFound();
    await follower.catchUp();
    return svid;
  }

  /** Throws NOT_FOUND, and INVALID_ARGUMENT for a version that is too long. */
  async postVersion(id: SpiffeId, version: string): Promise<void> {
    if (version === '') return;
    if (version.length > 255) {
      throw new SpiffeError('INVALID_ARGUMENT', 'agent version is too long (max 255 characters)');
    }
    const { store, clock } = this.#options;
    if (!(await store.setVersion(id, version, clock.now()))) throw notFound();
  }

  /** Deletes an agent, which may then attest again. Throws NOT_FOUND. */
  async evict(id: SpiffeId): Promise<void> {
    const { store, clock, log, follower } = this.#options;
    if (!(await store.delete(id, clock.now()))) throw notFound();
    await follower.catchUp();
    log.info('Agent deleted', { spiffe_id: id });
  }

  /** Bans an agent until it is evicted. Throws NOT_FOUND. */
  async ban(id: SpiffeId): Promise<void> {
    const { store, clock, log, follower } = this.#options;
    if (!(await store.ban(id, clock.now()))) throw notFound();
    await follower.catchUp();
    log.info('Agent banned', { spiffe_id: id });
  }

  /** Deletes agents that expired more than `expiredForMs` ago. Returns how many. */
  async prune(policy: {
    readonly expiredForMs: number;
    readonly includeTofu: boolean;
    readonly limit: number;
    readonly agentTtlMs: number;
    readonly outageLimitMs: number;
  }): Promise<number> {
    const { store, clock, contact, log, follower } = this.#options;
    const { expiredForMs, agentTtlMs, outageLimitMs, ...rest } = policy;
    // Until the extensions of an outage have expired, an agent may outlive its recorded expiry.
    const extendedMs = contact.healthyForMs < agentTtlMs ? outageLimitMs : 0;
    const options = { ...rest, expiredBeforeMs: clock.now() - Math.max(expiredForMs, extendedMs) };
    const pruned = await store.prune(options, clock.now());
    for (const id of pruned) log.info('Pruned expired attested node', { spiffe_id: id });
    if (pruned.length > 0) await follower.catchUp();
    return pruned.length;
  }

  #isOutdated(agent: Agent): boolean {
    return this.#options.bindings?.mustReattest(agent) ?? false;
  }

  /** Updates the cache before rejecting: another server may have stored a newer profile version. */
  async #refuseOutdated(agent: Agent): Promise<void> {
    await this.#options.follower.catchUp();
    if (!this.#isOutdated(agent)) return;
    throw refusal(
      'AGENT_MUST_REATTEST',
      agent.spiffeId,
      'must attest again: its enrollment is outdated',
    );
  }

  async #promote({ spiffeId, newSerialNumber }: Agent): Promise<boolean> {
    const { store, clock, contact, follower } = this.#options;
    const promoted = await contact.watchWrite(
      store.promote(spiffeId, newSerialNumber, clock.now()),
    );
    await follower.catchUp();
    // When two first uses race, the loser finds the SVID already promoted.
    return promoted || (await store.find(spiffeId))?.serialNumber === newSerialNumber;
  }
}

function refusal(
  code:
    | 'AGENT_EXPIRED'
    | 'AGENT_NOT_ATTESTED'
    | 'AGENT_BANNED'
    | 'AGENT_NOT_ACTIVE'
    | 'AGENT_MUST_REATTEST',
  id: SpiffeId,
  why: string,
): SpiffeError {
  return new SpiffeError(code, `agent ${JSON.stringify(id)} ${why}`);
}

function notFound(): SpiffeError {
  return new SpiffeError('NOT_FOUND', 'agent not found');
}

/** One shared object, so that caches keyed by selectors hit for agents without any. */
const noSelectors: readonly Selector[] = [];
