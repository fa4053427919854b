import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import { isReporting } from '../../mesh/observations/coverage.ts';
import type { Verdict } from '../sheet.ts';
import { count, span, verdict } from '../wording.ts';
import { nameOfEnd, type Call } from './calls.ts';
import type { SurveyedPod } from './pods.ts';

/**
 * Assesses whether a namespace can switch to strict mode, given the calls to it. Answers yes only if the observations
 * support it.
 */
export function assessStrict(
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
          `Restart ${count(open, 'pod')} that plaintext clients can still reach.`,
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
  const unreported = pods.find(
    ({ agent, pod, cluster: { mesh } }) =>
      agent?.isReporting !== true && !(mesh && isReporting(mesh, pod.node, mesh.clock.now())),
  );
  if (unreported !== undefined)
    return verdict(
      'quiet',
      'Cannot tell',
      `The agent of node ${unreported.pod.node} reports to no server.`,
    );
  if (!inbound.some(({ newest }) => newest.outcome === 'mtls'))
    return verdict('quiet', 'Cannot tell', 'No call to it has been seen yet.');
  if (watchedMs < minWatchMs)
    return verdict(
      'quiet',
      'Too early',
      `Every caller so far uses mTLS, after ${span(watchedMs)} of watching. A yes takes ${span(minWatchMs)}.`,
    );
  return verdict(
    'good',
    'Yes',
    `Every caller uses mTLS, after ${span(watchedMs)} of watching. Mind those that call less often, such as nightly jobs.`,
  );
}

/**
 * Returns the time since which every workload is known to have had a sidecar. Jobs, and rollouts of a workload that
 * receives calls, do not reset it.
 */
export function watchedSinceMs(pods: readonly SurveyedPod[], inbound: readonly Call[]): number {
  const oldest = new Map<string, number>();
  const note = (id: string, atMs: number) =>
    oldest.set(id, Math.min(oldest.get(id) ?? Infinity, atMs));
  for (const { meshPod, workload } of pods)
    if (meshPod?.sidecar) note(workload.id, meshPod.createdMs);
  for (const { to, newest, earliestMs } of inbound)
    if (newest.outcome === 'mtls' && typeof to !== 'string' && oldest.has(to.id))
      note(to.id, earliestMs);
  const lasting = [...oldest].filter(([id]) => !/\/(Cron)?Job\//.test(id));
  return (lasting.length > 0 ? lasting : [...oldest]).reduce(
    (last, [, atMs]) => Math.max(last, atMs),
    0,
  );
}

function speaksFirst({ cluster, newest: { to, port } }: Call): boolean {
  return hasPort(cluster.mesh?.objects.pods.get(to.name)?.sidecar?.plainPorts ?? [], port);
}

const minWatchMs = 3_600_000;
const serverFirstAdvice =
  ' Where the server speaks first, calls stay plain until its pods have sigil/server-first-ports=none.';
