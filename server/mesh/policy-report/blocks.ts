/** Finds the blocks that a report should name. None of this needs a running pod. */
import { namespaceOf } from '../observations/fact.ts';
import type { Connection } from '../report/connection-log.ts';
import type { ReportInput } from '../report/report-input.ts';

type Mesh = Pick<ReportInput, 'callers' | 'observations'>;

export function blockText(id: string): string {
  return `${id} is blocked; "sigil unblock" lifts that`;
}

/** Returns the blocked SPIFFE IDs of a namespace and of its observed peers; for the empty namespace, all. */
export function blocksAround(mesh: Mesh, namespace: string): string[] {
  const blocked = [...mesh.callers.blocked].sort();
  if (namespace === '' || blocked.length === 0) return blocked;
  const ends = observedEnds(mesh, namespace);
  const related = new Set([
    ...mesh.callers.callersOf({ namespace }, namespace),
    ...ends.map((end) => end.spiffe_id),
  ]);
  // Registration no longer knows the ID of a deleted account.
  return blocked.filter((id) => related.has(id) || id.includes(`/ns/${namespace}/sa/`));
}

/** Returns the end of a message that says that `NAMESPACE/NAME` has no pod: the blocks of a pod, workload or account of that name. */
export function blockHint(mesh: Mesh, key: string): string {
  if (mesh.callers.blocked.size === 0) return '';
  const [namespace = '', name = ''] = key.split('/');
  const seen = observedEnds(mesh, namespace).filter(
    (end) =>
      end.name === key ||
      (namespaceOf(end.name) === namespace && end.workload.endsWith(`/${name}`)),
  );
  const ids = new Set([
    ...mesh.callers.callersOf({ serviceAccount: name }, namespace),
    ...seen.map((end) => end.spiffe_id),
  ]);
  return [...mesh.callers.blocked]
    .filter((id) => ids.has(id) || id.endsWith(`/ns/${namespace}/sa/${name}`))
    .map((id) => `; ${blockText(id)}`)
    .join('');
}

/** Returns a warning for each blocked caller of these calls. */
export function omittedCallers({ callers }: Mesh, calls: readonly Connection[]): string[] {
  return [...new Set(calls.map(({ from }) => from.spiffe_id)).intersection(callers.blocked)]
    .sort()
    .map(
      (id) =>
        `${id} is blocked, so its calls are left out; it may need a rule after "sigil unblock"`,
    );
}

function observedEnds({ observations }: Mesh, namespace: string) {
  return observations.all('connection', namespace).flatMap(({ from, to }) => [from, to]);
}
