import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { KubeApiError } from '../../../common/kube/kube-client.ts';
import { policyKey } from '../../../mesh/destinations/table.ts';
import { meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import { meshNamespace, meshPod, meshPolicy, meshWorld } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { objectOf, ruleOf } from '../../../testkit/server/registrar.ts';
import type { ClusterMesh } from '../cluster-mesh.ts';
import type { PolicyStatus } from '../policy-report/policy-status.ts';

const path = meshPoliciesPath('');
const accounts = ['shop/web', 'shop/orders', 'billing/web', 'billing/report'];
const fromWeb = [{ from: [{ serviceAccount: 'web' }] }];
const enforcedIn = (mesh: ClusterMesh, namespace = 'shop') =>
  mesh.builder.table.get(policyKey(namespace))?.enforced?.policies;
const callersIn = (mesh: ClusterMesh) => enforcedIn(mesh)?.[0]?.rules[0]?.callers;

async function shop(t: TestContext) {
  const world = await meshWorld(t);
  await world.after(
    meshNamespace('billing'),
    ...accounts.map((key) => objectOf('ServiceAccount', key)),
  );
  const statusOf = async (key: string) => {
    await world.clock.advance(5_000);
    return world.cluster.find(path, key)?.status as unknown as PolicyStatus;
  };
  return { ...world, statusOf };
}

test('the table holds the enforcing policies of a namespace, sorted and resolved', async (t) => {
  const { mesh, apply, cluster, clock } = await shop(t);
  const foreign = 'spiffe://other.test/vm';
  await apply(
    meshPolicy('shop/web', [{ from: [{ plaintext: true }, { spiffeID: foreign }] }], {
      podSelector: {},
    }),
    meshPolicy('shop/orders', [
      { from: [{ serviceAccount: 'web' }, { namespace: 'billing' }], ports: [90, 100, 90] },
    ]),
    meshPolicy('shop/audited', fromWeb, { mode: 'Audit' }),
  );
  assert.deepEqual(enforcedIn(mesh), [
    {
      name: 'orders',
      generation: 1,
      selector: [{ key: 'app', operator: 'In', values: ['orders'] }],
      rules: [
        {
          callers: [idOf('report', 'billing'), idOf('web', 'billing'), idOf('web')],
          ports: [90, 100],
        },
      ],
    },
    {
      name: 'web',
      generation: 1,
      selector: [],
      rules: [{ callers: ['plaintext', foreign], ports: [] }],
    },
  ]);
  cluster.delete(path, 'shop/web');
  await apply(meshPolicy('shop/orders', fromWeb, { mode: 'Audit' }));
  await clock.advance(100);
  assert.equal(mesh.builder.table.get(policyKey('shop')), undefined);
});

test('deleting a service account removes it from policies although its pod still runs', async (t) => {
  const { mesh, apply, after, remove } = await shop(t);
  await after(meshPod('shop/web-1'));
  await apply(meshPolicy('shop/orders', fromWeb));
  assert.deepEqual(callersIn(mesh), [idOf('web')]);
  remove('ServiceAccount', 'shop/web');
  await after();
  assert.deepEqual(callersIn(mesh), []);
});

test('a service account in a policy includes the identities that a ClusterSPIFFEID gives its pods', async (t) => {
  const { mesh, apply, after, remove } = await shop(t);
  await apply(meshPolicy('shop/orders', fromWeb));
  await after(
    meshPod('shop/web-1'),
    meshPod('shop/orders-1'),
    ruleOf('pods', 'pod/{{ .PodMeta.Name }}'),
  );
  assert.deepEqual(callersIn(mesh), [idOf('web'), 'spiffe://example.test/pod/web-1']);
  remove('Pod', 'shop/web-1');
  await after();
  assert.deepEqual(callersIn(mesh), [idOf('web')]);
});

test('a policy allows a SPIFFE ID of the local trust domain only while an entry has it', async (t) => {
  const { mesh, apply, settle, remove } = await shop(t);
  await apply(meshPolicy('shop/orders', [{ from: [{ spiffeID: idOf('web') }] }]));
  await settle();
  assert.deepEqual(callersIn(mesh), [idOf('web')]);
  remove('ServiceAccount', 'shop/web');
  await settle();
  assert.deepEqual(callersIn(mesh), []);
});

test('PolicySet resolves again only the policies that name a changed caller', async (t) => {
  const { mesh, apply, after } = await shop(t);
  await apply(
    meshPolicy('shop/orders', fromWeb),
    meshPolicy('shop/web', [{ from: [{ namespace: 'billing' }] }]),
  );
  const resolve = t.mock.method(mesh.callers, 'resolve');
  await after(objectOf('ServiceAccount', 'billing/new'), meshPod('shop/web-1'));
  assert.deepEqual(
    resolve.mock.calls.map((call) => call.arguments),
    [['namespace billing']],
  );
});

test('a server without permission to list policies registers entries, but builds no table until it has permission', async (t) => {
  const { cluster, apply, startServer, clock, mesh } = await shop(t);
  await apply(meshPolicy('shop/orders', fromWeb));
  cluster.intercept = ({ pathname }) => {
    if (pathname === path) throw new KubeApiError(403, 'meshpolicies is forbidden');
  };
  const second = await startServer();
  await clock.advance(10_000);
  assert.equal(second.builder.table.version, '');
  await assert.rejects(second.refresh(), /mesh policies .* not known: meshpolicies is forbidden/);
  const change = t.mock.method(second.builder.table, 'change');
  cluster.intercept = undefined;
  await clock.advance(10_000);
  assert.ok([...(change.mock.calls[0]?.arguments[0] ?? [])].some(({ enforced }) => enforced));
  assert.equal(second.builder.table.version, mesh.builder.table.version);
});

for (const status of [404, 403]) {
  test(`a cluster without the CRD has no policies when their list is answered with ${status}`, async (t) => {
    const { cluster, startServer } = await shop(t);
    cluster.intercept = ({ pathname }) => {
      if (pathname.includes('sigil.dev'))
        throw new KubeApiError(pathname === path ? status : 404, 'refused');
    };
    assert.notEqual((await startServer()).builder.table.version, '');
  });
}

test('a server builds no table while a starting API server has the CRD and answers its list with 404', async (t) => {
  const { cluster, startServer } = await shop(t);
  cluster.intercept = ({ pathname }) => {
    if (pathname === path) throw new KubeApiError(404, 'not found');
  };
  const server = await startServer();
  await assert.rejects(server.refresh(), /has their CRD, but does not serve it yet/);
  assert.equal(server.builder.table.version, '');
});

test("a policy's status names the pods on which it is not enforced, and callers that do not exist", async (t) => {
  const { apply, after, statusOf } = await shop(t);
  await after(
    meshPod('shop/orders-1', { record: { protocol: 2, waitsForPolicy: true } }),
    meshPod('shop/orders-2', { record: { protocol: 1 } }),
    meshPod('shop/orders-3', { mode: 'none' }),
    meshPod('shop/orders-4', {
      record: { protocol: 2, waitsForPolicy: false, excludedPorts: [[9090, 9090]] },
    }),
  );
  await apply(meshPolicy('shop/orders', [{ from: [{ serviceAccount: 'typo' }] }]));
  const { selectedPods, enforcedPods, conditions, warnings } = await statusOf('shop/orders');
  assert.deepEqual([selectedPods, enforcedPods, conditions[0].reason], [4, 0, 'NotEnforced']);
  assert.match(
    warnings.join('\n'),
    /^service account shop\/typo .*\n.*orders-2: .*too old.*\n.*orders-3: no sidecar\n.*orders-4: excluded .* 9090\n.*orders-4: .*agent is down.*$/,
  );
});

test("two servers write a policy's status once, and again when a pod changes it", async (t) => {
  const { apply, after, statusOf, cluster, startServer } = await shop(t);
  await startServer();
  await apply(meshPolicy('shop/orders', fromWeb));
  assert.equal((await statusOf('shop/orders')).conditions[0].reason, 'NoPods');
  await after(meshPod('shop/orders-1', { record: { protocol: 2 } }));
  assert.equal((await statusOf('shop/orders')).conditions[0].reason, 'AgentDisconnected');
  await after(meshPod('shop/web-1'));
  await statusOf('shop/orders');
  assert.equal(cluster.requests.filter((one) => one.endsWith('/orders/status')).length, 2);
});

test("a rule with an unknown field allows nobody, and the policy's status reports the field", async (t) => {
  const { apply, mesh, statusOf } = await shop(t);
  await apply(meshPolicy('shop/orders', [{ ...fromWeb[0], grpc: [{ methods: ['Get'] }] }]));
  assert.deepEqual(callersIn(mesh), []);
  const [, { status, message }] = (await statusOf('shop/orders')).conditions;
  assert.equal(status, 'False');
  assert.match(message, /^spec\.rules\[0\]: .*"grpc"; the rule allows nobody$/);
});

test('a rule that is too large for a table row allows nobody, and other rules and policies are unaffected', async (t) => {
  const { apply, mesh, statusOf } = await shop(t);
  const from = Array.from({ length: 256 }, (_, at) => ({
    spiffeID: `spiffe://other.test/${'x'.repeat(2_000)}${at}`,
  }));
  await apply(
    meshPolicy('shop/huge', [{ from, ports: [1, 2, 3, 4, 5] }, { from }, ...fromWeb]),
    meshPolicy('shop/orders', fromWeb),
  );
  assert.deepEqual(
    enforcedIn(mesh)?.map(({ rules }) => rules.map(({ callers }) => callers.length)),
    [[0, 256, 1], [1]],
  );
  assert.match(
    (await statusOf('shop/huge')).conditions[1].message,
    /^spec.rules\[0\]: .* exceed 2 MiB with their SPIFFE IDs; the rule allows nobody$/,
  );
});
