// Mixes today's sidecar and agent with those of release 0.3, which run from that release's sources.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { blockedKey, markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { clusterPoliciesPath } from '../../mesh/policy/resource.ts';
import { meshPolicy, meshWorld } from '../../testkit/mesh/mesh-world.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { objectOf } from '../../testkit/server/registrar.ts';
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

test('an agent of 0.3 allows less, never more, by the fields that it does not know', async (t) => {
  t.after(() => allowOnly());
  const [orders, outside] = [await lab.addPod('application'), await lab.addPod()];
  lab.table.change([podRowOf(orders.address, 'orders')]);
  const annotations = { 'sigil/http-ports': '8080' };
  await (
    await lab.inject(orders, 'orders', 'permissive', { annotations, labels: { app: 'orders' } })
  ).started();
  const get = async (from: LabPod, path: string) =>
    (
      await text(from.spawn('curl', '-si', `http://${orders.address}:8080${path}`).stdout)
    ).startsWith('HTTP/1.1 200');
  const echoes = async (from: LabPod) =>
    (await connect(from, orders.address, 7000)('hello')) === 'hello';
  const world = await meshWorld(t);
  await world.after(objectOf('ServiceAccount', 'shop/web'));
  let step = 0;
  /** Returns which calls pass. A rule for one path shows when the sidecar has the policy, and each step first closes everything. */
  const passing = async (...rules: object[]) => {
    for (const more of [[], rules]) {
      const marker = `/marker-${++step}`;
      const shown = { from: [{ plaintext: true }], http: [{ pathPrefix: marker }] };
      await world.apply(meshPolicy('shop/orders', [shown, ...more]));
      lab.table.change([world.mesh.builder.table.get(policyKey('shop'))!]);
      await eventually('the sidecar has the policy', async () =>
        when((await get(outside, marker)) && !(await get(outside, `/marker-${step - 1}`))),
      );
    }
    const calls = {
      tcp: echoes(web),
      a: get(web, '/a'),
      below: get(web, '/a/b'),
      other: get(web, '/b'),
      plaintext: echoes(outside),
    };
    const results = await Promise.all(Object.values(calls));
    return Object.keys(calls).filter((_, at) => results[at]);
  };
  const from = [{ serviceAccount: 'web' }];

  assert.deepEqual(await passing({ from }), ['tcp', 'a', 'below', 'other']);
  assert.deepEqual(await passing({ from, ports: ['6999-7001'] }), []);
  assert.deepEqual(await passing({ from, ports: ['7000-7001'] }), ['tcp']);
  assert.deepEqual(await passing({ from, http: [{ path: '/a' }, { path: '/{*}/b' }] }), []);
  assert.deepEqual(await passing({ from: [{ plaintext: true, cidrs: ['0.0.0.0/0'] }] }), []);
  assert.deepEqual(
    await passing({ from: [{ namespaceSelector: { matchLabels: { a: 'b' } } }] }),
    [],
  );

  // The server resolves a ClusterMeshPolicy and a block into rules that the agent knows.
  const spec = {
    namespaceSelector: {},
    podSelector: {},
    mode: 'Enforce',
    rules: [{ from, ports: [7000] }],
  };
  world.cluster.put(clusterPoliciesPath, { metadata: { name: 'all', uid: 'all' }, spec });
  assert.deepEqual(await passing(), ['tcp']);
  world.mesh.setBlocked(new Set([idOf('web')]));
  assert.deepEqual(await passing({ from }), []);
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

test('a block closes the connections that a sidecar of 0.3 took under its old agent, and refuses new ones', async (t) => {
  t.after(() => lab.table.change([{ key: blockedKey }]));
  await lab.stopAgent();
  await lab.startAgent({ release: '0.3' });
  const { call } = await addServer('blocking', '0.3');
  const open = call();
  assert.equal(await open('hello'), 'hello');
  await lab.stopAgent();
  await lab.startAgent();
  lab.table.change([{ key: blockedKey, blocked_ids: [idOf('web')] }]);
  assert.equal(await open(), undefined);
  await eventually('the sidecar has acknowledged the block', () =>
    when(lab.sessions?.find('shop/blocking')?.inbound.acceptedPolicies.includes(' ') === true),
  );
  assert.equal(await call()('hello'), undefined);
});

test("a strict sidecar of 0.3 starts under today's agent", async () => {
  await lab.stopAgent();
  await lab.startAgent();
  await addServer('restarted', '0.3');
});
