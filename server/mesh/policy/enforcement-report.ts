import { findEnforcementGap } from '../../../mesh/access/pod-access.ts';
import type { MeshView } from '../mesh-view.ts';
import { describeFindings, findingsOf } from './pod-findings.ts';
import { statusIn } from './policy-status.ts';

/**
 * Returns a `PolicyStatusResponse`; the empty namespace stands for all. It looks at the folders of manifests first, so
 * `enforced` is never true for an earlier content of theirs. Throws UNAVAILABLE while the cluster is not known.
 */
export async function enforcementReport(mesh: MeshView, namespace: string) {
  const { manifests, objects, policies, sidecars } = mesh;
  if (await manifests?.hasUnreadChanges())
    return { waiting: ['the server has not read the changed files yet'] };
  if (manifests?.failure !== undefined) return { error: manifests.failure };
  await mesh.observations.sync('all');
  await mesh.refresh();
  if (namespace !== '' && !objects.namespaces.has(namespace))
    return {
      is_unknown_namespace: true,
      waiting: [`the namespace ${JSON.stringify(namespace)} does not exist`],
    };

  const states = (namespace === '' ? policies.namespaces() : [namespace]).flatMap((name) =>
    (namespace === '' ? policies.definedIn(name) : policies.of(name)).map((policy) => {
      const status = statusIn(mesh, name, policy);
      const [{ reason, message }] = status.conditions;
      return {
        namespace: policy.isClusterWide ? '' : name,
        name: policy.name,
        mode: policy.isEnforcing ? 'Enforce' : 'Audit',
        reason,
        message,
        selected_pods: status.selectedPods,
        enforced_pods: status.enforcedPods,
        errors: policy.errors,
        warnings: status.warnings,
      };
    }),
  );
  // A pod that no policy selects counts too, because a deleted policy may still hold in its sidecar.
  const pods = namespace === '' ? objects.pods.values() : objects.podsByNamespace.of(namespace);
  const running = [...pods].filter(
    (pod) => findEnforcementGap(pod) === undefined && sidecars.needsProof(pod),
  );
  const waiting = [
    ...new Set(states.filter(({ reason }) => reason === 'NotEnforced').map((one) => one.message)),
    ...describeFindings(findingsOf(running, (pod) => sidecars.findMissingProof(pod)?.message)),
  ];
  const isValid = states.every(({ mode, errors }) => mode === 'Audit' || errors.length === 0);
  return { enforced: isValid && waiting.length === 0, waiting, policies: states };
}
