import { isOutbound } from '../../../mesh/connections/connection-total.ts';
import { boundedRequest, requestOf } from '../../../mesh/connections/requests.ts';
import type { Report } from '../report/connection-log.ts';
import { sharedName, stableName, type Fact } from './fact.ts';
import type { ObservationMirror } from './observation-mirror.ts';

/** How often a server records which agents are connected to it. */
export const heartbeatMs = 15_000;

/** Records what an agent reported for one of its pods. */
export function recordReport(mirror: ObservationMirror, report: Report, nowMs: number): void {
  const { pod, connection, added, isOverflowed } = report;
  const { count, last_seen_ms: lastSeenMs, ...kindOfConnection } = connection;
  // A time in the future would keep the row beyond the retention period.
  const atMs = Math.floor(Math.min(lastSeenMs, nowMs));
  const fact = withBoundedRequest(mirror, { kind: 'connection', ...kindOfConnection });
  const workload = stableName(pod.workload);
  const isStored =
    (added === 0 && isStoredWithCaller(mirror, fact, atMs)) ||
    mirror.note(fact, {
      atMs,
      added: Math.min(added, maxCount),
      minCount: Math.min(count, maxCount),
    });
  const { labels, sidecar: { httpPorts = [] } = {} } = pod;
  // A short-lived pod that only calls others needs no row of its own.
  const isDescribed =
    (isOutbound(fact.outcome) && sharedName(workload) !== workload) ||
    (Object.keys(labels).length <= maxLabels &&
      mirror.note({ kind: 'workload', workload, labels, httpPorts }, { atMs }));
  // Lost outbound connections hide no caller of this workload.
  if (isOverflowed || (!(isStored && isDescribed) && !isOutbound(fact.outcome)))
    mirror.note({ kind: 'overflow', workload }, { atMs });
}

/** Records that the agent of a node is connected, and a gap if it was disconnected for a while. Call it after a `sync`. */
export function recordHeartbeat(mirror: ObservationMirror, node: string, nowMs: number): void {
  const atMs = Math.floor(nowMs);
  const fromMs = mirror.find('node', node)?.lastMs;
  if (fromMs !== undefined && atMs - fromMs < heartbeatMs) return;
  if (fromMs !== undefined && atMs - fromMs > minGapMs)
    mirror.note({ kind: 'gap', node, fromMs }, { atMs });
  mirror.note({ kind: 'node', node }, { atMs });
}

type ConnectionFact = Extract<Fact, { kind: 'connection' }>;

/** Each agent bounds the requests of a caller only for its own pods, and only until it restarts. */
function withBoundedRequest(mirror: ObservationMirror, fact: ConnectionFact): ConnectionFact {
  const request = requestOf(fact);
  if (request === undefined) return fact;
  const known = mirror
    .inLaneOf(fact)
    .flatMap((row) =>
      row.kind === 'connection' &&
      row.from.spiffe_id === fact.from.spiffe_id &&
      row.port === fact.port
        ? row.detail
        : [],
    );
  return { ...fact, detail: boundedRequest(request, new Set(known)) };
}

/** Returns true if an unnamed caller's connection is already stored. An agent resends its totals to each new server, which cannot name a deleted pod. */
function isStoredWithCaller(
  mirror: ObservationMirror,
  fact: ConnectionFact,
  atMs: number,
): boolean {
  const { from, port } = fact;
  if (from.kind !== 'unknown' || from.spiffe_id === '') return false;
  return mirror
    .inLaneOf(fact)
    .some(
      (row) =>
        row.kind === 'connection' &&
        row.from.spiffe_id === from.spiffe_id &&
        row.port === port &&
        requestOf(row) === requestOf(fact) &&
        row.lastMs >= atMs,
    );
}

/** Longer than a restart of an agent or a server usually takes. */
const minGapMs = 120_000;
const maxLabels = 256;
const maxCount = 2 ** 32;
