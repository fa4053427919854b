import { isDeepStrictEqual } from 'node:util';
import { hasCode, messageOf } from '../common/errors/spiffe-error.ts';
import { trustDomain, type Database } from './database.ts';
import type { Machine } from './machine.ts';
import type { Operator } from './operator.ts';
import type { FederatedDomain } from './federated-domain.ts';
import type { SimAgent } from './sim-agent.ts';
import type { Timeline } from './timeline.ts';
import { minuteMs } from './time.ts';
import type { Scheduler } from './scheduler.ts';
import { RemovedTooEarly, type Credentials } from './workload-clients.ts';
import type { WorkloadObserver, Workload } from './workload.ts';
import { chainsTo, leafOf, readToken, textOf } from './independent-verifier.ts';

/** The true state of a world, independent of what its programs have cached. */
interface GroundTruth {
  readonly scheduler: Scheduler;
  readonly timeline: Timeline;
  readonly database: Database;
  readonly federatedDomain: FederatedDomain;
  readonly operator: Operator;
  readonly servers: readonly Machine[];
}

/** The agent tolerates clocks that are five minutes apart, and its own may be off by one more. */
const skewMs = 6 * minuteMs;

/** Checks the invariants that must hold at every moment, whatever fails. */
export class InvariantChecker implements WorkloadObserver {
  readonly #truth: GroundTruth;

  constructor(truth: GroundTruth) {
    this.#truth = truth;
  }

  received(workload: Workload, credentials: Credentials): void {
    // An Envoy keeps its certificate when only its bundles are sent.
    const isNew = credentials.chainDer !== workload.credentials?.chainDer;
    const violation =
      this.#bundleViolation(workload, credentials) ??
      (isNew ? this.#svidViolation(workload, credentials) : undefined);
    if (violation !== undefined)
      this.#truth.timeline.violate(`${workload.name} got an X509-SVID ${violation}`);
  }

  token(workload: Workload, spiffeId: string, token: string, audience: readonly string[]): void {
    const claims = readToken(token);
    const isForAudience = isDeepStrictEqual(new Set(claims.audience), new Set(audience));
    // Within the skew that it tolerates, the agent cannot tell whose clock is wrong.
    const lateMs = this.#truth.servers.every(({ hasAccurateClock }) => hasAccurateClock)
      ? 0
      : skewMs;
    const violation =
      (isForAudience
        ? undefined
        : `for the audience ${JSON.stringify(claims.audience)}, unasked`) ??
      this.#nameViolation(workload, claims.spiffeId, spiffeId) ??
      this.#dateViolation(workload.node, claims, lateMs);
    if (violation !== undefined)
      this.#truth.timeline.violate(`${workload.name} got a token ${violation}`);
  }

  refused(workload: Workload, error: unknown): void {
    const { operator, timeline } = this.#truth;
    const isEntitled =
      !operator.recentGrants(workload).includes(undefined) && !operator.wasRemoved(workload.node);
    if (error instanceof RemovedTooEarly || (isEntitled && hasCode(error, 'PERMISSION_DENIED'))) {
      timeline.violate(`${workload.name} was refused for good: ${messageOf(error)}`);
    }
  }

  /**
   * Checks each later write: an agent that cannot re-attest must never replace a usable credential
   * with an unusable one.
   */
  watchDisk(agent: SimAgent): void {
    if (agent.isReattestable) return;
    agent.disk.aroundChange = (change) => {
      const wasWorthKeeping =
        this.#storedViolation(agent) === undefined && !this.#isDueForReplacement(agent);
      change();
      const after = this.#storedViolation(agent);
      if (!wasWorthKeeping || after === undefined) return;
      this.#truth.timeline.violate(`${agent.name} gave up its stored credential for one ${after}`);
    };
  }

  /**
   * Any replacement is better than a credential that is tainted or in the last third of its
   * lifetime.
   */
  #isDueForReplacement({ disk, offsetMs }: SimAgent): boolean {
    const { database, scheduler } = this.#truth;
    const { notAfterMs, notBeforeMs } = leafOf(disk.data.svidDer);
    const leftMs = notAfterMs - scheduler.date - Math.max(offsetMs, 0);
    return (
      leftMs < (notAfterMs - notBeforeMs) / 3 ||
      !chainsTo(disk.data.svidDer, database.untaintedRoots)
    );
  }

  #storedViolation(agent: SimAgent): string | undefined {
    const { data, keys } = agent.disk;
    const leaf = Buffer.from(data.svidDer[0] ?? []);
    const hasKey = keys
      .values()
      .some(({ publicKeyDer }) => leaf.includes(Buffer.from(publicKeyDer)));
    return hasKey ? this.#dateViolation(agent, leafOf(data.svidDer), 0) : 'without a key';
  }

  #svidViolation(
    workload: Workload,
    { bundles, chainDer, keyDer, spiffeId }: Credentials,
  ): string | undefined {
    const leaf = leafOf(chainDer);
    if (!leaf.fits(keyDer)) return 'with another key';
    if (!chainsTo(chainDer, bundles.get(trustDomain) ?? []))
      return 'that its bundle does not verify';
    return (
      this.#nameViolation(workload, leaf.spiffeId, spiffeId) ??
      this.#dateViolation(workload.node, leaf, this.#truth.scheduler.slackMs)
    );
  }

  #bundleViolation(workload: Workload, { bundles }: Credentials): string | undefined {
    const { database, operator, federatedDomain } = this.#truth;
    const mayFederate = operator.recentGrants(workload).some((grant) => grant?.federates);
    for (const [name, rootsDer] of bundles) {
      const { roots } = name === trustDomain ? database : federatedDomain;
      if (name !== trustDomain && !mayFederate) return `with the bundle of ${name}, unasked`;
      if (rootsDer.length === 0) return `with an empty bundle of ${name}`;
      if (!rootsDer.every((der) => roots.has(textOf(der))))
        return `with a foreign root for ${name}`;
    }
    return undefined;
  }

  #nameViolation(workload: Workload, named: string, servedAs = named): string | undefined {
    if (named !== servedAs) return `of ${named} under the name ${servedAs}`;
    const grants = this.#truth.operator.recentGrants(workload);
    const isGranted = grants.some(
      (grant) => grant && named === `spiffe://${trustDomain}${grant.path}`,
    );
    return isGranted ? undefined : `of ${named}, which is not its name`;
  }

  /** `lateMs` is the maximum delay of the timer that withdraws the credential. */
  #dateViolation(
    agent: SimAgent,
    programRun: { notBeforeMs: number; notAfterMs: number },
    lateMs: number,
  ): string | undefined {
    const { date } = this.#truth.scheduler;
    if (!agent.hasAccurateClock) return undefined;
    if (programRun.notAfterMs < date - minuteMs - lateMs) return 'that has expired';
    return programRun.notBeforeMs > date + skewMs ? 'from the future' : undefined;
  }
}
