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
  const required = new Map<string, string>();
  const alsoSelected: string[] = [];
  const others = selection.selected.keys().filter((other) => other !== workload);
  for (const other of others.take(maxExcluded)) {
    const [key, value = ''] = findLabelOfOnly(other, workload) ?? [];
    const own = findLabelOfOnly(workload, other);
    if (key !== undefined) excluded.set(key, [...new Set([...(excluded.get(key) ?? []), value])]);
    else if (own !== undefined) required.set(...own);
    else alsoSelected.push(other.name);
  }
  if (selection.overlaps > maxExcluded)
    alsoSelected.push(`${selection.overlaps - maxExcluded} more`);
  for (const [key, values] of excluded) expressions.push({ key, operator: 'NotIn', values });
  for (const [key, value] of required) expressions.push({ key, operator: 'In', values: [value] });
  const podSelector =
    excluded.size + required.size > 0 ? { ...given, matchExpressions: expressions } : given;
  return { podSelector, alsoSelected, isOnlyTarget };
}

/** Returns a lasting label that all pods of `workload` have, and none of `other`. */
function findLabelOfOnly(workload: ObservedWorkload, other: ObservedWorkload): Label | undefined {
  const differences = lastingLabels(workload.name, workload.members[0]?.labels ?? {}).filter(
    ([key, value]) =>
      workload.members.every(({ labels }) => labels[key] === value) &&
      other.members.every(({ labels }) => labels[key] !== value),
  );
  return differences.find((label) => !isDoubtful(workload.name, label)) ?? differences[0];
}

/** The CRD takes 16 expressions. */
const maxExcluded = 12;
