import type { Labels } from '../../../common/kube/kube-object.ts';
import { allowsPort, type ResolvedRule } from '../../../mesh/policy/decision.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod } from '../model/facts.ts';
import { workloadConnections } from '../observations/connections.ts';
import { stableName, namespaceOf } from '../observations/fact.ts';
import type { Connection } from '../report/connection-log.ts';

/** A workload that has sidecars or was called, and the calls that its sidecars accepted. */
export interface ObservedWorkload {
  /** `NAMESPACE/KIND/NAME`. */
  readonly name: string;
  /** Its pods that have sidecars. */
  readonly pods: readonly Pod[];
  /** The labels of each running pod, or else of the last pod that reported. */
  readonly labels: readonly Labels[];
  /** The ports that all those pods treat as HTTP. */
  readonly httpPorts: readonly number[];
  readonly calls: readonly Connection[];
}

/** Returns the workloads of a namespace with their calls since `sinceMs`, sorted by name. */
export function observedWorkloads(
  mesh: Pick<MeshView, 'objects' | 'observations'>,
  namespace: string,
  sinceMs: number,
): ObservedWorkload[] {
  const accepted = workloadConnections(
    mesh,
    ({ to, outcome, last_seen_ms: lastMs }) =>
      ['mtls', 'plain', 'would_deny'].includes(outcome) &&
      namespaceOf(to.name) === namespace &&
      lastMs >= sinceMs,
  );
  const calls = Map.groupBy(accepted, ({ to }) => stableName(to.workload));
  const meshed = [...mesh.objects.podsByNamespace.of(namespace)].filter(
    ({ sidecar }) => sidecar !== undefined,
  );
  const pods = Map.groupBy(meshed, ({ workload }) => stableName(workload));
  return [...new Set([...pods.keys(), ...calls.keys()])].sort().map((name) => {
    const members = pods
      .get(name)
      ?.map(({ labels, sidecar }) => ({ labels, httpPorts: sidecar?.httpPorts ?? [] })) ?? [
      mesh.observations.find('workload', name) ?? { labels: {}, httpPorts: [] },
    ];
    return {
      name,
      pods: pods.get(name) ?? [],
      labels: members.map(({ labels }) => labels),
      httpPorts: members
        .map(({ httpPorts }): readonly number[] => httpPorts)
        .reduce((all, own) => all.filter((port) => own.includes(port))),
      calls: calls.get(name) ?? [],
    };
  });
}

/** Returns a warning if the workload declares ports that these rules open to no caller but itself, and that it never called. */
export function findClosedPorts(
  { objects }: Pick<MeshView, 'objects'>,
  { pods, calls }: ObservedWorkload,
  rules: readonly ResolvedRule[],
): string | undefined {
  const ownIds = new Set(pods.flatMap((pod) => objects.idsOf(pod)));
  const forOthers = rules.filter(
    ({ callers, ports }) => ports.length > 0 || callers.some((one) => !ownIds.has(one)),
  );
  const isOpen = (port: number) =>
    (calls.some((one) => one.port === port && ownIds.has(one.from.spiffe_id))
      ? rules
      : forOthers
    ).some((rule) => rule.callers.length > 0 && allowsPort(rule, port));
  const declared = pods.flatMap(({ ports, sidecar }) =>
    ports.map(({ port }) => port).filter((port) => !hasPort(sidecar?.excludedPorts ?? [], port)),
  );
  const closed = [...new Set(declared)].filter((port) => !isOpen(port)).sort((a, b) => a - b);
  if (closed.length === 0) return undefined;
  return `no rule lets other workloads call the declared port${closed.length > 1 ? 's' : ''} ${closed.join(', ')}`;
}
