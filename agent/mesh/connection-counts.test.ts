import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { silentLogger as log } from '../../common/log/logger.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { ConnectionCounts } from './connection-counts.ts';

function startCounts(t: TestContext) {
  const clock = new FakeClock();
  const server = {
    run: 'first',
    routine: [] as number[],
    got: [] as { count: number; added: number; overflowed: boolean }[],
  };
  const counts = new ConnectionCounts({
    clock,
    log,
    report: (totals) => {
      if (server.run === '') return Promise.reject(new Error('down'));
      server.got.push(...totals);
      return Promise.resolve({
        server_run: server.run,
        routine: server.routine,
        routine_delay_ms: 60_000,
      });
    },
  });
  const ending = new AbortController();
  void counts.run(ending.signal).catch(() => undefined);
  t.after(() => ending.abort());
  const empty = { address: '', own_id: '', peer_id: '', detail: '', last_seen_ms: 0 };
  const reportAfter = async (ports: readonly number[]) => {
    for (const port of ports) counts.add({ ...empty, pod: 'a', outcome: 'mtls', port, count: 1 });
    counts.connected();
    await clock.advance(11_000);
    return server.got.splice(0);
  };
  return { server, reportAfter, counts, empty, clock };
}

test('ConnectionCounts reports each connection as added once, through an outage and a change of server', async (t) => {
  const { server, reportAfter } = startCounts(t);
  const sums = async (ports: readonly number[]) =>
    (await reportAfter(ports)).map(({ count, added }) => [count, added]);
  assert.deepEqual(await sums([80, 80]), [[2, 2]]);
  server.run = '';
  assert.deepEqual(await sums([80]), []);
  server.run = 'first';
  assert.deepEqual(await sums([80]), [[4, 2]]);
  server.run = 'second';
  assert.deepEqual(await sums([]), [[4, 0]]);
});

test('ConnectionCounts reports an overflow only when it evicts a total that no server acknowledged', async (t) => {
  const { reportAfter } = startCounts(t);
  const overflows = async (first: number, length: number) =>
    (await reportAfter(Array.from({ length }, (_, at) => first + at))).some(
      (one) => one.overflowed,
    );
  assert.equal(await overflows(0, 256), false);
  assert.equal(await overflows(1_000, 256), false);
  assert.equal(await overflows(2_000, 257), true);
  assert.equal(await overflows(3_000, 1), false);
});

test('ConnectionCounts keeps the requests of a caller apart, up to a limit', async (t) => {
  const { counts, empty, reportAfter } = startCounts(t);
  for (let id = 0; id < 300; id++)
    counts.add({
      ...empty,
      pod: 'a',
      outcome: 'would_deny',
      port: 80,
      count: 1,
      detail: `GET /${id}`,
    });
  const totals = await reportAfter([]);
  assert.deepEqual([totals.length, totals.at(-1)?.count, totals[0]?.overflowed], [33, 268, false]);
});

test('ConnectionCounts delays only the totals that the server calls routine, and loses none of their connections', async (t) => {
  const { server, reportAfter, counts, empty, clock } = startCounts(t);
  server.routine = [0];
  await reportAfter([80, 81]);
  for (const port of [80, 80, 81, 82])
    counts.add({ ...empty, pod: 'a', outcome: 'mtls', port, count: 1 });
  await clock.advance(5_000);
  assert.deepEqual(
    server.got.splice(0).map(({ count }) => count),
    [2, 1],
  );
  await clock.advance(40_000);
  assert.equal(server.got.length, 0);
  await clock.advance(10_000);
  assert.partialDeepStrictEqual(server.got, [{ port: 80, count: 3, added: 2 }]);
});

test('ConnectionCounts reports one total for the replicas of a caller, and so keeps a job that called before them', async (t) => {
  const { counts, empty, reportAfter } = startCounts(t);
  const call = (peer: string, address: string) =>
    counts.add({ ...empty, pod: 'a', outcome: 'mtls', port: 80, count: 1, peer_id: peer, address });
  for (const at of [1, 2, 3]) call('web', `10.0.0.${at}`);
  assert.equal((await reportAfter([])).length, 3);
  call('job', '10.9.0.1');
  for (let at = 0; at < 400; at++) call('web', `10.1.${at >> 8}.${at & 255}`);
  const totals = await reportAfter([]);
  assert.equal(totals.length, 2);
  assert.partialDeepStrictEqual(totals, [
    { peer_id: 'job', count: 1, overflowed: false },
    { peer_id: 'web', count: 403, added: 400, all_replicas: true, address: '10.1.1.143' },
  ]);
});

test('ConnectionCounts keeps the addresses of plaintext callers apart', async (t) => {
  const { counts, empty, reportAfter } = startCounts(t);
  for (let at = 0; at < 20; at++)
    counts.add({
      ...empty,
      pod: 'a',
      outcome: 'plain',
      port: 80,
      count: 1,
      address: `10.0.0.${at}`,
    });
  assert.equal((await reportAfter([])).length, 20);
});
