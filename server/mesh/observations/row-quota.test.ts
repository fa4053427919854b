import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fact } from './fact.ts';
import { RowQuota } from './row-quota.ts';

/** Returns a function that offers new rows, and counts those admitted. Each is charged as eight. */
function setUp(quota = new RowQuota()) {
  let keys = 0;
  const end = (namespace: string, name: string) => ({
    kind: 'pod' as const,
    name: `${namespace}/${name}`,
    workload: `${namespace}/Deployment/${name}`,
    spiffe_id: `spiffe://example.test/${'a'.repeat(3_700)}`,
  });
  return (from: string, to: string, { count = 6_300, workloads = 100, outcome = 'mtls' } = {}) =>
    Array.from({ length: count }, (_, port): Fact => {
      const ends = { from: end(from, 'caller'), to: end(to, `app${port % workloads}`) };
      return { kind: 'connection', ...ends, port, outcome, detail: '' };
    }).filter((fact) => quota.admit(String(keys++), fact)).length;
}

test("RowQuota lets a namespace that has used up its rows take none of another's", () => {
  const offer = setUp();
  assert.equal(offer('evil', 'evil', { outcome: 'denied' }), 25_000 / 8);
  assert.equal(offer('evil', 'evil'), 25_000 / 8);
  assert.equal(offer('shop', 'shop'), 50_000 / 8);
});

test('RowQuota keeps rows for a new namespace in a full cluster', () => {
  const offer = setUp();
  for (const namespace of ['a', 'b']) offer(namespace, namespace);
  assert.equal(offer('shop', 'shop', { count: 150 }), 1_000 / 8);
});

test("RowQuota limits the rows that one namespace's calls take from a workload and from its namespace", () => {
  const offer = setUp();
  assert.equal(offer('evil', 'shop', { count: 150, workloads: 1 }), 1_024 / 8);
  assert.equal(offer('evil', 'shop', { count: 1_500 }), (10_000 - 1_024) / 8);
  assert.equal(offer('billing', 'shop', { count: 100, workloads: 1 }), 100);
});

test('RowQuota warns from 80 % of the rows of a cluster, while it still admits them', () => {
  const quota = new RowQuota();
  const offer = setUp(quota);
  offer('a', 'a', { count: 5_000 });
  offer('b', 'b', { count: 4_999 });
  assert.deepEqual(quota.warnings([]), []);
  assert.equal(offer('b', 'b', { count: 1 }), 1);
  assert.match(quota.warnings([]).join(), /^the cluster has 80000 rows; .* at 100000$/);
});

test('RowQuota warns of a namespace before it drops its failed calls', () => {
  const quota = new RowQuota();
  const offer = setUp(quota);
  offer('shop', 'shop', { count: 2_499 });
  assert.deepEqual(quota.warnings(['bank', 'shop']), []);
  assert.equal(offer('shop', 'shop', { count: 1, outcome: 'denied' }), 1);
  assert.match(quota.warnings(['bank', 'shop']).join(), /^namespace shop has 20000 rows/);
});
