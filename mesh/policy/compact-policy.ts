/**
 * The form of policies in the mesh destination table. A ClusterMeshPolicy and the SPIFFE IDs of a namespace each have one
 * shared row, to which policies refer by key. A reference that cannot be followed allows nobody.
 */
import type { ResolvedPolicy, ResolvedRule } from './decision.ts';

export interface CallerSet {
  readonly ids: readonly string[];
}

interface CompactRule extends ResolvedRule {
  /** The keys of rows with further callers. */
  readonly caller_sets?: readonly string[];
}

export interface CompactPolicy extends ResolvedPolicy {
  readonly rules: readonly CompactRule[];
  /** The key of the row whose only policy takes the place of this one, which has no selector and no rules. */
  readonly shared?: string;
  /** For each rule of the shared policy, the further callers that it allows in this namespace. */
  readonly local_callers?: readonly CallerSet[];
}

export interface NamespacePolicies {
  readonly policies: readonly CompactPolicy[];
  readonly audited?: readonly CompactPolicy[];
}

/** Returns a shared row, itself expanded. */
type FindShared = (
  key: string,
) =>
  { readonly enforced?: NamespacePolicies | null; readonly callers?: CallerSet | null } | undefined;

/** Returns the keys of the rows to which these policies refer. */
export function referencesOf({ policies, audited = [] }: NamespacePolicies): string[] {
  return [...policies, ...audited].flatMap(({ shared, rules }) =>
    shared ? [shared] : rules.flatMap((rule) => rule.caller_sets ?? []),
  );
}

/** Returns the policies as the server resolved them, without references. */
export function expandPolicies(
  { policies, audited }: NamespacePolicies,
  find: FindShared,
): NamespacePolicies {
  const expand = (policy: CompactPolicy) => expandPolicy(policy, find);
  return { policies: policies.map(expand), ...(audited && { audited: audited.map(expand) }) };
}

/** Returns the rule itself if there are no further callers. */
export function withCallers(rule: ResolvedRule, more: readonly string[] = []): ResolvedRule {
  if (more.length === 0) return rule;
  return { ...rule, callers: [...new Set([...rule.callers, ...more])].sort() };
}

function expandPolicy(policy: CompactPolicy, find: FindShared): ResolvedPolicy {
  const { name, generation = 0, selector, shared, local_callers: local = [] } = policy;
  if (shared) {
    const whole = find(shared)?.enforced?.policies[0] ?? { name, selector: [], rules: [] };
    if (local.length === 0) return whole;
    return { ...whole, rules: whole.rules.map((rule, at) => withCallers(rule, local[at]?.ids)) };
  }
  const rules = policy.rules.map(({ caller_sets: keys = [], ...rule }) =>
    withCallers(
      rule,
      keys.flatMap((key) => find(key)?.callers?.ids ?? []),
    ),
  );
  return { name, generation, selector, rules };
}
