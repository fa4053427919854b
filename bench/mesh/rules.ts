import { cpus } from 'node:os';
import type { MeshBench } from './mesh-bench.ts';
import { describeRatios, sum } from './statistics.ts';

/**
 * Prints the CPU of the whole machine, the kernel's included, as a ratio to that of the same sidecars with the rules of 0.4.
 * A second pair with those rules shows the noise. One run varies by more than the rules cost, so a round has ten short ones.
 */
export async function rules(bench: MeshBench): Promise<void> {
  const pairs = [
    await bench.pairOf('rules of 0.4', { rules: '0.4' }),
    await bench.pairOf("today's rules", {}),
    await bench.pairOf('with plaintext networks', {
      annotations: { 'sigil/plaintext-networks': 'none' },
    }),
    await bench.pairOf('rules of 0.4 again', { rules: '0.4' }),
  ];
  const busyMs = () => sum(cpus().map(({ times }) => performance.now() - times.idle));
  const ratios: Record<string, Record<string, string>> = {};
  for (const [title, path, ...args] of [
    ['kept connections', '/', '-n', '3000'],
    ['new connections', '/', '-n', '160', '-H', 'connection: close'],
    ['bulk', '/bulk', '-n', '8'],
  ] as const) {
    const runs: number[][] = [];
    // The first run warms up. The order alternates, so that no pair gains from its place.
    for (let run = 0; run <= 10 * bench.sizes.rounds; run++) {
      const used = [];
      for (const pair of run % 2 ? pairs : pairs.toReversed()) {
        const before = busyMs();
        await bench.runLoad(pair, path, ['-c', '8', ...args]);
        used[pairs.indexOf(pair)] = busyMs() - before;
      }
      if (run > 0) runs.push(used);
    }
    for (const [at, { name }] of pairs.entries()) {
      const own = runs.map((used) => Number(used[at]) / Number(used[0]));
      (ratios[name] ??= {})[title] = describeRatios(own);
    }
  }
  console.log(
    'CPU of the machine, as a ratio to the first row: geometric means ± two standard errors',
  );
  console.table(ratios);
}
