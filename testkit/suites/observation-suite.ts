import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { Datastore } from '../../server/datastore/datastore.ts';

const update = (key: string, more: object = {}) => ({
  key,
  added: 1,
  minCount: 0,
  firstMs: 10,
  lastMs: 20,
  data: key,
  ...more,
});

/** Declares the contract tests for the mesh's observations. */
export function observationTests(open: (t: TestContext) => Promise<Datastore>): void {
  test('observations.merge adds up counts and keeps the newest data', async (t) => {
    const { observations } = await open(t);
    await observations.merge('a', [update('x', { minCount: 5 })], 1);
    await observations.merge('a', [update('x', { added: 2, lastMs: 30, data: 'newest' })], 1);
    await observations.merge('a', [update('x', { added: 0, minCount: 6, firstMs: 3 })], 0);
    assert.deepEqual(await observations.since('a', 0, 9), [
      { key: 'x', position: 1_003, count: 7, firstMs: 3, lastMs: 30, data: 'newest' },
    ]);
    assert.deepEqual(await observations.since('a', 1_003, 9), []);
  });

  test('observations.merge loses no count and reuses no position under concurrent writes', async (t) => {
    const { observations } = await open(t);
    const keys = ['1', '2', '3', '4'];
    await Promise.all(keys.map((key) => observations.merge('a', [update(key), update('all')], 0)));
    const rows = await observations.since('a', 0, 9);
    assert.equal(new Set(rows.map(({ position }) => position)).size, 5);
    assert.equal(rows.find(({ key }) => key === 'all')?.count, 4);
  });

  test('observations.delete spares other keys, other clusters and rows that were seen again', async (t) => {
    const { observations } = await open(t);
    const rows = [update('named'), update('other'), update('fresh', { lastMs: 30 })];
    for (const cluster of ['a', 'b']) await observations.merge(cluster, rows, 0);
    await observations.delete('a', ['named', 'fresh', 'missing'], 30);
    const keysOf = async (cluster: string) =>
      (await observations.since(cluster, 0, 9)).map(({ key }) => key);
    assert.deepEqual(await keysOf('a'), ['other', 'fresh']);
    assert.equal((await keysOf('b')).length, 3);
  });

  test('observations.prune deletes the old observations of only one cluster', async (t) => {
    const { observations } = await open(t);
    for (const cluster of ['a', 'b'])
      await observations.merge(cluster, [update('old'), update('new', { lastMs: 30 })], 0);
    assert.equal(await observations.prune('a', 30), 1);
    const keysOf = async (cluster: string) =>
      (await observations.since(cluster, 0, 9)).map(({ key }) => key);
    assert.deepEqual([await keysOf('a'), await keysOf('b')], [['new'], ['old', 'new']]);
  });
}
