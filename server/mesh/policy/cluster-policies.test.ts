import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeApiError } from '../../../common/kube/kube-client.ts';
import { policyKey, type Table } from '../../../mesh/destinations/table.ts';
import { clusterPoliciesPath } from '../../../mesh/policy/resource.ts';
import {
  deploymentPod,
  webToOrders,
  withReportingShop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshNamespace, meshPod, meshPolicy, meshWorld } from '../../../testkit/mesh/mesh-world.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';
import { createExpandedTable } from './expanded-table.ts';
import type { PolicyStatus } from '../policy-report/policy-status.ts';

const clusterPolicy = (name: string, rules: readonly object[], spec: object = {}) => ({
  apiVersion: 'sigil.dev/v1alpha1',
  kind: 'ClusterMeshPolicy',
  metadata: { name, uid: name, generation: 1 },
  spec: { namespaceSelector: {}, podSelector: {}, mode: 'Enforce', rules, ...spec },
});
const fromWeb = [{ from: [{ serviceAccount: 'web', namespace: 'shop' }] }];

test('a ClusterMeshPolicy without rules closes a namespace that is created later, and leaves with it', async (t) => {
  const { cluster, mesh, after, remove } = await meshWorld(t);
  cluster.put(clusterPoliciesPath, clusterPolicy('deny', []));
  await after();
  await after(meshNamespace('later'));
  assert.deepEqual(mesh.builder.table.get(policyKey('later'))?.enforced?.policies, [
    { name: 'deny', generation: 1, selector: [], rules: [] },
  ]);
  remove('Namespace', 'later');
  await after();
  assert.equal(mesh.builder.table.get(policyKey('later')), undefined);
});

test("a namespace's own policies cannot displace a ClusterMeshPolicy", async (t) => {
  const { cluster, mesh, apply } = await meshWorld(t);
  const from = Array.from({ length: 200 }, (_, at) => ({
    spiffeID: `spiffe://other.test/${'x'.repeat(2_000)}${at}`,
  }));
  cluster.put(clusterPoliciesPath, clusterPolicy('z', [{ from }]));
  await apply(meshPolicy('shop/a', [{ from, ports: [1, 2, 3, 4, 5] }]));
  assert.deepEqual(
    mesh.policies.of('shop').map(({ name, errors }) => [name, errors.length]),
    [
      ['z', 0],
      ['a', 1],
    ],
  );
});

test('the status of a ClusterMeshPolicy names old sidecars and agents, and ignores namespaces outside the mesh', (t) =>
  withReportingShop(t, async ({ cluster, after, clock }) => {
    cluster.put(clusterPoliciesPath, clusterPolicy('deny', []));
    await after(
      objectOf('Namespace', 'outside'),
      meshPod('outside/dns-1', { mode: 'none' }),
      deploymentPod('shop/web-2', { record: { protocol: 1 } }),
    );
    await clock.advance(5_000);
    const status = cluster.find(clusterPoliciesPath, 'deny')?.status as unknown as PolicyStatus;
    assert.deepEqual(
      [status.selectedPods, status.workloads],
      [3, ['shop/Deployment/orders', 'shop/Deployment/web']],
    );
    assert.match(
      status.conditions[0].message,
      /^pod shop\/web-2: the sidecar is too old.* pod shop\/orders-1 and 1 more: .* older than 0\.4$/,
    );
  }));

test('a server whose role predates ClusterMeshPolicy builds its table only if the cluster lacks that CRD', async (t) => {
  const { cluster, startServer } = await meshWorld(t);
  const get = cluster.get.bind(cluster);
  let resources = [{ name: 'meshpolicies' }];
  t.mock.method(cluster, 'get', (path: string, signal: AbortSignal) => {
    if (path.includes('clustermeshpolicies'))
      return Promise.reject(new KubeApiError(403, 'forbidden'));
    return path === '/apis/sigil.dev/v1alpha1' ? Promise.resolve({ resources }) : get(path, signal);
  });
  assert.notEqual((await startServer()).builder.table.version, '');
  resources = [...resources, { name: 'clustermeshpolicies' }];
  assert.equal((await startServer()).builder.table.version, '');
});

test('check, explain and suggest know a ClusterMeshPolicy', (t) =>
  withReportingShop(t, async ({ cluster, after, report, run }) => {
    await report(webToOrders());
    const check = (policy: object) =>
      run('mesh policy check $SOCKET -f -', { stdin: JSON.stringify(policy) });
    assert.match(
      (await check(clusterPolicy('all', []))).out,
      /no rule of policy ClusterMeshPolicy\/all allows it/,
    );
    assert.equal((await check(clusterPolicy('all', fromWeb))).code, 0);

    cluster.put(clusterPoliciesPath, clusterPolicy('all', fromWeb));
    cluster.put(clusterPoliciesPath, clusterPolicy('deny', []));
    await after();
    const { out } = await run('mesh explain $SOCKET -from shop/web -to shop/orders');
    assert.match(out, /allowed: port 8080: by rules\[0\] of policy ClusterMeshPolicy\/all/);
    const suggested = (await run('mesh policy suggest $SOCKET -namespace shop')).out;
    assert.doesNotMatch(suggested, /serviceAccount: web|default-deny/);
    assert.match(suggested, /# ClusterMeshPolicy all also [^]*# ClusterMeshPolicy deny also /);
    const moved = await check(
      clusterPolicy('all', fromWeb, { namespaceSelector: { matchLabels: { a: 'b' } } }),
    );
    assert.match(
      moved.out,
      /ClusterMeshPolicy\/all: podSelector matches no pod[^]*would be denied: 1/,
    );
  }));

const longIds = Array.from({ length: 200 }, (_, at) => ({
  spiffeID: `spiffe://other.test/${'x'.repeat(2_000)}${at}`,
}));
const callerCounts = (table: Table) =>
  table.get(policyKey('shop'))?.enforced?.policies[0]?.rules.map(({ callers }) => callers.length);

test('as its namespaces grow, a ClusterMeshPolicy loses its largest rule only for agents before 0.5, and regains it', (t) =>
  withReportingShop(t, async ({ cluster, after, remove, mesh }) => {
    const tables = [mesh.builder.table, createExpandedTable(mesh.builder.table)];
    const counts = () => tables.map((table) => callerCounts(table)?.join());
    cluster.put(clusterPoliciesPath, clusterPolicy('wide', [{ from: longIds }, ...fromWeb]));
    const names = Array.from({ length: 24 }, (_, at) => `n${at}`);
    await after(...names.slice(0, 12).map((name) => meshNamespace(name)));
    assert.deepEqual(counts(), ['200,1', '200,1']);
    await after(...names.slice(12).map((name) => meshNamespace(name)));
    assert.deepEqual(counts(), ['200,1', '0,1']);
    for (const name of names) remove('Namespace', name);
    await after();
    assert.deepEqual(counts(), ['200,1', '200,1']);
  }));

test('a ClusterMeshPolicy warns above 1 MiB, and above 2 MiB keeps a part of its callers', (t) =>
  withReportingShop(t, async ({ cluster, clock, mesh, run }) => {
    const policyOf = (...ports: number[]) =>
      clusterPolicy('wide', [{ from: longIds, ports }, ...fromWeb]);
    const statusOf = async (policy: ReturnType<typeof policyOf>) => {
      cluster.put(clusterPoliciesPath, policy);
      await clock.advance(5_000);
      return JSON.stringify(cluster.find(clusterPoliciesPath, 'wide')?.status);
    };
    assert.match(await statusOf(policyOf(1, 2, 3)), /takes more than half of/);
    assert.deepEqual(callerCounts(mesh.builder.table), [200, 1]);
    const large = policyOf(1, 2, 3, 4, 5, 6);
    assert.match(
      await statusOf(large),
      /spec.rules\[0\]: [^"]* 2 MiB [^"]*only its first 81 callers/,
    );
    assert.deepEqual(callerCounts(mesh.builder.table), [81, 1]);
    const checked = await run('mesh policy check $SOCKET -f -', { stdin: JSON.stringify(large) });
    assert.match(checked.out, /2 MiB/);
  }));
