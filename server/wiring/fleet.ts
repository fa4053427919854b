import { fleetApi } from '../api/fleet/fleet-api.ts';
import type { ServerContext } from '../context.ts';
import { httpsCredentials } from '../../common/rpc/server/svid-credentials.ts';
import { checkTokenProfile } from '../enrollment/token-profile.ts';
import { openFleetEndpoint } from '../fleet/fleet-endpoint.ts';
import { AgentStatuses } from '../fleet/statuses.ts';
import type { ServerCache } from './cache.ts';
import type { AttestationFeature } from './attestation.ts';
import type { AuthorityFeature } from './authority.ts';
import { defaultPruningMs } from './pruning.ts';
import type { Feature } from './feature.ts';
import type { TokenServices } from './tokens.ts';

/** Starts the endpoint for agent reports, and the API for agent statuses and tokens. */
export function startFleet(
  context: ServerContext,
  { clusters, profiles, store }: ServerCache,
  { credentials }: AuthorityFeature,
  { reviewerFiles }: AttestationFeature,
  tokens: TokenServices | undefined,
): Feature {
  const { audit, clock, config, lifecycle } = context;
  const { fleet, requirePqKem, trustDomain } = config;
  const { allowJoinTokens } = config.enrollment;
  const heartbeatIntervalMs = fleet?.heartbeatIntervalMs ?? 60_000;
  return {
    methods: fleetApi({
      trustDomain,
      nodeTokens: tokens?.node,
      endpoint: { address: fleet?.advertised ?? `:${fleet?.port ?? 0}`, heartbeatIntervalMs },
      statuses: new AgentStatuses({
        agents: store.agents,
        fleet: store.fleet,
        heartbeatIntervalMs,
        clock,
      }),
      tokens,
      checkTokenProfile: (name) => checkTokenProfile(name, { profiles, clusters, allowJoinTokens }),
      store: store.tokens,
      reviewers: store.reviewers,
      reviewerFiles,
      clock,
      audit,
    }),
    pruning: [
      { name: 'tokens', everyMs: defaultPruningMs, run: () => store.tokens.prune(clock.now()) },
    ],
    async onServing() {
      if (fleet === undefined || tokens?.node === undefined) return;
      const tls = httpsCredentials(credentials);
      const log = context.log.child({ subsystem_name: 'fleet' });
      await openFleetEndpoint(
        { config: fleet, tokens: tokens.node, tls, requirePqKem, clock, log },
        lifecycle,
      );
    },
  };
}
