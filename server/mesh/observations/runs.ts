// A run is a workload that gets a new name each time, such as a bare pod or a Job. The runs of one
// program have the same lasting labels, and a policy is written for those.
import type { Labels } from '../../../common/kube/kube-object.ts';
import { lastingLabels } from '../model/lasting-labels.ts';
import type { Steps } from '../report/steps.ts';
import { edgeOf, sharedName, stableName, type Observation } from './fact.ts';

/** Returns a key that the runs of one program share. Without lasting labels, a run stands alone. */
export function programOf(workload: string, labels: Labels): string {
  const lasting = lastingLabels(workload, labels);
  if (lasting.length === 0) return workload;
  return `${workload.slice(0, workload.lastIndexOf('/'))} ${JSON.stringify(lasting)}`;
}

/**
 * Returns the keys of the rows of ended runs that say nothing new: `keptRuns` later runs of the
 * same program had the same call. `rows` are those of one namespace.
 */
export function* findRepeatedRuns(
  rows: readonly (readonly [key: string, row: Observation])[],
  hasEnded: (run: Observation<'workload'>) => boolean,
): Steps<string[]> {
  const ended = new Map<string, { readonly key: string; readonly program: string }>();
  for (const [key, row] of rows) {
    if (row.kind !== 'workload' || sharedName(row.workload) === row.workload) continue;
    const program = `${programOf(row.workload, row.labels)} ${row.httpPorts.join()}`;
    if (hasEnded(row)) ended.set(row.workload, { key, program });
    yield;
  }
  if (ended.size === 0) return [];
  const repeated: string[] = [];
  const counts = new Map<string, number>();
  const [needed, trimmed] = [new Set<string>(), new Set<string>()];
  for (const [key, row] of rows.toSorted(([, a], [, b]) => b.lastMs - a.lastMs)) {
    if (row.kind !== 'connection') continue;
    const called = stableName(row.to.workload);
    const run = ended.get(called);
    if (run === undefined) continue;
    const call = JSON.stringify([
      edgeOf({ ...row, to: { ...row.to, name: '', workload: '' } }),
      ...[run.program, row.from.address, row.earlierNetworks],
      ...[row.requestRules, row.otherRulesUntilMs],
    ]);
    const count = (counts.get(call) ?? 0) + 1;
    counts.set(call, count);
    if (count > keptRuns) repeated.push(key);
    (count > keptRuns ? trimmed : needed).add(called);
    yield;
  }
  // A run that nobody has called keeps its row, which says that this caller had a sidecar.
  const unused = [...ended].filter(([workload]) => trimmed.has(workload) && !needed.has(workload));
  return [...repeated, ...unused.map(([, { key }]) => key)];
}

/** Enough to keep apart a few Jobs with fixed names, which a policy can select by `job-name`. */
const keptRuns = 16;
