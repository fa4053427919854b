import { workloadConnections } from '../observations/connections.ts';
import { namespaceOf, stableName } from '../observations/fact.ts';
import { presentName } from '../observations/present-name.ts';
import { judgeConnection } from '../policy-report/verdict.ts';
import type { Connection } from './connection-log.ts';
import type { ReportInput } from './report-input.ts';
import type { Steps } from './steps.ts';

/**
 * Describes the last call of a workload without pods, preferably one with `other`. `key` and
 * `other` are `NAMESPACE/NAME`. Returns undefined if no call has `key` at that end.
 */
export function* describeEnded(
  mesh: ReportInput,
  end: 'from' | 'to',
  key: string,
  other: string,
): Steps<string | undefined> {
  const calls = yield* workloadConnections(mesh, namespaceOf(key), (call) =>
    isNamed(mesh, call[end], key),
  );
  const last =
    calls.find((call) => isNamed(mesh, call[end === 'from' ? 'to' : 'from'], other)) ?? calls[0];
  if (last === undefined) return undefined;
  const nameOf = ({ workload, name }: Connection['from']) =>
    stableName(workload) || name || 'no known pod';
  const call = `${nameOf(last.from)} -> ${nameOf(last.to)}:${last.port}: ${last.outcome}`;
  const verdict = judgeConnection(mesh, last);
  const today =
    verdict === undefined ? '' : `. Policy today: ${verdict.outcome}: ${verdict.message}`;
  return `it has ended or is scaled to zero. Its last call, at ${new Date(last.last_seen_ms).toISOString()}, was ${call}${today}`;
}

function isNamed(mesh: ReportInput, { name, workload }: Connection['from'], key: string): boolean {
  const keyOf = (text: string) => text.replace(/\/[^/]+\//, '/');
  return [name, keyOf(workload), keyOf(presentName(mesh.observations, workload))].includes(key);
}
