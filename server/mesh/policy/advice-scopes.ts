/** Compares a called workload with the others of its namespace, so that advice opens only that one. */
import { isDoubtful, lastingLabels, type Label } from '../model/lasting-labels.ts';
import { stableName } from '../observations/fact.ts';
import type { ReportInput } from '../report/report-input.ts';
import { mapSteps, waitFor, type Steps } from '../report/steps.ts';
import type { Scope } from './advice.ts';
import { observedWorkloads, type ObservedWorkload } from './observed-workloads.ts';
import {
  joinRuns,
  readOwnerSelectors,
  selectorFor,
  WorkloadIndex,
  type JoinedWorkload,
} from './workload-selector.ts';

/** Returns the scopes of the `called` workloads of a namespace, by their stable names. */
export function* readScopes(
  mesh: ReportInput,
  namespace: string,
  called: readonly string[],
  signal: AbortSignal,
): Steps<Map<string, Scope>> {
  const workloads = yield* joinRuns(yield* observedWorkloads(mesh, namespace, 0));
  const names = new Set(called.map(stableName));
  const wanted = workloads.filter(({ runs }) => runs.some((run) => names.has(run)));
  const ofOwners = yield* waitFor(readOwnerSelectors(mesh.client, namespace, wanted, signal));
  const index = new WorkloadIndex(workloads);
  const scopes = yield* mapSteps(wanted, (workload) => {
    const scope = scopeOf(workload, index, ofOwners.get(workload.name));
    return workload.runs.map((run) => [run, scope] as const);
  });
  return new Map(scopes.flat());
}

function scopeOf(workload: JoinedWorkload, index: WorkloadIndex, ofOwner: unknown): Scope {
  const isOnlyTarget: Scope['isOnlyTarget'] = ({ selector }) =>
    index
      .selectedBy(selector)
      .keys()
      .every((selected) => selected === workload);
  const selection = selectorFor(workload, index, ofOwner);
  if (selection === undefined) return { podSelector: undefined, alsoSelected: [], isOnlyTarget };

  const given = selection.podSelector as { matchExpressions?: readonly object[] };
  const expressions = [...(given.matchExpressions ?? [])];
  const excluded = new Map<string, string[]>();
  const alsoSelected: string[] = [];
  const others = selection.selected.keys().filter((other) => other !== workload);
  for (const other of others.take(maxExcluded)) {
    const [key, value = ''] = findDifference(workload, other) ?? [];
    if (key === undefined) alsoSelected.push(other.name);
    else excluded.set(key, [...new Set([...(excluded.get(key) ?? []), value])]);
  }
  if (selection.overlaps > maxExcluded)
    alsoSelected.push(`${selection.overlaps - maxExcluded} more`);
  for (const [key, values] of excluded) expressions.push({ key, operator: 'NotIn', values });
  const podSelector = excluded.size > 0 ? { ...given, matchExpressions: expressions } : given;
  return { podSelector, alsoSelected, isOnlyTarget };
}

/** Returns a lasting label that all pods of `other` have, and none of `workload`. */
function findDifference(workload: ObservedWorkload, other: ObservedWorkload): Label | undefined {
  const differences = lastingLabels(other.name, other.members[0]?.labels ?? {}).filter(
    ([key, value]) =>
      other.members.every(({ labels }) => labels[key] === value) &&
      workload.members.every(({ labels }) => labels[key] !== value),
  );
  return differences.find((label) => !isDoubtful(other.name, label)) ?? differences[0];
}

/** The CRD takes 16 expressions. */
const maxExcluded = 12;
