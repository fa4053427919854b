import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import {
  legacyMeshPod,
  meshNamespace,
  meshPod,
  meshPolicy,
  meshService,
  meshWorld,
} from '../../testkit/mesh/mesh-world.ts';
import { markedKey, podKey } from '../../mesh/destinations/table.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { objectOf, ruleOf, settingsOf } from '../../testkit/server/registrar.ts';
import { holdMs } from './model/table-builder.ts';

const orders = meshService('shop/orders', '10.96.0.5');
const served = { '10.96.0.5_80': 'orders' };

test("the table lists a Service's TCP ports at its ClusterIPs, with the IDs of the pods that it selects in its namespace", async (t) => {
  const { after } = await meshWorld(t);
  const ports = [
    { port: 80, targetPort: 'http' },
    { port: 81, protocol: 'UDP' },
    { port: 82, targetPort: 'absent' },
  ];
  const table = await after(
    meshService('shop/orders', '', {
      clusterIPs: ['10.96.0.5', 'fd00::5'],
      externalIPs: ['192.0.2.1'],
      ports,
    }),
    ...[
      meshPod('shop/orders-1'),
      meshPod('shop/web-1'),
      meshNamespace('other'),
      meshPod('other/orders-1', { account: 'foreign' }),
    ],
  );
  assert.deepEqual(table, { ...served, 'fd00..5_80': 'orders' });
});

test("the table has a new pod's ID before the pod is scheduled, and drops the ID with its last pod", async (t) => {
  const { after, remove } = await meshWorld(t);
  const next = meshPod('shop/orders-2', {
    account: 'next',
    isReady: false,
    spec: { nodeName: undefined },
  });
  assert.deepEqual(await after(orders, meshPod('shop/orders-1'), next), {
    '10.96.0.5_80': 'next,orders',
  });
  remove('Pod', 'shop/orders-1');
  assert.deepEqual(await after(), { '10.96.0.5_80': 'next' });
});

test('a pod chooses among its registered identities, and cannot claim another', async (t) => {
  const { after } = await meshWorld(t);
  const asking = (key: string, identity: string) =>
    meshPod(key, { annotations: { 'sigil/identity': identity } });
  const pods = [
    meshPod('shop/orders-1'),
    meshPod('shop/web-1'),
    asking('shop/orders-2', idOf('web')),
    asking('shop/orders-3', 'spiffe://example.test/custom'),
  ];
  assert.deepEqual(await after(orders, ...pods), served);
  assert.deepEqual(await after(ruleOf('all', 'custom')), { '10.96.0.5_80': 'custom,orders' });
});

test('one pod without a sidecar makes a Service plaintext immediately, until a strict pod is ready', async (t) => {
  const { after } = await meshWorld(t);
  assert.deepEqual(await after(orders, meshPod('shop/orders-1')), served);
  assert.deepEqual(await after(meshPod('shop/orders-2', { mode: 'none', isReady: false })), {});
  assert.deepEqual(await after(meshPod('shop/orders-3', { mode: 'strict', isReady: false })), {});
  assert.deepEqual(await after(meshPod('shop/orders-3', { mode: 'strict' })), served);
});

test('a pod without a sidecar does not make a Service plaintext while the policy of a ready pod denies plaintext', async (t) => {
  const { after, apply } = await meshWorld(t);
  await after(
    orders,
    meshPod('shop/orders-1'),
    meshPod('shop/orders-2', { mode: 'none', isReady: false }),
  );
  for (const [rules, mode, table] of [
    [[{ from: [{ serviceAccount: 'web' }] }], 'Enforce', served],
    [[{ from: [{ plaintext: true }], ports: [8080] }], 'Enforce', {}],
    [[{ from: [{ plaintext: true }], ports: [9090] }], 'Enforce', served],
    [[], 'Audit', {}],
  ] as const) {
    await apply(meshPolicy('shop/orders', rules, { mode }));
    assert.deepEqual(await after(), table, JSON.stringify(rules));
  }
});

test('a terminating pod without a sidecar keeps a Service plaintext until the pod is gone', async (t) => {
  const { after, remove } = await meshWorld(t);
  const metadata = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  assert.deepEqual(
    await after(
      orders,
      meshPod('shop/orders-1'),
      meshPod('shop/orders-2', { mode: 'none', metadata }),
    ),
    {},
  );
  remove('Pod', 'shop/orders-2');
  assert.deepEqual(await after(), served);
});

test('the table ignores a pod that has terminated or is not scheduled', async (t) => {
  const { after } = await meshWorld(t);
  const evicted = { ...meshPod('shop/orders-2', { mode: 'none' }), status: { phase: 'Failed' } };
  assert.deepEqual(
    await after(
      orders,
      meshPod('shop/orders-1'),
      evicted,
      meshPod('shop/orders-3', { mode: 'none', spec: { nodeName: undefined } }),
    ),
    served,
  );
});

test('a permissive server-first port uses mTLS unless a 0.2 sidecar runs, and an excluded port never does', async (t) => {
  const { after, remove, mesh } = await meshWorld(t);
  const annotations = { 'sigil/exclude-inbound-ports': '9090', 'sigil/server-first-ports': '7000' };
  const service = meshService('shop/db', '10.96.0.6', {
    ports: [3306, 7000, 9090].map((port) => ({ port })),
  });
  const [both, db] = [
    { '10.96.0.6_3306': 'db', '10.96.0.6_7000': 'db' },
    { annotations, address: '10.0.0.1' },
  ];
  const state = () => [
    mesh.builder.table.get(markedKey) !== undefined,
    mesh.builder.table.get(podKey('10.0.0.1'))?.pod?.plaintext_ports,
  ];
  assert.deepEqual(await after(service, meshPod('shop/db-1', db), legacyMeshPod('shop/old-1')), {});
  assert.deepEqual(state(), [false, '21,22,25,110,143,587,3306,4222,4444,7000,9090']);
  assert.deepEqual(await after(meshPod('shop/db-1', { ...db, mode: 'strict' })), both);
  assert.deepEqual(await after(meshPod('shop/db-1', db)), {});
  remove('Pod', 'shop/old-1');
  assert.deepEqual(await after(), both);
  assert.deepEqual(state(), [true, '9090']);
});

test('with legacy_sidecars off, a pod that claims a sidecar of 0.2 changes only its own row', async (t) => {
  const { after, mesh } = await meshWorld(t, { legacy_sidecars: false });
  await after(
    meshPod('shop/db-1', { address: '10.0.0.1' }),
    meshPod('shop/old-1', { address: '10.0.0.2', record: { protocol: 1 } }),
  );
  const { table } = mesh.builder;
  assert.ok(table.get(markedKey));
  assert.deepEqual(
    ['10.0.0.1', '10.0.0.2'].map((address) => table.get(podKey(address))?.pod?.plaintext_ports),
    ['', '21,22,25,110,143,587,3306,4222,4444'],
  );
  assert.match([...mesh.meshStatuses()].at(-1)?.[1].message ?? '', /legacy_sidecars is off/);
});

test('with sigil/server-first-ports=none, a permissive server-first port uses mTLS even while a 0.2 sidecar runs', async (t) => {
  const { after } = await meshWorld(t);
  const pod = meshPod('shop/db-1', { annotations: { 'sigil/server-first-ports': 'none' } });
  assert.deepEqual(
    await after(
      meshService('shop/db', '10.96.0.6', { ports: [{ port: 3306 }] }),
      pod,
      legacyMeshPod('shop/old-1'),
    ),
    { '10.96.0.6_3306': 'db' },
  );
});

test("a pod's address has a row while the pod has a sidecar and an identity, and follows the address's owner", async (t) => {
  const { after, remove, mesh } = await meshWorld(t);
  const ids = () => mesh.builder.table.get(podKey('10.0.0.1'))?.pod?.spiffe_ids;
  const custom = 'spiffe://example.test/custom';
  await after(
    meshPod('shop/db-1', { address: '10.0.0.1', annotations: { 'sigil/identity': custom } }),
  );
  assert.equal(ids(), undefined);
  await after(ruleOf('all', 'custom'));
  assert.deepEqual(ids(), [custom]);
  remove('Pod', 'shop/db-1');
  await after(meshPod('shop/web-1', { address: '10.0.0.1' }));
  assert.deepEqual(ids(), [idOf('web')]);
  await after(meshPod('shop/web-1', { address: '10.0.0.1', mode: 'none' }));
  assert.equal(ids(), undefined);
});

test("a Job's pod without a sidecar changes a Service only while it is ready", async (t) => {
  const { after } = await meshWorld(t);
  const job = {
    mode: 'none',
    metadata: { ownerReferences: [{ kind: 'Job', name: 'migrate', controller: true }] },
  };
  assert.deepEqual(
    await after(
      orders,
      meshPod('shop/orders-1'),
      meshPod('shop/orders-2', { ...job, isReady: false }),
    ),
    served,
  );
  assert.deepEqual(await after(meshPod('shop/orders-2', job)), {});
});

test('the table limits the number of ports per Service', async (t) => {
  const { after } = await meshWorld(t);
  const ports = Array.from({ length: 5_000 }, (_, at) => ({ port: 5_000 + at }));
  for (const address of ['10.96.0.6', 'None'])
    await after(
      meshService('shop/db', address, { ports }),
      meshPod('shop/db-1', { address: '10.0.0.1' }),
    );
  assert.equal(Object.keys(await after()).length, 2 * 128);
});

test('the table lists each pod of a headless Service with its own ID', async (t) => {
  const { after } = await meshWorld(t);
  const table = await after(
    meshService('shop/db', 'None', { ports: [] }),
    meshPod('shop/db-0', { address: '10.0.0.1' }),
    meshPod('shop/db-1', { address: '10.0.0.2', account: 'second' }),
    meshPod('shop/db-2', { address: '10.0.0.3', mode: 'none' }),
  );
  assert.deepEqual(table, { '10.0.0.1_8080': 'db', '10.0.0.2_8080': 'second' });
});

test("a pod that claims a Service's address does not answer for it", async (t) => {
  const { after } = await meshWorld(t);
  const thief = [
    meshService('shop/thief', 'None', { ports: [{ port: 80 }] }),
    meshPod('shop/thief-0', { address: '10.96.0.5' }),
  ];
  assert.deepEqual(await after(orders, meshPod('shop/orders-1'), ...thief), served);
});

test('a Service without a selector stays plaintext, unless the configuration names its IDs', async (t) => {
  const { after } = await meshWorld(t, {
    service: { 'shop/vm': { spiffe_ids: ['spiffe://example.test/vm'], addresses: ['FD00:0::7'] } },
  });
  const table = await after(
    meshPod('shop/web-1'),
    meshService('shop/vm', '10.96.0.7', { selector: undefined }),
    meshService('shop/bare', '10.96.0.8', { selector: undefined }),
  );
  assert.deepEqual(table, { '10.96.0.7_80': 'vm', 'fd00..7_80': 'vm' });
  assert.throws(
    () =>
      settingsOf({
        mesh: { service: { 'shop/vm': { spiffe_ids: ['spiffe://example.test/spire/vm'] } } },
      }),
    /reserved namespace/,
  );
});

test('the table is unchanged when a Service and its pods are recreated, and drops a deleted Service after the hold time', async (t) => {
  const { after, remove, clock } = await meshWorld(t);
  for (let round = 0; round < 2; round++) {
    await after(orders, meshPod('shop/orders-1'));
    remove('Pod', 'shop/orders-1');
    assert.deepEqual(await after(), served);
    remove('Service', 'shop/orders');
    await clock.advance(holdMs - 5_000);
    assert.deepEqual(await after(), served);
  }
  await clock.advance(10_000);
  assert.deepEqual(await after(), {});
});

test('the table drops a held destination as soon as its address has a new owner, even while the old pod is still listed', async (t) => {
  const { after, remove } = await meshWorld(t);
  const leaving = meshPod('shop/db-0', {
    address: '10.0.0.1',
    metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' },
  });
  await after(orders, meshPod('shop/orders-1'), meshService('shop/db', 'None'), leaving);
  remove('Service', 'shop/orders');
  assert.deepEqual(await after(), { ...served, '10.0.0.1_8080': 'db' });
  assert.deepEqual(
    await after(
      objectOf('Namespace', 'plain'),
      meshPod('plain/any-0', { mode: 'none', address: '10.0.0.1' }),
    ),
    served,
  );
  assert.deepEqual(await after(meshService('plain/any', '10.96.0.5', { ports: [] })), {});
});

test('while the API server is unreachable, the table stays unchanged and a new server has none', async (t) => {
  const { after, cluster, clock, remove, startServer } = await meshWorld(t);
  await after(orders, meshPod('shop/orders-1'));
  remove('Pod', 'shop/orders-1');
  await after();
  cluster.goAway();
  await clock.advance(holdMs + 10_000);
  assert.deepEqual(await after(), served);
  assert.equal((await startServer()).builder.table.version, '');
});

test("sigil/mesh-namespaces limits a namespace's destinations, and a malformed value is ignored", async (t) => {
  const { after, mesh } = await meshWorld(t);
  await after(orders, meshPod('shop/orders-1'));
  for (const [name, limit, gets] of [
    ['shop', '', true],
    ['front', '', false],
    ['front', 'a, shop', true],
    ['front', 'a', false],
    ['front', 'a;b', true],
  ] as const) {
    await after(meshNamespace(name, 'strict', { 'sigil/mesh-namespaces': limit }));
    assert.equal(mesh.builder.table.findFor(name, '10.96.0.5_80') !== undefined, gets, limit);
  }
});

for (const seed of [1, 2, 3]) {
  test(`after random changes and their hold times, the table equals that of a newly started server (seed ${seed})`, async (t) => {
    const { after, remove, clock, mesh, startServer } = await meshWorld(t);
    let draws = 0;
    const pick = <T>(...from: T[]) =>
      from[hash('sha256', `${seed} ${draws++}`, 'buffer').readUInt16BE() % from.length]!;
    for (let step = 0; step < 300; step++) {
      const [app, number] = [pick(1, 2, 3, 4), pick(1, 2, 3)];
      const labels = { app: `a${pick(app, app, 1)}`, tier: pick('x', 'y') };
      const [pod, service] = [`shop/a${app}-${number}`, `shop/a${app}`];
      const action = pick('pod', 'pod', 'pod', 'service', 'service', 'no pod', 'no service');
      if (action === 'no pod') remove('Pod', pod);
      else if (action === 'no service') remove('Service', service);
      else if (action === 'service')
        await after(
          meshService(service, pick('None', `10.96.0.${app}`), pick({}, { selector: labels })),
        );
      else {
        const metadata = { labels, creationTimestamp: new Date(step * 1000).toISOString() };
        await after(
          meshPod(pod, {
            mode: pick('none', 'permissive', 'strict', 'strict'),
            account: pick('p', 'q'),
            isReady: pick(true, false),
            address: `10.0.${pick(1, 2, 3)}.${number}`,
            metadata,
          }),
        );
      }
    }
    await clock.advance(holdMs + 5_000);
    assert.ok(mesh.builder.table.size > 0);
    assert.equal((await startServer()).builder.table.version, mesh.builder.table.version);
  });
}

test('the table marks the ports that a Service pools, by number or name, and never those of a headless one', async (t) => {
  const { after, mesh } = await meshWorld(t);
  const ports = [80, 81, 82].map((port) => ({ name: `p${port}`, port, targetPort: 8080 }));
  const pooling = (address: string, annotation: string) => {
    const service = meshService('shop/orders', address, { ports });
    const annotations = { 'sigil/pooled-http-ports': annotation };
    return { ...service, metadata: { ...service.metadata, annotations } };
  };
  const { table } = mesh.builder;
  const pooled = () => [...table.keys()].filter((key) => table.get(key)?.destination?.is_pooled);
  await after(pooling('10.96.0.5', '80, p82'), meshPod('shop/orders-1', { address: '10.0.0.2' }));
  assert.deepEqual(pooled(), ['10.96.0.5_80', '10.96.0.5_82']);
  await after(pooling('10.96.0.5', ''));
  assert.deepEqual(pooled(), []);
  await after(pooling('None', '80,8080'));
  assert.deepEqual(pooled(), []);
});

test('the table has the ALPN names that the configuration gives a Service', async (t) => {
  const service = { 'shop/orders': { spiffe_ids: [idOf('own')], alpn: ['h2'] } };
  const { after, mesh } = await meshWorld(t, { service });
  await after(orders);
  assert.deepEqual(mesh.builder.table.get('10.96.0.5_80')?.destination?.alpn, ['h2']);
});
