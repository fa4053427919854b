import { asEnforcing } from '../../../mesh/access/pod-access.ts';
import { hasRequestRules } from '../../../mesh/policy/decision.ts';
import { mapSteps, type Steps } from '../report/steps.ts';
import { checkCalls, type CallCheck } from './check-calls.ts';
import { findClosedPorts, observedWorkloads } from './observed-workloads.ts';
import { findMistakes } from './policy-mistakes.ts';
import { policyName } from './policy-set.ts';
import type { Policy } from './resolve-policy.ts';
import { selecting } from './selecting.ts';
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
export function* checkPolicies(
  mesh: JudgedMesh,
  namespace: string,
  drafts: readonly Policy[],
  sinceMs: number,
  withdrawn: readonly string[] = [],
): Steps<PolicyCheck> {
  const before = mesh.policies.of(namespace);
  const nameOf = (policy: Policy) => policyName(policy, namespace);
  const drafted = new Set(drafts.map(nameOf));
  const { others = [], replaced = [] } = Object.groupBy(before, (policy) =>
    drafted.has(nameOf(policy)) || (policy.isClusterWide && withdrawn.includes(policy.name))
      ? 'replaced'
      : 'others',
  );
  const after = withinSizeLimit([...asEnforcing(drafts), ...others]).filter(
    (one) => one.isEnforcing,
  );
  const workloads = yield* observedWorkloads(mesh, namespace, sinceMs);
  const changed = [...drafts, ...replaced];
  const { cutOff, gaps, warnings } = yield* checkCalls(
    mesh,
    { namespace, after, changed, sinceMs },
    workloads,
  );

  const asWritten = [...drafts, ...others];
  const enforcedNow = new Set(replaced.filter(({ isEnforcing }) => isEnforcing).map(nameOf));
  const ofDrafts = yield* mapSteps(drafts, (policy) => {
    const selected = mesh.objects
      .podsMatching(namespace, policy.selector)
      .filter(({ sidecar }) => sidecar !== undefined);
    const isLowered = !policy.isEnforcing && enforcedNow.has(nameOf(policy));
    return [
      ...(isLowered ? ['it enforces now, and applying it in mode Audit would end that'] : []),
      ...policy.errors,
      ...(hasRequestRules(policy)
        ? ['its http rules are checked only against requests that mode Audit has reported']
        : []),
      ...policy.unresolved.map(
        (caller) => `${caller} has no registered identity and allows nobody`,
      ),
      ...findMistakes(mesh.objects, policy, selected, () => asWritten),
    ].map((warning) => `policy ${nameOf(policy)}: ${warning}`);
  });
  const effective = new Set<Policy>();
  const ofWorkloads = yield* mapSteps(workloads, (workload) => {
    const selected = workload.members.flatMap(({ labels }) => selecting(drafts, labels));
    for (const draft of selected) effective.add(draft);
    const [pod] = workload.pods;
    if (selected.length === 0 || pod === undefined) return [];
    const closed = findClosedPorts(mesh, workload, selecting(after, pod.labels));
    return closed === undefined ? [] : `${workload.name}: ${closed}`;
  });
  const auditGap = findAuditGap(before);
  return {
    cutOff,
    gaps,
    warnings: [
      ...warnings,
      ...ofDrafts.flat(),
      ...ofWorkloads.flat(),
      ...(auditGap ? [`namespace ${namespace}: ${auditGap}`] : []),
    ],
    effective: [...effective],
  };
}
