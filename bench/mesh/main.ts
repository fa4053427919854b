/**
 * Measures the cost of the mesh with real Envoys. Each part has a file in this folder.
 *
 * usage: main.ts [--part NAME,…] [--rounds 5] [--services 5000] [--pods 50000] [--sidecars 30]
 */
import { parseArgs } from 'node:util';
import { selectParts } from '../parts.ts';
import { bulk, windows } from './bulk.ts';
import { calls } from './calls.ts';
import { connects } from './connect.ts';
import { floor } from './floor.ts';
import { connections, destinations } from './memory.ts';
import { MeshBench } from './mesh-bench.ts';
import { rules } from './rules.ts';
import { table } from './table.ts';

const flag = (initial: string) => ({ type: 'string', default: initial }) as const;
const { values } = parseArgs({
  options: {
    part: { type: 'string' },
    rounds: flag('5'),
    services: flag('5000'),
    pods: flag('50000'),
    sidecars: flag('30'),
  },
});
const parts = selectParts(
  { floor, calls, bulk, windows, connect: connects, rules, connections, destinations, table },
  values.part,
);
const bench = new MeshBench({
  rounds: Number(values.rounds),
  services: Number(values.services),
  pods: Number(values.pods),
  sidecars: Number(values.sidecars),
});
try {
  await bench.lab.startAgent();
  for (const part of parts) {
    await part(bench);
    bench.removePairs();
  }
} finally {
  await bench.stop();
}
