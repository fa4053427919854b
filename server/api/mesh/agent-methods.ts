import { randomUUID } from 'node:crypto';
import type { Clock } from '../../../common/clock/clock.ts';
import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { Table } from '../../../mesh/destinations/table.ts';
import type { Call, Init, ServedMethod } from '../../../common/rpc/contract.ts';
import { serveStream, serveUnary } from '../../../common/rpc/serve.ts';
import { meshService, type TableChange } from '../../../common/rpc/services/server-mesh.ts';
import type { RegistrationEntry } from '../../../common/spiffe/registration-entry.ts';
import type { Selector } from '../../../common/spiffe/selector.ts';
import type { ClusterMesh } from '../../mesh/cluster-mesh.ts';
import { pagesOf } from '../pages-of.ts';
import { watchLifetimeMs } from '../watch/watch-api.ts';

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
        for await (const { version } of stream.messages) {
          // If this server lost contact with the cluster, the agent's destination table may be
          // newer. An agent without a table is better off with one that is marked as stale.
          if (version === '') await mesh.confirm(signal).catch(() => undefined);
          else if (version === mesh.builder.table.version) await mesh.refresh();
          else await mesh.confirm(signal);
          for await (const change of changesSince(version, mesh.builder.table, signal))
            await stream.send(change);
          return;
        }
      } finally {
        cancel();
        if (mesh.watches.get(nodeUid) === ending) mesh.watches.delete(nodeUid);
      }
    }),
    serveUnary(meshService.ReportConnections, async ({ totals }, call) => {
      const { mesh, nodeUid } = meshAndNodeOf(call);
      await mesh.refresh();
      for (const total of totals) mesh.report(nodeUid, total);
      return { server_run: serverRun };
    }),
    serveUnary(meshService.ReportSidecars, (report, call) => {
      const { mesh, nodeUid } = meshAndNodeOf(call);
      mesh.sidecars.record(nodeUid, report);
      return Promise.resolve({});
    }),
  ];
}

async function* changesSince(
  agentVersion: string,
  table: Table,
  signal: AbortSignal,
): AsyncGenerator<Init<TableChange>> {
  let isFirst = true;
  for await (const keys of table.changes(signal)) {
    const { version } = table;
    const isCurrent = isFirst && version === agentVersion;
    const pages = [...pagesOf(isCurrent ? [] : [...keys].map((key) => table.get(key) ?? { key }))];
    for (const rows of pages) {
      yield {
        rows,
        replaces_all: isFirst && !isCurrent,
        version: rows === pages.at(-1) ? version : '',
      };
      isFirst = false;
    }
  }
}
