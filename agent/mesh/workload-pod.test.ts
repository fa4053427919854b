import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IdentityView } from '../../common/spiffe/identity-view.ts';
import { Table, workloadKey } from '../../mesh/destinations/table.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { findWorkloadPod, waitForWorkload } from './workload-pod.ts';

const key = workloadKey('shop/web');
const callerWith = (...hints: string[]) => ({
  current: () => ({ identities: hints.map((hint) => ({ hint })) }) as unknown as IdentityView,
  follow: () => () => undefined,
});

test('findWorkloadPod returns undefined for a caller that matches no MeshWorkload entry', () => {
  const mirror = { table: new Table(), retryNow: () => assert.fail() };
  assert.equal(findWorkloadPod(callerWith('', 'shop/web'), mirror), undefined);
});

test('findWorkloadPod throws UNAVAILABLE and retries the watch while the table lacks the workload', (t) => {
  const mirror = { table: new Table(), retryNow: t.mock.fn() };
  assert.throws(() => findWorkloadPod(callerWith('sigil-mesh:shop/web'), mirror), {
    code: 'UNAVAILABLE',
  });
  assert.equal(mirror.retryNow.mock.callCount(), 1);
});

test("findWorkloadPod follows the workload's labels, and keeps the last ones after its row is removed", () => {
  const table = new Table();
  table.change([{ key, workload: { labels: ['app=web'] } }]);
  const pod = findWorkloadPod(callerWith('', 'sigil-mesh:shop/web'), { table, retryNow() {} });
  assert.deepEqual([pod?.key, pod?.labels()], ['shop/web', { app: 'web' }]);
  table.change([{ key, workload: { labels: ['app=shop', 'tier='] } }]);
  assert.deepEqual(pod?.labels(), { app: 'shop', tier: '' });
  table.change([{ key }]);
  assert.deepEqual(pod.labels(), { app: 'shop', tier: '' });
});

test("waitForWorkload resolves when the caller has its entry and the table has the workload's row", async (t) => {
  const [clock, done] = [new FakeClock(), t.mock.fn()];
  const mirror = { table: new Table(), retryNow: t.mock.fn() };
  const caller = callerWith();
  void waitForWorkload(caller, mirror, clock, t.signal).then(done);
  await clock.advance(5_000);
  assert.equal(mirror.retryNow.mock.callCount(), 0);
  Object.assign(caller, callerWith('sigil-mesh:shop/web'));
  await clock.advance(200);
  assert.deepEqual([mirror.retryNow.mock.callCount(), done.mock.callCount()], [1, 0]);
  mirror.table.change([{ key, workload: { labels: [] } }]);
  await clock.advance(200);
  assert.equal(done.mock.callCount(), 1);
});

test('waitForWorkload gives up after 12 seconds when the caller matches no MeshWorkload', async (t) => {
  const [clock, done] = [new FakeClock(), t.mock.fn()];
  const mirror = { table: new Table(), retryNow() {} };
  void waitForWorkload(callerWith(), mirror, clock, t.signal).then(done);
  await clock.advance(11_900);
  assert.equal(done.mock.callCount(), 0);
  await clock.advance(100);
  assert.equal(done.mock.callCount(), 1);
});
