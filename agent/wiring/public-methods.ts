import type { ServedMethod } from '../../common/rpc/contract.ts';
import { createReflection } from '../../common/rpc/server/reflection.ts';
import { createSdsService } from '../../sds/service.ts';
import type { AgentContext } from '../context.ts';
import type { Tokens } from '../tokens/tokens.ts';
import type { Identities } from './identities.ts';
import type { Workloads } from './workloads.ts';
import { createHealthService } from '../endpoints/health.ts';
import { MethodLimits } from '../endpoints/method-limits.ts';
import { RefusalLog } from '../endpoints/refusal-log.ts';
import { createWitMethods } from '../endpoints/unimplemented.ts';
import { createWorkloadJwt } from '../endpoints/workload-jwt.ts';
import { createWorkloadX509 } from '../endpoints/workload-x509.ts';

/** Returns the methods of the public socket, for workloads and their Envoys. */
export function publicMethods(
  context: AgentContext,
  identities: Identities,
  workloads: Workloads,
  tokens: Tokens | undefined,
): readonly ServedMethod[] {
  const { config } = context;
  const endpoints = { ...context, log: context.log.child({ subsystem_name: 'endpoints' }) };
  const methods = [
    ...createHealthService(workloads.serving),
    ...(config.serveWorkloadApi ? workloadMethods(endpoints, identities, workloads) : []),
    ...(config.serveSds ? sdsMethods(endpoints, workloads, tokens) : []),
  ];
  return [...methods, ...createReflection(methods)];
}

function workloadMethods(
  { clock, config, log, metrics, pid }: AgentContext,
  { jwtSvids, manager }: Identities,
  { callers }: Workloads,
): readonly ServedMethod[] {
  const shared = {
    findCaller: callers.find.bind(callers),
    requestSync: () => manager.requestSync(),
    allowUnauthenticatedVerifiers: config.allowUnauthenticatedVerifiers,
    logSelectors: config.logSelectors,
    limits: new MethodLimits(config.rateLimits, clock, metrics, pid),
    clock,
    refusals: new RefusalLog(clock, log),
    log,
  };
  return [
    ...createWorkloadX509(shared),
    ...createWorkloadJwt({
      ...shared,
      match: (selectors) => manager.match(selectors),
      fetchJwtSvid: (entry, audience) => jwtSvids.fetch(entry, audience),
      ownBundle: () => manager.bundle,
      allowedForeignClaims: config.allowedForeignJwtClaims,
    }),
    ...createWitMethods(),
  ];
}

function sdsMethods(
  { clock, config, log, metrics, pid, version }: AgentContext,
  { callers, serving, streams }: Workloads,
  tokens: Tokens | undefined,
): readonly ServedMethod[] {
  return createSdsService({
    sourceFor: async (peer) => {
      await serving.wait(sdsHoldMs, peer.closed);
      const caller = await callers.find(peer);
      return tokens?.serveTo(caller) ?? caller;
    },
    config: config.sds,
    log,
    metrics,
    clock,
    ownPid: pid,
    registry: streams,
    identifier: `sigil/${version}`,
  });
}

/**
 * How long an SDS stream may wait for the first sync. Waiting is faster than Envoy's growing retry
 * backoff.
 */
const sdsHoldMs = 30_000;
