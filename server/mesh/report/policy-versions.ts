import { digestOfPolicies } from '../../../mesh/policy/digest.ts';
import { findAcceptedPolicies } from '../../../mesh/xds/sidecar-report.ts';
import type { Pod } from '../model/facts.ts';
import { selecting } from '../policy-report/selecting.ts';
import type { ReportInput } from './report-input.ts';

/** Returns the fields of a `MeshPod` that compare the policies in its sidecar with those that it should have. */
export function policyVersions({ policies, sidecars }: ReportInput, pod: Pod) {
  const state = sidecars.find(pod);
  const selected = selecting(policies.of(pod.namespace), pod.labels);
  return {
    acknowledged_policies: findAcceptedPolicies(state)?.policies ?? '',
    expected_policies: digestOfPolicies(selected.filter((one) => one.isEnforcing)),
    rejection: state?.rejection ?? '',
  };
}
