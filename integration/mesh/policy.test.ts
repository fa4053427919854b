// Tests policy enforcement in a real sidecar. Each test starts from the policy that the previous
// one left.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { blockedKey, markedKey, policyKey, Table } from '../../mesh/destinations/table.ts';
import type { ResolvedRule } from '../../mesh/policy/decision.ts';
import { idOf, podRowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, shell, type LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();
let web: LabPod, webhook: LabPod, unmeshed: LabPod, orders: LabPod;
let ordersSidecar: LabSidecar;
const allow = (caller: string, ...ports: number[]): ResolvedRule => ({
  callers: [caller === 'plaintext' ? caller : idOf(caller)],
  ports,
});
const policyRow = (...rules: ResolvedRule[]) => ({
  key: policyKey('shop'),
  enforced: {
    policies: [
      { name: 'orders', selector: [{ key: 'app', operator: 'In', values: ['orders'] }], rules },
    ],
  },
});

before(async () => {
  [web, webhook, unmeshed] = [await lab.addPod(), await lab.addPod(), await lab.addPod()];
  orders = await lab.addPod('application');
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    podRowOf(orders.address, 'orders'),
  ]);
  await lab.startAgent();
  ordersSidecar = await lab.inject(orders, 'orders', 'permissive', { labels: { app: 'orders' } });
  // One ID is a prefix of the other.
  for (const one of [
    ordersSidecar,
    await lab.inject(web, 'web', 'strict'),
    await lab.inject(webhook, 'webhook', 'strict'),
  ])
    await one.started();
});
after(() => lab.stop());

async function applyAndWait(change: () => void): Promise<void> {
  const updates = () => ordersSidecar.metric('listener_manager_listener_modified');
  const baseline = await updates();
  change();
  await eventually('Envoy takes the change', async () => when((await updates()) > baseline));
  await drained();
}

const enforce = (...rules: ResolvedRule[]) =>
  applyAndWait(() => lab.table.change([policyRow(...rules)]));
/** Resolves when the connections of all removed chains are closed. */
const drained = () =>
  eventually('no chain drains', async () =>
    when((await ordersSidecar.metric('listener_manager_total_filter_chains_draining')) === 0),
  );
const answers = async (from: LabPod, port = 7000) =>
  (await connect(from, orders.address, port)('hello')) !== undefined;

async function open(from: LabPod, port = 7000) {
  const connection = connect(from, orders.address, port);
  assert.ok(await connection(port === 7000 ? 'before' : undefined));
  await lab.logged({ pod: 'shop/orders', address: from.address, port });
  return connection;
}

test('enforcing a policy that allows all open connections closes none of them', async () => {
  const connections = [await open(web), await open(unmeshed)];
  await enforce(allow('web', 7000), allow('plaintext', 7000));
  for (const connection of connections) assert.equal(await connection('after'), 'after');
  assert.deepEqual(
    [await answers(web), await answers(unmeshed), await answers(webhook)],
    [true, true, false],
  );
});

test('a denied caller reaches no application and gets no greeting, while an allowed one is connected', async () => {
  await enforce(allow('web'));
  const allowed = await open(web, 3306);
  const accepted = () => ordersSidecar.metric('cluster_upstream_cx_total', 'application');
  const baseline = await accepted();
  for (const from of [webhook, unmeshed])
    for (const port of [3306, 7000])
      assert.equal(await connect(from, orders.address, port)(), undefined);
  assert.equal(await accepted(), baseline);
  await lab.logged({
    outcome: 'denied',
    peer_id: idOf('webhook'),
    own_id: idOf('orders'),
    port: 3306,
  });
  await lab.logged({ outcome: 'denied', peer_id: '', address: unmeshed.address, port: 3306 });
  await enforce(allow('web', 7000));
  assert.equal(
    await allowed(),
    undefined,
    'a silent connection to a port that is no longer allowed closes',
  );
});

test('a change closes the connections that it no longer allows, and leaves the others open', async () => {
  await enforce(allow('web', 7000), allow('webhook', 7000));
  const [kept, lost] = [await open(web), await open(webhook)];
  await enforce(allow('web', 7000, 8080));
  assert.deepEqual([await kept('after'), await lost('after')], ['after', undefined]);
});

test('the last policy holds while the agent is down, and a restarted agent closes nothing', async () => {
  const kept = await open(web);
  assert.equal(await answers(webhook), false);
  const rows = [...lab.table.keys()].map((key) => lab.table.get(key)!);
  await lab.stopAgent();
  assert.deepEqual(
    [await answers(web), await answers(webhook), await answers(unmeshed)],
    [true, false, false],
  );
  lab.table = new Table();
  await lab.startAgent();
  assert.equal(await answers(unmeshed), false);
  await applyAndWait(() =>
    lab.table.change([...rows, policyRow(allow('web', 7000), allow('other'))]),
  );
  assert.equal(await kept('after'), 'after');
});

test('a label change that leaves a policy opens the pod, and one that rejoins it closes a denied open connection', async () => {
  await applyAndWait(() => ordersSidecar.setLabels({ app: 'other' }));
  const lost = await open(webhook);
  ordersSidecar.setLabels({ app: 'orders' });
  assert.equal(await lost(), undefined);
  assert.deepEqual([await answers(web), await answers(webhook)], [true, false]);
});

/** Takes the pod out of its policy, and returns a connection on the grant that all mTLS callers share. */
async function openUnrestricted(from: LabPod) {
  await applyAndWait(() => ordersSidecar.setLabels({ app: 'other' }));
  lab.seen.length = 0;
  return open(from);
}

const joinPolicy = (...rules: ResolvedRule[]) =>
  applyAndWait(() => {
    lab.table.change([policyRow(...rules)]);
    ordersSidecar.setLabels({ app: 'orders' });
  });

test('a connection from before any policy outlasts a restart of the agent and a policy that allows it', async () => {
  const early = await openUnrestricted(webhook);
  await lab.stopAgent();
  assert.deepEqual([await answers(webhook), await early('agent down')], [true, 'agent down']);
  await lab.startAgent();
  await joinPolicy(allow('webhook'), allow('plaintext'));
  assert.deepEqual([await early('allowed'), await answers(web)], ['allowed', false]);
});

test('a policy that denies a connection from before any policy closes no later connection', async () => {
  const early = await openUnrestricted(webhook);
  const plaintext = await open(unmeshed);
  await joinPolicy(allow('web'), allow('webhook'), allow('plaintext'));
  const late = await open(web);
  assert.equal(await early('allowed'), 'allowed');

  await enforce(allow('web'), allow('plaintext'));
  assert.equal(await early(), undefined);
  assert.deepEqual([await late('after'), await plaintext('after')], ['after', 'after']);
  assert.deepEqual([await answers(web), await answers(webhook)], [true, false]);
});

test('a denied caller that delays its handshake past the first policy never reaches the application', async () => {
  await openUnrestricted(web);
  shell(
    `nft 'table inet stall { chain c { type filter hook forward priority 0; ip saddr ${webhook.address} tcp flags & psh != 0 drop; }; }'`,
  );
  const stalled = connect(webhook, orders.address, 3306);
  await eventually('the sidecar waits for the hello', async () =>
    when((await ordersSidecar.metric('listener_downstream_pre_cx_active', '15006')) === 1),
  );
  await joinPolicy(allow('web', 7000));
  shell('nft delete table inet stall');
  assert.equal(await stalled(), undefined, 'the caller gets no greeting');
  await lab.logged({ outcome: 'denied', peer_id: idOf('webhook'), port: 3306 });
});

const block = (...callers: string[]) =>
  applyAndWait(() =>
    lab.table.change([{ key: blockedKey, blocked_ids: callers.map((one) => idOf(one)) }]),
  );

test('a block refuses its caller and closes its connections on a pod without a policy, until it is lifted', async () => {
  const lost = await openUnrestricted(web);
  const plaintext = await open(unmeshed);
  await block('web');
  assert.deepEqual([await lost(), await plaintext('after')], [undefined, 'after']);
  assert.deepEqual([await answers(web), await answers(webhook)], [false, true]);
  await lab.logged({ outcome: 'denied', peer_id: idOf('web') });
  await block();
  assert.equal(await answers(web), true);
});

test('a block overrides a policy that allows its caller, and leaves the other callers connected', async () => {
  const range = { ports: [6999], port_ranges: [{ first: 6999, last: 7001 }] };
  await joinPolicy({ callers: [idOf('web'), idOf('webhook')], ...range });
  lab.seen.length = 0;
  const [lost, kept] = [await open(web), await open(webhook)];
  await block('web');
  assert.deepEqual(
    [await lost(), await kept('after'), await answers(web)],
    [undefined, 'after', false],
  );
  await block();
});

test('without the agent a new permissive pod serves, unless a policy selected it at admission', async () => {
  await lab.stopAgent();
  const [free, selected] = [await lab.addPod('application'), await lab.addPod('application')];
  const edit = (argument: string) => argument.replaceAll('"15s"', '"1s"');
  const sidecars = [
    await lab.inject(free, 'free', 'permissive', { edit, labels: { app: 'orders' } }),
    await lab.inject(selected, 'selected', 'permissive', {
      edit,
      labels: { app: 'orders' },
      isSelectedByPolicy: true,
    }),
  ];
  for (const one of sidecars) await one.started();
  const serves = async (pod: LabPod) =>
    (await connect(unmeshed, pod.address, 7000)('hello')) === 'hello';
  assert.deepEqual([await serves(free), await serves(selected)], [true, false]);

  // An agent whose table is older than the policy must not open the pod.
  lab.tableAgeMs = 60_000;
  lab.table.change([{ key: policyKey('shop') }]);
  await lab.startAgent();
  await eventually('the other pod has grants', async () =>
    when((await sidecars[0]!.metric('listener_manager_lds_update_success')) > 0),
  );
  await eventually('the agent serves the selected pod', async () =>
    when((await sidecars[1]!.metric('cluster_manager_cds_update_success')) > 0),
  );
  assert.equal(await serves(selected), false);

  lab.table.change([policyRow(allow('web'))]);
  await eventually('the policy closes the pod that was open', async () =>
    when(!(await serves(free))),
  );
  lab.tableAgeMs = 0;
  lab.table.change([policyRow(allow('plaintext'))]);
  await eventually('the policy opens the pod that was closed', async () =>
    when(await serves(selected)),
  );
});
