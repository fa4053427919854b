import { messageOf } from '../../../common/errors/spiffe-error.ts';
import type { Init, ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import {
  trustService,
  type RotationStatus,
  type TrustHealth,
} from '../../../common/rpc/services/server-trust.ts';
import type { SpiffeId } from '../../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../../common/spiffe/trust-domain.ts';
import { isUsedBy, type AuthorityCensus, type OtherServer } from '../../ca/authority-census.ts';
import type { CaManager } from '../../ca/ca-manager.ts';
import { activateAtMs } from '../../ca/schedule.ts';
import type { ServerConfig } from '../../config.ts';
import type { Agent } from '../../datastore/datastore.ts';
import type { AgentProgress, CaughtUp } from '../../fleet/agent-progress.ts';

interface TrustApiOptions {
  readonly config: ServerConfig;
  readonly ca: CaManager;
  readonly census: AuthorityCensus;
  readonly progress: AgentProgress;
  readonly agents: ReadonlyMap<SpiffeId, Agent>;
  readonly follower: { catchUp(): Promise<void> };
  readonly askOthers: () => Promise<readonly (OtherServer & CaughtUp)[]>;
  readonly findMismatches: () => string[];
  /** Returns the outcome of the last fetch from each federated trust domain. */
  readonly fetches: () => ReadonlyMap<TrustDomain, { readonly error?: unknown } | undefined>;
}

/** Serves `sigil.server.v1.Trust`. */
export function trustApi(options: TrustApiOptions): readonly ServedMethod[] {
  return [
    serveUnary(trustService.GetRotationStatus, (request) =>
      rotationStatus(options, request.skips_other_servers),
    ),
    serveUnary(trustService.GetTrustHealth, () => Promise.resolve(trustHealth(options))),
  ];
}

async function rotationStatus(
  options: TrustApiOptions,
  skipsOthers: boolean,
): Promise<Init<RotationStatus>> {
  const { askOthers, ca, census, config, follower, progress } = options;
  const authorities = await census.list();
  const others = skipsOthers ? [] : await askOthers();
  // Agents must be compared with the bundle as the caller has just changed it.
  await follower.catchUp();
  return {
    authorities: authorities.map(({ kind, authorityId, tainted, recordedAs }) => ({
      kind,
      authority_id: authorityId,
      is_tainted: tainted,
      is_recorded: recordedAs !== undefined,
      is_used_elsewhere: isUsedBy(others, authorityId),
    })),
    lagging_agents: progress.findLagging(others).map(({ agent, reason }) => ({
      spiffe_id: agent.spiffeId,
      node_name: findNodeName(agent) ?? '',
      can_reattest: agent.canReattest,
      reason,
    })),
    has_upstream: ca.hasUpstream,
    refresh_hint_ms: (config.federation.bundleEndpoint?.refreshHintSeconds ?? 0) * 1000,
    jwt_svid_ttl_ms: config.jwtSvidsEnabled ? config.jwtSvidTtlMs : 0,
  };
}

function trustHealth(options: TrustApiOptions): Init<TrustHealth> {
  const { agents, ca, fetches, findMismatches, progress } = options;
  const active = ca.x509.effective;
  const singleUse = [...agents.values()].filter(
    ({ canReattest, serialNumber }) => !canReattest && serialNumber !== '',
  );
  return {
    federations: [...fetches()].map(([trustDomain, outcome]) => ({
      trust_domain: trustDomain,
      fetch_error: outcome?.error === undefined ? '' : messageOf(outcome.error),
    })),
    clock_offsets: progress.clockOffsets().map(({ agent, offsetMs }) => ({
      name: findNodeName(agent) ?? agent.spiffeId,
      offset_ms: offsetMs,
    })),
    ca_mismatches: findMismatches(),
    next_activation_at_ms: active === undefined ? 0 : Math.round(activateAtMs(active)),
    single_use_agents: singleUse.length,
    has_upstream: ca.hasUpstream,
  };
}

function findNodeName({ selectors }: Agent): string | undefined {
  const prefix = 'agent_node_name:';
  return selectors
    .find(({ type, value }) => type === 'k8s_psat' && value.startsWith(prefix))
    ?.value.slice(prefix.length);
}
