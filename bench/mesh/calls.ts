import { policyKey } from '../../mesh/destinations/table.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import type { MeshBench } from './mesh-bench.ts';
import { quantile } from './statistics.ts';

/** Prints the rate, delay and CPU of small requests, with each feature of the mesh. */
export async function calls(bench: MeshBench): Promise<void> {
  addPolicy(bench);
  const pairs = [
    await bench.pairOf('direct'),
    await bench.pairOf('mesh', {}),
    await bench.pairOf('a policy with 100 callers', { labels: { policy: '' } }),
    await bench.pairOf('the policy on an HTTP port', {
      labels: { policy: '' },
      annotations: { 'sigil/http-ports': '8080' },
    }),
    await bench.pairOf('pooled', {}, 'bench', 'strict', true),
    await bench.pairOf('two workers', { annotations: { 'sigil/proxy-workers': '2' } }),
  ];
  const loads = {
    '8 kept connections': ['-n', '15000'],
    'a new connection each': ['-n', '1000', '-H', 'connection: close'],
  };
  for (const [title, args] of Object.entries(loads)) {
    await bench.compare(title, pairs, async (pair) => {
      const { rate, times, cpuUs } = await bench.runLoad(pair, '/', ['-c', '8', ...args]);
      return {
        'requests/s': rate,
        'p50 µs': quantile(times, 0.5),
        'p99 µs': quantile(times, 0.99),
        'CPU of both sidecars, µs': cpuUs,
      };
    });
  }
}

/** Adds a policy with 100 callers for the pods that have the label `policy`. */
function addPolicy({ lab }: MeshBench): void {
  const callers = [idOf('bench'), ...Array.from({ length: 100 }, (_, at) => idOf(`caller-${at}`))];
  const selector = [{ key: 'policy', operator: 'Exists', values: [] }];
  lab.table.change([
    {
      key: policyKey('shop'),
      enforced: { policies: [{ name: 'bench', selector, rules: [{ callers, ports: [8080] }] }] },
    },
  ]);
}
