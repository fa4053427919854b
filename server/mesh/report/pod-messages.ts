import { findEnforcementGap, PodAccess } from '../../../mesh/access/pod-access.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod } from '../model/facts.ts';
import { knownConnections } from '../observations/connections.ts';
import { findOpenStart } from '../policy/policy-status.ts';
import { isOutbound } from './connection-log.ts';
import { plainAccess, unprotectedPorts, wantedMode } from './pod-mesh-status.ts';
import { policyVersions } from './policy-versions.ts';

/** Returns a `MeshPod` message for each pod that is in the mesh or should be; the empty namespace stands for all. */
export async function podMessages(mesh: MeshView, namespace: string) {
  const losses = await mesh.kernelLosses();
  const hiding = knownConnections(
    mesh,
    (one) => one.hides_client_address === true && !isOutbound(one.outcome),
  );
  const lastHiddenMs = new Map(hiding.toReversed().map((one) => [one.to.name, one.last_seen_ms]));
  return [...mesh.meshStatuses()]
    .filter(([pod]) => namespace === '' || pod.namespace === namespace)
    .map(([pod, meshStatus]) => ({
      pod: pod.key,
      workload: pod.workload,
      node: pod.node,
      wanted_mode: wantedMode(mesh.objects, pod) ?? '',
      mode: pod.sidecar?.mode ?? '',
      spiffe_ids: mesh.objects.idsOf(pod),
      accepts_plain: plainAccessNow(mesh, pod),
      unprotected_ports: unprotectedPorts(mesh.objects, pod),
      // An older report is about an earlier pod of the same name.
      hides_client_address:
        pod.sidecar?.protocol === 1 || (lastHiddenMs.get(pod.key) ?? -1) >= pod.createdMs,
      policy_warning: findPolicyWarning(mesh, pod) ?? '',
      envoy_version: mesh.sidecars.find(pod)?.envoy_version ?? '',
      ...policyVersions(mesh, pod),
      reason: meshStatus.reason,
      message: [
        meshStatus.message,
        ...((pod.sidecar && losses.get(pod.node)) ?? []).map((loss) => `on its node, ${loss}`),
      ].join('; '),
    }));
}

/** Policies close a port only once they are known to hold. */
export function plainAccessNow(mesh: MeshView, pod: Pod): string {
  return plainAccess(pod, findPolicyWarning(mesh, pod) ? [] : mesh.policies.of(pod.namespace));
}

function findPolicyWarning({ policies, sidecars }: MeshView, pod: Pod): string | undefined {
  if (!new PodAccess(pod, policies.of(pod.namespace)).isEnforced) return undefined;
  const gap = findEnforcementGap(pod);
  if (gap !== undefined) return `its policies are not enforced: ${gap}`;
  const missing = sidecars.needsProof(pod) ? sidecars.findMissingProof(pod) : undefined;
  return missing ? `its policies may not be enforced: ${missing.message}` : findOpenStart(pod);
}
