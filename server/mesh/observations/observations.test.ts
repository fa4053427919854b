import assert from 'node:assert/strict';
import { test } from 'node:test';
import { webToOrders, withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { meshPod, meshService } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { inTurns } from '../report/steps.ts';
import { workloadConnections } from './connections.ts';
import type { Fact } from './fact.ts';

const dayMs = 86_400_000;
const prove = 'mesh prove $SOCKET -from shop/web -to shop/orders -wait 0s';

test('mesh connections gives the same totals per workload on a server that starts later', (t) =>
  withReportingShop(t, async ({ report, run, onNewServer }) => {
    await report(
      webToOrders({ count: 3, added: 3 }),
      webToOrders({ address: '10.0.0.11', count: 2, added: 2 }),
    );
    const line = 'mesh connections $SOCKET -workloads';
    const { out } = await run(line);
    assert.match(
      out,
      /^shop\/Deployment\/web -> shop\/Deployment\/orders:8080: mtls, count 5, .*\n.*\n$/,
    );
    await onNewServer(async (second) => {
      assert.equal((await second.run(line)).out, out);
      assert.match(
        (await second.run('mesh connections $SOCKET')).out,
        /^shop\/web-\d -> shop\/orders-1:8080: mtls, count 5/,
      );
    });
  }));

test('a connection report is counted once when it is repeated to the same server or another', (t) =>
  withReportingShop(t, async ({ report, mesh, startServer, clock, remove }) => {
    await report(webToOrders({ count: 3, added: 3 }));
    await report(webToOrders({ count: 3, added: 3 }));
    await report(webToOrders({ count: 4, added: 4 }));
    remove('Pod', 'shop/web-1');
    const lastSeenMs = (await inTurns(workloadConnections(mesh, '')))[0]?.last_seen_ms ?? 0;
    const second = await startServer();
    await second.observations.sync('all');
    second.report('uid-n1', { ...webToOrders({ count: 4, added: 0 }), last_seen_ms: lastSeenMs });
    await clock.advance(35_000);
    assert.deepEqual(
      (await inTurns(workloadConnections(mesh, ''))).map(({ count }) => count),
      [4],
    );
  }));

test('the total of an agent that sends no increments is a lower bound of the count', (t) =>
  withReportingShop(t, async ({ report, mesh }) => {
    for (const count of [3, 3, 7]) await report(webToOrders({ count, added: 0 }));
    assert.deepEqual(
      (await inTurns(workloadConnections(mesh, ''))).map(({ count }) => count),
      [7],
    );
  }));

test('mesh connections shows a caller by its SPIFFE ID when its pod is gone', (t) =>
  withReportingShop(t, async ({ report, run }) => {
    await report(webToOrders({ address: '10.0.0.99', peer_id: idOf('job') }));
    assert.match(
      (await run('mesh connections $SOCKET')).out,
      /^spiffe:\S+\/sa\/job -> shop\/orders-1/,
    );
  }));

test('observations survive a database outage, and are pruned after the retention period', (t) =>
  withReportingShop(t, async ({ mesh, store, clock }) => {
    const merge = t.mock.method(store.observations, 'merge', () =>
      Promise.reject(new Error('down')),
    );
    for (const [port, ageMs] of [
      [1, 36 * dayMs],
      [2, 34 * dayMs],
      [3, -99 * dayMs],
    ] as const)
      mesh.report('uid-n1', { ...webToOrders({ port }), last_seen_ms: clock.now() - ageMs });
    await clock.advance(10_000);
    merge.mock.restore();
    await clock.advance(2_000);
    assert.equal(await mesh.observations.prune(), 1);
    const kept = await inTurns(
      workloadConnections(mesh, '', ({ last_seen_ms: lastMs }) => lastMs <= clock.now()),
    );
    assert.deepEqual(
      kept.map(({ port }) => port),
      [3, 2],
    );
  }));

test('the observations of a port scan are limited, displace no caller, and are reported as an overflow', (t) =>
  withReportingShop(t, async ({ report, run, mesh, clock }) => {
    await report(
      ...Array.from({ length: 1_100 }, (_, port) => webToOrders({ port, outcome: 'port_closed' })),
    );
    await report(webToOrders());
    assert.equal((await inTurns(workloadConnections(mesh, ''))).length, 1_025);
    assert.match(
      (await run(prove, { clock })).out,
      /Not proved: shop\/Deployment\/orders had too many kinds/,
    );
    assert.match(
      (await run('mesh policy suggest $SOCKET -namespace shop')).out,
      /# WARNING: .*orders had too many kinds[^]*serviceAccount: web/,
    );
  }));

test('the bare pods and Jobs of one identity share a row for each kind, as callers and as reporters', (t) =>
  withReportingShop(t, async ({ report, after, mesh }) => {
    for (const at of [1, 2, 3, 4]) {
      const [pod, address] = [`shop/task-${at}`, `10.0.1.${at}`];
      const ownerReferences = [{ kind: 'Job', name: `job${at}`, controller: at > 2 }];
      await after(meshPod(pod, { address, metadata: { ownerReferences } }));
      await report(
        webToOrders({ address, peer_id: idOf('task') }),
        webToOrders({ pod, outcome: 'sent_plain', address: '', own_id: '', peer_id: '' }),
      );
    }
    assert.deepEqual(
      (await inTurns(workloadConnections(mesh, ''))).map(({ count }) => count),
      [2, 2, 2, 2],
    );
    assert.equal(mesh.observations.all('workload').length, 1);
  }));

test('of the rows that version 0.3 stored, those of bare pods count once, and those with an invalid ID are ignored', (t) =>
  withReportingShop(t, async ({ report, run, store, mesh, clock }) => {
    const end = (workload: string, id: string) =>
      ({ kind: 'pod', name: 'shop/gone', workload, spiffe_id: id }) as const;
    const rows = Array.from({ length: 1_025 }, (_, at) => {
      const fact: Fact = {
        ...{ kind: 'connection', port: 8080, outcome: 'mtls', detail: '' },
        from: end(`shop/Pod/task-${at}`, idOf(at === 0 ? 'a\u2028stolen' : 'task')),
        to: end('shop/Deployment/orders', idOf('orders')),
      };
      const seen = { added: 1, minCount: 1, firstMs: clock.now(), lastMs: clock.now() };
      return { key: String(at), data: JSON.stringify(fact), ...seen };
    });
    await store.observations.merge(mesh.name, rows, clock.now());
    await mesh.observations.sync('all');
    await report(webToOrders());
    const { out } = await run('mesh policy suggest $SOCKET -namespace shop');
    assert.match(out, /serviceAccount: web/);
    assert.doesNotMatch(out, /stolen|too many/);
  }));

test("mesh policy suggest reports the observed period, an overflow at the agent, and a node's outage", (t) =>
  withReportingShop(t, async ({ report, run, mesh, clock }) => {
    const suggest = async () => (await run('mesh policy suggest $SOCKET -namespace shop')).out;
    await report(webToOrders());
    assert.match(await suggest(), /^# Namespace shop was watched .*\n---\n/);
    mesh.watches.clear();
    await clock.advance(180_000);
    assert.match(
      await suggest(),
      /watched for 3 min.*\n# WARNING: the agent of node n1 is connected to no server/,
    );
    mesh.watches.set('uid-n1', new AbortController());
    await report(webToOrders({ overflowed: true }));
    await clock.advance(4_000);
    assert.match(
      await suggest(),
      /too many kinds.*\n# WARNING: no server recorded the agent of node n1 from/,
    );
  }));

test('mesh prove works on a server without connected agents, and counts plaintext from any pod of the workload', (t) =>
  withReportingShop(t, ({ report, onNewServer, clock }) =>
    onNewServer(async ({ run }) => {
      await report(webToOrders());
      await clock.advance(4_000);
      assert.match((await run(prove, { clock })).out, /\nProved/);
      await report(webToOrders({ outcome: 'plain', address: '10.0.0.11', peer_id: '' }));
      await clock.advance(4_000);
      const { out } = await run(prove.replace('shop/web', 'shop/web-1'), { clock });
      assert.match(out, /Not proved: a recent connection was plain/);
    }),
  ));

for (const [route, address, port, name] of [
  ['a node port', '192.168.0.1', 30_080, 'shop/outer'],
  ['a private load balancer', '10.9.0.1', 80, 'shop/outer'],
  ['a public load balancer', '', 80, '(no known pod)'],
] as const) {
  test(`mesh prove fails after a plaintext call through ${route}`, (t) =>
    withReportingShop(t, async ({ report, run, after, clock }) => {
      const spec = {
        selector: { app: 'orders' },
        ports: [{ port: 80, targetPort: 8080, nodePort: 30_080 }],
      };
      const status = { loadBalancer: { ingress: [{ ip: address || '203.0.113.1' }] } };
      await after({ ...meshService('shop/outer', '10.96.0.9', spec), status });
      const sent = { pod: 'shop/web-1', outcome: 'sent_plain', peer_id: '', own_id: '' };
      await report(webToOrders(), webToOrders({ ...sent, address: '', port: 443 }));
      assert.equal((await run(prove, { clock })).code, 0);
      await report(webToOrders({ ...sent, address, port }));
      const { code, out } = await run(prove, { clock });
      assert.equal(code, 1);
      assert.ok(out.includes(`shop/web-1 -> ${name}:${port}: sent_plain`), out);
    }));
}

test('mesh prove prints the same caveat in JSON as in text', (t) =>
  withReportingShop(t, async ({ report, run, after, clock }) => {
    await after(
      meshService('shop/orders', '10.96.0.5', { ports: [{ port: 8080 }, { port: 9090 }] }),
      meshPod('shop/web-3', {
        address: '10.0.0.3',
        annotations: { 'sigil/exclude-outbound-ports': '9090' },
      }),
    );
    await report(webToOrders({ address: '10.0.0.3' }));
    const line = prove.replace('shop/web', 'shop/web-3');
    const json = JSON.parse((await run(`${line} -output json`, { clock })).out) as {
      caveats: string[];
    };
    assert.match(json.caveats.join(), /:9090 would be plain/);
    assert.ok((await run(line, { clock })).out.includes(`${json.caveats.join()}\nProved`));
  }));
