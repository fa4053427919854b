import { findEnforcementGap } from '../../../mesh/access/pod-access.ts';
import type { ReportInput } from '../report/report-input.ts';
import { mapSteps, waitFor } from '../report/steps.ts';
import { describeFindings, findingsOf } from './pod-findings.ts';
import { clusterTally, statusIn } from './policy-status.ts';

/**
 * Returns a `PolicyStatusResponse`; the empty namespace stands for all. It looks at the folders of manifests first, so
 * `enforced` is never true for an earlier content of theirs. Throws UNAVAILABLE while the cluster is not known.
 */
export function* enforcementReport(mesh: ReportInput, namespace: string) {
  const { manifests, objects, policies, sidecars } = mesh;
  if (manifests !== undefined && (yield* waitFor(manifests.hasUnreadChanges())))
    return { waiting: ['the server has not read the changed files yet'] };
  if (manifests?.failure !== undefined) return { error: manifests.failure };
  yield* waitFor(mesh.observations.sync('all').then(() => mesh.refresh()));
  if (namespace !== '' && !objects.namespaces.has(namespace))
    return {
      is_unknown_namespace: true,
      waiting: [`the namespace ${JSON.stringify(namespace)} does not exist`],
    };

  const listed = yield* mapSteps(namespace === '' ? policies.namespaces() : [namespace], (name) =>
    (namespace === '' ? policies.definedIn(name) : policies.of(name)).map((policy) => ({
      name,
      policy,
    })),
  );
  const states = [];
  for (const { name, policy } of listed.flat()) {
    const tallies = new Map(
      yield* mapSteps(
        name === '' ? policies.selectedBy(policy.name) : [],
        (selected) => [selected, clusterTally(mesh, selected, policy)] as const,
      ),
    );
    const status = statusIn(
      mesh,
      name,
      policy,
      (selected) => tallies.get(selected) ?? clusterTally(mesh, selected, policy),
    );
    const [{ reason, message }] = status.conditions;
    states.push({
      namespace: policy.isClusterWide ? '' : name,
      name: policy.name,
      mode: policy.isEnforcing ? 'Enforce' : 'Audit',
      reason,
      message,
      selected_pods: status.selectedPods,
      enforced_pods: status.enforcedPods,
      errors: policy.errors,
      warnings: status.warnings,
    });
    yield;
  }
  // A pod that no policy selects counts too, because a deleted policy may still hold in its sidecar.
  const pods = namespace === '' ? objects.pods.values() : objects.podsByNamespace.of(namespace);
  const unproved = new Map(
    yield* mapSteps(pods, (pod) => {
      const isRunning = findEnforcementGap(pod) === undefined && sidecars.needsProof(pod);
      return [pod, isRunning ? sidecars.findMissingProof(pod)?.message : undefined] as const;
    }),
  );
  const waiting = [
    ...new Set(states.filter(({ reason }) => reason === 'NotEnforced').map((one) => one.message)),
    ...describeFindings(findingsOf([...unproved.keys()], (pod) => unproved.get(pod))),
  ];
  const isValid = states.every(({ mode, errors }) => mode === 'Audit' || errors.length === 0);
  return { enforced: isValid && waiting.length === 0, waiting, policies: states };
}
