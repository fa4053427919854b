import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test, type TestContext } from 'node:test';
import { messageOf } from '../../common/errors/spiffe-error.ts';
import { staleKey } from '../../mesh/destinations/table.ts';
import { until } from '../../testkit/fake-clock.ts';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import type { Channel } from '../../common/rpc/contract.ts';
import { meshService as api, type TableChange } from '../../common/rpc/services/server-mesh.ts';
import { withCliFixture, type CliFixture } from '../../testkit/cli-fixture.ts';
import {
  legacyMeshPod,
  meshNamespace,
  meshPod,
  meshPolicy,
  meshService,
  meshWorld,
} from '../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { objectOf } from '../../testkit/server/registrar.ts';
import { webToOrders } from '../../testkit/mesh/mesh-reports.ts';
import { meshAgentMethods } from '../api/mesh/agent-methods.ts';
import { meshOperatorMethods } from '../api/mesh/operator-methods.ts';
import { meshCommands } from '../cli/mesh/mesh-commands.ts';

type World = Awaited<ReturnType<typeof meshWorld>> & CliFixture & { readonly agent: Channel };

/** web-1 and orders-1 are in the mesh; `agent` calls as the agent of node n1. */
async function withShop(
  t: TestContext,
  use: (world: World) => Promise<void>,
  cluster = 'prod',
): Promise<void> {
  const world = await meshWorld(t);
  await world.after(
    meshService('shop/orders', '10.96.0.5'),
    meshPod('shop/orders-1', { address: '10.0.0.2' }),
    meshPod('shop/web-1', { address: '10.0.0.1' }),
  );
  await world.clock.advance(250);
  const selectors = [`cluster:${cluster}`, 'agent_node_uid:uid-n1'].map((value) => ({
    type: 'k8s_psat',
    value,
  }));
  const methods = [
    ...meshOperatorMethods([world.mesh]),
    ...meshAgentMethods([world.mesh], () => selectors, world.clock),
  ];
  await withCliFixture(meshCommands, methods, async (fixture) => {
    const agent = dialUnix(fixture.socketPath);
    await use({ ...world, ...fixture, agent }).finally(() => agent.close());
  });
}

async function watch(agent: Channel, version: string, knowsSharedRows = false) {
  const stream = agent.open(api.WatchTable);
  await stream.send({ version, knows_shared_rows: knowsSharedRows });
  stream.end();
  const messages = stream.messages[Symbol.asyncIterator]();
  return async () => (await messages.next()).value as TableChange;
}

test('WatchTable sends the table, then each change, and nothing that the agent already has', (t) =>
  withShop(t, async ({ agent, after }) => {
    const summarize = ({ replaces_all: all, rows }: TableChange) => [
      all,
      ...rows.map(({ key }) => key).sort(),
    ];
    const next = await watch(agent, 'of another table');
    assert.deepEqual(summarize(await next()), [
      true,
      '10.96.0.5_80',
      'marked',
      'pod/10.0.0.1',
      'pod/10.0.0.2',
    ]);
    await after(meshService('shop/web', '10.96.0.6'));
    const change = await next();
    assert.deepEqual(summarize(change), [false, '10.96.0.6_80']);
    assert.deepEqual(summarize(await (await watch(agent, change.version))()), [false]);
    assert.equal(await next(), undefined, 'the older watch of the node ends');
  }));

test('WatchTable sends a large table in pages, with the version only in the last', (t) =>
  withShop(t, async ({ agent, after, mesh }) => {
    await after(
      ...Array.from({ length: 30 }, (_, number) =>
        meshService(`shop/web${number}`, `10.96.1.${number}`, {
          selector: { app: 'web' },
          ports: Array.from({ length: 100 }, (_, at) => ({ port: 5_000 + at })),
        }),
      ),
    );
    const next = await watch(agent, '');
    const [first, last] = [await next(), await next()];
    assert.deepEqual(
      [first.replaces_all, first.version, last.replaces_all, last.version],
      [true, '', false, mesh.builder.table.version],
    );
    assert.equal(first.rows.length + last.rows.length, 3_004);
  }));

test('WatchTable sends a stale table only to an agent that has none', (t) =>
  withShop(t, async ({ agent, after, cluster }) => {
    cluster.goAway();
    await after();
    await assert.rejects(await watch(agent, 'newer'), /view of cluster "prod" is incomplete/);
    const { rows } = await (await watch(agent, ''))();
    assert.deepEqual([rows.length, rows.some((row) => row.is_stale)], [5, true]);
  }));

for (const version of ['newer', '']) {
  test(`WatchTable notices a silently lost API server before it answers an agent with the table "${version}"`, (t) =>
    withShop(t, async ({ agent, cluster, clock, mesh }) => {
      await clock.advance(30_000);
      cluster.intercept = (_, signal) => once(signal, 'abort');
      const answer = (await watch(agent, version))().then(
        ({ rows }) => rows.find((row) => row.is_stale)?.key,
        messageOf,
      );
      await until(() => mesh.watches.size === 1);
      await clock.advance(9_000);
      assert.match((await answer) ?? '', version === '' ? /^stale$/ : /policies .* not known/);
    }));
}

test('the table stays marked as stale until the changes that the server missed had time to arrive', (t) =>
  withShop(t, async ({ cluster, clock, mesh }) => {
    const isStale = () => mesh.builder.table.get(staleKey) !== undefined;
    cluster.goAway();
    await clock.advance(100);
    cluster.intercept = undefined;
    await clock.advance(280);
    await mesh.refresh();
    assert.equal(isStale(), true);
    await clock.advance(2_000);
    assert.equal(isStale(), false);
  }));

test('WatchTable sends shared rows only to an agent that asks for them', (t) =>
  withShop(t, async ({ agent, after, apply }) => {
    await after(objectOf('ServiceAccount', 'shop/web'));
    await apply(meshPolicy('shop/orders', [{ from: [{ namespace: 'shop' }] }]));
    const ruleFor = async (knowsSharedRows: boolean) => {
      const { rows } = await (await watch(agent, '', knowsSharedRows))();
      const rule = rows.find((row) => row.enforced)?.enforced?.policies[0]?.rules[0];
      return [rule?.callers, rule?.caller_sets];
    };
    assert.deepEqual(await ruleFor(false), [[idOf('web')], []]);
    assert.deepEqual(await ruleFor(true), [[], ['callers/shop']]);
  }));

test('WatchTable serves only the agents that had its own table while it lists pods after an outage', (t) =>
  withShop(t, async ({ agent, cluster, clock, mesh }) => {
    const { version } = await (await watch(agent, ''))();
    cluster.goAway();
    cluster.expire('/api/v1/pods');
    cluster.intercept = ({ searchParams }, signal) =>
      searchParams.has('limit') && once(signal, 'abort');
    await clock.advance(1_500);
    mesh.setBlocked(new Set([idOf('web')]));
    await assert.rejects(await watch(agent, 'newer'), /being listed/);
    const { rows } = await (await watch(agent, version))();
    assert.deepEqual(
      rows.map(({ key }) => key),
      ['stale', 'blocked'],
    );
  }));

test('ReportConnections calls a total routine only if it is mTLS that no policy would deny', (t) =>
  withShop(t, async ({ agent, apply }) => {
    const from = [{ spiffeID: idOf('web') }, { plaintext: true }];
    await apply(meshPolicy('shop/orders', [{ from, ports: [8080] }], { mode: 'Audit' }));
    const totals = [
      { port: 9090 },
      {},
      { outcome: 'plain', peer_id: '' },
      { port: 9090, added: 0 },
    ].map(webToOrders);
    assert.deepEqual((await agent.unary(api.ReportConnections, { totals })).routine, [1]);
  }));

test('WatchTable rejects an agent of another cluster', (t) =>
  withShop(
    t,
    async ({ agent }) => assert.rejects(await watch(agent, ''), /a cluster with a mesh block/),
    'other',
  ));

test('mesh explain gives the reason why a call is mTLS, plaintext, refused or reset', (t) =>
  withShop(t, async ({ after, run }) => {
    const assertExplains = async (from: string, to: string, pattern: RegExp) => {
      const { out, err } = await run(`mesh explain $SOCKET -from ${from} -to ${to}`);
      assert.match(out + err, pattern);
    };
    await after(
      ...[
        meshPod('shop/old-1', { mode: 'none' }),
        meshService('shop/old', '10.96.0.6'),
        meshService('shop/empty', '10.96.0.7'),
      ],
      ...[
        meshPod('shop/vault-1', { mode: 'strict' }),
        meshPod('shop/vault-2', { mode: 'none' }),
        meshService('shop/vault', '10.96.0.8'),
      ],
      meshPod('shop/around-1', {
        annotations: { 'sigil/exclude-outbound-networks': '10.96.0.0/16' },
      }),
      ...[
        meshNamespace('front', 'strict', { 'sigil/mesh-namespaces': '' }),
        meshPod('front/page-1'),
      ],
    );
    await assertExplains(
      'shop/web-1',
      'shop/orders',
      /at 10.96.0.5:80\n {2}mtls: \S+sa\/web accepts only \S+sa\/orders/,
    );
    await assertExplains(
      'shop/web-1',
      'shop/orders-1',
      /mtls: .*\n.*own address of pod shop\/orders-1, 10.0.0.2:8080\n {2}mtls: /,
    );
    await assertExplains('shop/web-1', 'shop/old', /plain: pod shop\/old-1 has no sidecar/);
    await assertExplains('shop/old-1', 'shop/vault', /refused: pod shop\/vault-1 is strict/);
    await assertExplains('shop/web-1', 'shop/vault', /reset: .*vault-2 has no sidecar/);
    await assertExplains('shop/web-1', 'shop/empty', /reset: the Service selects no pod/);
    await assertExplains('shop/around-1', 'shop/orders', /plain: .*exclude-outbound-networks/);
    await assertExplains(
      'front/page-1',
      'shop/orders',
      /plain: sigil\/mesh-namespaces of namespace front/,
    );
    await assertExplains('web-1', 'shop/orders', /from must be NAMESPACE\/NAME/);
    await assertExplains('shop/web-1', 'shop/nope', /to: no running pod or workload is named/);
  }));

test("mesh explain predicts a reset for plaintext outside the caller's sigil/plaintext-networks", (t) =>
  withShop(t, async ({ after, run }) => {
    await after(
      meshService('shop/old', '10.96.0.6'),
      meshPod('shop/old-1', { address: '10.0.0.3', mode: 'none' }),
      meshPod('shop/careful-1', { annotations: { 'sigil/plaintext-networks': '10.96.0.6/32' } }),
    );
    const explain = async (to: string) =>
      (await run(`mesh explain $SOCKET -from shop/careful-1 -to shop/${to}`)).out;
    assert.match(
      await explain('old'),
      /:80\n {2}plain: [^]*own address.*\n {2}reset: .*plaintext-networks.*has no sidecar/,
    );
    assert.doesNotMatch(await explain('orders'), /reset/);
  }));

test("mesh explain gives the reason why calls to a Service's pod addresses are refused", (t) =>
  withShop(t, async ({ after, run }) => {
    await after(
      meshPod('shop/orders-1', { address: '10.0.0.2', mode: 'strict' }),
      legacyMeshPod('shop/ingress-1'),
    );
    assert.match(
      (await run('mesh explain $SOCKET -from shop/ingress-1 -to shop/orders')).out,
      /:80\n {2}mtls: .*\n.*own address.*\n {2}refused: .*version 0.2.*restart the pod/,
    );
  }));

test("mesh status takes a pod's mode from its own label", (t) =>
  withShop(t, async ({ after, run }) => {
    await after(meshPod('shop/vault-1', { metadata: { labels: { 'sigil/mesh': 'strict' } } }));
    assert.match((await run('mesh status $SOCKET')).out, /shop\/vault-1: InMesh: strict/);
  }));

test('mesh explain ignores pods that are not ready or are terminating', (t) =>
  withShop(t, async ({ after, run }) => {
    const explain = async (from: string) =>
      (await run(`mesh explain $SOCKET -from ${from} -to shop/orders`)).out;
    await after(
      meshPod('shop/old-1', { mode: 'none' }),
      meshPod('shop/orders-2', { mode: 'none', isReady: false, spec: { nodeName: undefined } }),
      meshPod('shop/orders-3', { mode: 'strict', isReady: false }),
    );
    assert.match(await explain('shop/web-1'), / mtls: /);
    assert.match(await explain('shop/old-1'), / plain: /);
    await after(
      meshPod('shop/orders-2', {
        mode: 'none',
        metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' },
      }),
      meshPod('shop/orders-3', { mode: 'strict' }),
    );
    assert.match(await explain('shop/web-1'), / mtls: /);
  }));

test("mesh explain reports that a call to a Service on a sidecar port bypasses the caller's sidecar", (t) =>
  withShop(t, async ({ after, run }) => {
    const ports = [15001, 15006, 15021].map((port) => ({ port, targetPort: 'http' }));
    await after(meshService('shop/orders', '10.96.0.5', { ports }));
    assert.match(
      (await run('mesh explain $SOCKET -from shop/web-1 -to shop/orders')).out,
      /:15001\n {2}mtls: .*\n.*:15006\n {2}plain: .*\n.*:15021\n {2}plain: /,
    );
  }));

test('mesh prove requires a recent mTLS connection and no plaintext one', (t) =>
  withShop(t, async ({ agent, after, clock, run }) => {
    const prove = async () =>
      (await run('mesh prove $SOCKET -from shop/web-1 -to shop/orders -wait 0s', { clock })).out;
    const report = (more: object) =>
      agent.unary(api.ReportConnections, {
        totals: [
          {
            pod: 'shop/orders-1',
            address: '10.0.0.1',
            port: 8080,
            count: 3,
            last_seen_ms: clock.now(),
            ...more,
          },
        ],
      });
    const mtls = { outcome: 'mtls', peer_id: idOf('web'), own_id: idOf('orders') };
    assert.match(await prove(), /Not proved: the agent of node n1 is connected to no server/);
    await (
      await watch(agent, '')
    )();
    assert.match(await prove(), /Not proved: no recent mTLS/);
    await report({ outcome: 'plain' });
    await report(mtls);
    assert.match(await prove(), /Not proved: a recent connection was plain/);
    await clock.advance(80_000);
    await report(mtls);
    assert.match(
      await prove(),
      /^shop\/web-1 -> shop\/orders-1:8080: mtls, count 3.*\n.*sa\/web -> .*sa\/orders\nProved/,
    );
    await report({ outcome: 'plain', address: '' });
    assert.match(await prove(), /Proved/);
    await after(meshPod('shop/web-1', { address: '2001:db8::1' }));
    assert.match(
      await prove(),
      /a recent connection was plain/,
      'a nameless client may be a pod with a public address',
    );
    await report({ outcome: 'refused', address: '' });
    assert.match(await prove(), /Not proved: a recent connection was refused/);
  }));

test("ReportConnections accepts only pods of the agent's node, and no address or control character reaches the output", (t) =>
  withShop(t, async ({ agent, after, run }) => {
    await after(objectOf('Node', 'n2'), meshPod('shop/far-1', { spec: { nodeName: 'n2' } }));
    const total = {
      pod: 'shop/web-1',
      outcome: 'plain',
      address: '192.168.7.7',
      port: 80,
      count: 1,
    };
    await agent.unary(api.ReportConnections, {
      totals: [
        total,
        { ...total, pod: 'shop/far-1' },
        { ...total, outcome: 'odd' },
        { ...total, detail: '\x1b[2J' },
      ],
    });
    assert.match(
      (await run('mesh connections $SOCKET -namespace shop')).out,
      /^\(no known pod\) -> shop\/web-1:80: plain, count 1, last \S+\n$/,
    );
    assert.doesNotMatch((await run('mesh connections $SOCKET -output json')).out, /192\.168/);
  }));

test('a port scan of one pod does not evict the reported connections of other pods', (t) =>
  withShop(t, async ({ agent, mesh }) => {
    const totals = Array.from({ length: 1_000 }, (_, port) => ({
      pod: port === 0 ? 'shop/web-1' : 'shop/orders-1',
      outcome: 'plain',
      port,
    }));
    await agent.unary(api.ReportConnections, { totals });
    assert.deepEqual(
      ['web', 'orders'].map(
        (app) =>
          mesh.connections.reportedIn('').filter(({ to }) => to.name === `shop/${app}-1`).length,
      ),
      [1, 256],
    );
  }));

test('many mTLS callers do not evict the report of a plaintext caller', (t) =>
  withShop(t, async ({ agent, mesh }) => {
    const totals = Array.from({ length: 1_000 }, (_, port) => ({
      pod: 'shop/web-1',
      outcome: port === 0 ? 'plain' : 'mtls',
      port,
    }));
    await agent.unary(api.ReportConnections, { totals });
    assert.equal(
      mesh.connections.reportedIn('').filter(({ outcome }) => outcome === 'plain').length,
      1,
    );
  }));

test("each pod that does not match its namespace's mode is listed, counted and gets one event", (t) =>
  withShop(t, async ({ after, clock, cluster, metrics, run }) => {
    await after(
      meshPod('shop/early-1', { mode: 'none' }),
      meshPod('shop/host-1', { spec: { hostNetwork: true } }),
      meshPod('shop/strict-1', {
        mode: 'strict',
        annotations: { 'sigil/exclude-inbound-ports': '9090' },
      }),
      meshPod('shop/nameless-1', { annotations: { 'sigil/identity': idOf('web') } }),
      meshPod('shop/waiting-1', { isReady: false, address: '10.0.0.9' }),
      ...[objectOf('Namespace', 'plain'), meshPod('plain/any-1', { mode: 'none' })],
    );
    await clock.advance(35_000);
    const reasons = (cluster.posted as { reason: string }[]).map(({ reason }) => reason);
    assert.deepEqual(reasons, [
      'MeshNotInjected',
      'MeshLeftOut',
      'MeshOtherMode',
      'MeshNoIdentity',
      'MeshWaiting',
    ]);
    assert.equal(metrics.value('mesh_pods prod InMesh'), 2);
    const { out } = await run('mesh status $SOCKET');
    assert.match(out, /strict-1: OtherMode: .*\n {2}accepts plaintext clients on ports 9090\n/);
    assert.match(out, /Pods: 7. With a sidecar: 5./);
  }));

test('mesh status names a mistyped label, and does not advise restarting a pod that would be refused', (t) =>
  withShop(t, async ({ after, run }) => {
    await after(meshPod('shop/early-1', { mode: 'none' }), meshNamespace('shop', 'Strict'));
    const { out } = await run('mesh status $SOCKET');
    assert.equal(out.match(/WrongLabel: .*not "Strict"; new pods are refused/g)?.length, 3);
    assert.doesNotMatch(out, /restart/);
  }));

test('mesh status lists pods in a labelled system or webhook namespace as left out, without advising a restart', (t) =>
  withShop(t, async ({ after, run }) => {
    const names = ['openshift', 'identity'];
    await after(
      ...names.flatMap((name) => [meshNamespace(name), meshPod(`${name}/any-1`, { mode: 'none' })]),
      meshService('identity/sigil-webhook', '10.96.0.9'),
    );
    for (const name of names)
      assert.match(
        (await run(`mesh status $SOCKET -namespace ${name}`)).out,
        /any-1: LeftOut: .*system namespace/,
      );
  }));
