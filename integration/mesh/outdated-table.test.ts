// Tests what real sidecars get while their agent's table may be out of date, and what the agent knows about their state.
import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import type { ResolvedPolicy, ResolvedRule } from '../../mesh/policy/decision.ts';
import { digestOfPolicies } from '../../mesh/policy/digest.ts';
import { holdUnknownMs } from '../../mesh/xds/outbound-session.ts';
import { idOf, podRowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, type LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();
let web: LabPod, job: LabPod, orders: LabPod;
let webSidecar: LabSidecar, ordersSidecar: LabSidecar;
let generation = 0;

const allow = (...callers: string[]): ResolvedRule => ({
  callers: callers.map((one) => idOf(one)),
  ports: [],
});
const policyOf = (app: string, ...rules: ResolvedRule[]): ResolvedPolicy => ({
  name: app,
  generation: ++generation,
  selector: [{ key: 'app', operator: 'In', values: [app] }],
  rules,
});
const publish = (...policies: ResolvedPolicy[]) =>
  lab.table.change([{ key: policyKey('shop'), enforced: { policies } }]);
const state = () => lab.sessions?.states().find(({ pod }) => pod === 'shop/orders');
const untilAccepted = (...policies: ResolvedPolicy[]) =>
  eventually('orders has accepted its policies', () =>
    when(state()?.accepted_policies === digestOfPolicies(policies)),
  );
async function enforce(...rules: ResolvedRule[]): Promise<void> {
  const policy = policyOf('orders', ...rules);
  publish(policy);
  await untilAccepted(policy);
}
const answers = async (from: LabPod) =>
  (await connect(from, orders.address, 7000)('hello')) !== undefined;
const statusOf = (path: string) => connect(web, orders.address, 8080)(`GET ${path} HTTP/1.0\r\n\r`);

before(async () => {
  [web, job, orders] = [await lab.addPod(), await lab.addPod(), await lab.addPod('application')];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    podRowOf(orders.address, 'orders'),
  ]);
  await lab.startAgent();
  webSidecar = await lab.inject(web, 'web', 'strict');
  ordersSidecar = await lab.inject(orders, 'orders', 'strict', {
    annotations: { 'sigil/http-ports': '8080' },
  });
  for (const one of [webSidecar, ordersSidecar, await lab.inject(job, 'job', 'strict')])
    await one.started();
});
beforeEach(() => {
  lab.tableAgeMs = 0;
  ordersSidecar.setLabels({ app: 'orders' });
});
after(() => lab.stop());

test('a policy counts as accepted only when new connections and requests obey it', async () => {
  for (let round = 0; round < 10; round++) {
    await enforce(allow('web', 'job'));
    assert.equal(await answers(job), true);
    await enforce({ ...allow('web'), http: [{ methods: [], path_prefix: `/${round}` }] });
    const [isAnswered, ...statuses] = await Promise.all([
      answers(job),
      statusOf(`/${round}`),
      statusOf('/other'),
    ]);
    assert.equal(isAnswered, false);
    assert.match(statuses.join(), /200 OK,.*403 Forbidden/);
  }
  assert.match(state()?.envoy_version ?? '', /^1\.\d+\.\d+$/);
});

test('a policy that Envoy rejects is reported with the reason, and counts once it is corrected', async () => {
  await enforce(allow('web'));
  // The server never sends such a port.
  publish(policyOf('orders', { ...allow('web'), ports: [70_000] }));
  await eventually('Envoy rejects it', () => when(state()?.rejection !== ''));
  assert.match(state()?.rejection ?? '', /^[ -~]{20,200}$/);
  assert.equal(state()?.accepted_policies, '');
  await enforce(allow('web'));
  assert.equal(state()?.rejection, '');
});

test('a restarted agent reports what a sidecar holds, and nothing from a table that was never current', async () => {
  const policy = policyOf('orders', allow('web'));
  publish(policy);
  await untilAccepted(policy);
  assert.deepEqual([await answers(web), await answers(job)], [true, false]);

  // The agent restarts, and gets a table from before the policy.
  const updates = () => ordersSidecar.metric('listener_manager_lds_update_success');
  await lab.stopAgent();
  const updatesBefore = await updates();
  lab.tableAgeMs = Infinity;
  publish();
  await lab.startAgent();
  await eventually('the sidecar has asked for its grants', () =>
    when(lab.sessions?.find('shop/orders')?.streams.has('listeners') === true),
  );
  assert.deepEqual([await answers(web), await answers(job)], [true, false]);
  assert.deepEqual([await updates(), state()?.accepted_policies], [updatesBefore, '']);

  lab.tableAgeMs = 0;
  publish(policy);
  await untilAccepted(policy);
});

test('while the table is out of date, new labels narrow the access to a pod and never widen it', async () => {
  const onlyA = { ...allow('web'), http: [{ methods: [], path_prefix: '/a' }] };
  const [own, other] = [policyOf('orders', onlyA, allow('job')), policyOf('other', allow('web'))];
  publish(own, other);
  await untilAccepted(own);
  assert.deepEqual([await answers(web), await answers(job)], [false, true]);

  lab.tableAgeMs = 60_000;
  ordersSidecar.setLabels({ app: 'other' });
  await eventually('job is denied', async () => when(!(await answers(job))));
  assert.equal(await answers(web), false);
  assert.match([await statusOf('/a'), await statusOf('/b')].join(), /200 OK,.*403 Forbidden/);
  assert.equal(state()?.accepted_policies, '');

  lab.tableAgeMs = 0;
  await untilAccepted(other);
  assert.equal(await answers(web), true);
});

/** Starts a call from web, and resolves when its sidecar waits for the agent's answer. */
async function startHeldCall(to: LabPod) {
  const asked = () => webSidecar.metric('tcp_on_demand_cluster_attempt');
  const baseline = await asked();
  const answer = connect(web, to.address, 7000)('hello');
  await eventually('web asks the agent', async () => when((await asked()) > baseline));
  return { answer };
}

test('just after the loss of the server, a strict sidecar holds a call to a new pod until it knows the pod', async () => {
  const [fresh, known] = [await lab.addPod('application'), await lab.addPod('application')];
  await (await lab.inject(fresh, 'fresh', 'strict')).started();
  await (await lab.inject(known, 'known', 'strict')).started();
  lab.table.change([podRowOf(known.address, 'known')]);
  lab.tableAgeMs = 1;
  const { answer } = await startHeldCall(fresh);
  assert.equal(await connect(web, known.address, 7000)('a first call'), 'a first call');

  lab.table.change([podRowOf(fresh.address, 'fresh')]);
  lab.tableAgeMs = 0;
  assert.equal(await answer, 'hello');
});

test('after 15 s without a server, a held call leaves in plaintext', async () => {
  const unmeshed = await lab.addPod('application');
  lab.tableAgeMs = 1;
  const { answer } = await startHeldCall(unmeshed);
  lab.tableAgeMs = holdUnknownMs;
  assert.equal(await answer, 'hello');
});
