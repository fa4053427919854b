import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Table } from '../../../mesh/destinations/table.ts';
import { createExpandedTable } from './expanded-table.ts';

test('createExpandedTable has the version that release 0.4 computes for the same policy', () => {
  const policy = { name: 'all', selector: [], rules: [] };
  const rules = [{ callers: [], caller_sets: ['callers/bank'], ports: [80] }];
  const table = new Table();
  const expanded = createExpandedTable(table);
  assert.equal(expanded.version, '');
  table.change([
    { key: 'policy/shop', enforced: { policies: [{ ...policy, shared: 'cluster-policy/all' }] } },
    { key: 'cluster-policy/all', enforced: { policies: [{ ...policy, generation: 1, rules }] } },
    { key: 'callers/bank', callers: { ids: ['spiffe://example.test/a'] } },
  ]);
  assert.equal(expanded.version, '7xt7asyyuffu1rttl376ewq89');
});
