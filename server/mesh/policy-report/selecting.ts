import { Groups } from '../../../common/collections/groups.ts';
import type { Labels } from '../../../common/kube/kube-object.ts';
import { selectPolicies, type ResolvedPolicy } from '../../../mesh/policy/decision.ts';
import { findRarestLabels, requiredLabels } from '../../cluster/label-index.ts';

/**
 * Like `selectPolicies`, but looks only at the policies that may match. The first call indexes the
 * list, so pass the same list for each pod, and do not change it.
 */
export function selecting<T extends Pick<ResolvedPolicy, 'selector'>>(
  policies: readonly T[],
  labels: Labels,
): T[] {
  const index = indexes.get(policies) ?? indexOf(policies);
  const keys = [anyLabel, ...Object.entries(labels).map((label) => label.join('='))];
  const places = keys.flatMap((key) => [...index.of(key)]).sort((a, b) => a - b);
  return selectPolicies(
    places.flatMap((place) => policies[place] ?? []),
    labels,
  );
}

/** Files the place of each policy under the label that the fewest other policies require. */
function indexOf(policies: readonly Pick<ResolvedPolicy, 'selector'>[]): Groups<number> {
  const required = policies.flatMap(({ selector }) => requiredLabels(selector).flat());
  const uses = Map.groupBy(required, (label) => label);
  const index = new Groups<number>();
  for (const [place, { selector }] of policies.entries()) {
    const labels = findRarestLabels(selector, (label) => uses.get(label)?.length ?? 0);
    for (const label of labels ?? [anyLabel]) index.add(label, place);
  }
  indexes.set(policies, index);
  return index;
}

const anyLabel = '';
const indexes = new WeakMap<object, Groups<number>>();
