import assert from 'node:assert/strict';
import { test } from 'node:test';
import { webToOrders, withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { meshNamespace, meshPod, meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { callFact, runFacts, storeFacts } from '../../../testkit/mesh/stored-facts.ts';
import { chooseMesh } from '../../api/mesh/choose-mesh.ts';
import { droppedRows, type Fact } from './fact.ts';

const hourMs = 3_600_000;
const range = (length: number) => Array.from({ length }, (_, at) => at);
const suggest = 'mesh policy suggest $SOCKET -namespace shop';

test('a server holds no row of a deleted namespace, and reads them again when it returns', (t) =>
  withReportingShop(t, async (shop) => {
    const { mesh, after, remove, clock, startServer } = shop;
    await after(meshNamespace('preview'));
    await storeFacts(shop, [
      callFact('preview/Deployment/a', 'preview/Deployment/b'),
      callFact('preview/Deployment/a', 'shop/Deployment/orders'),
    ]);
    const servers = [mesh];
    const calledAfterSync = async () => {
      await clock.advance(4_000);
      return servers.map(({ observations }) =>
        observations
          .all('connection')
          .map(({ to }) => to.name)
          .sort()
          .join(),
      );
    };
    assert.deepEqual(await calledAfterSync(), ['preview/b-1,shop/orders-1']);
    remove('Namespace', 'preview');
    servers.push(await startServer());
    assert.deepEqual(await calledAfterSync(), ['shop/orders-1', 'shop/orders-1']);
    await after(meshNamespace('preview'));
    assert.deepEqual(await calledAfterSync(), Array(2).fill('preview/b-1,shop/orders-1'));
  }));

test('a server holds no old report of a replaced node', (t) =>
  withReportingShop(t, async (shop) => {
    const reportOf = (node: string): Fact => ({
      kind: 'sidecars',
      node,
      sidecars: [],
      is_table_stale: false,
    });
    await storeFacts(shop, [reportOf('replaced')], 2 * hourMs);
    await storeFacts(shop, [reportOf('present')]);
    await shop.mesh.observations.sync('all');
    assert.deepEqual(
      shop.mesh.observations.all('sidecars').map(({ node }) => node),
      ['present'],
    );
  }));

test('with more stored rows than a server holds, only the largest namespace loses its oldest, and its reports say so', (t) =>
  withReportingShop(t, async (shop) => {
    const { mesh, after, run } = shop;
    await after(meshNamespace('small'));
    await storeFacts(
      shop,
      [{ kind: 'node', node: 'first' }, callFact('small/Job/a', 'small/Job/b')],
      9 * hourMs,
    );
    // Each counts as 500 rows.
    const labels = { padding: 'x'.repeat(499 * 1024) };
    for (const ageMs of [5 * hourMs, hourMs])
      await storeFacts(
        shop,
        range(160).map((at) => ({
          kind: 'workload',
          workload: `shop/Pod/${ageMs}-${at}`,
          labels,
          httpPorts: [],
        })),
        ageMs,
      );
    await mesh.observations.sync('all');
    assert.ok(mesh.observations.all('workload').length <= 300);
    assert.equal(mesh.observations.all('connection', 'small').length, 1);
    assert.match(
      (await run(suggest)).out,
      /watched for 5 h.*\n# WARNING: the server had no space for all calls until/,
    );
    assert.doesNotMatch((await run(suggest.replace('shop', 'small'))).out, /no space/);
  }));

test('after rows did not fit into the Secret, a report counts as watched only the time since', (t) =>
  withReportingShop(t, async (shop) => {
    await storeFacts(shop, [{ kind: 'node', node: 'first' }], 9 * hourMs);
    assert.match((await shop.run(suggest)).out, /watched for 9 h/);
    await storeFacts(shop, [{ kind: 'gap', node: droppedRows, fromMs: 0 }], 2 * hourMs);
    assert.match(
      (await shop.run(suggest)).out,
      /watched for 2 h.*\n# WARNING: the server had no space/,
    );
  }));

test('suggest writes one policy for ended pods with equal labels, with the callers of all', (t) =>
  withReportingShop(t, async (shop) => {
    await storeFacts(shop, [
      ...range(200).flatMap((at) => runFacts(`shop/Pod/batch-${at}`, { app: 'batch' })),
      ...runFacts('shop/Pod/batch-x', { app: 'batch' }, 'shop/Deployment/orders'),
    ]);
    const { out } = await shop.run(suggest);
    const [policy = '', ...others] = out.split('---').filter((text) => text.includes('app: batch'));
    assert.match(policy, /Pod batch-0, and 200 more with the same labels[^]*orders[^]*web/);
    assert.deepEqual(others, []);
    assert.doesNotMatch(out, /the selector also matches shop/);
  }));

test('suggest names three of the workloads that a selector also matches', (t) =>
  withReportingShop(t, async (shop) => {
    await shop.apply(meshPolicy('shop/web', []));
    await storeFacts(shop, [
      ...runFacts('shop/Pod/plain', { app: 'batch' }),
      ...range(10).flatMap((at) => runFacts(`shop/Pod/run-${at}`, { app: 'batch', run: `${at}` })),
    ]);
    const warnings = (await shop.run(suggest)).out.match(/also matches [^;]+/g);
    assert.deepEqual(warnings?.slice(2), ['also matches shop/Pod/run-2', 'also matches 7 more']);
  }));

test('pruning keeps the newest 16 ended runs of a call, every other call, and a run that goes on', (t) =>
  withReportingShop(t, async (shop) => {
    const { mesh, after, store } = shop;
    const jobFacts = (name: string, app = 'batch', caller?: string) =>
      runFacts(`shop/Job/${name}`, { app, 'job-name': name }, caller);
    const ownerReferences = [{ kind: 'Job', name: 'running', controller: true }];
    await after(meshPod('shop/running-1', { metadata: { ownerReferences } }));
    const old = [
      jobFacts('running'),
      jobFacts('other-labels', 'backup'),
      jobFacts('other-caller', 'batch', 'shop/Deployment/orders'),
    ];
    await storeFacts(shop, old.flat(), 99 * hourMs);
    for (const at of range(40)) await storeFacts(shop, jobFacts(`run-${at}`), (2 + at) * hourMs);
    await mesh.observations.sync('all');
    await mesh.observations.prune();

    const kept = ['running', 'other-labels', 'other-caller', ...range(16).map((at) => `run-${at}`)];
    const expected = new Set(kept.map((name) => `shop/Job/${name}`));
    assert.deepEqual(
      new Set(mesh.observations.all('connection').map(({ to }) => to.workload)),
      expected,
    );
    assert.deepEqual(
      new Set(mesh.observations.all('workload').map(({ workload }) => workload)),
      expected,
    );
    const stored = await store.observations.since('prod', 0, 999);
    assert.equal(stored.filter(({ data }) => data.includes('/Job/')).length, 2 * kept.length);
  }));

for (const allReplicas of [false, true])
  test(`a server keeps one connection for 400 replicas that an agent reports ${allReplicas ? 'together' : 'apart'}`, (t) =>
    withReportingShop(t, async ({ report, mesh }) => {
      await report(
        ...range(400).map((at) => {
          const together = allReplicas && at >= 8 ? { all_replicas: true, count: at + 1 } : {};
          return webToOrders({ address: `10.1.${at >> 8}.${at & 255}`, ...together });
        }),
      );
      const countsOf = (rows: readonly { count: number }[]) => rows.map(({ count }) => count);
      assert.deepEqual(countsOf(mesh.connections.reportedIn('shop')), [400]);
      assert.deepEqual(countsOf(mesh.observations.all('connection')), [400]);
    }));

test('a server that has just read the cluster reads the stored calls before it answers', (t) =>
  withReportingShop(t, async ({ report, startServer }) => {
    await report(webToOrders());
    const { observations } = await chooseMesh([await startServer()], '');
    assert.equal(observations.all('connection').length, 1);
  }));

test("a new server merges an agent's first report with the stored row", (t) =>
  withReportingShop(t, async ({ clock, report, startServer }) => {
    const plainFrom = (address: string) => webToOrders({ outcome: 'plain', peer_id: '', address });
    await report(plainFrom('192.168.7.7'));
    await report(plainFrom('10.9.9.9'));
    const next = await startServer();
    await next.prepareForReports();
    next.report('uid-n1', { ...plainFrom('10.9.9.9'), last_seen_ms: clock.now() });
    await next.observations.sync('all');
    const [row] = next.observations.all('connection');
    assert.deepEqual(Object.keys(row?.earlierNetworks ?? {}), ['192.168.7.7']);
  }));

test('a namespace that returns is read again without the history before it', (t) =>
  withReportingShop(t, async (shop) => {
    const { mesh, after, clock, remove, store } = shop;
    const callIn = (name: string) => callFact(`${name}/Deployment/a`, `${name}/Deployment/b`);
    await after(meshNamespace('ci'));
    await storeFacts(shop, [...range(200).map((at) => callIn(`old-${at}`)), callIn('ci')]);
    await mesh.observations.sync('all');
    remove('Namespace', 'ci');
    await clock.advance(4_000);
    const since = t.mock.method(store.observations, 'since');
    await after(meshNamespace('ci'));
    await mesh.observations.sync('all');
    assert.equal(mesh.observations.all('connection', 'ci').length, 1);
    assert.ok(since.mock.calls.every(({ arguments: [, position] }) => position >= 200));
  }));

test('suggest does not join the workloads of an owner that it does not know', (t) =>
  withReportingShop(t, async (shop) => {
    await storeFacts(shop, [
      ...runFacts('shop/CloneSet/db-a', { app: 'db', version: '1' }),
      ...runFacts('shop/CloneSet/db-b', { app: 'db', version: '2' }, 'shop/Deployment/orders'),
    ]);
    const { out } = await shop.run(suggest);
    assert.match(out, /also matches.*db-a/);
    assert.match(out, /also matches.*db-b/);
  }));

test('pruning keeps the row of an ended run that nobody has called', (t) =>
  withReportingShop(t, async (shop) => {
    const { observations } = shop.mesh;
    const run: Fact = { kind: 'workload', workload: 'shop/Job/a', labels: {}, httpPorts: [] };
    await storeFacts(shop, [run], 2 * hourMs);
    await observations.sync('all');
    await observations.prune();
    assert.equal(observations.all('workload').length, 1);
  }));
