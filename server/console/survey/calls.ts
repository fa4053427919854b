import type { MeshView } from '../../mesh/mesh-view.ts';
import { knownConnections } from '../../mesh/observations/connections.ts';
import { namespaceOf, stableName } from '../../mesh/observations/fact.ts';
import { judgeConnection } from '../../mesh/policy-report/verdict.ts';
import type { Connection } from '../../mesh/report/connection-log.ts';
import { groupSteps, mapSteps, type ResultOf } from '../../mesh/report/steps.ts';
import type { Link, Verdict } from '../sheet.ts';
import { bySeverity, dayMs, identityLink, link, sentence, verdict } from '../wording.ts';
import { workloadLink, type Cluster } from './pods.ts';

export type Call = ResultOf<ReturnType<typeof surveyCalls>>[number];

/** Aggregates pod connections by workload, port and outcome. */
export function* surveyCalls(cluster: Cluster, nowMs: number) {
  const { mesh } = cluster;
  const routeOf = ({ from, to, port }: Connection) => [nameOf(from), nameOf(to), port].join(' ');
  const securedMs = new Map<string, number>();
  const connections = mesh === undefined ? [] : yield* knownConnections(mesh, '');
  const groups = yield* groupSteps(connections, (connection) => {
    const { from, to, outcome, last_seen_ms: lastSeenMs } = connection;
    const route = routeOf(connection);
    if (outcome === 'mtls' && !securedMs.has(route)) securedMs.set(route, lastSeenMs);
    return [cluster.name, route, outcome, from.spiffe_id, to.spiffe_id].join(' ').trim();
  });
  // A large cluster has tens of thousands of calls, so they share what is equal.
  const linkTo = memoized((workload) => workloadLink(cluster, workload));
  const idOfNamespace = memoized((namespace) => `${cluster.name}/${namespace}`);
  const shown = ({ kind, workload, name, spiffe_id: id }: Connection['from']): Link | string => {
    if (kind === 'pod') return linkTo(workload);
    if (kind === 'service') return `Service ${name}`;
    return id === '' ? 'Outside or unknown' : identityLink(id);
  };
  const calls = yield* mapSteps(groups, ([key, group]) => {
    // A caller has a connection for each denied request. One that is still denied says most.
    const denied = group.find(
      (one) =>
        mesh && isDenial(one) && (judgeConnection(mesh, one)?.outcome ?? 'allowed') !== 'allowed',
    );
    const newest = (denied ?? group[0]) as Connection;
    const { from, to, outcome, last_seen_ms: atMs } = newest;
    // A plaintext connection may stay open for as long as both of its pods run.
    const mayBeOpen = group.some((one) =>
      [one.from, one.to].every(({ kind, name }) => kind !== 'pod' || mesh?.objects.pods.has(name)),
    );
    const isReplaced = from.kind === 'pod' && (securedMs.get(routeOf(newest)) ?? 0) > atMs;
    const policy = mesh && judgeConnection(mesh, newest);
    const found =
      policy?.outcome === 'would_deny' && outcome === 'mtls'
        ? verdict('warn', 'Would be denied', sentence(policy.message))
        : (outcomes[outcome] ?? verdict('quiet', outcome));
    const isDeleted = [from, to].some(
      ({ name }) => name !== '' && !mesh?.objects.namespaces.has(namespaceOf(name)),
    );
    const isOld =
      found.tone === 'bad'
        ? nowMs - atMs > (isReplaced ? recoveredFailureCountsMs : failureCountsMs) ||
          (!isDenial(newest) && group.every((one) => mesh && hasLostItsPods(mesh, one)))
        : !mayBeOpen && (isReplaced || nowMs - atMs > dayMs);
    const isPast = isDeleted || isOld || (isDenial(newest) && denied === undefined);
    const cause = isDeleted ? 'namespace deleted' : 'earlier';
    return {
      tone: isPast ? ('quiet' as const) : found.tone,
      state: isPast ? `${found.state}, ${cause}` : found.state,
      reason: found.reason,
      link: link('call', key, 'Why?'),
      from: shown(from),
      to: shown(to),
      /** The caller's namespace, then the callee's. */
      namespaces: [from, to].map(({ name }) => idOfNamespace(namespaceOf(name))),
      count: group.reduce((sum, one) => sum + one.count, 0),
      cluster,
      newest,
      policyOutcome: policy?.outcome,
      atMs,
      earliestMs: group.at(-1)?.last_seen_ms ?? atMs,
      isPast,
    };
  });
  return calls.sort(bySeverity);
}

function memoized<T>(compute: (key: string) => T): (key: string) => T {
  const results = new Map<string, T>();
  return (key) => {
    const result = results.get(key) ?? compute(key);
    results.set(key, result);
    return result;
  };
}

const nameOf = (end: Connection['from']) => stableName(end.workload) || end.name;
const isDenial = ({ outcome }: Connection) => outcome === 'denied' || outcome === 'would_deny';

/**
 * Returns true if a failure cannot repeat, as after a rollout: the pod that failed, or the calling pod, is gone. Any called
 * pod would refuse a caller again, and the next run of a job would fail again.
 */
function hasLostItsPods({ objects }: MeshView, { from, to, outcome }: Connection): boolean {
  const isGone = ({ kind, name }: Connection['from']) =>
    kind === 'pod' && objects.pods.get(name)?.isTerminating !== false;
  return (
    (isGone(from) && !/\/(Cron)?Job\//.test(from.workload)) || (isGone(to) && outcome !== 'refused')
  );
}

export const nameOfEnd = (end: Link | string) => (typeof end === 'string' ? end : end.name);

const failureCountsMs = 15 * 60_000;
/** How long a failure stays current once the same call has succeeded. */
const recoveredFailureCountsMs = 60_000;
const outcomes: Readonly<Record<string, Verdict>> = {
  mtls: verdict('good', 'mTLS', 'The called sidecar verified the caller’s certificate.'),
  plain: verdict('warn', 'Plain', 'Accepted without mTLS. A strict pod would refuse it.'),
  sent_plain: verdict(
    'quiet',
    'Sent plain',
    'The caller’s sidecar passed it on as it was. The application may use TLS of its own.',
  ),
  refused: verdict('bad', 'Refused', 'A strict pod refused a caller without mTLS.'),
  denied: verdict('bad', 'Denied', 'No policy of the called pod allowed this caller on this port.'),
  would_deny: verdict(
    'warn',
    'Would be denied',
    'A policy in mode Audit would deny some requests of this caller.',
  ),
  unreachable: verdict(
    'bad',
    'Unreachable',
    'The caller’s sidecar got no mTLS connection. Usually nothing listens on that port.',
  ),
  handshake_failed: verdict(
    'bad',
    'Handshake failed',
    'The TLS handshake with the called sidecar failed.',
  ),
  http_rejected: verdict(
    'bad',
    'HTTP rejected',
    'The called sidecar could not pass on a request or its response.',
  ),
  port_closed: verdict(
    'bad',
    'Port closed',
    'The call reached the pod, but nothing listens on that port.',
  ),
};
