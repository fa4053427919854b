import { PodAccess } from '../../../mesh/access/pod-access.ts';
import type { ResolvedPolicy } from '../../../mesh/policy/decision.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Pod } from '../model/facts.ts';
import { workloadConnections } from '../observations/connections.ts';
import { stableName, namespaceOf } from '../observations/fact.ts';
import { presentName } from '../observations/present-name.ts';
import type { Connection } from '../report/connection-log.ts';
import type { ReportInput } from '../report/report-input.ts';
import { groupSteps, mapSteps, type Steps } from '../report/steps.ts';
import { policyName } from '../policy/policy-set.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import { selecting } from './selecting.ts';
import { findStoredPod, type Called } from './verdict.ts';

/** A workload that has sidecars or was called, and the calls that its sidecars accepted. */
export interface ObservedWorkload {
  /** `NAMESPACE/KIND/NAME`. */
  readonly name: string;
  /** Its pods that have sidecars. */
  readonly pods: readonly Pod[];
  /** Those pods, or else the last one that reported. */
  readonly members: readonly Called[];
  readonly calls: readonly Connection[];
  /** The keys of the labels that have differed between its pods, or changed. */
  readonly changedLabels: readonly string[];
}

/** Returns the workloads of a namespace with their calls since `sinceMs`, sorted by name. */
export function* observedWorkloads(
  mesh: Pick<ReportInput, 'objects' | 'observations'>,
  namespace: string,
  sinceMs: number,
): Steps<ObservedWorkload[]> {
  const accepted = yield* workloadConnections(
    mesh,
    namespace,
    ({ to, outcome, last_seen_ms: lastMs }) =>
      ['mtls', 'plain', 'would_deny'].includes(outcome) &&
      namespaceOf(to.name) === namespace &&
      lastMs >= sinceMs,
  );
  const storedPodOf = ({ to }: Connection) => findStoredPod(mesh, stableName(to.workload));
  const calls = yield* groupSteps(accepted, ({ to }) =>
    presentName(mesh.observations, to.workload),
  );
  const meshed = [...mesh.objects.podsByNamespace.of(namespace)].filter(
    ({ sidecar }) => sidecar !== undefined,
  );
  const pods = yield* groupSteps(meshed, ({ workload }) => stableName(workload));
  return yield* mapSteps([...new Set([...pods.keys(), ...calls.keys()])].sort(), (name) => {
    const [newest] = calls.get(name) ?? [];
    const stored = findStoredPod(mesh, name) ?? (newest && storedPodOf(newest));
    const last = stored ?? { key: name, namespace, labels: {}, sidecar: {} };
    const running = pods.get(name);
    return {
      name,
      pods: running ?? [],
      members: running ?? [last],
      calls: calls.get(name) ?? [],
      changedLabels: mesh.observations.find('workload', name)?.changedLabels ?? [],
    };
  });
}

/** Returns the first of each set of members that these lists of policies cannot tell apart. */
export function* distinctMembers(
  members: readonly Called[],
  ...lists: readonly (readonly Policy[])[]
): Steps<Called[]> {
  const groups = yield* groupSteps(members, ({ labels, sidecar }) => {
    const names = lists.map((policies) =>
      selecting(policies, labels).map((policy) => policyName(policy, '')),
    );
    return JSON.stringify([names, sidecar]);
  });
  return [...groups.values()].flatMap((group) => group.slice(0, 1));
}

/** Returns a warning if the workload declares ports that these policies open to no caller but itself, and that it never called. */
export function findClosedPorts(
  { objects }: Pick<ReportInput, 'objects'>,
  { pods, calls }: ObservedWorkload,
  policies: readonly ResolvedPolicy[],
): string | undefined {
  const ownIds = new Set(pods.flatMap((pod) => objects.idsOf(pod)));
  if (pods[0] === undefined) return undefined;
  const access = new PodAccess(pods[0], policies);
  const forAny = access.portsOf(({ callers }) => callers.length > 0);
  const forOthers = access.portsOf(({ callers, ports }) =>
    callers.some((one) => ports.length > 0 || !ownIds.has(one)),
  );
  const ownPorts = new Set(
    calls.flatMap(({ from, port }) => (ownIds.has(from.spiffe_id) ? port : [])),
  );
  const isOpen = (port: number) => hasPort(ownPorts.has(port) ? forAny : forOthers, port);
  const declared = pods.flatMap(({ ports, sidecar }) =>
    ports.map(({ port }) => port).filter((port) => !hasPort(sidecar?.excludedPorts ?? [], port)),
  );
  const closed = [...new Set(declared)].filter((port) => !isOpen(port)).sort((a, b) => a - b);
  if (closed.length === 0) return undefined;
  return `no rule lets other workloads call the declared port${closed.length > 1 ? 's' : ''} ${closed.join(', ')}`;
}
