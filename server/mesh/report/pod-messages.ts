import { findEnforcementGap, PodAccess } from '../../../mesh/access/pod-access.ts';
import { isOutbound } from '../../../mesh/connections/connection-total.ts';
import type { Pod } from '../model/facts.ts';
import { knownConnections } from '../observations/connections.ts';
import { findOpenStart } from '../policy-report/policy-status.ts';
import { selecting } from '../policy-report/selecting.ts';
import { findMeshStatus, plainAccess, unprotectedPorts, wantedMode } from './pod-mesh-status.ts';
import { policyVersions } from './policy-versions.ts';
import type { ReportInput } from './report-input.ts';
import { mapSteps, waitFor } from './steps.ts';

/** Returns a `MeshPod` message for each pod that is in the mesh or should be; the empty namespace stands for all. */
export function* podMessages(mesh: ReportInput, namespace: string) {
  const losses = yield* waitFor(mesh.kernelLosses());
  const hiding = yield* knownConnections(
    mesh,
    namespace,
    (one) => one.hides_client_address === true && !isOutbound(one.outcome),
  );
  const lastHiddenMs = new Map(hiding.toReversed().map((one) => [one.to.name, one.last_seen_ms]));
  const { pods, podsByNamespace } = mesh.objects;
  const messages = yield* mapSteps(
    namespace === '' ? pods.values() : podsByNamespace.of(namespace),
    (pod) => {
      const meshStatus = findMeshStatus(mesh, pod);
      if (meshStatus === undefined) return [];
      return {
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
      };
    },
  );
  return messages.flat();
}

/** Policies close a port only once they are known to hold. */
export function plainAccessNow(mesh: ReportInput, pod: Pod): string {
  return plainAccess(pod, findPolicyWarning(mesh, pod) ? [] : mesh.policies.of(pod.namespace));
}

function findPolicyWarning({ policies, sidecars }: ReportInput, pod: Pod): string | undefined {
  if (!new PodAccess(pod, selecting(policies.of(pod.namespace), pod.labels)).isEnforced)
    return undefined;
  const gap = findEnforcementGap(pod);
  if (gap !== undefined) return `its policies are not enforced: ${gap}`;
  const missing = sidecars.needsProof(pod) ? sidecars.findMissingProof(pod) : undefined;
  return missing ? `its policies may not be enforced: ${missing.message}` : findOpenStart(pod);
}
