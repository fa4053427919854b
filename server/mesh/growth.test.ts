// Each test measures one change in counts or bytes, at one size and at ten times that size.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { isSharedKey, policyKey, type Table } from '../../mesh/destinations/table.ts';
import { digestOfPolicies } from '../../mesh/policy/digest.ts';
import { clusterPoliciesPath } from '../../mesh/policy/resource.ts';
import {
  meshNamespace,
  meshPod,
  meshPolicy,
  meshService,
  meshWorld,
} from '../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { watchFeed } from '../../testkit/mesh/table-watcher.ts';
import { seededRandom } from '../../testkit/random.ts';
import { objectOf } from '../../testkit/server/registrar.ts';
import { TableFeed } from '../api/mesh/table-feed.ts';
import { createExpandedTable } from './policy/expanded-table.ts';

const range = (length: number) => Array.from({ length }, (_, at) => at);
const policiesIn = (table: Table, name: string) =>
  table.get(policyKey(name))?.enforced?.policies ?? [];
const everybody = { namespaceSelector: {} };

/** The namespaces n0, n1 and so on, each with the accounts a0, a1 and so on, and an agent. */
async function clusterOf(t: TestContext, namespaces: number, accounts: number) {
  const world = await meshWorld(t);
  await world.after(
    ...range(namespaces).flatMap((at) => [
      meshNamespace(`n${at}`),
      ...range(accounts).map((account) => objectOf('ServiceAccount', `n${at}/a${account}`)),
    ]),
  );
  const allow = (from: readonly object[], namespaceSelector = {}) => {
    const spec = { namespaceSelector, podSelector: {}, mode: 'Enforce', rules: [{ from }] };
    world.cluster.put(clusterPoliciesPath, {
      metadata: { name: 'all', uid: 'all', generation: 1 },
      spec,
    });
    return world.after();
  };
  const { table } = world.mesh.builder;
  return { ...world, allow, table, agent: watchFeed(t, new TableFeed(table, world.clock)) };
}

for (const size of [15, 150]) {
  test(`a new account costs an agent under 600 bytes when a ClusterMeshPolicy lets ${size} namespaces call each other`, async (t) => {
    const { allow, after, agent } = await clusterOf(t, size, 10);
    await allow([everybody, { serviceAccount: 'a0' }]);
    assert.ok((await agent.read()) < size * 600);
    assert.equal(policiesIn(agent.table, 'n1')[0]?.rules[0]?.callers.length, size * 10);
    const changed: string[] = [];
    agent.table.follow((keys) => changed.push(...keys));
    await after(objectOf('ServiceAccount', 'n0/new'));
    assert.ok((await agent.read()) < 600);
    assert.deepEqual(
      changed.filter((key) => !isSharedKey(key)),
      [policyKey('n1')],
    );
    assert.ok(policiesIn(agent.table, 'n1')[0]?.rules[0]?.callers.includes(idOf('new', 'n0')));
  });

  test(`a new pod of a headless Service with ${size} pods recomputes only its own rows`, async (t) => {
    const { after, mesh } = await meshWorld(t);
    const pod = (at: number) => meshPod(`shop/db-${at}`, { address: `10.0.0.${at}` });
    await after(meshService('shop/db', 'None'), ...range(size).map(pod));
    const { mock } = t.mock.method(mesh.objects, 'idsOf');
    assert.equal(Object.keys(await after(pod(size))).length, size + 1);
    assert.equal(new Set(mock.calls.map((call) => call.arguments[0])).size, 1);
  });
}

for (const size of [3, 30]) {
  test(`the status of a ClusterMeshPolicy for ${size} namespaces reads only those whose sidecars changed`, async (t) => {
    const { allow, after, mesh, clock, cluster } = await clusterOf(t, size, 0);
    await after(...range(size).map((at) => meshPod(`n${at}/web-1`)));
    await allow([{ plaintext: true }]);
    mesh.watches.set('uid-n1', new AbortController());
    const { mock } = t.mock.method(mesh.sidecars, 'findMissingProof');
    const report = async (accepting: number) => {
      const sidecars = range(size).map((at) => ({
        pod: `n${at}/web-1`,
        envoy_version: '',
        accepted_policies: at < accepting ? digestOfPolicies(mesh.policies.of('n0')) : '',
        rejection: '',
      }));
      mock.resetCalls();
      mesh.sidecars.record('uid-n1', { sidecars, is_table_stale: false });
      await clock.advance(10_000);
      return [mock.callCount(), cluster.find(clusterPoliciesPath, 'all')?.status?.['enforcedPods']];
    };
    await report(size - 1);
    assert.deepEqual(await report(size - 1), [0, size - 1]);
    assert.deepEqual(await report(size), [1, size]);
  });
}

for (const size of [3, 30]) {
  test(`a change among ${size} workloads computes only the statuses that it affects`, async (t) => {
    const { allow, after, apply, remove, mesh, clock } = await clusterOf(t, 1, 0);
    await after(...range(size).map((at) => meshPod(`n0/app${at}-1`)));
    await apply(...range(size).map((at) => meshPolicy(`n0/app${at}`, [])));
    await allow([{ plaintext: true }]);
    await clock.advance(12_000);
    const { mock } = t.mock.method(mesh.policies, 'findDefined');
    const computedAfter = async (change: () => unknown) => {
      mock.resetCalls();
      await change();
      await clock.advance(10_000);
      const inNamespace = mock.calls.filter((call) => call.arguments[0] === 'n0');
      return [...new Set(inNamespace.map((call) => call.arguments[1]))].sort();
    };
    const edited = meshPolicy('n0/app0', [{ from: [{ plaintext: true }] }]);
    assert.deepEqual(await computedAfter(() => apply(edited)), ['app0']);
    assert.deepEqual(await computedAfter(() => after(meshPod('n0/app1-2'))), ['app1']);
    const relabelled = meshPod('n0/app1-2', { metadata: { labels: { app: 'app2' } } });
    assert.deepEqual(await computedAfter(() => after(relabelled)), ['app1', 'app2']);
    assert.deepEqual(await computedAfter(() => remove('Pod', 'n0/app1-2')), ['app2']);
    const select = (app: string) =>
      apply(meshPolicy('n0/extra', [], { podSelector: { matchLabels: { app } } }));
    assert.deepEqual(await computedAfter(() => select('app0')), ['app0', 'extra']);
    assert.deepEqual(await computedAfter(() => select('app1')), ['app0', 'app1', 'extra']);
    mesh.watches.set('uid-n1', new AbortController());
    const accept = (digest: string) => {
      const state = {
        pod: 'n0/app0-1',
        envoy_version: '',
        accepted_policies: digest,
        rejection: '',
      };
      mesh.sidecars.record('uid-n1', { sidecars: [state], is_table_stale: false });
    };
    await computedAfter(() => accept('old'));
    assert.deepEqual(await computedAfter(() => accept('new')), ['app0']);
  });
}

test('new and old agents have the policies that the server resolved, and no shared row outlives its use, through random changes', async (t) => {
  const world = await clusterOf(t, 3, 2);
  const { allow, after, apply, remove, mesh, table, agent, cluster } = world;
  const expanded = createExpandedTable(table);
  const below = seededRandom(1);
  const namespace = () => `n${below(4)}`;
  const account = () => `a${below(3)}`;
  const selector = () => (below(2) === 0 ? {} : { matchLabels: { 'sigil/mesh': 'strict' } });
  const from = () =>
    [{ namespace: namespace() }, { serviceAccount: account() }, { namespaceSelector: selector() }]
      .filter(() => below(2) === 0)
      .concat({ serviceAccount: 'a0' });
  const changes: (() => unknown)[] = [
    () => allow(from(), selector()),
    () => allow(from(), selector()),
    () => cluster.delete(clusterPoliciesPath, 'all'),
    () => apply(meshPolicy(`${namespace()}/own`, below(2) === 0 ? [] : [{ from: from() }])),
    () => after(meshNamespace(namespace(), below(2) === 0 ? 'strict' : 'permissive')),
    () => after(objectOf('ServiceAccount', `${namespace()}/${account()}`)),
    () => remove('ServiceAccount', `${namespace()}/${account()}`),
    () => mesh.setBlocked(new Set([idOf(account(), namespace())])),
  ];
  for (let step = 0; step < 300; step++) {
    await changes[below(changes.length)]!();
    await after();
    if (agent.table.version !== table.version) await agent.read();
    for (const name of ['n0', 'n1', 'n2', 'n3']) {
      const wanted = digestOfPolicies(mesh.policies.of(name));
      const old = expanded.getStored(policyKey(name))?.enforced?.policies ?? [];
      const got = [policiesIn(agent.table, name), old].map(digestOfPolicies);
      assert.deepEqual(got, [wanted, wanted], `step ${step}`);
    }
    assert.ok(![...expanded.keys()].some(isSharedKey));
  }
  cluster.delete(clusterPoliciesPath, 'all');
  await apply(...range(4).map((at) => meshPolicy(`n${at}/own`, [])));
  assert.deepEqual([...table.keys()].filter(isSharedKey), []);
});

test('a policy whose shared rows are missing allows nobody', async (t) => {
  const { allow, table } = await clusterOf(t, 1, 2);
  await allow([everybody]);
  table.change([{ key: 'callers/n0' }]);
  assert.deepEqual(policiesIn(table, 'n0')[0]?.rules[0]?.callers, []);
  table.change([{ key: 'cluster-policy/all' }]);
  assert.deepEqual(policiesIn(table, 'n0'), [{ name: 'all', selector: [], rules: [] }]);
});

test('a policy with a namespaceSelector is resolved again only for a namespace that it matches or matched', async (t) => {
  const { apply, after, mesh, table } = await clusterOf(t, 2, 1);
  const namespaceSelector = { matchLabels: { 'sigil/mesh': 'strict' } };
  await after(meshNamespace('n1', 'strict'));
  await apply(meshPolicy('n0/own', [{ from: [{ namespaceSelector }] }]));
  const [resolved] = mesh.policies.of('n0');
  await after(meshNamespace('preview'), objectOf('ServiceAccount', 'preview/new'));
  assert.equal(mesh.policies.of('n0')[0], resolved);
  const callers = () => policiesIn(table, 'n0')[0]?.rules[0]?.callers;
  await after(objectOf('ServiceAccount', 'n1/new'), meshNamespace('preview', 'strict'));
  assert.deepEqual(callers(), [idOf('a0', 'n1'), idOf('new', 'n1'), idOf('new', 'preview')]);
  await after(meshNamespace('n1'));
  assert.deepEqual(callers(), [idOf('new', 'preview')]);
});
