import { Groups } from '../../../common/collections/groups.ts';
import { clusterPolicyKey, policyKey, type Row } from '../../../mesh/destinations/table.ts';
import { referencesOf, type CompactPolicy } from '../../../mesh/policy/compact-policy.ts';
import { hasRequestRules } from '../../../mesh/policy/decision.ts';
import type { Policy } from './resolve-policy.ts';
import { findAuditGap } from './size-limit.ts';

/** Turns policies into table rows. A shared row exists for as long as another row refers to it. */
export class PolicyRows {
  /** By the key of a row: the keys to which it refers, and those that refer to it. */
  readonly #references = new Map<string, ReadonlySet<string>>();
  readonly #referrers = new Groups<string>();

  /** Returns the rows of these namespaces, the shared rows that they need, and the removals of those that no row needs. */
  change(namespaces: ReadonlyMap<string, readonly Policy[]>): Row[] {
    const shared = new Map<string, Row>();
    const rows = [...namespaces].map(([name, policies]) => namespaceRow(name, policies, shared));
    rows.push(...shared.values());
    const released = new Set(rows.flatMap((row) => this.#index(row)));
    for (const key of released) {
      released.delete(key);
      if (this.#referrers.of(key).size > 0) continue;
      rows.push({ key });
      for (const next of this.#index({ key })) released.add(next);
    }
    return rows;
  }

  /** Returns the keys to which the row no longer refers. */
  #index({ key, enforced }: Row): string[] {
    const references = new Set(enforced ? referencesOf(enforced) : []);
    const released = [...(this.#references.get(key)?.difference(references) ?? [])];
    for (const one of released) this.#referrers.delete(one, key);
    for (const one of references) this.#referrers.add(one, key);
    if (references.size === 0) this.#references.delete(key);
    else this.#references.set(key, references);
    return released;
  }
}

/** Adds the rows to which the result refers to `shared`. */
function namespaceRow(namespace: string, all: readonly Policy[], shared: Map<string, Row>): Row {
  const key = policyKey(namespace);
  const { enforcing = [], audit = [] } = Object.groupBy(all, ({ isEnforcing }) =>
    isEnforcing ? 'enforcing' : 'audit',
  );
  const isAudited = audit.some(hasRequestRules) && findAuditGap(audit) === undefined;
  if (enforcing.length === 0 && !isAudited) return { key, enforced: null };
  const forRow = (list: readonly Policy[]) => list.map((policy) => compact(policy, shared));
  if (fitsMessage(isAudited ? all : enforcing)) {
    const enforced = { policies: forRow(enforcing), ...(isAudited && { audited: forRow(audit) }) };
    return { key, enforced };
  }
  // Only the policies that `withinSizeLimit` has emptied can add that much. Of those that select every pod and allow
  // nobody, one is enough.
  const isEmpty = ({ selector, rules }: Policy) => selector.length + rules.length === 0;
  const first = enforcing.find(isEmpty);
  const policies = forRow(enforcing.filter((one) => one === first || !isEmpty(one)));
  return { key, enforced: { policies } };
}

function compact(policy: Policy, shared: Map<string, Row>): CompactPolicy {
  const { name, generation = 0, selector, parts } = policy;
  if (parts !== undefined) {
    const key = clusterPolicyKey(name);
    if (!shared.has(key))
      shared.set(key, { key, enforced: { policies: [compact(parts.shared, shared)] } });
    return { name, selector: [], rules: [], shared: key, local_callers: parts.local };
  }
  const rules = policy.rules.map((rule) => {
    const split = policy.splitRules.get(rule);
    if (split === undefined) return rule;
    for (const [key, ids] of split.sets) shared.set(key, { key, callers: { ids } });
    return { ...rule, callers: split.others, caller_sets: [...split.sets.keys()] };
  });
  return { name, generation, selector, rules };
}

/** A row that exceeds an RPC message would stop the table for every agent. */
function fitsMessage(policies: readonly Policy[]): boolean {
  return policies.reduce((sum, { bytes }) => sum + bytes + bytesPerPolicy, 0) <= maxRowBytes;
}

const bytesPerPolicy = 48;
const maxRowBytes = 3.75 * 1024 * 1024;
