import { localAuthorityApi } from '../api/local-authority/local-authority-api.ts';
import { trustApi } from '../api/trust/trust-api.ts';
import { settingsOf } from '../backup/places.ts';
import { AuthorityCensus, usedIdsOf } from '../ca/authority-census.ts';
import { findCaMismatches } from '../ca/ca-mismatches.ts';
import { RollCall } from '../ca/roll-call.ts';
import type { ServerContext } from '../context.ts';
import { AgentProgress } from '../fleet/agent-progress.ts';
import type { AuthorityFeature } from './authority.ts';
import type { ServerCache } from './cache.ts';
import type { Feature } from './feature.ts';
import type { FederationFeature } from './federation.ts';
import { defaultPruningMs } from './pruning.ts';

interface TrustFeature extends Feature {
  readonly progress: AgentProgress;
}

/**
 * Serves the APIs by which operators replace authorities, and tracks what they must know for that:
 * which other servers run, and which agents have caught up with the bundle.
 */
export function startTrust(
  context: ServerContext,
  { agents, bundles, follower, relationships, store }: ServerCache,
  { ca, svid }: AuthorityFeature,
  { findFetch }: FederationFeature,
): TrustFeature {
  const { clock, config } = context;
  const { signal } = context.lifecycle;
  const { trustDomain } = config;
  const log = context.log.child({ subsystem_name: 'ca_manager' });
  const progress = new AgentProgress({ agents, ownBundle: () => bundles.get(trustDomain), clock });

  const answer = () => ({ usedIds: usedIdsOf(ca), ...progress.caughtUp });
  const rollCall = new RollCall({ leases: store.leases, answer, clock, log });
  // SQLite serves one server.
  const isShared = settingsOf(config.plugins, 'DataStore').database_type === 'postgres';
  if (isShared) rollCall.run(signal);
  const askOthers = async () => (isShared ? rollCall.ask(signal) : []);

  const census = new AuthorityCensus({ trustDomain, ca, store, askOthers, clock, log });
  if (ca.startedWithoutCa) {
    census.logLostRoots().catch((error: unknown) => {
      if (!signal.aborted) log.warn('Failed to look for roots whose keys are missing', { error });
    });
  }
  const findMismatches = () =>
    findCaMismatches(
      { x509: ca.x509.effective, jwt: ca.jwt.effective },
      { ...config.ca, hasUpstream: ca.hasUpstream },
    );
  for (const reason of findMismatches())
    log.warn('A setting of the CA takes effect only at the next rotation', { reason });

  const onTainted = async () => {
    await follower.catchUp();
    await svid.tryRotate();
  };
  const fetches = () =>
    new Map(
      [...relationships.values(), ...config.federation.federatesWith].map(
        ({ trustDomain: name }) => [name, findFetch(name)],
      ),
    );
  const jwtEnabled = config.jwtSvidsEnabled;
  return {
    progress,
    methods: [
      ...localAuthorityApi({ authorities: ca, census, onTainted, jwtEnabled }),
      ...trustApi({
        config,
        ca,
        census,
        progress,
        agents,
        follower,
        askOthers,
        findMismatches,
        fetches,
      }),
    ],
    pruning: [
      {
        name: 'agent reports',
        everyMs: defaultPruningMs,
        run: () => Promise.resolve(progress.prune()),
      },
    ],
  };
}
