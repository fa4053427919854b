// An agent reports what it holds on each new connection, and whenever its bundle changes. Of each
// report, this file keeps what a replacement of the CA and `k8s check` need: whether the agent has
// caught up with the bundle, and how far its clock is off. Reports authorize nothing.
import { hash } from 'node:crypto';
import type { Clock } from '../../common/clock/clock.ts';
import { holdingsLimits, type HoldingsReport } from '../../common/rpc/services/server-console.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import type { Agent } from '../datastore/datastore.ts';

type Report = Pick<HoldingsReport, 'roots' | 'own_signers' | 'envoys_behind' | 'sent_at_ms'> & {
  readonly signers: readonly { readonly authority_id: string }[];
};

interface AgentProgressOptions {
  readonly agents: ReadonlyMap<SpiffeId, Agent>;
  readonly ownBundle: () => Bundle | undefined;
  readonly clock: Clock;
}

/** The agents that have caught up with one state of the roots, as one server tells the others. */
export interface CaughtUp {
  readonly rootsDigest: string;
  readonly agentDigests: readonly string[];
}

interface Roots {
  readonly digest: string;
  readonly trusted: readonly string[];
  readonly tainted: readonly string[];
}

interface Progress {
  /** The roots with which the report was compared. */
  readonly rootsDigest: string;
  readonly lag: string | undefined;
  /** Undefined for an agent before 0.6. */
  readonly clockOffsetMs: number | undefined;
  /** By the monotonic clock. */
  readonly receivedMs: number;
}

export class AgentProgress {
  readonly #options: AgentProgressOptions;
  readonly #byAgent = new Map<SpiffeId, Progress>();
  #cached: { readonly bundle: Bundle | undefined; readonly roots: Roots } | undefined;

  constructor(options: AgentProgressOptions) {
    this.#options = options;
  }

  /**
   * Records a report. Returns the delay until the next one, which keeps all agents together at or
   * below 100 reports a second, or 0 if the agent has caught up.
   */
  add(agentId: SpiffeId, report: Report): number {
    const { clock } = this.#options;
    const lag = findLag(report, this.#roots);
    this.#byAgent.set(agentId, {
      rootsDigest: this.#roots.digest,
      lag,
      clockOffsetMs: report.sent_at_ms === 0 ? undefined : report.sent_at_ms - clock.now(),
      receivedMs: clock.monotonic(),
    });
    return lag === undefined ? 0 : Math.max(1_000, this.#byAgent.size * 10);
  }

  get caughtUp(): CaughtUp {
    const rootsDigest = this.#roots.digest;
    const agentDigests = [...this.#byAgent]
      .filter(([, progress]) => progress.rootsDigest === rootsDigest && progress.lag === undefined)
      .map(([agentId]) => digestOf(agentId));
    return { rootsDigest, agentDigests };
  }

  /** Returns the agents with a valid X509-SVID that neither this server nor another saw catch up. */
  findLagging(others: readonly CaughtUp[]): { agent: Agent; reason: string }[] {
    const { agents, clock } = this.#options;
    const { digest } = this.#roots;
    const caughtUp = new Set(
      [this.caughtUp, ...others]
        .filter(({ rootsDigest }) => rootsDigest === digest)
        .flatMap(({ agentDigests }) => agentDigests),
    );
    return [...agents.values()].flatMap((agent) => {
      const isValid = Math.max(agent.expiresAtMs, agent.newExpiresAtMs) > clock.now();
      if (agent.serialNumber === '' || !isValid || caughtUp.has(digestOf(agent.spiffeId)))
        return [];
      const progress = this.#byAgent.get(agent.spiffeId);
      const lag = progress?.rootsDigest === digest ? progress.lag : undefined;
      return { agent, reason: lag ?? 'it has not reported since the bundle changed' };
    });
  }

  /** Returns how far the clock of each agent with a recent report is ahead of this server's. */
  clockOffsets(): { agent: Agent; offsetMs: number }[] {
    const { agents, clock } = this.#options;
    return [...this.#byAgent].flatMap(([agentId, { clockOffsetMs: offsetMs, receivedMs }]) => {
      const agent = agents.get(agentId);
      const isRecent = clock.monotonic() - receivedMs < recentMs;
      return agent !== undefined && offsetMs !== undefined && isRecent ? { agent, offsetMs } : [];
    });
  }

  /** Forgets the reports of deleted agents, and returns how many. */
  prune(): number {
    const deleted = [...this.#byAgent.keys()].filter((id) => !this.#options.agents.has(id));
    for (const id of deleted) this.#byAgent.delete(id);
    return deleted.length;
  }

  get #roots(): Roots {
    const bundle = this.#options.ownBundle();
    if (this.#cached === undefined || this.#cached.bundle !== bundle)
      this.#cached = { bundle, roots: rootsOf(bundle) };
    return this.#cached.roots;
  }
}

function rootsOf(bundle: Bundle | undefined): Roots {
  const roots = (bundle?.x509Authorities ?? []).map(({ der, tainted }) => ({
    id: parseCertificate(der).subjectKeyId,
    tainted,
  }));
  // A report lists only the newest roots.
  const listed = roots.slice(-holdingsLimits.members);
  return {
    digest: digestOf(JSON.stringify(roots)),
    trusted: listed.filter(({ tainted }) => !tainted).map(({ id }) => id),
    tainted: roots.filter(({ tainted }) => tainted).map(({ id }) => id),
  };
}

/** Returns what the agent has yet to do before the tainted roots can go. */
function findLag(report: Report, { trusted, tainted }: Roots): string | undefined {
  if (!trusted.every((id) => report.roots.includes(id))) return 'its bundle lacks a root';
  if (report.envoys_behind.length > 0) return 'an Envoy has not acknowledged the bundle';
  if (tainted.length === 0) return undefined;
  if (report.own_signers.length === 0) return 'it does not say who signed its own X509-SVID';
  if (report.own_signers.some((id) => tainted.includes(id)))
    return 'its own X509-SVID is of a tainted CA';
  if (report.signers.some(({ authority_id: id }) => tainted.includes(id)))
    return 'it serves X509-SVIDs of a tainted CA';
  return undefined;
}

function digestOf(text: string): string {
  return hash('sha256', text, 'base64url').slice(0, 16);
}

/** The server ends each connection after about three minutes, and so gets a report that often. */
const recentMs = 600_000;
