import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger as log } from '../../common/log/logger.ts';
import type { ConnectionTotal } from '../../mesh/connections/connection-total.ts';
import { staleKey, type Row } from '../../mesh/destinations/table.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { rowOf } from '../../testkit/mesh/mesh.ts';
import { ConnectionCounts } from './connection-counts.ts';
import { sidecarPod } from './sidecar-pod.ts';
import { TableMirror } from './table-mirror.ts';

const codec = meshService.WatchTable.response;
const [a, b] = [rowOf('10.96.0.1', 80, ['a']), rowOf('10.96.0.2', 80, ['b'])];

function run(t: TestContext, loop: { run(signal: AbortSignal): Promise<void> }): void {
  const ending = new AbortController();
  loop.run(ending.signal).catch((error: unknown) => assert.equal(error, ending.signal.reason));
  t.after(() => ending.abort());
}

for (const [code, expected] of [
  ['FAILED_PRECONDITION', [0, 1, 1]],
  ['UNAVAILABLE', [1, 1, 1]],
] as const) {
  test(`TableMirror warns once of a first watch that fails with ${code}, ${expected[0] ? 'at once' : 'after a minute'}`, async (t) => {
    const [clock, warn] = [new FakeClock(), t.mock.fn()];
    const watch = () => Promise.reject(new SpiffeError(code, 'refused'));
    const mirror = new TableMirror({ clock, log: { ...log, warn }, watch });
    run(t, mirror);
    mirror.connected();
    const counts = [];
    for (const ms of [59_000, 1_000, 600_000]) {
      await clock.advance(ms);
      counts.push(warn.mock.callCount());
    }
    assert.deepEqual(counts, expected);
  });
}

test('TableMirror applies only complete changes, and keeps its table through a one-hour outage', async (t) => {
  const clock = new FakeClock();
  let isUnreachable = false;
  let open!: {
    held: string;
    send(rows: Row[], version: string, all?: boolean): void;
    fail(): void;
  };
  const mirror = new TableMirror({
    clock,
    log,
    watch: (request, onChange) =>
      new Promise((_, reject) => {
        open = {
          held: request.version ?? '',
          send: (rows, version, all = false) =>
            onChange(codec.decode(codec.encode({ rows, version, replaces_all: all }).finish())),
          fail: () => reject(new Error('unreachable')),
        };
        if (isUnreachable) open.fail();
      }),
  });
  const { table } = mirror;
  run(t, mirror);
  mirror.connected();
  await clock.advance(0);
  open.send([a], '', true);
  assert.deepEqual([table.version, table.size], ['', 0]);
  assert.equal(mirror.ageMs, Infinity);
  open.send([b], 'v1');
  assert.equal(mirror.ageMs, 0);
  open.send([], '', true);
  isUnreachable = true;
  open.fail();
  await clock.advance(3_600_000);
  isUnreachable = false;
  await clock.advance(4_000);
  assert.equal(mirror.ageMs, 3_604_000, 'a watch that has not answered does not count');
  open.send([], 'v1');
  assert.deepEqual([open.held, ...table.keys()], [table.version, a.key, b.key]);
  open.send([b], 'v2', true);
  assert.deepEqual([...table.keys()], [b.key]);
});

test('TableMirror counts a stale table as never current after a start, and as ageing later', async (t) => {
  const clock = new FakeClock();
  let setStale!: (isStale: boolean) => void;
  const mirror = new TableMirror({
    clock,
    log,
    watch: (_, onChange) =>
      new Promise(() => {
        setStale = (isStale) => {
          const rows = [a, { key: staleKey, is_stale: isStale }];
          onChange(codec.decode(codec.encode({ rows, version: 'v' }).finish()));
        };
      }),
  });
  run(t, mirror);
  mirror.connected();
  const ages = [];
  for (const isStale of [true, false, true]) {
    await clock.advance(0);
    setStale(isStale);
    await clock.advance(5_000);
    ages.push(mirror.ageMs);
  }
  assert.deepEqual(ages, [Infinity, 0, 5_000]);
});

function startCounts(t: TestContext) {
  const clock = new FakeClock();
  const server = { run: 'first', got: [] as ConnectionTotal[] };
  const report = async (totals: readonly ConnectionTotal[]) => {
    if (server.run === '') throw new Error('unreachable');
    server.got.push(...totals);
    return { server_run: server.run };
  };
  const counts = new ConnectionCounts({ clock, log, report });
  run(t, counts);
  return {
    server,
    counts,
    see: (pod: string, port = 80) =>
      counts.add({
        pod,
        port,
        outcome: 'plain',
        address: '',
        own_id: '',
        peer_id: '',
        detail: '',
        count: 1,
        last_seen_ms: 0,
      }),
    reported: async () => {
      await clock.advance(11_000);
      return server.got.splice(0).map(({ pod, count }) => `${pod} ${count}`);
    },
  };
}

test('ConnectionCounts reports totals on change and after an outage, and resends all to a new server', async (t) => {
  const { server, counts, see, reported } = startCounts(t);
  for (const pod of ['a', 'a', 'b']) see(pod);
  assert.deepEqual([await reported(), await reported()], [['a 2', 'b 1'], []]);
  server.run = '';
  see('b');
  await reported();
  server.run = 'first';
  assert.deepEqual(await reported(), ['b 2']);
  server.run = 'second';
  counts.connected();
  assert.deepEqual(await reported(), ['a 2', 'b 2']);
});

test('ConnectionCounts keeps the totals of other pods when one pod is port-scanned', async (t) => {
  const { see, reported } = startCounts(t);
  see('quiet');
  for (let port = 1; port < 65_536; port++) see('scanned', port);
  const all = await reported();
  assert.deepEqual([all[0], all.length], ['quiet 1', 257]);
});

test('sidecarPod accepts only the sigil-proxy container, as attested by k8s', () => {
  const of = (type: string, container: string) =>
    ['ns:shop', 'pod-name:web', `container-name:${container}`].map((value) => ({ type, value }));
  const podOf = (selectors: ReturnType<typeof of>) =>
    sidecarPod({ selectors, follow: () => () => undefined });
  assert.equal(podOf(of('k8s', 'sigil-proxy')).key, 'shop/web');
  for (const selectors of [of('k8s', 'envoy'), of('docker', 'sigil-proxy'), []])
    assert.throws(() => podOf(selectors), /only injected sidecars and MeshWorkloads are served/);
});

test("sidecarPod follows the pod's labels, and keeps the last ones when the pod's selectors are lost", () => {
  const of = (...labels: string[]) =>
    [
      'ns:shop',
      'pod-name:web',
      'container-name:sigil-proxy',
      ...labels.map((label) => `pod-label:${label}`),
    ].map((value) => ({ type: 'k8s', value }));
  const caller = { selectors: of('app:web'), follow: () => () => undefined };
  const pod = sidecarPod(caller);
  assert.deepEqual(pod.labels(), { app: 'web' });
  for (const selectors of [of('example.org/tier:'), []]) {
    caller.selectors = selectors;
    assert.deepEqual(pod.labels(), { 'example.org/tier': '' });
  }
});
