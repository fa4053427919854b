import { readFileSync } from 'node:fs';
import { eventually, when } from '../../integration/harness/poll.ts';
import type { LabSidecar } from '../../integration/mesh/lab.ts';
import { policyKey, type Row } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { cpuMs } from '../process-use.ts';
import type { MeshBench } from './mesh-bench.ts';
import { sum } from './statistics.ts';

/** Prints what a very large destination table costs a full node. It must be the last part to run. */
export async function table(bench: MeshBench): Promise<void> {
  const { lab } = bench;
  const bare = heapMib();
  const rowAt = (at: number, namespace = `team-${at % 50}`) =>
    rowOf(`10.96.${at >> 8}.${at & 255}`, 80, [`service-${at}`], namespace);
  const services = bench.sizes.services;
  lab.table.change([
    ...Array.from({ length: services }, (_, at) => rowAt(at)),
    ...Array.from({ length: bench.sizes.pods }, (_, at) =>
      podRowOf(
        `10.${128 + Math.floor(at / 25_600)}.${Math.floor(at / 100) & 255}.${at % 100}`,
        `service-${at % services}`,
        '',
        `team-${at % 50}`,
      ),
    ),
  ]);
  const sidecars: LabSidecar[] = [];
  for (let at = 0; at < bench.sizes.sidecars; at++) {
    sidecars.push(
      await lab.inject(await lab.addPod(), `pod-${at}`, 'strict', { namespace: 'team-0' }),
    );
    await sidecars[at]?.started();
  }
  const mean = (read: (pid: number) => number) =>
    sum(sidecars.map(({ pid }) => read(pid))) / sidecars.length;
  const memoryMib = (field: string) =>
    mean(
      (pid) =>
        Number(
          new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(
            readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'),
          )?.[1],
        ) / 1024,
    ).toFixed(1);
  const figures = {
    'private MiB of a sidecar': memoryMib('Anonymous'),
    'PSS MiB of a sidecar': memoryMib('Pss'),
    'CPU ms for its start': Math.round(mean(cpuMs)),
    'more heap MiB of the agent': Math.round(heapMib() - bare),
  };
  const untilAllHave = async (row: Row, metric: string) => {
    const counts = await Promise.all(sidecars.map((one) => one.metric(metric)));
    const changedMs = performance.now();
    lab.table.change([row]);
    for (const [at, one] of sidecars.entries())
      await eventually(
        'Envoy has the change',
        async () => when((await one.metric(metric)) !== counts[at]),
        { everyMs: 10 },
      );
    return Math.round(performance.now() - changedMs);
  };
  const policy = { name: 'all', selector: [], rules: [{ callers: [idOf('web')], ports: [] }] };
  console.log(
    `${services} Services and ${bench.sizes.pods} pods in 50 namespaces, ${bench.sizes.sidecars} sidecars`,
  );
  console.table({
    ...figures,
    'ms until all have a changed Service': await untilAllHave(
      rowOf('10.96.0.0', 80, ['changed'], 'team-0'),
      'cluster_manager_cluster_modified',
    ),
    'ms until all have a new policy': await untilAllHave(
      { key: policyKey('team-0'), enforced: { policies: [policy] } },
      'listener_manager_listener_modified',
    ),
  });
}

/** Returns the heap size of this process, which acts as the agent. */
function heapMib(): number {
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 2 ** 20;
}
