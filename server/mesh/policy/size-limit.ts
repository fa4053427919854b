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
          : shrunk(policy, usedBytes, maxBytes, tooLarge);
      usedBytes += fitted.bytes;
      return fitted;
    });
}

/**
 * Bounds what a ClusterMeshPolicy adds to the table, which has a copy of it for each of its `copies` namespaces. Every agent
 * gets them all again when a caller changes. Returns the policy itself if it fits.
 */
export function withinClusterLimit<T extends SizedPolicy>(policy: T, copies: number): T {
  if (fitsCluster(policy, copies)) return policy;
  return shrunk(policy, 0, maxClusterBytes / copies, tooLargeForCluster);
}

export function fitsCluster({ bytes }: SizedPolicy, copies: number): boolean {
  return bytes * copies <= maxClusterBytes;
}

/** Returns a warning for a ClusterMeshPolicy that new namespaces or callers may soon bring to its limit. */
export function findClusterLimitWarning(policy: SizedPolicy, copies: number): string | undefined {
  return fitsCluster(policy, 2 * copies)
    ? undefined
    : `takes more than half of the 8 MiB that it may have in all its namespaces together, beyond which its largest rules allow nobody; ${clusterRemedy}`;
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
  const repeated = JSON.stringify(rule.callers).length * Math.max(0, spansOf(rule).length - 1);
  return JSON.stringify(rule).length + repeated;
}

/** Returns the policy with as many of its rules as fit, the smallest first. The others keep their places, without callers. */
function shrunk<T extends SizedPolicy>(
  policy: T,
  usedBytes: number,
  limit: number,
  reason: string,
): T {
  const noRule = { callers: [], ports: [] };
  const rules: ResolvedRule[] = policy.rules.map(() => noRule);
  let bytes = bytesOf({ ...policy, rules });
  if (usedBytes + bytes > limit) return emptied(policy, usedBytes, reason);
  const bySize = policy.rules
    .map((rule, index) => ({ rule, index, more: bytesOfRule(rule) - bytesOfRule(noRule) }))
    .sort((a, b) => a.more - b.more);
  const errors = [...policy.errors];
  for (const { rule, index, more } of bySize) {
    if (usedBytes + bytes + more > limit) {
      errors.push(`spec.rules[${index}]: ${reason}; the rule allows nobody`);
      continue;
    }
    rules[index] = rule;
    bytes += more;
  }
  return { ...policy, rules, bytes, errors };
}

function emptied<T extends SizedPolicy>(policy: T, usedBytes: number, reason: string): T {
  const keepsSelector = usedBytes <= maxBytesWithSelectors;
  const error = `spec: ${reason}; the policy ${keepsSelector ? '' : 'selects every pod of the namespace and '}allows nobody`;
  const rest = { ...policy, selector: keepsSelector ? policy.selector : [], rules: [] };
  return { ...rest, bytes: bytesOf(rest), errors: [...policy.errors, error] };
}

const tooLarge = 'the enforcing policies of the namespace exceed 2 MiB with their SPIFFE IDs';
const clusterRemedy = 'name fewer callers or ports, or select fewer namespaces';
const tooLargeForCluster = `the policy exceeds 8 MiB with its SPIFFE IDs in all its namespaces together (${clusterRemedy})`;
const maxClusterBytes = 8 * 1024 * 1024;
const maxAuditedBytes = 1024 * 1024;
const maxBytes = 2 * 1024 * 1024;
const maxBytesWithSelectors = 3 * 1024 * 1024;
