import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { policyKey } from '../../../mesh/destinations/table.ts';
import { digestOfPolicies } from '../../../mesh/policy/digest.ts';
import { meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { meshPod, meshPolicy, meshWorld } from '../../../testkit/mesh/mesh-world.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';
import { podMessages } from '../report/pod-messages.ts';
import { inTurns } from '../report/steps.ts';
import { findMeshStatus } from '../report/pod-mesh-status.ts';
import { statusIn, type PolicyStatus } from './policy-status.ts';

const policyOf = (generation: number, ...ports: number[]) => {
  const policy = meshPolicy('shop/orders', [{ from: [{ serviceAccount: 'web' }], ports }]);
  return { ...policy, metadata: { ...policy.metadata, generation } };
};

/** A strict pod under a policy, two servers, and an agent that talks to the second, which is not the leader. */
async function shop(t: TestContext, pods = 1) {
  const world = await meshWorld(t);
  const second = await world.startServer();
  const keys = Array.from({ length: pods }, (_, at) => `shop/orders-${at}`);
  await world.after(
    objectOf('ServiceAccount', 'shop/web'),
    ...keys.map((key) => meshPod(key, { mode: 'strict' })),
  );
  await world.apply(policyOf(1, 80));
  const nodeUid = second.objects.nodeUids.get('n1')!;
  /** Returns the digest that an agent computes from the table that it is sent now. */
  const digest = () => {
    const { response } = meshService.WatchTable;
    const rows = [second.builder.table.get(policyKey('shop'))!];
    const [row] = response.decode(response.encode({ rows }).finish()).rows;
    return digestOfPolicies(row!.enforced!.policies);
  };
  const report = (state: object = {}, isStale = false, reported = keys) => {
    second.watches.set(nodeUid, new AbortController());
    const accepted = { envoy_version: '1.40.2', accepted_policies: digest(), rejection: '' };
    const sidecars = reported.map((pod) => ({ pod, ...accepted, ...state }));
    second.sidecars.record(nodeUid, { sidecars, is_table_stale: isStale });
  };
  /** Returns the stored status, after checking that both servers compute the same. */
  const status = async (afterMs = 7_000) => {
    await world.clock.advance(afterMs);
    const [own, other] = [world.mesh, second].map((mesh) =>
      statusIn(mesh, 'shop', mesh.policies.of('shop').at(-1)!),
    );
    assert.deepEqual(own, other);
    const stored = world.cluster.find(meshPoliciesPath(''), 'shop/orders')?.status;
    const { conditions, enforcedPods, warnings } = stored as unknown as PolicyStatus;
    assert.equal(conditions[0].reason, own?.conditions[0].reason);
    return { ...conditions[0], enforcedPods, warnings };
  };
  const disconnect = () => second.watches.delete(nodeUid);
  const writes = () => world.cluster.requests.filter((one) => one.endsWith('/status')).length;
  return { ...world, second, keys, digest, report, status, disconnect, writes };
}

test('a policy is not enforced while no agent is connected', async (t) => {
  const { status, reason, enforcedPods } = await (await shop(t)).status();
  assert.deepEqual([status, reason, enforcedPods], ['False', 'AgentDisconnected', 0]);
});

test('a policy is enforced when the sidecar has accepted its present generation, and no earlier one', async (t) => {
  const { report, status, apply, mesh } = await shop(t);
  report();
  assert.partialDeepStrictEqual(await status(), { status: 'True', enforcedPods: 1 });
  assert.equal((await inTurns(podMessages(mesh, 'shop')))[0]?.envoy_version, '1.40.2');
  // The third generation equals the first.
  for (const policy of [policyOf(2, 81), policyOf(3, 80)]) {
    await apply(policy);
    assert.partialDeepStrictEqual(await status(), { reason: 'Pending', enforcedPods: 0 });
  }
  assert.match(
    (await inTurns(podMessages(mesh, 'shop')))[0]?.policy_warning ?? '',
    /has not accepted/,
  );
  report();
  assert.partialDeepStrictEqual(await status(), { status: 'True', observedGeneration: 3 });
});

test("the status follows within five seconds of an agent's report to another server", async (t) => {
  const { report, status } = await shop(t);
  assert.equal((await status()).status, 'False');
  report();
  assert.equal((await status(5_000)).status, 'True');
});

test('a change of another policy rewrites no status, unless the sidecar is slow to accept it', async (t) => {
  const { report, status, apply, clock, cluster } = await shop(t);
  report();
  await status();
  cluster.requests.length = 0;
  await apply(meshPolicy('shop/all', [], { podSelector: {} }));
  await clock.advance(600);
  report();
  await status();
  assert.deepEqual(
    cluster.requests.filter((one) => one.endsWith('/orders/status')),
    [],
  );
  await apply(meshPolicy('shop/more', [], { podSelector: {} }));
  assert.equal((await status(9_000)).reason, 'Pending');
});

test("Envoy's rejection shows in the status, as printable text", async (t) => {
  const { report, status } = await shop(t);
  report({ accepted_policies: '', rejection: 'bad\u2028port' });
  assert.partialDeepStrictEqual(await status(), {
    reason: 'Rejected',
    message: 'pod shop/orders-0: Envoy rejected the policies: bad port',
  });
});

test("an agent's refusal shows in the status of the pod and of its policy, on each server", async (t) => {
  const { report, status, mesh } = await shop(t);
  const ofPod = () => findMeshStatus(mesh, mesh.objects.pods.get('shop/orders-0')!);
  const message = "its agent refuses the sidecar's requests for configuration: too old";
  report({ accepted_policies: '', refusal: 'too\nold' });
  assert.equal((await status()).message, `pod shop/orders-0: ${message}`);
  assert.deepEqual(ofPod(), { reason: 'Waiting', message });
  report({ refusal: '' });
  assert.equal((await status()).status, 'True');
  assert.notEqual(ofPod()?.reason, 'Waiting');
});

test('a sidecar that has left its agent, and an agent that has left its server, end the condition', async (t) => {
  const { report, status, disconnect } = await shop(t);
  report({}, false, []);
  assert.match((await status()).message, /the sidecar is not connected to its agent/);
  report();
  assert.equal((await status()).status, 'True');
  disconnect();
  assert.match((await status(45_000)).message, /its agent is connected to no server/);
});

test('a stale table is a warning while the sidecar has the present policy, and the reason when it has not', async (t) => {
  const { report, status } = await shop(t);
  report({}, true);
  const { reason, warnings } = await status();
  assert.equal(reason, 'Enforced');
  assert.match(warnings.join(), /orders-0: a server cannot follow the cluster/);
  report({ accepted_policies: 'older' }, true);
  assert.equal((await status()).reason, 'StaleTable');
});

test("an agent's report does not count for a pod of another node", async (t) => {
  const { report, status, after, keys } = await shop(t);
  await after(
    objectOf('Node', 'n2'),
    meshPod('shop/orders-far', { mode: 'strict', spec: { nodeName: 'n2' } }),
  );
  report({}, false, [...keys, 'shop/orders-far']);
  assert.partialDeepStrictEqual(await status(), { status: 'False', enforcedPods: 1 });
});

test('a strict pod whose sidecar has not started does not hold up the condition', async (t) => {
  const { report, status, after } = await shop(t);
  await after(meshPod('shop/orders-new', { mode: 'strict', isReady: false, address: '10.0.0.9' }));
  report();
  assert.partialDeepStrictEqual(await status(), { status: 'True', enforcedPods: 1 });
});

test('a pod whose sidecar has not started holds up the condition while its agent is cut off', async (t) => {
  const { report, status, after } = await shop(t);
  const far = { mode: 'strict', isReady: false, address: '10.0.0.9', spec: { nodeName: 'n2' } };
  await after(objectOf('Node', 'n2'), meshPod('shop/orders-far', far));
  report();
  assert.partialDeepStrictEqual(await status(), { reason: 'AgentDisconnected', enforcedPods: 1 });
});

test('a change that 200 sidecars accept one by one costs a few writes of the status', async (t) => {
  const { report, status, apply, clock, keys, writes } = await shop(t, 200);
  report();
  await status();
  const before = writes();
  await apply(policyOf(2, 81));
  for (let accepted = 1; accepted <= keys.length; accepted++) {
    report({}, false, keys.slice(0, accepted));
    await clock.advance(20);
  }
  assert.equal((await status()).enforcedPods, 200);
  assert.ok(writes() - before <= 5, String(writes() - before));
});

test('the status warns of a policy with more than 2,000 grants', async (t) => {
  const { status, apply } = await shop(t);
  const withCallers = (count: number) => {
    const from = Array.from({ length: count }, (_, at) => ({
      spiffeID: `spiffe://far.test/${at}`,
    }));
    const ports = Array.from({ length: 100 }, (_, at) => at + 1);
    return meshPolicy('shop/orders', [{ from, ports }]);
  };
  await apply(withCallers(20));
  assert.doesNotMatch((await status()).warnings.join(), /pairs/);
  await apply(withCallers(21));
  assert.match((await status()).warnings.join(), /allows 2100 pairs of caller and port/);
});

test('a namespace with many policies does not delay the status of another', async (t) => {
  const { apply, clock, cluster } = await meshWorld(t);
  const many = Array.from({ length: 120 }, (_, at) => meshPolicy(`bank/p${at}`, []));
  await apply(...many, policyOf(1, 80));
  await clock.advance(20_000);
  const writes = cluster.requests.filter((one) => one.endsWith('/status'));
  assert.deepEqual([writes.findIndex((one) => one.includes('/shop/')), writes.length], [50, 121]);
});

test('without the database, a changed policy reaches the table of each server, and its status names the database', async (t) => {
  const { apply, digest, mesh, report, second, status, store } = await shop(t);
  report();
  await status();
  const fail = () => Promise.reject(new Error('database is not reachable'));
  t.mock.method(store.observations, 'merge', fail);
  t.mock.method(store.observations, 'since', fail);
  t.mock.method(store.leases, 'find', fail);
  assert.equal((await status(60_000)).reason, 'DatastoreUnavailable');
  const before = digest();
  await apply(policyOf(2, 81));
  assert.notEqual(digest(), before);
  assert.equal(mesh.builder.table.version, second.builder.table.version);
  report();
  assert.match((await status()).message, /database is unreachable or not writable/);
  t.mock.restoreAll();
  assert.equal((await status(10_000)).reason, 'Enforced');
});
