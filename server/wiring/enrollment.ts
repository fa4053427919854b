import { enrollmentApi } from '../api/enrollment/enrollment-api.ts';
import type { ServerContext } from '../context.ts';
import { warnOfUnboundServers } from '../enrollment/api-server.ts';
import { checkAudiences } from '../enrollment/audience-separation.ts';
import { DriftWatch } from '../enrollment/drift-watch.ts';
import { EnrollmentGate } from '../enrollment/gate.ts';
import { withCachedHolders } from '../enrollment/node-holders.ts';
import { Profiles } from '../enrollment/profiles.ts';
import type { ServerCache } from './cache.ts';
import { defaultPruningMs } from './pruning.ts';
import type { Feature } from './feature.ts';

export interface EnrollmentFeature extends Feature {
  readonly gate: EnrollmentGate;
  /**
   * Compares the profiles with the clusters that node attestors have added. In production, throws when
   * an API server accepts the audience of a profile.
   */
  checkClusters(): Promise<void>;
}

/** Starts enrollment profiles, which decide the pods and tokens that may become agents. */
export function startEnrollment(
  context: ServerContext,
  { agents, clusters, contact, follower, profiles, store }: ServerCache,
): EnrollmentFeature {
  const { audit, clock, config, lifecycle, metrics } = context;
  const { allowJoinTokens, apiAudiences, driftIntervalMs, refusalsPerSecond } = config.enrollment;
  const log = context.log.child({ subsystem_name: 'enrollment' });
  const shared = { profiles, clusters, store: store.enrollment, clock, log, metrics };
  const drift = new DriftWatch({ ...shared, agents });
  const holders = withCachedHolders(store.enrollment, agents, contact, config.outageLimitMs);
  const pruneUses = () => store.enrollment.pruneUses(clock.now());
  return {
    gate: new EnrollmentGate({ ...shared, store: holders, allowJoinTokens, refusalsPerSecond }),
    async checkClusters() {
      warnOfUnboundServers(profiles, clusters, log);
      await checkAudiences({ profiles, clusters, ...config.enrollment, clock, log });
    },
    methods: enrollmentApi({
      profiles: new Profiles({ ...shared, follower, apiAudiences }),
      index: profiles,
      clusters,
      drift,
      explain: shared,
      agents,
      audit,
    }),
    pruning: [{ name: 'token uses', everyMs: defaultPruningMs, run: pruneUses }],
    onServing() {
      if (driftIntervalMs > 0) void drift.run(driftIntervalMs, lifecycle.signal);
    },
  };
}
