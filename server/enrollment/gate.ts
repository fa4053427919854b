// Enrollment profiles restrict which pods may attest as agents. A profile version is staged, then bound to the UIDs,
// image digests and API server found in the cluster; the bound version is the active one. Profiles can only refuse:
// agent IDs and selectors still come from the node attestor. A refused agent gets a generic error with a reference,
// and the details go to the log.
import { createHash } from 'node:crypto';
import type { Clock } from '../../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { ApiServer } from '../../common/kube/api-server.ts';
import type { LogFields, Logger } from '../../common/log/logger.ts';
import type { Metrics } from '../../common/telemetry/metrics.ts';
import type { Enrolled } from '../attestation/node-attestor.ts';
import type { Agent, AttestOutcome } from '../datastore/datastore.ts';
import { isStorageError } from '../datastore/storage-error.ts';
import type { ProfileIndex } from '../cache/profile-index.ts';
import { apiServerFinding } from './api-server.ts';
import { AudienceProbe } from './audience-probe.ts';
import { admitBootstrap } from './bootstrap.ts';
import { firstFinding, type Evidence } from './checks.ts';
import { auditOf, claimOf, evidenceOf, fieldsOf, type Reading } from './claim.ts';
import type { EnrolledCluster, EnrolledClusters } from './clusters.ts';
import { DecisionLog } from './decisions.ts';
import { findActive } from './node-holders.ts';
import {
  digestText,
  isReady,
  missingFrom,
  type EnrollmentProfile,
} from '../datastore/enrollment-profile.ts';
import { RefusalLimit } from './refusal-limit.ts';
import { RefusalCache } from './refusal-cache.ts';
import { EnrollmentRefusal } from '../attestation/enrollment-refusal.ts';

interface GateOptions {
  readonly profiles: ProfileIndex;
  readonly clusters: EnrolledClusters;
  readonly store: {
    findOnNode(cluster: string, nodeUid: string, nowMs: number): Promise<readonly Agent[]>;
  };
  /** Admits join tokens that were created without a profile, regardless of the profiles. */
  readonly allowJoinTokens: boolean;
  /** The allowed rate of failed attempts per cluster; 0 means no limit. */
  readonly refusalsPerSecond: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

interface Admission {
  /** Undefined when no profile applies. */
  readonly enrolled?: Enrolled;
  /** Call this once the agent is stored. It counts the decision and logs a fallback. */
  readonly recorded: () => void;
}

/**
 * Applies enrollment profiles to attestations. It reuses the objects that the attestor has read, and reads another
 * pod only if that pod's agent is already enrolled on the node.
 */
export class EnrollmentGate {
  readonly #options: GateOptions;
  readonly #refusalCache: RefusalCache;
  readonly #limit: RefusalLimit;
  readonly #probe: AudienceProbe;
  readonly #decisions: DecisionLog;

  constructor(options: GateOptions) {
    this.#options = options;
    this.#refusalCache = new RefusalCache(options.clock);
    this.#limit = new RefusalLimit(options.refusalsPerSecond, options.clock);
    this.#probe = new AudienceProbe(options.clock);
    this.#decisions = new DecisionLog(options);
  }

  setClusters(clusters: readonly EnrolledCluster[]): void {
    this.#options.clusters.set(clusters);
  }

  /**
   * Starts an enrollment, before any call to the cluster. Rejects with an EnrollmentRefusal if the profile currently
   * admits no agents, if it just refused this token, or if the token would be sent to an API server other than the
   * bound one.
   */
  async open(cluster: string, token: string) {
    const { profile: name } = this.#options.clusters.get(cluster);
    const fields = { enrollment_profile: name, cluster };
    const profile = this.#requireActiveVersion(name, cluster, fields);
    const key = keyOf(cluster, token, profile);
    const before = this.#refusalCache.find(key);
    if (before !== undefined) throw this.#decisions.countRefusal(before);
    await this.#checkApiServer(cluster, profile, fields);
    return {
      run: <T>(attest: () => Promise<T>) => this.#limitedRun(cluster, fields, attest),
      check: async (reading: Reading, signal: AbortSignal): Promise<Enrolled> => {
        try {
          return await this.#check(cluster, profile, reading, signal);
        } catch (error) {
          if (error instanceof EnrollmentRefusal) this.#refusalCache.remember(key, error);
          throw error;
        }
      },
    };
  }

  /**
   * Runs an attestation, unless too many for this cluster have failed. Every failure counts, including cancelled and
   * unanswered calls, because they still load the API server. Failures of this server's datastore do not count.
   */
  async #limitedRun<T>(cluster: string, fields: LogFields, attest: () => Promise<T>): Promise<T> {
    if (!this.#limit.begin(cluster)) throw this.#decisions.limited(cluster, fields);
    let counts = true;
    try {
      const result = await attest();
      counts = false;
      return result;
    } catch (error) {
      counts = !isStorageError(error);
      throw error;
    } finally {
      this.#limit.end(cluster, counts);
    }
  }

  /** Decides on a node that an attestor has accepted. Throws an EnrollmentRefusal. */
  admit(
    type: string,
    attestation: { readonly enrolled?: Enrolled; readonly bootstrapProfile?: string },
  ): Admission {
    const { enrolled, bootstrapProfile: named } = attestation;
    if (enrolled !== undefined) {
      return { enrolled, recorded: () => this.#decisions.accepted(enrolled.claim.profile) };
    }
    if (type !== 'join_token') return { recorded: () => undefined };
    const { profiles, clusters, allowJoinTokens } = this.#options;
    const admitted = admitBootstrap({ named, profiles, clusters, allowJoinTokens });
    if (admitted.kind === 'refused') {
      const { code, detail, profile } = admitted;
      throw this.#decisions.refusedEarly(code, detail, { enrollment_profile: profile });
    }
    if (admitted.kind === 'unaffected') {
      const { fallbacks } = admitted;
      return { recorded: () => this.#noteFallbacks(fallbacks) };
    }
    const { claim, fallback } = admitted;
    const audit = { ...fieldsOf(claim), decision: fallback ? 'fallback' : 'accepted' };
    return {
      enrolled: { claim, audit },
      recorded: () =>
        fallback ? this.#decisions.fallback(audit) : this.#decisions.accepted(claim.profile),
    };
  }

  #noteFallbacks(profiles: readonly string[]): void {
    for (const profile of profiles) this.#decisions.fallback({ enrollment_profile: profile });
  }

  /**
   * Counts an agent that passed the checks but was not admitted, for example because of a ban or a bad CSR: it cost
   * the API server as much as a refused one. Signing and storage failures do not count.
   */
  notAdmitted({ claim }: Enrolled, error: unknown): void {
    if (claim.podUid === '' || isStorageError(error)) return;
    if (hasCode(error, 'UNAVAILABLE', 'INTERNAL')) return;
    this.#limit.spend(claim.cluster);
  }

  /**
   * Returns the error for an agent that passed the checks but that the datastore rejected; undefined if it was
   * stored.
   */
  refusal(outcome: AttestOutcome, { claim, audit }: Enrolled): SpiffeError | undefined {
    if (outcome === 'profile_changed') {
      return new SpiffeError('UNAVAILABLE', 'enrollment is not possible now: it changed meanwhile');
    }
    if (outcome === 'node_taken') {
      return this.#decisions.refused(
        'ENR_NODE_OCCUPIED',
        'another pod attested at the same time',
        audit,
      );
    }
    if (outcome === 'token_replayed') {
      return this.#decisions.refused('ENR_TOKEN_REPLAYED', claim.use?.credentialId ?? '', audit);
    }
    if (outcome === 'token_before_restore') {
      return this.#decisions.refused(
        'ENR_TOKEN_BEFORE_RESTORE',
        claim.use?.credentialId ?? '',
        audit,
      );
    }
    return undefined;
  }

  async #check(
    cluster: string,
    profile: EnrollmentProfile,
    reading: Reading,
    signal: AbortSignal,
  ): Promise<Enrolled> {
    const evidence = evidenceOf(reading);
    const fields = auditOf(cluster, profile, evidence);
    // Check again: the credentials may have been replaced while the cluster was being read.
    await this.#checkApiServer(cluster, profile, fields);
    const finding = firstFinding(evidence, profile);
    if (finding !== undefined) throw this.#decisions.refused(finding.code, finding.detail, fields);
    const displaces = await this.#displaced(cluster, evidence, fields, signal);
    const nowMs = this.#options.clock.now();
    const claim = claimOf(cluster, profile, evidence, displaces, { ...reading, nowMs });
    if (claim === 'unreadable') {
      const detail = 'the token has an ID, and no time of issue and expiry that can be read';
      throw this.#decisions.refused('ENR_TOKEN_UNREADABLE', detail, fields);
    }
    await this.#probeAudience(profile, reading, fields);
    return { claim, audit: { ...fields, decision: 'accepted' } };
  }

  #requireActiveVersion(name: string, cluster: string, fields: LogFields): EnrollmentProfile {
    const { profiles } = this.#options;
    const profile = profiles.bound(name);
    const versions = profiles.versionsOf(name);
    if (profile === undefined) {
      if (versions.length === 0)
        throw this.#decisions.refusedEarly('ENR_PROFILE_UNKNOWN', name, fields);
      const staged = profiles.staged(name);
      if (staged === undefined)
        throw this.#decisions.refusedEarly('ENR_PROFILE_RETIRED', name, fields);
      throw this.#decisions.refusedEarly(
        'ENR_PROFILE_NOT_READY',
        `version ${staged.version} is staged`,
        fields,
      );
    }
    if (!isReady(profile, versions)) {
      const missing = missingFrom(profile, versions).join(', ');
      throw this.#decisions.refusedEarly('ENR_PROFILE_NOT_READY', `missing: ${missing}`, fields);
    }
    const { spec } = profile;
    if (spec.cluster !== cluster) {
      throw this.#decisions.refusedEarly(
        'ENR_CLUSTER_MISMATCH',
        `the profile is for ${spec.cluster}`,
        fields,
      );
    }
    if (spec.mode !== 'kubernetes_token_review') {
      throw this.#decisions.refusedEarly('ENR_MODE_MISMATCH', `its mode is ${spec.mode}`, fields);
    }
    return profile;
  }

  async #checkApiServer(
    cluster: string,
    profile: EnrollmentProfile,
    fields: LogFields,
  ): Promise<void> {
    if (profile.apiServer === '') return;
    const servers = await this.#apiServersOf(cluster);
    const finding = apiServerFinding(profile, servers);
    if (finding !== undefined)
      throw this.#decisions.refusedEarly(finding.code, finding.detail, fields);
  }

  async #apiServersOf(cluster: string): Promise<readonly ApiServer[]> {
    try {
      return await this.#options.clusters.get(cluster).apiServers();
    } catch (cause) {
      const text = `enrollment is not possible now: no credentials for cluster ${JSON.stringify(cluster)}`;
      throw new SpiffeError('UNAVAILABLE', text, { cause });
    }
  }

  /** Returns the node's other agents, whose pods have terminated. Throws ENR_NODE_OCCUPIED if one is still active. */
  async #displaced(
    cluster: string,
    { review, node }: Evidence,
    fields: LogFields,
    signal: AbortSignal,
  ): Promise<readonly Agent[]> {
    const { store, clusters, clock } = this.#options;
    const onNode = await store.findOnNode(cluster, node.uid, clock.now());
    const others = onNode.filter(({ enrollment }) => enrollment?.podUid !== review.podUid);
    if (others.length === 0) return [];
    const active = await findActive(clusters.get(cluster).api, others, signal);
    if (active === undefined) return others;
    const { podNamespace, podName, podUid } = active;
    const detail = `pod ${podNamespace}/${podName} (${podUid}) is active on this node`;
    throw this.#decisions.refused('ENR_NODE_OCCUPIED', detail, fields);
  }

  async #probeAudience(
    profile: EnrollmentProfile,
    { isApiToken }: Reading,
    fields: LogFields,
  ): Promise<void> {
    const key = `${profile.name}@${profile.version}`;
    if (!(await this.#probe.isApiAudience(key, () => isApiToken(neverAborted)))) return;
    const detail = `audience ${JSON.stringify(profile.spec.audience)} is one of the API server`;
    throw this.#decisions.refused('ENR_AUDIENCE_NOT_SEPARATE', detail, fields);
  }
}

/** Returns the refusal cache key. It changes with the profile, so a cached refusal never outlives its cause. */
function keyOf(cluster: string, token: string, profile: EnrollmentProfile): string {
  const hash = createHash('sha256').update(token).digest('base64');
  const { name, version, digests } = profile;
  return `${cluster} ${name} ${version} ${digests.map(digestText).join(',')} ${hash}`;
}

/** The probe is shared, so one agent's disconnect must not abort it. The call has its own timeout. */
const neverAborted = new AbortController().signal;
