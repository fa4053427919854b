// Mixes today's sidecar and agent with those of release 0.3, which run from that release's sources.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
let web: LabPod;

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent({ release: '0.3' });
  web = await lab.addPod();
  await (await lab.inject(web, 'web', 'strict')).started();
});
after(() => lab.stop());

async function addServer(account: string, release?: '0.3') {
  const pod = await lab.addPod('application');
  lab.table.change([rowOf(pod.service, 7000, [account])]);
  const sidecar = await lab.inject(pod, account, 'strict', release && { release });
  await sidecar.started();
  const call = () => connect(web, pod.service, 7000);
  await eventually('web reaches it', async () => when((await call()('hello')) === 'hello'));
  return { sidecar, call };
}

function allowOnly(caller?: string): void {
  const rules = [{ callers: [idOf(caller ?? '')], ports: [] }];
  const enforced = caller === undefined ? null : { policies: [{ name: 'a', selector: [], rules }] };
  lab.table.change([{ key: policyKey('shop'), enforced }]);
}

test("today's sidecar enforces policies under an agent of 0.3", async (t) => {
  t.after(() => allowOnly());
  const { call } = await addServer('current');
  allowOnly('other');
  await eventually('web is denied', async () => when((await call()('hello')) === undefined));
});

test('a sidecar of 0.3 keeps its connections through an upgrade of the agent, until a policy denies them', async (t) => {
  t.after(() => allowOnly());
  const { sidecar, call } = await addServer('running', '0.3');
  const throughGrants = () => sidecar.metric('cluster_upstream_cx_total', '"grants"');
  const openWithGrants = (expected: number) =>
    eventually(`a call passes the grants listener ${expected} times`, async () => {
      const baseline = await throughGrants();
      const connection = call();
      assert.equal(await connection('hello'), 'hello');
      assert.equal((await throughGrants()) - baseline, expected);
      return connection;
    });
  const direct = await openWithGrants(0);

  await lab.stopAgent();
  await lab.startAgent();
  await openWithGrants(1);
  const updates = () => sidecar.metric('listener_manager_listener_modified');
  const baseline = await updates();
  allowOnly('web');
  await eventually('Envoy takes the policy', async () => when((await updates()) > baseline));
  await eventually('no chain drains', async () =>
    when((await sidecar.metric('listener_manager_total_filter_chains_draining')) === 0),
  );
  assert.equal(await direct('still open'), 'still open');

  lab.seen.length = 0;
  allowOnly('other');
  assert.equal(await direct(), undefined);
  assert.equal(await call()('hello'), undefined);
});

test("a strict sidecar of 0.3 starts under today's agent", async () => {
  await lab.stopAgent();
  await lab.startAgent();
  await addServer('restarted', '0.3');
});
