import { randomUUID } from 'node:crypto';
import type { Clock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { Call, ServedMethod } from '../../../common/rpc/contract.ts';
import { serveStream, serveUnary } from '../../../common/rpc/serve.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { Selector } from '../../../common/spiffe/selector.ts';
import type { ClusterMesh } from '../../mesh/cluster-mesh.ts';
import { createExpandedTable } from '../../mesh/policy/expanded-table.ts';
import { watchLifetimeMs } from '../watch/watch-api.ts';
import { ReportQueue } from './report-queue.ts';
import { TableFeed } from './table-feed.ts';

/**
 * Serves the agent methods of `sigil.server.v1.Mesh`. An agent acts only for its own cluster and
 * node.
 */
export function meshAgentMethods(
  meshes: readonly ClusterMesh[],
  selectorsOf: (call: Call) => readonly Selector[],
  clock: Clock,
  entriesOf: (call: Call) => readonly RegistrationEntry[] = () => [],
): readonly ServedMethod[] {
  const serverRun = randomUUID();
  const feeds = new Map<string, TableFeed>();
  const feedOf = ({ name, builder: { table } }: ClusterMesh, knowsSharedRows: boolean) => {
    const key = `${name} ${knowsSharedRows}`;
    const feed =
      feeds.get(key) ?? new TableFeed(knowsSharedRows ? table : createExpandedTable(table), clock);
    feeds.set(key, feed);
    return feed;
  };
  const reports = new ReportQueue();
  const meshAndNodeOf = (call: Call) => {
    const find = (prefix: string) =>
      selectorsOf(call)
        .find(({ type, value }) => type === 'k8s_psat' && value.startsWith(prefix))
        ?.value.slice(prefix.length);
    const [cluster, nodeUid] = [find('cluster:'), find('agent_node_uid:')];
    const mesh = meshes.find(({ name }) => name === cluster);
    if (mesh !== undefined && nodeUid !== undefined) return { mesh, nodeUid };
    // The node of a MeshWorkload has the parent ID of the workload's entry as its UID.
    for (const one of meshes.filter(({ manifests }) => manifests !== undefined)) {
      const entry = entriesOf(call).find(
        ({ origin }) => origin?.owner === one.name && origin.source.startsWith('MeshWorkload/'),
      );
      if (entry !== undefined) return { mesh: one, nodeUid: entry.parentId };
    }
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      'the agent does not belong to a cluster with a mesh block in server.registration, and runs no MeshWorkload',
    );
  };
  return [
    serveStream(meshService.WatchTable, async (stream) => {
      const { mesh, nodeUid } = meshAndNodeOf(stream);
      const ending = new AbortController();
      const signal = AbortSignal.any([stream.signal, ending.signal]);
      const cancel = clock.after(watchLifetimeMs(stream.peer, clock.now()), () => ending.abort());
      mesh.watches.get(nodeUid)?.abort();
      mesh.watches.set(nodeUid, ending);
      try {
        for await (const request of stream.messages) {
          const feed = feedOf(mesh, request.knows_shared_rows);
          await checkNotOlder(mesh, feed, request.version, signal);
          for await (const message of feed.messages(request, signal)) await stream.send(message);
          return;
        }
      } finally {
        cancel();
        if (mesh.watches.get(nodeUid) === ending) mesh.watches.delete(nodeUid);
      }
    }),
    serveUnary(meshService.ReportConnections, async ({ totals }, call) => {
      const { mesh, nodeUid } = meshAndNodeOf(call);
      const routine = await reports.run(totals.length, async () => {
        call.signal.throwIfAborted();
        await mesh.prepareForReports();
        return totals.flatMap((total, index) => (mesh.report(nodeUid, total) ? index : []));
      });
      return {
        server_run: serverRun,
        routine,
        routine_delay_ms: Math.min(
          mesh.objects.pods.size * routineDelayMsPerPod,
          maxRoutineDelayMs,
        ),
      };
    }),
    serveUnary(meshService.ReportSidecars, (report, call) => {
      const { mesh, nodeUid } = meshAndNodeOf(call);
      mesh.sidecars.record(nodeUid, report);
      return Promise.resolve({});
    }),
  ];
}

/** Throws UNAVAILABLE if the agent's table may be newer than that of this server, which may have lost contact with the cluster. */
async function checkNotOlder(
  { updater }: ClusterMesh,
  feed: TableFeed,
  version: string,
  signal: AbortSignal,
): Promise<void> {
  if (version !== '') await updater.waitForFirstTable(signal);
  if (version === '' || version !== feed.version) await updater.confirm(signal);
  const { state, error } = await updater.update();
  // An agent without a table is better off with one that is marked as stale.
  if (error === undefined || version === '' || state === 'current') return;
  if (state === 'failing' || !feed.knows(version)) throw error;
}

/** Agents report at most every 5 s, so this delays nothing in a cluster of up to 1,250 pods. */
const routineDelayMsPerPod = 4;
const maxRoutineDelayMs = 60_000;
