import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkMemory } from './memory-check.ts';

function check(limitBytes: number, nodes?: number, pods?: number, rows = 0) {
  const get = (path: string) => {
    const count = path.includes('/nodes') ? nodes : pods;
    const metadata = { continue: 'next', remainingItemCount: count && count - 1 };
    return Promise.resolve({ items: [{}], metadata });
  };
  return checkMemory('prod', { get }, { limitBytes, rows }, new AbortController().signal);
}

test('checkMemory accepts 1 GiB for the largest tested cluster, and names the limit for a larger one', async () => {
  assert.equal((await check(2 ** 30, 1_000, 31_000, 90_000))[0]?.outcome, 'ok');
  const [{ outcome, detail, fix } = assert.fail()] = await check(2 ** 30, 2_000, 60_000);
  assert.match(
    `${outcome} ${detail} ${fix}`,
    /^warning 2000 nodes, 60000 pods .* 1024 MiB .* 2Gi$/,
  );
});

test('checkMemory counts the rows of observed calls', async () => {
  assert.equal((await check(2 ** 29, 300, 9_000, 3_000))[0]?.outcome, 'ok');
  assert.match((await check(2 ** 29, 300, 9_000, 100_000))[0]?.detail ?? '', /100000 rows/);
});

test('checkMemory warns when it cannot count the cluster', async () => {
  assert.match((await check(2 ** 30))[0]?.detail ?? '', /failed to count/);
});

test('checkMemory has no finding without a memory limit', async () => {
  for (const limit of [0, 2 ** 64]) assert.deepEqual(await check(limit, 1, 1), []);
});
