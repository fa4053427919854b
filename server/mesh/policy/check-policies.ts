import { asEnforcing } from '../../../mesh/access/pod-access.ts';
import { hasRequestRules, selectPolicies } from '../../../mesh/policy/decision.ts';
import { checkCalls, type CallCheck } from './check-calls.ts';
import { findClosedPorts, observedWorkloads, type ObservedWorkload } from './observed-workloads.ts';
import { findMistakes } from './policy-mistakes.ts';
import { policyName } from './policy-set.ts';
import type { Policy } from './resolve-policy.ts';
import { findAuditGap, withinSizeLimit } from './size-limit.ts';
import type { JudgedMesh } from './verdict.ts';

interface PolicyCheck extends CallCheck {
  /** The drafts that select a pod with a sidecar. */
  readonly effective: readonly Policy[];
}

/**
 * Returns the calls since `sinceMs` that enforcing `drafts` would deny in a namespace. The drafts replace the policies of
 * the same kinds and names. The ClusterMeshPolicies in `withdrawn` go too, because their drafts may select other namespaces.
 */
export function checkPolicies(
  mesh: JudgedMesh,
  namespace: string,
  drafts: readonly Policy[],
  sinceMs: number,
  withdrawn: readonly string[] = [],
): PolicyCheck {
  const before = mesh.policies.of(namespace);
  const others = before.filter(
    (one) =>
      !drafts.some((draft) => isSame(draft, one)) &&
      !(one.isClusterWide && withdrawn.includes(one.name)),
  );
  const after = withinSizeLimit([...asEnforcing(drafts), ...others]).filter(
    (one) => one.isEnforcing,
  );
  const workloads = observedWorkloads(mesh, namespace, sinceMs);
  const changed = [...drafts, ...before.filter((one) => !others.includes(one))];
  const { cutOff, gaps, warnings } = checkCalls(
    mesh,
    { namespace, after, changed, sinceMs },
    workloads,
  );

  const selects = (policy: Policy, { members }: ObservedWorkload) =>
    members.some(({ labels }) => selectPolicies([policy], labels).length > 0);
  const pods = workloads.flatMap((one) => one.pods);
  const ofDrafts = drafts.flatMap((policy) => {
    const selected = pods.filter(({ labels }) => selectPolicies([policy], labels).length > 0);
    const isLowered =
      !policy.isEnforcing && before.some((one) => isSame(one, policy) && one.isEnforcing);
    return [
      ...(isLowered ? ['it enforces now, and applying it in mode Audit would end that'] : []),
      ...policy.errors,
      ...(hasRequestRules(policy)
        ? ['its http rules are checked only against requests that mode Audit has reported']
        : []),
      ...policy.unresolved.map(
        (caller) => `${caller} has no registered identity and allows nobody`,
      ),
      ...findMistakes(mesh.objects, policy, selected, () => [...drafts, ...others]),
    ].map((warning) => `policy ${policyName(policy, namespace)}: ${warning}`);
  });
  const ofWorkloads = workloads
    .filter((workload) => drafts.some((draft) => selects(draft, workload)))
    .flatMap((workload) => {
      const closed = findClosedPorts(mesh, workload, after);
      return closed === undefined ? [] : `${workload.name}: ${closed}`;
    });
  const auditGap = findAuditGap(before);
  return {
    cutOff,
    gaps,
    warnings: [
      ...warnings,
      ...ofDrafts,
      ...ofWorkloads,
      ...(auditGap ? [`namespace ${namespace}: ${auditGap}`] : []),
    ],
    effective: drafts.filter((draft) => workloads.some((workload) => selects(draft, workload))),
  };
}

function isSame(a: Policy, b: Policy): boolean {
  return a.name === b.name && a.isClusterWide === b.isClusterWide;
}
