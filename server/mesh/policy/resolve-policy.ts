import { oneLine } from '../../../common/text/one-line.ts';
import { callersKey } from '../../../mesh/destinations/table.ts';
import { withCallers, type CallerSet } from '../../../mesh/policy/compact-policy.ts';
import type { ResolvedPolicy, ResolvedRule } from '../../../mesh/policy/decision.ts';
import type { MeshPolicy, PolicyCaller } from '../../../mesh/policy/resource.ts';
import { referenceOf, type CallersView } from './caller-index.ts';
import { bytesOf, withinClusterLimit } from './size-limit.ts';

/** A policy of either mode, with its callers resolved. */
export interface Policy extends ResolvedPolicy, Pick<MeshPolicy, 'isEnforcing' | 'errors'> {
  /** The callers that have no SPIFFE ID now. */
  readonly unresolved: readonly string[];
  readonly bytes: number;
  /** True for a ClusterMeshPolicy. */
  readonly isClusterWide: boolean;
  /** True for what a team may know of another namespace's policy: neither its name nor its rules. */
  readonly isPrivate?: boolean;
  /** Has the rules that allow whole namespaces, except those that a size limit has replaced. */
  readonly splitRules: ReadonlyMap<ResolvedRule, SplitCallers>;
  /** For a ClusterMeshPolicy in one namespace: what all namespaces share, and what this one adds. A size limit removes it. */
  readonly parts?: { readonly shared: Policy; readonly local: readonly CallerSet[] } | undefined;
}

/** The callers of a rule: those of whole namespaces, by the key of their shared row, and the others. */
interface SplitCallers {
  readonly sets: ReadonlyMap<string, readonly string[]>;
  readonly others: readonly string[];
}

/** Resolves the callers of a policy. A ClusterMeshPolicy lacks the accounts of the called namespace, which `inNamespace` adds. */
export function resolvePolicy(policy: MeshPolicy, index: CallersView): Policy {
  const { namespace } = policy;
  const unresolved = new Set<string>();
  const splitRules = new Map<ResolvedRule, SplitCallers>();
  const rules = policy.rules.map(({ from, ...rest }) => {
    const named = from.filter((caller) => namespace !== '' || !isOfCalledNamespace(caller));
    const split = resolveCallers(named, namespace, index, unresolved);
    const rule = withCallers({ callers: split.others, ...rest }, [...split.sets.values()].flat());
    // The size limits count the expanded rule, so the row must not be larger than that.
    if ([...split.sets.keys(), ...split.others].join().length < rule.callers.join().length)
      splitRules.set(rule, split);
    return rule;
  });
  // An error may quote a key of the spec, which can be any text.
  const errors = policy.errors.map((error) =>
    oneLine(error.length > 400 ? `${error.slice(0, 200)}…${error.slice(-200)}` : error),
  );
  return withinClusterLimit({
    ...policy,
    rules,
    splitRules,
    errors,
    unresolved: [...unresolved],
    bytes: bytesOf({ ...policy, rules }),
    isClusterWide: policy.namespaceSelector !== undefined,
  });
}

/** Returns a policy as it applies in one namespace. `shared` is its result of `resolvePolicy`. */
export function inNamespace(
  policy: MeshPolicy,
  shared: Policy,
  namespace: string,
  index: CallersView,
): Policy {
  if (namespace === policy.namespace) return shared;
  const unresolved = new Set(shared.unresolved);
  const local = shared.rules.map(({ callers }, at) => {
    const own = policy.rules[at]?.from.filter(isOfCalledNamespace) ?? [];
    const { others } = resolveCallers(own, namespace, index, unresolved);
    return { ids: others.filter((id) => !callers.includes(id)) };
  });
  const copy = { ...shared, unresolved: [...unresolved], parts: { shared, local: [] } };
  if (local.every(({ ids }) => ids.length === 0)) return copy;
  const rules = shared.rules.map((rule, at) => withCallers(rule, local[at]?.ids));
  return { ...copy, rules, bytes: bytesOf({ ...shared, rules }), parts: { shared, local } };
}

/** Resolves callers of a policy in `namespace`. Adds those without a SPIFFE ID to `unresolved`. */
function resolveCallers(
  callers: readonly PolicyCaller[],
  namespace: string,
  index: CallersView,
  unresolved: Set<string>,
): SplitCallers {
  // Leaving blocked IDs out makes older agents refuse them too, wherever a policy selects the pod.
  const allowed = (ids: readonly string[]) =>
    [...new Set(ids)].filter((id) => !index.blocked.has(id)).sort();
  const sets = new Map<string, readonly string[]>();
  const addSet = (name: string) => {
    const ids = index.callersOf({ namespace: name }, namespace);
    if (ids.length > 0) sets.set(callersKey(name), allowed(ids));
    return ids;
  };
  const others = callers.flatMap((caller) => {
    const namespaces = index.findNamespaces(caller);
    const ids = namespaces?.flatMap(addSet) ?? index.callersOf(caller, namespace);
    if (ids.length === 0) unresolved.add(referenceOf(caller, namespace));
    return namespaces === undefined ? ids : [];
  });
  return { sets, others: allowed(others) };
}

function isOfCalledNamespace({ serviceAccount, namespace }: PolicyCaller): boolean {
  return serviceAccount !== undefined && namespace === undefined;
}
