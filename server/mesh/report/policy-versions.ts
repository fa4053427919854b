import { selectPolicies } from '../../../mesh/policy/decision.ts';
import { digestOfPolicies } from '../../../mesh/policy/digest.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod } from '../model/facts.ts';

/** Returns the fields of a `MeshPod` that compare the policies in its sidecar with those that it should have. */
export function policyVersions({ policies, sidecars }: MeshView, pod: Pod) {
  const state = sidecars.find(pod);
  const selecting = selectPolicies(policies.of(pod.namespace), pod.labels);
  return {
    acknowledged_policies: state?.accepted_policies.split(' ')[0] ?? '',
    expected_policies: digestOfPolicies(selecting.filter((one) => one.isEnforcing)),
    rejection: state?.rejection ?? '',
  };
}
