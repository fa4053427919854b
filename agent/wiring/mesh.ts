import type { Call, ServedMethod } from '../../common/rpc/contract.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { createSidecarServices } from '../../mesh/xds/service.ts';
import { Sessions } from '../../mesh/xds/session.ts';
import type { AgentContext } from '../context.ts';
import { ConnectionCounts } from '../mesh/connection-counts.ts';
import { sidecarPod } from '../mesh/sidecar-pod.ts';
import { SidecarReporter } from '../mesh/sidecar-reporter.ts';
import { TableMirror } from '../mesh/table-mirror.ts';
import { findWorkloadPod, waitForWorkload } from '../mesh/workload-pod.ts';
import type { ServerConnection } from './server-connection.ts';
import type { Workloads } from './workloads.ts';

/** Serves the mesh destination table to injected sidecars, and reports their connections and state to the server. */
export function startMesh(
  context: AgentContext,
  server: ServerConnection,
  { callers, serving }: Workloads,
): readonly ServedMethod[] {
  const { clock, run } = context;
  const { client } = server;
  const log = context.log.child({ subsystem_name: 'mesh' });
  const mirror = new TableMirror({
    watch: (request, onChange, signal) =>
      client.watch(meshService.WatchTable, request, onChange, signal),
    onRenewed: () => reporter.repeat(),
    clock,
    log,
  });
  const connections = new ConnectionCounts({
    report: (totals, signal) => client.call(meshService.ReportConnections, { totals }, signal),
    clock,
    log,
  });
  for (const part of [mirror, connections]) {
    server.on('connected', () => part.connected());
    server.on('dialled', () => part.connected());
    run(part);
  }
  const { table } = mirror;
  const state = {
    table,
    tableAgeMs: () => mirror.ageMs,
    onStateChange: () => reporter.changed(),
    clock,
  };
  const sessions = new Sessions(state);
  const reporter: SidecarReporter = new SidecarReporter({
    read: () =>
      table.version === ''
        ? undefined
        : { sidecars: sessions.states(), is_table_stale: mirror.isStale },
    send: (report, signal) => client.call(meshService.ReportSidecars, report, signal),
    clock,
    log,
  });
  run(reporter);
  const podOf = async ({ peer, signal }: Call) => {
    await serving.wait(holdMs, signal);
    const caller = await callers.find(peer);
    const isInPod = caller.selectors.some(({ type }) => type === 'k8s');
    if (!isInPod) await waitForWorkload(caller, mirror, clock, signal);
    return findWorkloadPod(caller, mirror) ?? sidecarPod(caller);
  };
  const { trustDomain } = context.config;
  return createSidecarServices({ ...state, podOf, trustDomain, connections, log }, sessions);
}

/** How long a stream may wait for the first sync. */
const holdMs = 30_000;
