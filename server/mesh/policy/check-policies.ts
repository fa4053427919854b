import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import { findNetwork, hasRequestRules, selectPolicies } from '../../../mesh/policy/decision.ts';
import type { Connection } from '../report/connection-log.ts';
import { findClosedPorts, observedWorkloads, type ObservedWorkload } from './observed-workloads.ts';
import { findMistakes } from './policy-mistakes.ts';
import { policyName } from './policy-set.ts';
import type { Policy } from './resolve-policy.ts';
import { findAuditGap, withinSizeLimit } from './size-limit.ts';
import { accessOf, judgeCall, type JudgedMesh, type PolicyVerdict } from './verdict.ts';

interface PolicyCheck {
  /** Observed calls that are not denied today, and would be. */
  readonly cutOff: (Connection & { readonly policy: PolicyVerdict })[];
  readonly warnings: string[];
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
  const after = withinSizeLimit([
    ...drafts.map((draft) => ({ ...draft, isEnforcing: true })),
    ...others,
  ]);
  const workloads = observedWorkloads(mesh, namespace, sinceMs);
  const cutOff = workloads.flatMap(({ pods, labels: ofPods, httpPorts, calls }) =>
    calls.flatMap((connection) => {
      if (connection.outcome === 'plain' && refusePlaintext(pods, connection.port)) return [];
      for (const labels of ofPods) {
        const isHttpPort = httpPorts.includes(connection.port);
        const call = { ...accessOf(connection), namespace, labels, isHttpPort };
        const policy = judgeCall(mesh, after, call);
        if (policy?.outcome === 'denied' && judgeCall(mesh, before, call)?.outcome !== 'denied')
          return [{ ...connection, policy }];
      }
      return [];
    }),
  );

  const selects = (policy: Policy, { labels }: ObservedWorkload) =>
    labels.some((one) => selectPolicies([policy], one).length > 0);
  const pods = workloads.flatMap((one) => one.pods);
  const ofDrafts = drafts.flatMap((policy) => {
    const selected = pods.filter(({ labels }) => selectPolicies([policy], labels).length > 0);
    const isLowered =
      !policy.isEnforcing && before.some((one) => isSame(one, policy) && one.isEnforcing);
    return [
      ...(isLowered ? ['it enforces now, and applying it in mode Audit would end that'] : []),
      ...policy.errors,
      ...findBlindSpots(policy),
      ...policy.unresolved.map(
        (caller) => `${caller} has no registered identity and allows nobody`,
      ),
      ...findMistakes(mesh.objects, policy, selected, () => [...drafts, ...others]),
    ].map((warning) => `policy ${policyName(policy, namespace)}: ${warning}`);
  });
  const enforcing = after.filter(({ isEnforcing }) => isEnforcing);
  const ofWorkloads = workloads
    .filter((workload) => drafts.some((draft) => selects(draft, workload)))
    .flatMap((workload) => {
      const rules = selectPolicies(enforcing, workload.labels[0] ?? {}).flatMap((one) => one.rules);
      const closed = findClosedPorts(mesh, workload, rules);
      return closed === undefined ? [] : `${workload.name}: ${closed}`;
    });
  const auditGap = findAuditGap(before);
  return {
    cutOff,
    warnings: [
      ...ofDrafts,
      ...ofWorkloads,
      ...(auditGap ? [`namespace ${namespace}: ${auditGap}`] : []),
    ],
    effective: drafts.filter((draft) => workloads.some((workload) => selects(draft, workload))),
  };
}

/** Returns true if strict mode already refuses a plaintext call, so that no policy changes anything for it. */
function refusePlaintext(pods: ObservedWorkload['pods'], port: number): boolean {
  return (
    pods.length > 0 &&
    pods.every(
      ({ sidecar }) =>
        sidecar?.mode === 'strict' &&
        !hasPort([...sidecar.plainPorts, ...sidecar.permissivePorts], port),
    )
  );
}

function isSame(a: Policy, b: Policy): boolean {
  return a.name === b.name && a.isClusterWide === b.isClusterWide;
}

function findBlindSpots(policy: Policy): string[] {
  const hasNetworks = policy.rules.some(({ callers }) => callers.some(findNetwork));
  return [
    ...(hasRequestRules(policy)
      ? ['its http rules are checked only against requests that mode Audit has reported']
      : []),
    ...(hasNetworks
      ? [
          'its cidrs are checked only against the newest address of each caller, and public addresses are not recorded',
        ]
      : []),
  ];
}
