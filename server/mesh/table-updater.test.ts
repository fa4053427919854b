import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test, type TestContext } from 'node:test';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { blockedKey, podKey, policyKey, staleKey } from '../../mesh/destinations/table.ts';
import { meshPoliciesPath } from '../../mesh/policy/resource.ts';
import { meshPod, meshPolicy, meshWorld } from '../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { objectOf } from '../../testkit/server/registrar.ts';
import { collections } from '../cluster/kinds.ts';

const pods = '/api/v1/pods';
const allowing = (...names: string[]) =>
  meshPolicy('shop/orders', [{ from: names.map((serviceAccount) => ({ serviceAccount })) }]);

/** Has two pages of pods, and a policy that allows the accounts a, b and c. */
async function shop(t: TestContext) {
  const world = await meshWorld(t);
  const { cluster, clock } = world;
  const { table } = world.mesh.builder;
  await world.after(
    ...['a', 'b', 'c'].map((name) => objectOf('ServiceAccount', `shop/${name}`)),
    ...Array.from({ length: 250 }, (_, at) => meshPod(`other/web-${at}`, { mode: 'none' })),
    meshPod('shop/orders-1'),
  );
  await world.apply(allowing('a', 'b', 'c'));
  await clock.advance(10_000);
  /** Expires a watch, and holds back the last page of its list. Returns the function that releases it. */
  const startList = async (path: string) => {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    cluster.intercept = ({ pathname, searchParams }, signal) =>
      pathname === path &&
      searchParams.has(path === pods ? 'continue' : 'limit') &&
      Promise.race([promise, once(signal, 'abort')]);
    cluster.expire(path);
    await clock.advance(3_000);
    return () => (resolve(undefined), clock.advance(15_000));
  };
  return {
    ...world,
    table,
    startList,
    isStale: () => table.get(staleKey) !== undefined,
    callers: () => table.get(policyKey('shop'))?.enforced?.policies[0]?.rules[0]?.callers,
  };
}

for (const isAfterOutage of [false, true]) {
  test(`removed callers, blocks and new pods enter the table during a list of pods ${isAfterOutage ? 'after an outage, which leaves it stale' : 'that is routine'}`, async (t) => {
    const { cluster, startList, apply, after, remove, mesh, table, callers, isStale } =
      await shop(t);
    if (isAfterOutage) cluster.goAway();
    const finish = await startList(pods);
    remove('ServiceAccount', 'shop/b');
    await apply(allowing('a', 'b'));
    assert.deepEqual(callers(), [idOf('a')]);
    mesh.setBlocked(new Set([idOf('a')]));
    await after(meshPod('shop/web-1', { address: '10.0.0.1' }));
    assert.deepEqual([callers(), table.get(blockedKey)?.blocked_ids], [[], [idOf('a')]]);
    assert.ok(table.get(podKey('10.0.0.1')));
    assert.deepEqual(mesh.callers.resolve(idOf('web')), [idOf('web')], 'the new pod has its entry');
    assert.equal(isStale(), isAfterOutage);
    await assert.rejects(mesh.refresh(), /being listed/);
    await finish();
    assert.equal(isStale(), false);
  });
}

for (const path of [pods, '/api/v1/namespaces', meshPoliciesPath('')]) {
  test(`a routine list of ${path} rewrites no status`, async (t) => {
    const { startList, cluster } = await shop(t);
    cluster.requests.length = 0;
    await (
      await startList(path)
    )();
    assert.ok(cluster.requests.some((one) => one.startsWith(`${path}?limit`)));
    assert.deepEqual(
      cluster.requests.filter((one) => one.endsWith('/status')),
      [],
    );
  });
}

test('no policy leaves the table while namespaces are listed again, because another may take its place', async (t) => {
  const { startList, cluster, after, callers, isStale } = await shop(t);
  const finish = await startList('/api/v1/namespaces');
  cluster.delete(meshPoliciesPath(''), 'shop/orders');
  await after();
  assert.deepEqual([isStale(), callers()?.length], [true, 3]);
  await finish();
  assert.deepEqual([isStale(), callers()], [false, undefined]);
});

test('a removed caller leaves the stale table while pods cannot be read', async (t) => {
  const { cluster, clock, apply, callers, isStale } = await shop(t);
  cluster.intercept = ({ pathname }) =>
    pathname === pods && Promise.reject(new KubeApiError(500, 'etcd'));
  cluster.expire(pods);
  await clock.advance(3_000);
  await apply(allowing('a'));
  assert.deepEqual([isStale(), callers()], [true, [idOf('a')]]);
});

test('when all watches expire at once, the table is current again before the pods are listed', async (t) => {
  const { startList, cluster, isStale } = await shop(t);
  const paths = [meshPoliciesPath(''), ...Object.values(collections).map(({ path }) => path)];
  for (const path of paths) cluster.expire(path);
  await startList(pods);
  assert.equal(isStale(), false);
});
