import { asEnforcing } from '../../../mesh/access/pod-access.ts';
import { hasRequestRules } from '../../../mesh/policy/decision.ts';
import { edgeOf } from '../observations/fact.ts';
import { mapSteps, type Steps } from '../report/steps.ts';
import { describeAbsent, findAbsentPolicies } from './absent-policies.ts';
import { checkCalls, type CallCheck } from './check-calls.ts';
import { findClosedPorts, observedWorkloads } from './observed-workloads.ts';
import { findMistakes } from './policy-mistakes.ts';
import { policyName } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from './selecting.ts';
import { findAuditGap, withinSizeLimit } from '../policy/size-limit.ts';
import type { JudgedMesh } from './verdict.ts';

interface PolicyCheck extends CallCheck {
  /** The drafts that select a pod with a sidecar. */
  readonly effective: readonly Policy[];
}

/** What applying files does besides adding their policies. */
interface Files {
  /** The ClusterMeshPolicies that go: pruned ones, and those whose drafts may select other namespaces. */
  readonly withdrawn: ReadonlySet<string>;
  /** True if the MeshPolicies that the files lack go too. */
  readonly prunesNamespace: boolean;
}

/**
 * Returns the calls since `sinceMs` that enforcing `drafts` would deny in a namespace. The drafts replace the policies of
 * the same kinds and names. Drafts from `files` may be applied as they are, so their own modes are judged too.
 */
export function* checkPolicies(
  mesh: JudgedMesh,
  namespace: string,
  drafts: readonly Policy[],
  sinceMs: number,
  files?: Files,
): Steps<PolicyCheck> {
  const before = mesh.policies.of(namespace);
  const nameOf = (policy: Policy) => policyName(policy, namespace);
  const drafted = new Set(drafts.map(nameOf));
  const { others = [], replaced = [] } = Object.groupBy(before, (policy) =>
    drafted.has(nameOf(policy)) ||
    (policy.isClusterWide ? files?.withdrawn.has(policy.name) : files?.prunesNamespace)
      ? 'replaced'
      : 'others',
  );
  const after = enforcingOf([...asEnforcing(drafts), ...others]);
  const workloads = yield* observedWorkloads(mesh, namespace, sinceMs);
  const changed = [...drafts, ...replaced];
  const { cutOff, gaps, warnings } = yield* checkCalls(
    mesh,
    { namespace, after, changed, sinceMs },
    workloads,
  );

  const asWritten = [...drafts, ...others];
  const outcomes = [after];
  if (files !== undefined && drafts.some(({ isEnforcing }) => !isEnforcing)) {
    const applied = enforcingOf(asWritten);
    outcomes.push(applied);
    const change = { namespace, after: applied, changed, sinceMs };
    const more = onlyAsWritten({ cutOff, gaps }, yield* checkCalls(mesh, change, workloads));
    for (const call of more.cutOff) cutOff.push(call);
    for (const gap of more.gaps) gaps.push(gap);
  }
  const absent = new Set<string>();
  for (const policies of files === undefined ? [] : outcomes)
    for (const name of yield* findAbsentPolicies(mesh, workloads, policies, drafted))
      absent.add(name);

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
      ...describeAbsent(absent),
      ...warnings,
      ...ofDrafts.flat(),
      ...ofWorkloads.flat(),
      ...(auditGap ? [`namespace ${namespace}: ${auditGap}`] : []),
    ],
    effective: [...effective],
  };
}

function enforcingOf(policies: readonly Policy[]): Policy[] {
  return withinSizeLimit(policies).filter(({ isEnforcing }) => isEnforcing);
}

/** Returns the findings for the modes as written that enforcing all drafts does not have. */
function onlyAsWritten(enforced: Omit<CallCheck, 'warnings'>, written: CallCheck) {
  const calls = new Set(enforced.cutOff.map(edgeOf));
  const gaps = new Set(enforced.gaps.map(({ message }) => message));
  const marked = <T extends { readonly message: string }>(finding: T) => ({
    ...finding,
    message: `with the modes as written, ${finding.message}`,
  });
  return {
    cutOff: written.cutOff
      .filter((call) => !calls.has(edgeOf(call)))
      .map((call) => ({ ...call, policy: marked(call.policy) })),
    gaps: written.gaps.filter(({ message }) => !gaps.has(message)).map(marked),
  };
}
