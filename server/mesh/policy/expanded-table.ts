import { isDeepStrictEqual } from 'node:util';
import { isSharedKey, policyKey, Table, type Row } from '../../../mesh/destinations/table.ts';
import { withinCopyLimit } from './size-limit.ts';

/**
 * Returns a table that follows `source`, for agents before 0.5. They know no shared rows, so each namespace's row has its
 * policies in full. The version is the one that an agent of 0.4 computes.
 */
export function createExpandedTable(source: Table): Table {
  const table = new Table();
  /** By the key of a namespace's row: the keys of its ClusterMeshPolicies. */
  const sharedByRow = new Map<string, readonly string[]>();
  let copies = new Map<string, number>();

  const expand = (key: string): Row => {
    const [row = { key }, stored] = [source.get(key), source.getStored(key)?.enforced];
    if (!row.enforced || !stored) return row;
    const limited = (list: 'policies' | 'audited') =>
      (row.enforced?.[list] ?? []).map((policy, at) => {
        const count = copies.get(stored[list]?.[at]?.shared ?? '');
        return count === undefined ? policy : withinCopyLimit(policy, count);
      });
    return { key, enforced: { policies: limited('policies'), audited: limited('audited') } };
  };

  /** Returns the keys of further rows whose limit may have changed. */
  const countCopies = (keys: readonly string[]): Iterable<string> => {
    if (keys.length === 0) return [];
    for (const key of keys) {
      const { policies = [], audited = [] } = source.getStored(key)?.enforced ?? {};
      const shared = [...policies, ...audited].flatMap((one) => one.shared ?? []);
      if (shared.length === 0) sharedByRow.delete(key);
      else sharedByRow.set(key, shared);
    }
    const before = copies;
    copies = new Map();
    for (const key of [...sharedByRow.values()].flat()) copies.set(key, (copies.get(key) ?? 0) + 1);
    return isDeepStrictEqual(before, copies) ? [] : sharedByRow.keys();
  };

  const follow = (keys: readonly string[]) => {
    const more = countCopies(keys.filter((key) => key.startsWith(policyKey(''))));
    table.change([...new Set([...keys, ...more])].filter((key) => !isSharedKey(key)).map(expand));
  };
  if (source.version !== '') follow([...source.keys()]);
  source.follow(follow);
  return table;
}
