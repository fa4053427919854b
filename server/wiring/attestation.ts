import type { FindClusterAccess } from '../../common/kube/cluster-access.ts';
import { agentApi } from '../api/agent/agent-api.ts';
import type { AgentSigner } from '../attestation/agent-svid.ts';
import { Agents } from '../attestation/agents.ts';
import { Attestation } from '../attestation/attestation.ts';
import { Extensions } from '../attestation/extensions.ts';
import { JoinTokenIssuer } from '../attestation/join-token-issuer.ts';
import type { ServerConfig } from '../config.ts';
import type { ServerContext } from '../context.ts';
import { ReviewerFiles } from '../fleet/reviewer-files.ts';
import type { ServerCache } from './cache.ts';
import type { AuthorityFeature } from './authority.ts';
import type { EnrollmentFeature } from './enrollment.ts';
import { defaultPruningMs, type PruningTask } from './pruning.ts';
import type { Feature } from './feature.ts';
import type { TokenServices } from './tokens.ts';

export interface AttestationFeature extends Feature {
  readonly agents: Agents;
  /** Node attestors record the state of their reviewer credentials here. */
  readonly reviewerFiles: ReviewerFiles;
  /** The credentials of each cluster configured in k8s_psat. */
  readonly clusterAccess: ReadonlyMap<string, FindClusterAccess>;
}

/** Starts the node attestors; admits, renews and evicts agents. */
export async function startAttestation(
  context: ServerContext,
  cache: ServerCache,
  authority: AuthorityFeature,
  enrollment: EnrollmentFeature,
  tokens: TokenServices | undefined,
): Promise<AttestationFeature> {
  const { audit, clock, config, env, log, metrics, pluginHost, plugins } = context;
  const { agentSpiffeIdAsSelector, agentTtlMs, singleUseAgentTtlMs, trustDomain } = config;
  const { bindings, bundles, contact, entries, follower, reads, store } = cache;
  const { gate } = enrollment;
  const reviewerFiles = new ReviewerFiles(clock);
  const clusterAccess = new Map<string, FindClusterAccess>();
  const attestors = await plugins.createNodeAttestors({
    ...pluginHost,
    env,
    log: log.child({ subsystem_name: 'node_attestor' }),
    tokens: store.agents,
    ownBundle: () => bundles.get(trustDomain),
    enrollment: gate,
    reviewers: store.reviewers,
    reviewerFiles,
    clusterAccess,
    metrics,
    bootstrapTokens: tokens?.bootstrap,
  });
  await enrollment.checkClusters();

  const signer: AgentSigner = {
    signAgentX509Svid(spiffeId, publicKeyDer, { canReattest, extension }) {
      const ttlMs = canReattest ? agentTtlMs : singleUseAgentTtlMs;
      return authority.signer.signAgentX509Svid({
        spiffeId,
        publicKeyDer,
        ttlMs: Math.min(ttlMs, extension?.maxTtlMs ?? Infinity),
        ...(extension && { serialNumber: extension.serialNumber }),
      });
    },
  };
  const shared = { trustDomain, store: store.agents, follower, signer, clock, log };
  const cached = { ...shared, index: cache.agents, contact };
  const extensions = new Extensions({ ...cached, limitMs: config.outageLimitMs, metrics });
  const agents = new Agents({ ...cached, bindings, extensions });
  const attestation = new Attestation({
    ...shared,
    attestors,
    agentSpiffeIdAsSelector,
    gate,
    extensions,
    aliasesOf: (agentId, selectors) =>
      new Set(entries.walk(agentId, selectors).aliases.map(({ id }) => id)),
  });
  const joinTokens = new JoinTokenIssuer({ ...shared, peppered: tokens?.bootstrap });
  return {
    agents,
    reviewerFiles,
    clusterAccess,
    methods: agentApi({
      trustDomain,
      store: reads.agents,
      attestation,
      agents,
      joinTokens,
      audit,
      clock,
    }),
    pruning: [
      { name: 'join tokens', everyMs: defaultPruningMs, run: () => joinTokens.prune() },
      ...expiredAgents(config, agents),
    ],
  };
}

function expiredAgents(
  { agentPruning, agentTtlMs, outageLimitMs }: ServerConfig,
  agents: Agents,
): readonly PruningTask[] {
  const { expiredForMs, includeTofu, batchSize: limit } = agentPruning;
  if (expiredForMs === undefined) return [];
  const run = () => agents.prune({ expiredForMs, includeTofu, limit, agentTtlMs, outageLimitMs });
  return [{ name: 'agents', everyMs: 3_600_000, run }];
}
