import { hasPort } from '../../../common/mesh/sidecar.ts';
import type { Connection } from '../../mesh/report/connection-log.ts';
import type { Link, Verdict } from '../sheet.ts';
import { byGravity, count, dayMs, link, span, verdict } from '../wording.ts';
import { workloadLink, type Cluster, type SurveyedPod } from './pods.ts';

export type Call = ReturnType<typeof surveyCalls>[number];

/** The connections of pods, added up by workload, port and outcome. */
export function surveyCalls(cluster: Cluster, nowMs: number) {
  const objects = cluster.mesh?.objects;
  const nameOf = (end: Connection['from']) => end.workload || end.name;
  const wayOf = ({ from, to, port }: Connection) => `${nameOf(from)} ${nameOf(to)} ${port}`;
  const all = cluster.mesh?.connections.list(() => true) ?? [];
  const secured = Map.groupBy(
    all.filter(({ outcome }) => outcome === 'mtls'),
    wayOf,
  );
  const groups = Map.groupBy(
    all,
    (one) => `${wayOf(one)} ${one.outcome} ${one.from.spiffe_id} ${one.to.spiffe_id}`,
  );
  const shown = ({ kind, workload, name }: Connection['from']): Link | string => {
    if (kind === 'pod') return workloadLink(cluster, workload);
    return kind === 'service' ? `Service ${name}` : 'Outside or unknown';
  };
  return [...groups]
    .map(([key, group]) => {
      const newest = group[0] as Connection;
      const { from, to, outcome, last_seen_ms: atMs } = newest;
      // A plain connection may stay open for as long as both its pods run.
      const mayBeOpen = group.some((one) =>
        [one.from, one.to].every(({ kind, name }) => kind !== 'pod' || objects?.pods.has(name)),
      );
      const isReplaced =
        from.kind === 'pod' && (secured.get(wayOf(newest))?.[0]?.last_seen_ms ?? 0) > atMs;
      const found = outcomes[outcome] ?? verdict('quiet', outcome);
      const isPast =
        found.tone === 'bad'
          ? nowMs - atMs > failureCountsMs
          : !mayBeOpen && (isReplaced || nowMs - atMs > dayMs);
      return {
        ...found,
        ...(isPast && { tone: 'quiet' as const, state: `${found.state}, earlier` }),
        link: link('call', `${cluster.name} ${key}`.trim(), 'Why?'),
        from: shown(from),
        to: shown(to),
        /** Of the caller, then of the called. */
        namespaces: [from, to].map(({ name }) => `${cluster.name}/${name.replace(/\/.*/, '')}`),
        count: group.reduce((sum, one) => sum + one.count, 0),
        cluster,
        newest,
        atMs,
        isPast,
      };
    })
    .sort(byGravity);
}

/** Whether a namespace may become strict. `inbound` are the calls to it. It says yes only on evidence. */
export function judgeStrict(
  mode: string | undefined,
  all: readonly SurveyedPod[],
  inbound: readonly Call[],
  watchedMs: number,
): Verdict {
  if (mode === undefined)
    return verdict('quiet', 'Not in the mesh', 'Label it permissive first, and restart its pods.');
  const pods = all.filter(({ inMesh }) => inMesh !== undefined && inMesh.tone !== 'quiet');
  if (mode === 'strict') {
    const open = pods.filter(({ meshPod }) => meshPod?.sidecar?.mode !== 'strict').length;
    return open === 0
      ? verdict('good', 'Already strict')
      : verdict(
          'warn',
          'Partly strict',
          `Restart ${count(open, 'pod')} that plain clients can still reach.`,
        );
  }
  const plain = inbound.filter(({ newest, isPast }) => newest.outcome === 'plain' && !isPast);
  const callers = new Set(plain.map(({ from }) => nameOfEnd(from)));
  if (callers.size > 0)
    return verdict(
      'warn',
      'Not yet',
      `Strict refuses plain calls, and ${count(callers.size, 'caller')} made some: ${[...callers].slice(0, 5).join(', ')}.${plain.some(speaksFirst) ? serverFirstAdvice : ''}`,
    );
  const outside = pods.filter(({ inMesh }) => inMesh?.tone !== 'good').length;
  if (outside > 0)
    return verdict(
      'warn',
      'Not yet',
      `First bring ${count(outside, 'pod')} into the mesh. Until then nobody sees who calls there.`,
    );
  const unheard = pods.find(({ agent }) => agent?.isHeard !== true);
  if (unheard !== undefined)
    return verdict(
      'quiet',
      'Cannot tell',
      `The agent of node ${unheard.pod.node} does not report to this server.`,
    );
  if (!inbound.some(({ newest }) => newest.outcome === 'mtls'))
    return verdict('quiet', 'Cannot tell', 'No call to it has been seen yet.');
  return verdict(
    'good',
    'Yes',
    `Every caller uses mTLS, after ${span(watchedMs)} of watching. Mind those that call less often, such as nightly jobs.`,
  );
}

function speaksFirst({ cluster, newest: { to, port } }: Call): boolean {
  return hasPort(cluster.mesh?.objects.pods.get(to.name)?.sidecar?.plainPorts ?? [], port);
}

const serverFirstAdvice =
  ' Where the server speaks first, calls stay plain until its pods have sigil/server-first-ports=none.';

export const nameOfEnd = (end: Link | string) => (typeof end === 'string' ? end : end.name);

const failureCountsMs = 15 * 60_000;
const outcomes: Readonly<Record<string, Verdict>> = {
  mtls: verdict('good', 'mTLS', 'The called sidecar verified the caller’s certificate.'),
  plain: verdict('warn', 'Plain', 'Accepted without mTLS. A strict pod would refuse it.'),
  sent_plain: verdict(
    'quiet',
    'Sent plain',
    'The caller’s sidecar passed it on as it was. The application may use TLS of its own.',
  ),
  refused: verdict('bad', 'Refused', 'A strict pod refused a caller without mTLS.'),
  handshake_failed: verdict(
    'bad',
    'Handshake failed',
    'The TLS handshake with the called sidecar failed.',
  ),
  port_closed: verdict(
    'bad',
    'Port closed',
    'The call reached the pod, but nothing listens on that port.',
  ),
};
