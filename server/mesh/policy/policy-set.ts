// This folder resolves MeshPolicies for the mesh destination table, writes their status, and evaluates calls against them for
// reports. A policy that is invalid or too large allows nobody.
import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { oneLine } from '../../../common/text/one-line.ts';
import { policyKey, type Row } from '../../../mesh/destinations/table.ts';
import { hasRequestRules, type ResolvedPolicy } from '../../../mesh/policy/decision.ts';
import { readPolicy, type MeshPolicy } from '../../../mesh/policy/resource.ts';
import { Groups } from '../../cluster/groups.ts';
import { referenceOf, type CallerIndex } from './caller-index.ts';
import { bytesOf, findAuditGap, withinSizeLimit } from './size-limit.ts';

/** A policy of either mode, with its callers resolved. */
export interface Policy extends ResolvedPolicy, Pick<MeshPolicy, 'isEnforcing' | 'errors'> {
  /** The callers that have no SPIFFE ID now. */
  readonly unresolved: readonly string[];
  readonly bytes: number;
}

interface StoredPolicy {
  object: KubeObject;
  readonly parsed: MeshPolicy;
  /** Undefined when it must be resolved again. */
  resolved: Policy | undefined;
}

export function resolvePolicy(policy: MeshPolicy, index: Pick<CallerIndex, 'resolve'>): Policy {
  const unresolved = new Set<string>();
  const rules = policy.rules.map(({ from, ports, http }) => {
    const references = new Set(from.map((caller) => referenceOf(caller, policy.namespace)));
    const callers = [...references].flatMap((reference) => {
      const ids = index.resolve(reference);
      if (ids.length === 0) unresolved.add(reference);
      return ids;
    });
    return {
      callers: [...new Set(callers)].sort(),
      ports: [...new Set(ports)].sort((a, b) => a - b),
      ...(http.length > 0 && { http }),
    };
  });
  // An error may quote a key of the spec, which can be any text.
  const errors = policy.errors.map((error) =>
    oneLine(error.length > 400 ? `${error.slice(0, 200)}…${error.slice(-200)}` : error),
  );
  return {
    ...policy,
    rules,
    errors,
    unresolved: [...unresolved],
    bytes: bytesOf({ ...policy, rules }),
  };
}

/** The policies of a cluster. A change resolves only the policies that it affects. It does no I/O. */
export class PolicySet {
  /** Namespaces in which the status of a policy may be out of date. `StatusWriter` drains the set. */
  readonly staleStatuses = new Set<string>();
  readonly #callers: CallerIndex;
  readonly #byKey = new Map<string, StoredPolicy>();
  readonly #byNamespace = new Groups<StoredPolicy>();
  readonly #byReference = new Groups<StoredPolicy>();
  /** Caches the result of `of`, by namespace. */
  readonly #lists = new Map<string, readonly Policy[]>();
  readonly #staleRows = new Set<string>();

  constructor(callers: CallerIndex) {
    this.#callers = callers;
    callers.onChange = (reference) => {
      for (const stored of this.#byReference.of(reference)) this.#invalidate(stored);
    };
  }

  /** Stores the current version of a MeshPolicy; undefined means that it was deleted. */
  set(key: string, object: KubeObject | undefined): void {
    const before = this.#byKey.get(key);
    if (
      before !== undefined &&
      object !== undefined &&
      before.object.metadata.generation === object.metadata.generation &&
      isDeepStrictEqual(before.object.spec, object.spec)
    ) {
      before.object = object;
      this.staleStatuses.add(before.parsed.namespace);
      return;
    }
    this.#byKey.delete(key);
    if (before !== undefined) this.#index('delete', before);
    if (object === undefined) return;
    const stored = { object, parsed: readPolicy(object), resolved: undefined };
    this.#byKey.set(key, stored);
    this.#index('add', stored);
  }

  podChanged(key: string): void {
    const namespace = key.slice(0, key.indexOf('/'));
    if (this.#byNamespace.of(namespace).size > 0) this.staleStatuses.add(namespace);
  }

  /** Returns the policies of a namespace, sorted by name. */
  of(namespace: string): readonly Policy[] {
    const list =
      this.#lists.get(namespace) ??
      withinSizeLimit(
        [...this.#byNamespace.of(namespace)].map(
          (stored) => (stored.resolved ??= resolvePolicy(stored.parsed, this.#callers)),
        ),
      );
    if (list.length > 0) this.#lists.set(namespace, list);
    return list;
  }

  /** Returns the namespaces that have policies, sorted. */
  namespaces(): string[] {
    return [...this.#byNamespace.keys()].sort();
  }

  findObject(namespace: string, name: string): KubeObject | undefined {
    return this.#byKey.get(`${namespace}/${name}`)?.object;
  }

  /** Returns the table rows that may have changed since the last call. */
  refresh(): Row[] {
    const rows = [...this.#staleRows].map((namespace) => {
      const { enforcing = [], audit = [] } = Object.groupBy(
        this.of(namespace),
        ({ isEnforcing }) => (isEnforcing ? 'enforcing' : 'audit'),
      );
      const isAudited = audit.some(hasRequestRules) && findAuditGap(audit) === undefined;
      const forRow = (list: readonly Policy[]) =>
        list.map(({ name, generation = 0, selector, rules }) => ({
          name,
          generation,
          selector,
          rules,
        }));
      const enforced = {
        policies: forRow(enforcing),
        ...(isAudited && { audited: forRow(audit) }),
      };
      return {
        key: policyKey(namespace),
        enforced: enforcing.length > 0 || isAudited ? withinMessage(enforced) : null,
      };
    });
    this.#staleRows.clear();
    return rows;
  }

  #index(verb: 'add' | 'delete', stored: StoredPolicy): void {
    const { namespace, rules } = stored.parsed;
    this.#byNamespace[verb](namespace, stored);
    for (const caller of rules.flatMap(({ from }) => from))
      this.#byReference[verb](referenceOf(caller, namespace), stored);
    this.#invalidate(stored);
  }

  #invalidate(stored: StoredPolicy): void {
    const { namespace } = stored.parsed;
    stored.resolved = undefined;
    this.#lists.delete(namespace);
    this.staleStatuses.add(namespace);
    this.#staleRows.add(namespace);
  }
}

/**
 * Shrinks a row that would exceed an RPC message, and so stop the table for every agent. Only the policies that
 * `withinSizeLimit` has emptied can add that much. Of those that select every pod and allow nobody, one is enough.
 */
function withinMessage(row: NonNullable<Row['enforced']>): NonNullable<Row['enforced']> {
  if (JSON.stringify(row).length <= maxRowBytes) return row;
  const isEmpty = ({ selector, rules }: ResolvedPolicy) => selector.length + rules.length === 0;
  const first = row.policies.find(isEmpty);
  return { policies: row.policies.filter((one) => one === first || !isEmpty(one)) };
}

const maxRowBytes = 3.75 * 1024 * 1024;
