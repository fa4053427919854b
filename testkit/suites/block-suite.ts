import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { Datastore } from '../../server/datastore/datastore.ts';

const blockOf = (path: string, createdAtMs = 1) => ({
  spiffeId: parseSpiffeId(`spiffe://zeta.test/${path}`),
  createdAtMs,
  x509ExpiryMs: 2,
  jwtExpiryMs: 3,
});

/** Declares the contract tests for blocked SPIFFE IDs. */
export function blockTests(open: (t: TestContext) => Promise<Datastore>): void {
  test('blocks keeps the first block of an ID, lists in byte order, and logs only real changes', async (t) => {
    const { blocks, changes } = await open(t);
    const [small, capital] = [blockOf('a'), blockOf('B')];
    for (const block of [small, capital]) assert.equal(await blocks.create(block), true);
    assert.equal(await blocks.create(blockOf('a', 9)), false);
    assert.deepEqual(await blocks.list(), [capital, small]);
    for (const existed of [true, false])
      assert.equal(await blocks.delete(small.spiffeId, 9), existed);
    assert.deepEqual(await blocks.list(), [capital]);
    assert.deepEqual(
      (await changes.since(0, 9))?.map(({ kind, key }) => [kind, key]),
      [small, capital, small].map(({ spiffeId }) => ['block', spiffeId]),
    );
  });
}
