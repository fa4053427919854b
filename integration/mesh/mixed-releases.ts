// Mixes today's sidecar and agent with those of a release, which run from that release's sources.
// A process has one lab, so each release has a test file of its own.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
after(() => lab.stop());

function allow(...callers: string[]): void {
  const rules = [{ callers, ports: [] }];
  lab.table.change([
    { key: policyKey('shop'), enforced: { policies: [{ name: 'a', selector: [], rules }] } },
  ]);
}

/** Opens a connection, and returns a function that says whether it still works. */
function open(from: LabPod, address: string, port: number) {
  const send = connect(from, address, port);
  return async () => {
    let line = await send(port === 7000 ? 'answer to /' : 'GET / HTTP/1.1\r\nhost: a\r\n\r');
    while (line !== undefined && line !== 'answer to /') line = await send();
    return line !== undefined;
  };
}

export async function assertConnectionsSurvive(release: '0.4' | '0.5'): Promise<void> {
  const [web, outside] = [await lab.addPod(), await lab.addPod()];
  const [old, current] = [await lab.addPod('application'), await lab.addPod('application')];
  const callers = [idOf('web'), `plaintext@${outside.address}/32`];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    ...[old, current].flatMap((pod) => [
      rowOf(pod.service, 7000, ['orders']),
      rowOf(pod.service, 8080, ['orders'], 'shop', { is_pooled: true }),
      podRowOf(pod.address, 'orders'),
    ]),
  ]);
  allow(...callers);
  await lab.startAgent({ release });
  const options = { annotations: { 'sigil/http-ports': '8080' }, isSelectedByPolicy: true };
  const sidecars = [
    await lab.inject(web, 'web', 'strict', { release }),
    await lab.inject(old, 'orders', 'permissive', { ...options, release }),
    await lab.inject(current, 'orders', 'permissive', options),
  ];
  for (const sidecar of sidecars) await sidecar.started();
  const connections = [old, current].flatMap((pod) =>
    [7000, 8080].flatMap((port) => [
      open(web, pod.service, port),
      open(web, pod.address, port),
      open(outside, pod.address, port),
    ]),
  );
  const working = async () =>
    (await Promise.all(connections.map((works) => works()))).filter(Boolean).length;
  const metric = (name: string) =>
    Promise.all(sidecars.map((one) => one.metric(`listener_manager_${name}`)));
  assert.equal(await working(), 12);

  for (const agent of [{}, { release }, {}] as const) {
    const updates = await metric('listener_in_place_updated');
    await lab.stopAgent();
    await lab.startAgent(agent);
    // An agent sends the listener only after a change. Envoy then compares the bytes of each chain.
    callers.push(idOf(`caller-${callers.length}`));
    allow(...callers);
    await eventually('each sidecar has the new listener, and no chain drains', async () => {
      const isUpdated = (await metric('listener_in_place_updated')).every(
        (count, at) => count > (updates[at] ?? Infinity),
      );
      return when(
        isUpdated && (await metric('total_filter_chains_draining')).every((count) => count === 0),
      );
    });
    assert.equal(await working(), 12);
  }

  allow(idOf('other'));
  await eventually('a denied connection closes', async () =>
    when((await connections[0]?.()) === false),
  );
}
