import { existsSync } from 'node:fs';
import type { ServedMethod } from '../../common/rpc/contract.ts';
import type { AgentContext } from '../context.ts';
import { readProcess } from '../pods/process-cgroup.ts';
import type { Identities } from './identities.ts';
import type { Workloads } from './workloads.ts';
import { createAdminMethods } from '../endpoints/admin.ts';
import { createDelegatedIdentity } from '../endpoints/delegated-identity.ts';
import { createOperatorMethods, type OperatorOptions } from '../endpoints/operator.ts';
import { RefusalLog } from '../endpoints/refusal-log.ts';

/** Returns the methods of the admin socket: SPIRE's admin APIs and our operator API. */
export function adminMethods(
  context: AgentContext,
  { horizons, jwtSvids, manager }: Identities,
  workloads: Workloads,
  server: OperatorOptions['server'],
  tokens: OperatorOptions['tokens'],
): readonly ServedMethod[] {
  const { clock, config, logLevel, metrics, procPath, version } = context;
  const { attest, callers, findExplainer, serving } = workloads;
  const log = context.log.child({ subsystem_name: 'delegated_identity_api' });
  const streams = () => workloads.streams.list();
  return [
    ...createAdminMethods({ clock, jwtSvids, logLevel, manager, serving }),
    ...createDelegatedIdentity({
      authorizedDelegates: config.authorizedDelegates,
      attest,
      manager,
      clock,
      metrics,
      refusals: new RefusalLog(clock, log),
      findCaller: (peer) => callers.find(peer),
      startTimeOf: (pid) => readProcess(procPath, pid).startTime,
      fetchJwtSvid: (entry, audience) => jwtSvids.fetch(entry, audience),
    }),
    ...createOperatorMethods({
      version,
      server,
      sds: config.sds,
      tokens,
      serving,
      jwtSvids,
      manager,
      horizons,
      clock,
      streams,
      subjects: {
        attest,
        clock,
        findExplainer,
        look: (selectors) => manager.look(selectors),
        callers: () => callers.list(),
        streams,
        processExists: (pid) => existsSync(`${procPath}/${pid}`),
      },
    }),
  ];
}
