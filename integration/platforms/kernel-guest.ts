// Runs inside the guest of kernels.test.ts. Plays socket scripts without the mesh and between two sidecars, and prints what
// both ends observed. The lab fails if sigil-redirect reports that the kernel lacks a feature.
import { release } from 'node:os';
import { blockedKey, markedKey } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { run, start } from '../mesh/failure-peer.ts';
import { Lab } from '../mesh/lab.ts';
import { play, randomScripts, type Script } from '../mesh/socket-scripts.ts';

// One script for each ending and side, over all four kinds of address in turn.
const scripts = randomScripts(1, 20_000)
  .slice(0, 32)
  .filter((_, at) => at % 4 === Math.floor(at / 4) % 4);
const closedPorts = (['service', 'service6', 'address', 'address6'] as const).map(
  (via): Script => ({ via, port: 19_999, client: [['send', 100], ['drain']], server: [] }),
);

const lab = new Lab();
const addPair = async () => [await lab.addPod(), await lab.addPod()] as const;
const [unmeshed, [web, orders]] = [await addPair(), await addPair()];
lab.table.change([
  { key: markedKey, all_sidecars_marked: true },
  ...[orders.address, orders.address6].map((address) => podRowOf(address, 'orders')),
  ...[...scripts, ...closedPorts].flatMap(({ port }) =>
    [orders.service, orders.service6].map((address) => rowOf(address, port, ['orders'])),
  ),
]);
await lab.startAgent();
const annotations = { 'sigil/plaintext-networks': `${orders.service}/32,${orders.service6}/128` };
for (const [name, pod] of Object.entries({ web, orders }))
  await (await lab.inject(pod, name, 'strict', { annotations })).started();

const without = await play(scripts, ...unmeshed);
const within = [];
// More at a time would starve the sidecars of an emulated machine.
for (let at = 0; at < scripts.length; at += 2)
  within.push(...(await play(scripts.slice(at, at + 2), web, orders)));
const closed = await play(closedPorts, web, orders, 'absent');

// The table lacks port 80 of the Service.
await start(orders, 'serve', 80).next();
const guarded = [
  await run(web, 'watched_call', orders.service, 80),
  await run(web, 'watched_call', orders.service6, 80),
];
const held = start(web, 'outlive', orders.address, 80, 'read');
guarded.push(await held.next());
lab.table.change([{ key: blockedKey, blocked_ids: [idOf('orders')] }]);
held.proceed();
guarded.push(await held.next());
await lab.stop();
const closedEnds = closed.map(({ client }) => client?.end);
console.log(
  `RESULT ${JSON.stringify({ kernel: release(), without, within, closedEnds, guarded })}`,
);
