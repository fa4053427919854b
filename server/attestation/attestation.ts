// server/attestation turns nodes into agents and manages them afterwards. A node attestor plugin
// verifies the node's proof; this folder checks the result, signs the agent's X509-SVID and records
// the agent. A token is consumed in the transaction that records its agent, and a banned agent is
// never admitted.

import type { Clock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { boundedLog } from '../../common/log/bounded-log.ts';
import type { LogFields, Logger } from '../../common/log/logger.ts';
import { canonicalSelectors, type Selector } from '../../common/spiffe/selector.ts';
import { pathOf, serverIdOf, trustDomainOf, type SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { Agent, AttestationRecord, AttestOutcome, TokenHash } from '../datastore/datastore.ts';
import type { BootstrapUse } from '../datastore/token-store.ts';
import { provenKey, type AgentSigner, type AgentSvid } from './agent-svid.ts';
import { EnrollmentRefusal } from './enrollment-refusal.ts';
import { isRepetition } from './extension-rules.ts';
import type { Extensions } from './extensions.ts';
import type {
  Challenge,
  Enrolled,
  NodeAddress,
  NodeAttestation,
  NodeAttestor,
} from './node-attestor.ts';

interface AttestationStore {
  find(id: SpiffeId): Promise<{ readonly serialNumber: string } | undefined>;
  attest(record: AttestationRecord, nowMs: number): Promise<AttestOutcome>;
  consumeTokenAndAttest(
    token: TokenHash,
    record: AttestationRecord,
    nowMs: number,
  ): Promise<AttestOutcome>;
  useTokenAndAttest(
    token: BootstrapUse,
    record: AttestationRecord,
    nowMs: number,
  ): Promise<AttestOutcome>;
}

/** The enrollment checks; server/enrollment implements them. */
interface AttestationGate {
  /**
   * Throws when no agent may enroll this way. `enrolled` is absent when no profile applies. Call
   * `recorded` once the agent is stored.
   */
  admit(
    type: string,
    attestation: NodeAttestation,
  ): { readonly enrolled?: Enrolled; readonly recorded: () => void };
  /** Called when an admitted node fails to become an agent. */
  notAdmitted(enrolled: Enrolled, error: unknown): void;
  /** Returns the error for an outcome with which the datastore rejected an enrolled agent. */
  refusal(outcome: AttestOutcome, enrolled: Enrolled): SpiffeError | undefined;
}

interface AttestationOptions {
  readonly trustDomain: TrustDomain;
  readonly attestors: ReadonlyMap<string, NodeAttestor>;
  readonly store: AttestationStore;
  readonly signer: AgentSigner;
  readonly extensions: Extensions;
  /** Returns the IDs of the node aliases that an agent with these selectors has. */
  readonly aliasesOf: (agentId: SpiffeId, selectors: readonly Selector[]) => ReadonlySet<string>;
  readonly follower: { catchUp(): Promise<void> };
  readonly clock: Clock;
  readonly log: Logger;
  /** Adds `spiffe_id:<agent ID>` to the node's selectors. */
  readonly agentSpiffeIdAsSelector: boolean;
  readonly gate?: AttestationGate;
}

export interface AttestationRequest extends NodeAddress {
  readonly type: string;
  readonly payload: Uint8Array;
  readonly csrDer: Uint8Array;
}

export interface Attested {
  readonly svid: AgentSvid;
  readonly reattestable: boolean;
  /** Audit fields that name the profile which enrolled the agent. */
  readonly audit: LogFields;
}

/**
 * Admits nodes as agents. Nothing is stored and no token is consumed before the X509-SVID is
 * signed; then the token, the agent and its selectors change atomically.
 */
export class Attestation {
  readonly #options: AttestationOptions;
  /** Rate-limited, because unauthenticated callers can trigger these lines. */
  readonly #boundedLog: Logger;

  constructor(options: AttestationOptions) {
    this.#options = options;
    this.#boundedLog = boundedLog(options.log, options.clock);
  }

  async attest(
    request: AttestationRequest,
    challenge: Challenge,
    signal: AbortSignal,
  ): Promise<Attested> {
    try {
      return await this.#attest(request, challenge, signal);
    } catch (error) {
      // The gate has already logged its rejection, and a cancelled call needs no line.
      const skipLog = error instanceof EnrollmentRefusal || signal.aborted;
      if (!skipLog) this.#boundedLog.warn('Agent attestation failed', failureOf(request, error));
      throw error;
    }
  }

  async #attest(
    request: AttestationRequest,
    challenge: Challenge,
    signal: AbortSignal,
  ): Promise<Attested> {
    const { type, payload, csrDer } = request;
    const attestor = this.#attestorFor(type);
    const attestation = await attestor.attest(payload, challenge, signal, request);
    const { agentId } = attestation;
    this.#checkAgentId(agentId, type);
    const admission = this.#options.gate?.admit(type, attestation);
    const enrolled = admission?.enrolled;
    const svid = await this.#options.extensions
      .recordOrExtend({
        agentId,
        csrDer,
        record: () => this.#admit(type, attestation, csrDer, enrolled),
        findBasis: (agent) => (this.#isUnchanged(agent, type, attestation) ? agent : undefined),
      })
      .catch((error: unknown) => {
        if (enrolled !== undefined) this.#options.gate?.notAdmitted(enrolled, error);
        throw error;
      });
    admission?.recorded();
    this.#options.log.info('Agent attestation request completed', {
      attestor: type,
      agent_id: agentId,
      ...enrolled?.audit,
    });
    return { svid, reattestable: attestation.canReattest, audit: enrolled?.audit ?? {} };
  }

  async #admit(
    type: string,
    attestation: NodeAttestation,
    csrDer: Uint8Array,
    enrolled: Enrolled | undefined,
  ): Promise<AgentSvid> {
    const { agentId, canReattest } = attestation;
    const known = await this.#options.store.find(agentId);
    if (known?.serialNumber === '') throw banned();
    if (known !== undefined && attestation.isFirstUseOnly) throw attestedBefore(agentId);
    const svid = await this.#options.signer.signAgentX509Svid(agentId, provenKey(csrDer), {
      canReattest,
    });
    await this.#record(type, attestation, svid, enrolled);
    await this.#options.follower.catchUp();
    return svid;
  }

  /**
   * An extended agent keeps its recorded selectors. They may differ from the proven ones, as for a replaced pod, but
   * must not entitle it to more.
   */
  #isUnchanged(agent: Agent, type: string, attestation: NodeAttestation): boolean {
    if (!isRepetition(agent, type, attestation)) return false;
    const { aliasesOf } = this.#options;
    const proven = aliasesOf(agent.spiffeId, this.#selectorsOf(attestation));
    return aliasesOf(agent.spiffeId, agent.selectors).isSubsetOf(proven);
  }

  #attestorFor(type: string): NodeAttestor {
    const attestor = this.#options.attestors.get(type);
    if (attestor !== undefined) return attestor;
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `error getting node attestor: could not find node attestor type ${JSON.stringify(type.slice(0, 64))}`,
    );
  }

  #checkAgentId(agentId: SpiffeId, type: string): void {
    const { trustDomain, log } = this.#options;
    if (agentId === serverIdOf(trustDomain)) {
      throw new SpiffeError('INTERNAL', 'agent ID cannot collide with the server ID');
    }
    if (trustDomainOf(agentId) !== trustDomain) {
      throw new SpiffeError('INTERNAL', 'invalid agent ID: it is in another trust domain');
    }
    if (!pathOf(agentId).startsWith(`/spire/agent/${type}/`)) {
      log.warn('The node attestor produced an agent ID outside /spire/agent/<attestor>/', {
        agent_id: agentId,
        attestor: type,
      });
    }
  }

  async #record(
    type: string,
    attestation: NodeAttestation,
    svid: AgentSvid,
    enrolled: Enrolled | undefined,
  ): Promise<void> {
    const record = {
      spiffeId: attestation.agentId,
      attestationType: type,
      serialNumber: svid.serialNumber,
      expiresAtMs: svid.notAfterMs,
      canReattest: attestation.canReattest,
      isFirstUseOnly: attestation.isFirstUseOnly === true,
      selectors: this.#selectorsOf(attestation),
      ...(enrolled && { enrollment: enrolled.claim }),
    };
    const outcome = await this.#store(attestation, record);
    if (outcome === 'banned') throw banned();
    if (outcome === 'attested_before') throw attestedBefore(attestation.agentId);
    if (outcome === 'token_expired') throw expiredToken();
    if (tokenRefusals.has(outcome)) throw unknownToken();
    const refusal = enrolled && this.#options.gate?.refusal(outcome, enrolled);
    if (refusal !== undefined) throw refusal;
  }

  #store({ tokenHash, tokenUse }: NodeAttestation, record: AttestationRecord) {
    const { store, clock } = this.#options;
    if (tokenUse !== undefined) return store.useTokenAndAttest(tokenUse, record, clock.now());
    if (tokenHash === undefined) return store.attest(record, clock.now());
    return store.consumeTokenAndAttest(tokenHash, record, clock.now());
  }

  #selectorsOf({ agentId, selectors }: NodeAttestation) {
    const own = { type: 'spiffe_id', value: agentId };
    return canonicalSelectors(
      this.#options.agentSpiffeIdAsSelector ? [...selectors, own] : selectors,
    );
  }
}

function failureOf({ type, address }: AttestationRequest, error: unknown): LogFields {
  return { attestor: type.slice(0, 64), error, ...(address !== undefined && { address }) };
}

/** Returns SPIRE 1.15's error for an unknown or used token. */
export function unknownToken(): SpiffeError {
  return new SpiffeError(
    'JOIN_TOKEN_INVALID',
    'failed to attest: join token does not exist or has already been used',
  );
}

export function expiredToken(): SpiffeError {
  return new SpiffeError('JOIN_TOKEN_INVALID', 'join token expired');
}

/** Reasons to reject a token, other than expiry. The node gets the same error for all of them. */
const tokenRefusals: ReadonlySet<AttestOutcome> = new Set([
  'token_unknown',
  'token_wrong',
  'token_key_unknown',
  'token_revoked',
  'token_used_up',
]);

function attestedBefore(agentId: SpiffeId): SpiffeError {
  return new SpiffeError(
    'PERMISSION_DENIED',
    'failed to attest: the node has attested before; evict its agent to admit it again',
    { cause: `the agent is ${agentId}` },
  );
}

function banned(): SpiffeError {
  return new SpiffeError('PERMISSION_DENIED', 'failed to attest: agent is banned');
}
