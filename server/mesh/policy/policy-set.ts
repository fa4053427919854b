// This folder resolves MeshPolicies and ClusterMeshPolicies for the mesh destination table, writes their status, and evaluates calls against them for
// reports. A policy that is invalid or too large allows nobody.
import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { oneLine } from '../../../common/text/one-line.ts';
import { policyKey, type Row } from '../../../mesh/destinations/table.ts';
import { hasRequestRules, type ResolvedPolicy } from '../../../mesh/policy/decision.ts';
import { readPolicy, type MeshPolicy, type PolicyCaller } from '../../../mesh/policy/resource.ts';
import { Groups } from '../../cluster/groups.ts';
import { referenceOf, type CallerIndex } from './caller-index.ts';
import {
  bytesOf,
  findAuditGap,
  fitsCluster,
  withinClusterLimit,
  withinSizeLimit,
} from './size-limit.ts';

/** A policy of either mode, with its callers resolved. */
export interface Policy extends ResolvedPolicy, Pick<MeshPolicy, 'isEnforcing' | 'errors'> {
  /** The callers that have no SPIFFE ID now. */
  readonly unresolved: readonly string[];
  readonly bytes: number;
  /** True for a ClusterMeshPolicy, which has a copy in each namespace that it selects. */
  readonly isClusterWide: boolean;
}

interface StoredPolicy {
  object: KubeObject;
  readonly parsed: MeshPolicy;
  /** By namespace. A missing one must be resolved again. */
  readonly resolved: Map<string, Policy>;
  /** How many namespaces a ClusterMeshPolicy selects; 0 for a MeshPolicy. */
  copies: number;
}

/** Resolves a policy for the pods of a namespace. Without one, a ClusterMeshPolicy lacks the accounts of the called namespace. */
export function resolvePolicy(
  policy: MeshPolicy,
  index: CallerIndex,
  namespace = policy.namespace,
): Policy {
  const unresolved = new Set<string>();
  const rules = policy.rules.map(({ from, ...rest }) => {
    const callers = from.flatMap((caller) => {
      if (namespace === '' && isOfCalledNamespace(caller)) return [];
      const ids = index.callersOf(caller, namespace);
      if (ids.length === 0) unresolved.add(referenceOf(caller, namespace));
      // Leaving blocked IDs out makes older agents refuse them too, wherever a policy selects the pod.
      return ids.filter((id) => !index.blocked.has(id));
    });
    return { callers: [...new Set(callers)].sort(), ...rest };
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
    isClusterWide: policy.namespaceSelector !== undefined,
  };
}

/** Names a policy of `namespace` in messages. */
export function policyName(
  { name, isClusterWide }: Pick<Policy, 'name' | 'isClusterWide'>,
  namespace: string,
): string {
  return isClusterWide ? `ClusterMeshPolicy/${name}` : `${namespace}/${name}`;
}

function isOfCalledNamespace({ serviceAccount, namespace }: PolicyCaller): boolean {
  return serviceAccount !== undefined && namespace === undefined;
}

/**
 * The policies of a cluster. A change resolves only the policies that it affects. It does no I/O. ClusterMeshPolicies are
 * kept under the empty namespace.
 */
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
  #areCopiesStale = false;

  constructor(callers: CallerIndex) {
    this.#callers = callers;
    callers.onChange = (reference) => {
      for (const stored of this.#byReference.of(reference))
        if (stored.resolved.size > 0) this.#invalidate(stored);
    };
  }

  /** Stores the current version of a policy; undefined means that it was deleted. */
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
    const stored = {
      object,
      parsed: readPolicy(object),
      resolved: new Map<string, Policy>(),
      copies: 0,
    };
    this.#areCopiesStale = true;
    this.#byKey.set(key, stored);
    this.#index('add', stored);
  }

  /** Call it when a namespace was created, relabelled or deleted. */
  namespaceChanged(namespace: string): void {
    this.#areCopiesStale = true;
    for (const { resolved } of this.#byNamespace.of('')) {
      resolved.delete(namespace);
      this.#touch(namespace);
    }
  }

  /** Resolves every policy again. */
  invalidateAll(): void {
    for (const stored of this.#byKey.values()) this.#invalidate(stored);
  }

  podChanged(key: string): void {
    const namespace = key.slice(0, key.indexOf('/'));
    if (this.#storedFor(namespace).length > 0) this.staleStatuses.add(namespace);
  }

  /** Returns the policies that apply in a namespace: the cluster's, then its own, each sorted by name. */
  of(namespace: string): readonly Policy[] {
    this.#countCopies();
    const list =
      this.#lists.get(namespace) ??
      withinSizeLimit(this.#storedFor(namespace).map((stored) => this.#resolve(stored, namespace)));
    if (list.length > 0) this.#lists.set(namespace, list);
    return list;
  }

  /** Like `of`, but leaves the ClusterMeshPolicies to the empty namespace. */
  definedIn(namespace: string): Policy[] {
    return this.of(namespace).filter(({ isClusterWide }) => isClusterWide === (namespace === ''));
  }

  /** Returns the namespaces that a ClusterMeshPolicy selects. */
  selectedBy(name: string): string[] {
    const selector = this.#byKey.get(name)?.parsed.namespaceSelector;
    return selector === undefined ? [] : this.#callers.namespacesMatching(selector);
  }

  /** Returns the namespaces in which policies are defined, sorted. */
  namespaces(): string[] {
    return [...this.#byNamespace.keys()].sort();
  }

  findObject(namespace: string, name: string): KubeObject | undefined {
    return this.#byKey.get(namespace === '' ? name : `${namespace}/${name}`)?.object;
  }

  /** Returns the table rows that may have changed since the last call. */
  refresh(): Row[] {
    this.#countCopies();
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

  /** Counts once for a series of changes, because a list of the namespaces reports each of them. */
  #countCopies(): void {
    if (!this.#areCopiesStale) return;
    this.#areCopiesStale = false;
    for (const stored of this.#byNamespace.of('')) {
      const { parsed, resolved, copies: before } = stored;
      stored.copies = this.#callers.namespacesMatching(parsed.namespaceSelector ?? []).length;
      if (stored.copies === before) continue;
      this.staleStatuses.add('');
      const isAtLimit = (one: Policy) =>
        one.errors.length > parsed.errors.length || !fitsCluster(one, stored.copies);
      if (resolved.values().some(isAtLimit)) this.#invalidate(stored);
    }
  }

  #storedFor(namespace: string): StoredPolicy[] {
    const clusterWide = [...this.#byNamespace.of('')].filter(({ parsed }) =>
      this.#callers.isSelected(namespace, parsed.namespaceSelector ?? []),
    );
    return [...clusterWide, ...this.#byNamespace.of(namespace)];
  }

  #resolve({ parsed, resolved, copies }: StoredPolicy, namespace: string): Policy {
    // Most ClusterMeshPolicies resolve alike everywhere, and then all namespaces share one copy.
    const varies = parsed.rules.some(({ from }) => from.some(isOfCalledNamespace));
    const key = varies ? namespace : parsed.namespace;
    const policy =
      resolved.get(key) ?? withinClusterLimit(resolvePolicy(parsed, this.#callers, key), copies);
    resolved.set(key, policy);
    return policy;
  }

  #index(verb: 'add' | 'delete', stored: StoredPolicy): void {
    const { namespace, rules } = stored.parsed;
    this.#byNamespace[verb](namespace, stored);
    for (const caller of rules.flatMap(({ from }) => from))
      this.#byReference[verb](referenceOf(caller, namespace), stored);
    this.#invalidate(stored);
  }

  #invalidate({
    parsed: { namespace, namespaceSelector: selector },
    resolved,
  }: StoredPolicy): void {
    resolved.clear();
    this.#touch(namespace);
    for (const name of selector ? this.#callers.namespacesMatching(selector) : [])
      this.#touch(name);
  }

  #touch(namespace: string): void {
    this.#lists.delete(namespace);
    this.staleStatuses.add(namespace);
    if (namespace !== '') this.#staleRows.add(namespace);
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
