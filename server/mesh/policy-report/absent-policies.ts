import { mapSteps, type Steps } from '../report/steps.ts';
import { distinctMembers, type ObservedWorkload } from './observed-workloads.ts';
import { policyName } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { accessOf, accessTo, type JudgedMesh } from './verdict.ts';

/**
 * Returns the names of the installed policies on which a check rests, although its files lack them:
 * each allows a call that the files do not, to a pod that another policy would still close.
 * `after` has the enforcing policies, and `drafted` the names of those in the files.
 */
export function* findAbsentPolicies(
  mesh: JudgedMesh,
  workloads: readonly ObservedWorkload[],
  after: readonly Policy[],
  drafted: ReadonlySet<string>,
): Steps<Set<string>> {
  const needed = new Set<string>();
  for (const { members, calls } of workloads) {
    for (const pod of yield* distinctMembers(members, after)) {
      const all = accessTo(mesh, pod, after);
      const nameOf = (policy: Policy) => policyName(policy, pod.namespace);
      const given = all.policies.filter((policy) => drafted.has(nameOf(policy)));
      if (all.policies.length < 2 || given.length === all.policies.length) continue;
      const byFiles = accessTo(mesh, pod, given);
      yield* mapSteps(calls, (call) => {
        const decision = all.decide(accessOf(call));
        if (decision.outcome === 'allowed' && byFiles.decide(accessOf(call)).outcome !== 'allowed')
          needed.add(nameOf(decision.policy));
      });
    }
  }
  return needed;
}

/** Returns one warning, or none for the empty set. */
export function describeAbsent(names: ReadonlySet<string>): string[] {
  if (names.size === 0) return [];
  const listed = [...names].sort().slice(0, maxNames).join(', ');
  const more = names.size > maxNames ? ` and ${names.size - maxNames} more` : '';
  return [
    `the result rests on installed policies that the files lack: ${listed}${more}; if you apply the files with pruning, check with -complete`,
  ];
}

const maxNames = 100;
