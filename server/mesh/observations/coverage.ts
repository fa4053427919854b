import type { Pod } from '../model/facts.ts';
import type { ReportObjects } from '../model/mesh-objects.ts';
import { everyNode, stableName } from './fact.ts';
import type { ObservationsView } from './observation-mirror.ts';
import { heartbeatMs } from './recorder.ts';

export interface ObservedMesh {
  readonly objects: ReportObjects;
  readonly observations: ObservationsView;
  isServed(node: string): boolean;
}

/** A reason why observations may be incomplete, and the last time to which it applies. */
export interface Gap {
  readonly message: string;
  readonly until_ms: number;
}

/** Returns true if the agent of a node is connected to any server. */
export function isReporting(mesh: ObservedMesh, node: string, nowMs: number): boolean {
  return mesh.isServed(node) || hasHeartbeat(mesh.observations, node, nowMs);
}

/** Returns true if a server has recently stored that the agent of a node is connected. Every server gives the same answer. */
export function hasHeartbeat(observations: ObservationsView, node: string, nowMs: number): boolean {
  const lastMs = observations.find('node', node)?.lastMs ?? -Infinity;
  return nowMs - lastMs <= 2.5 * heartbeatMs;
}

/** Returns the losses of these namespaces, the overflows of these pods' workloads and the past outages of their nodes. */
export function gapsOf(
  { observations }: ObservedMesh,
  pods: readonly Pod[],
  namespaces = [...new Set(pods.map(({ namespace }) => namespace))],
): Gap[] {
  const droppedUntilMs = Math.max(...namespaces.map((name) => observations.lostUntilMs(name)));
  const workloads = new Set(pods.map(({ workload }) => stableName(workload)));
  const overflows = [...workloads].flatMap((name) => observations.find('overflow', name) ?? []);
  const nodes = new Set(pods.map(({ node }) => node));
  const outages = [...nodes].flatMap((node) => observations.find('gap', node) ?? []);
  const lost = observations.find('gap', everyNode);
  return [
    ...[droppedUntilMs].filter(Number.isFinite).map((untilMs) => ({
      message: `the server had no space for all calls until ${timeText(untilMs)}, so some are missing`,
      until_ms: untilMs,
    })),
    ...(lost === undefined ? [] : [lost]).map(({ fromMs, lastMs }) => ({
      message: `the server was replaced before it had stored all calls from ${timeText(fromMs)} to ${timeText(lastMs)}, so some may be missing`,
      until_ms: lastMs,
    })),
    ...overflows.map(overflowGap),
    ...outages.map(({ node, fromMs, lastMs }) => ({
      message: `no server recorded the agent of node ${node} from ${timeText(fromMs)} to ${timeText(lastMs)}, so calls to its pods may be missing`,
      until_ms: lastMs,
    })),
  ];
}

/** Returns every known reason why a caller of a namespace may be missing from the observations. */
export function namespaceGaps(mesh: ObservedMesh, namespace: string, nowMs: number): Gap[] {
  const pods = [...mesh.objects.podsByNamespace.of(namespace)].filter(({ node }) => node !== '');
  const meshed = pods.filter(({ sidecar }) => sidecar !== undefined);
  const disconnected = [...new Set(meshed.map(({ node }) => node))].filter(
    (node) => !isReporting(mesh, node, nowMs),
  );
  const unmeshed = new Set(
    pods
      .filter(({ sidecar, exemption }) => sidecar === undefined && exemption === undefined)
      .map(({ workload }) => workload),
  );
  const running = new Set(meshed.map(({ workload }) => stableName(workload)));
  const stopped = mesh.observations
    .all('overflow', namespace)
    .filter(({ workload }) => !running.has(workload));
  const ongoing = [
    ...disconnected.map(
      (node) =>
        `the agent of node ${node} is connected to no server, so calls to its pods are missing`,
    ),
    ...[...unmeshed].map(
      (workload) => `${workload} has pods without a sidecar, whose callers are not seen`,
    ),
  ];
  return [
    ...ongoing.sort().map((message) => ({ message, until_ms: nowMs })),
    ...gapsOf(mesh, meshed, [namespace]),
    ...stopped.map(overflowGap),
  ];
}

/** Returns the time since which calls have been recorded for every workload of the namespace that now has sidecars. */
export function watchedSinceMs(mesh: ObservedMesh, namespace: string, nowMs: number): number {
  const { observations, objects } = mesh;
  const meshed = [...objects.podsByNamespace.of(namespace)].filter(
    ({ sidecar }) => sidecar !== undefined,
  );
  const starts = [...Map.groupBy(meshed, ({ workload }) => stableName(workload))]
    .filter(([workload]) => !/\/(Cron)?Job\//.test(workload))
    .map(([workload, pods]) =>
      pods.reduce(
        (first, { createdMs }) => Math.min(first, createdMs),
        observations.find('workload', workload)?.firstMs ?? nowMs,
      ),
    );
  if (meshed.length === 0) return nowMs;
  return starts.reduce((a, b) => Math.max(a, b), observations.recordingSinceMs(namespace, nowMs));
}

function overflowGap({ workload, lastMs }: { workload: string; lastMs: number }): Gap {
  return {
    message: `${workload} had too many kinds of connections, and some were dropped, last at ${timeText(lastMs)}`,
    until_ms: lastMs,
  };
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, '');
}
