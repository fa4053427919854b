import {
  hasRequestRules,
  spansOf,
  type ResolvedPolicy,
  type ResolvedRule,
} from '../../../mesh/policy/decision.ts';

interface SizedPolicy extends ResolvedPolicy {
  readonly isEnforcing: boolean;
  readonly isClusterWide?: boolean;
  readonly errors: readonly string[];
  readonly bytes: number;
}

/**
 * Sorts the policies of a namespace by name, after the cluster's, which a namespace must not displace. Keeps the enforcing ones within one table row. A row above the 4 MiB of
 * an RPC message would stop the table for the whole cluster. A rule that does not fit allows nobody.
 */
export function withinSizeLimit<T extends SizedPolicy>(policies: readonly T[]): T[] {
  let usedBytes = 0;
  return policies
    .toSorted(
      (a, b) =>
        Number(b.isClusterWide ?? 0) - Number(a.isClusterWide ?? 0) || (a.name < b.name ? -1 : 1),
    )
    .map((policy) => {
      if (!policy.isEnforcing) return policy;
      const fitted =
        usedBytes + policy.bytes <= maxBytes
          ? policy
          : { ...shrunk(policy, usedBytes, maxBytes), parts: undefined };
      usedBytes += fitted.bytes;
      return fitted;
    });
}

/**
 * Cuts a ClusterMeshPolicy that alone exceeds a namespace's size limit. New accounts alone can cause that, so its largest rules keep
 * their first callers, and half of the limit remains for other policies.
 */
export function withinClusterLimit<T extends SizedPolicy>(policy: T): T {
  if (policy.isClusterWide !== true || policy.bytes <= maxBytes) return policy;
  let { rules } = policy;
  let kept = Math.max(...rules.map(({ callers }) => callers.length));
  while (kept > 0 && bytesOf({ ...policy, rules }) > maxBytes / 2) {
    kept = Math.floor(kept * 0.8);
    rules = rules.map((rule) =>
      rule.callers.length > kept ? { ...rule, callers: rule.callers.slice(0, kept) } : rule,
    );
  }
  const errors = rules.flatMap((rule, index) =>
    rule === policy.rules[index]
      ? []
      : `spec.rules[${index}]: the policy exceeds 2 MiB with its SPIFFE IDs (${clusterRemedy}); the rule allows only its first ${kept} callers in alphabetical order`,
  );
  const bytes = bytesOf({ ...policy, rules });
  return { ...policy, rules, bytes, errors: [...policy.errors, ...errors] };
}

/** Returns a warning for a ClusterMeshPolicy that new callers may soon bring to its limit. */
export function findClusterLimitWarning({ isClusterWide, bytes }: SizedPolicy): string | undefined {
  return isClusterWide === true && bytes > maxBytes / 2
    ? `takes more than half of the 2 MiB that the policies of a namespace may have, beyond which rules lose callers; ${clusterRemedy}`
    : undefined;
}

/** Bounds a ClusterMeshPolicy for agents before 0.5, which get a copy of it for each of its `copies` namespaces. */
export function withinCopyLimit(policy: ResolvedPolicy, copies: number): ResolvedPolicy {
  const bytes = bytesOf(policy);
  if (bytes * copies <= maxCopiedBytes) return policy;
  const sized = { ...policy, bytes, isEnforcing: true, errors: [] };
  return { ...policy, rules: shrunk(sized, 0, maxCopiedBytes / copies).rules };
}

/** Returns why sidecars do not audit requests for a namespace with these policies: the row must fit into one RPC message. */
export function findAuditGap(policies: readonly SizedPolicy[]): string | undefined {
  const audited = policies.filter(({ isEnforcing }) => !isEnforcing);
  return audited.some(hasRequestRules) &&
    audited.reduce((sum, { bytes }) => sum + bytes, 0) > maxAuditedBytes
    ? 'no request is audited, because the policies in mode Audit exceed 1 MiB with their SPIFFE IDs'
    : undefined;
}

/** Estimates the encoded size of a policy. Each caller counts once per port or range, because a sidecar has a filter chain for each pair. */
export function bytesOf({ name, selector, rules }: ResolvedPolicy): number {
  return rules.reduce(
    (sum, rule) => sum + bytesOfRule(rule),
    JSON.stringify([name, selector]).length,
  );
}

function bytesOfRule(rule: ResolvedRule): number {
  const known = ruleBytes.get(rule);
  if (known !== undefined) return known;
  const repeated = JSON.stringify(rule.callers).length * Math.max(0, spansOf(rule).length - 1);
  const bytes = JSON.stringify(rule).length + repeated;
  ruleBytes.set(rule, bytes);
  return bytes;
}

/** Returns the policy with as many of its rules as fit, the smallest first. The others keep their places, without callers. */
function shrunk<T extends SizedPolicy>(policy: T, usedBytes: number, limit: number): T {
  const noRule = { callers: [], ports: [] };
  const rules: ResolvedRule[] = policy.rules.map(() => noRule);
  let bytes = bytesOf({ ...policy, rules });
  if (usedBytes + bytes > limit) return emptied(policy, usedBytes);
  const bySize = policy.rules
    .map((rule, index) => ({ rule, index, more: bytesOfRule(rule) - bytesOfRule(noRule) }))
    .sort((a, b) => a.more - b.more);
  const errors = [...policy.errors];
  for (const { rule, index, more } of bySize) {
    if (usedBytes + bytes + more > limit) {
      errors.push(`spec.rules[${index}]: ${tooLarge}; the rule allows nobody`);
      continue;
    }
    rules[index] = rule;
    bytes += more;
  }
  return { ...policy, rules, bytes, errors };
}

function emptied<T extends SizedPolicy>(policy: T, usedBytes: number): T {
  const keepsSelector = usedBytes <= maxBytesWithSelectors;
  const error = `spec: ${tooLarge}; the policy ${keepsSelector ? '' : 'selects every pod of the namespace and '}allows nobody`;
  const rest = { ...policy, selector: keepsSelector ? policy.selector : [], rules: [] };
  return { ...rest, bytes: bytesOf(rest), errors: [...policy.errors, error] };
}

/** All namespaces share the rules of a ClusterMeshPolicy. */
const ruleBytes = new WeakMap<ResolvedRule, number>();
const tooLarge = 'the enforcing policies of the namespace exceed 2 MiB with their SPIFFE IDs';
const clusterRemedy = 'name fewer callers or ports';
const maxCopiedBytes = 8 * 1024 * 1024;
const maxAuditedBytes = 1024 * 1024;
const maxBytes = 2 * 1024 * 1024;
const maxBytesWithSelectors = 3 * 1024 * 1024;
