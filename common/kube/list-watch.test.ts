import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent } from 'node:https';
import { test, type TestContext } from 'node:test';
import { FakeClock, until } from '../../testkit/fake-clock.ts';
import { FakeCluster } from '../../testkit/kubernetes/fake-cluster.ts';
import { FakeKubeApi } from '../../testkit/kubernetes/kube-api-server.ts';
import { createKubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { SpiffeError } from '../errors/spiffe-error.ts';
import { Secret } from '../secret/secret.ts';
import { KubeApiError, KubeClient } from './kube-client.ts';
import { ListWatch } from './list-watch.ts';

const path = '/api/v1/nodes';

function setUp(t: TestContext, count: number, optional = false) {
  const [cluster, clock, seen, ending] = [
    new FakeCluster(),
    new FakeClock(),
    new Set<string>(),
    new AbortController(),
  ];
  const put = (name: string) => cluster.put(path, { metadata: { name, uid: name } });
  for (let at = 0; at < count; at++) put(`n${at}`);
  const watch = new ListWatch({
    client: cluster,
    clock,
    path,
    optional,
    onObject: (key, object) => (object ? seen.add(key) : seen.delete(key)),
    onState: () => undefined,
  });
  t.after(() => ending.abort());
  const start = () => {
    void watch.run(ending.signal);
    return clock.advance(0);
  };
  const pages = () => cluster.requests.filter((one) => one.includes('limit=')).length;
  return { cluster, clock, seen, put, watch, start, pages };
}

test('ListWatch lists a collection in pages and then watches it', async (t) => {
  const { cluster, clock, seen, put, watch, start, pages } = setUp(t, 600);
  await start();
  assert.deepEqual([seen.size, pages(), watch.isComplete], [600, 3, true]);
  put('new');
  cluster.delete(path, 'n0');
  await clock.advance(0);
  assert.deepEqual([seen.has('new'), seen.has('n0')], [true, false]);
});

test('ListWatch resumes a broken watch at its last bookmark without listing again', async (t) => {
  const { cluster, clock, seen, put, watch, start, pages } = setUp(t, 1);
  await start();
  cluster.bookmark(path);
  cluster.compact();
  cluster.goAway();
  put('meanwhile');
  await clock.advance(20_000);
  assert.equal(watch.isComplete, false);
  cluster.intercept = undefined;
  await clock.advance(6_000);
  assert.deepEqual([[...seen], pages(), watch.isComplete], [['n0', 'meanwhile'], 1, true]);
});

test('ListWatch reports deletions after an expired watch only once a list completes', async (t) => {
  const { cluster, clock, seen, watch, start } = setUp(t, 600);
  await start();
  cluster.goAway();
  cluster.delete(path, 'n0');
  cluster.compact();
  cluster.intercept = (url) =>
    url.searchParams.has('continue') && Promise.reject(new KubeApiError(500, 'etcd'));
  await clock.advance(20_000);
  assert.deepEqual([seen.size, watch.isComplete], [600, false]);
  cluster.intercept = undefined;
  await clock.advance(6_000);
  assert.deepEqual([seen.size, watch.isComplete], [599, true]);
});

test('ListWatch treats a response without items as a failure, not as an empty list', async (t) => {
  const { cluster, watch, start } = setUp(t, 1);
  cluster.get = async () => ({ metadata: { resourceVersion: '1' } });
  await start();
  assert.match(String(watch.failure), /not a list/);
});

test('ListWatch detects a hung API server within eight seconds of a reconnect', async (t) => {
  const { cluster, clock, watch, start } = setUp(t, 1);
  await start();
  cluster.intercept = (_, signal) => once(signal, 'abort');
  watch.reconnect();
  await clock.advance(8_000);
  assert.match(String(watch.failure), /hung/);
});

test('ListWatch treats an unserved optional collection as empty, and drops known objects after two minutes', async (t) => {
  const { cluster, clock, seen, watch, start } = setUp(t, 1, true);
  const notFound = () => Promise.reject(new KubeApiError(404, 'not found'));
  cluster.intercept = notFound;
  await start();
  assert.deepEqual([seen.size, watch.isComplete], [0, true]);
  cluster.intercept = undefined;
  await clock.advance(6_000);
  cluster.intercept = notFound;
  watch.reconnect();
  await clock.advance(110_000);
  assert.deepEqual([seen.size, watch.isComplete], [1, false]);
  await clock.advance(20_000);
  assert.deepEqual([seen.size, watch.isComplete], [0, true]);
});

test('ListWatch reduces the page size when a page is too large', async (t) => {
  const { cluster, clock, seen, start } = setUp(t, 100);
  cluster.intercept = ({ searchParams }) =>
    Number(searchParams.get('limit')) > 20 &&
    Promise.reject(new SpiffeError('RESOURCE_EXHAUSTED', 'too large'));
  await start();
  await clock.advance(2_000);
  assert.equal(seen.size, 100);
});

test('ListWatch becomes incomplete as soon as the watch connection breaks', async (t) => {
  const pki = await createKubePki();
  const api = await FakeKubeApi.start(await pki.issue(['127.0.0.1']));
  const [clock, ending] = [new FakeClock(), new AbortController()];
  t.after(() => ending.abort());
  const access = async () => ({
    server: new URL(`https://127.0.0.1:${api.port}`),
    agent: new Agent({ ca: pki.caPem }),
    trust: pki,
    headers: new Secret({}),
  });
  const ignore = () => undefined;
  const watch = new ListWatch({
    client: new KubeClient({ access, clock }),
    clock,
    path: '/api/v1/pods',
    onObject: ignore,
    onState: ignore,
  });
  void watch.run(ending.signal);
  await until(() => watch.isComplete).finally(() => api.stop());
  await until(() => !watch.isComplete);
  assert.notEqual(watch.failure, undefined);
});

test('ListWatch delivers changes while it lists again, and no later page undoes them', async (t) => {
  const { cluster, clock, seen, put, watch, start } = setUp(t, 600);
  await start();
  const pages = Promise.withResolvers<undefined>();
  cluster.intercept = (url) => url.searchParams.has('continue') && pages.promise;
  cluster.expire(path);
  for (const missed of ['n0', 'n1']) cluster.delete(path, missed);
  await clock.advance(1_000);
  for (const name of ['new', 'n1']) put(name);
  cluster.delete(path, 'n599');
  await clock.advance(0);
  const state = () => ['n0', 'n1', 'n599', 'new'].filter((key) => seen.has(key));
  assert.deepEqual(
    [watch.isFollowing, watch.isComplete, state()],
    [true, false, ['n0', 'n1', 'new']],
  );
  cluster.expire(path);
  await clock.advance(0);
  assert.equal(watch.isFollowing, false, 'the watch beside the list has failed');
  pages.resolve(undefined);
  await clock.advance(0);
  assert.deepEqual(state(), ['n1', 'new']);
});

test('ListWatch counts a list as routine for two minutes', async (t) => {
  const { cluster, clock, watch, start } = setUp(t, 1);
  await start();
  cluster.intercept = (_, signal) => once(signal, 'abort');
  cluster.expire(path);
  await clock.advance(119_000);
  assert.equal(watch.isFollowing, true);
  await clock.advance(2_000);
  assert.equal(watch.isFollowing, false);
});
