import { withoutRelease } from '../model/lasting-labels.ts';
import { stableName } from './fact.ts';
import type { ObservationsView } from './observation-mirror.ts';

/**
 * Returns the stable name that the workload of a stored connection has today. Servers before 0.6
 * stored each release of a ReplicaSet's owner, such as an Argo Rollout, as `ReplicaSet/NAME-HASH`.
 */
export function presentName(observations: ObservationsView, workload: string): string {
  if (!workload.includes('/ReplicaSet/')) return stableName(workload);
  const labels = observations.find('workload', workload)?.labels;
  // A caller that never reported has no stored labels, so only the form of its name is left.
  if (labels === undefined) return workload.replace(templateHash, '');
  return withoutRelease(workload, labels);
}

/** Controllers write the decimal digits of a pod template's hash with these ten characters. */
const templateHash = /-[4-9bcdf]{6,10}$/;
