import { isPrivate } from '../../../mesh/connections/private-address.ts';
import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Pod, Service } from '../model/facts.ts';
import { knownConnections } from '../observations/connections.ts';
import { gapsOf, isReporting, type Gap } from '../observations/coverage.ts';
import { callerNameOf, sharedName } from '../observations/fact.ts';
import { presentName } from '../observations/present-name.ts';
import type { Connection } from './connection-log.ts';
import type { ReportInput } from './report-input.ts';
import type { Steps } from './steps.ts';

type End = Connection['from'];

/** Returns every connection that is or may be from `callers` to `called`, and why some may be missing. */
export function* seenBetween(
  mesh: ReportInput,
  callers: readonly Pod[],
  called: readonly (Pod | Service)[],
  nowMs: number,
): Steps<{ seen: Connection[]; unheard_nodes: string[]; gaps: Gap[] }> {
  const pods = called.filter((one) => one.kind === 'pod');
  const exposed = [...new Set(pods.flatMap((pod) => mesh.objects.servicesOf(pod)))].filter(
    ({ nodePorts, externalAddresses }) => nodePorts.length + externalAddresses.length > 0,
  );
  const reporting = [
    ...pods.filter(({ isReady }) => isReady),
    ...callers.filter(({ sidecar }) => sidecar?.hasStarted),
  ];
  const nodes = [...new Set(reporting.map(({ node }) => node))];

  const [isCaller, isCalled] = [isAmong(callers), isAmong([...called, ...exposed])];
  const mayBeUnattributed = callers.some((caller) => mayArriveUnattributed(caller, exposed));
  const matching =
    (isFrom: (one: Connection) => boolean, isTo: typeof isCalled) => (one: Connection) => {
      if (one.from.name === '') return isTo(one.to) && mayBeUnattributed && one.outcome !== 'mtls';
      return isFrom(one) && (isTo(one.to) || mayReachLoadBalancer(one, exposed));
    };
  const byPod = matching(({ from }) => isCaller(from), isCalled);
  const callerNames = new Set(callers.flatMap(({ workload }) => [workload, sharedName(workload)]));
  const calledWorkloads = new Set(pods.map(({ workload }) => workload));
  const isIn = (names: ReadonlySet<string>, { workload }: End) =>
    names.has(workload) || names.has(presentName(mesh.observations, workload));
  const byWorkload = matching(
    (one) => isIn(callerNames, one.from) || callerNames.has(callerNameOf(one)),
    (end) => isCalled(end) || isIn(calledWorkloads, end),
  );
  // A stored connection names only the newest pods of two workloads, so stored plaintext may have come from any of their pods.
  const isLocal = nodes.every((node) => mesh.isServed(node));
  return {
    seen: yield* knownConnections(
      mesh,
      '',
      byPod,
      (one) => byPod(one) || (!isLocal && one.outcome !== 'mtls' && byWorkload(one)),
    ),
    unheard_nodes: nodes.filter((node) => !isReporting(mesh, node, nowMs)),
    gaps: gapsOf(mesh, reporting),
  };
}

function isAmong(owners: readonly (Pod | Service)[]): (end: End) => boolean {
  const keys = new Set(owners.map(({ kind, key }) => `${kind} ${key}`));
  return ({ kind, name }) => keys.has(`${kind} ${name}`);
}

/**
 * Agents report no public address of a plaintext client. A call through a node port or load balancer arrives from a
 * node's address, and only the caller's own sidecar can attribute it.
 */
function mayArriveUnattributed({ addresses, sidecar }: Pod, exposed: readonly Service[]): boolean {
  if (!addresses.every(isPrivate)) return true;
  return exposed.some(
    ({ nodePorts, ports }) =>
      sidecar === undefined ||
      sidecar.bypassNetworks.length > 0 ||
      [...nodePorts, ...ports.map(({ port }) => port)].some((port) =>
        hasPort(sidecar.bypassPorts, port),
      ),
  );
}

/** A load balancer with a public address or a host name cannot be distinguished from other destinations with its port. */
function mayReachLoadBalancer({ to, port }: Connection, exposed: readonly Service[]): boolean {
  return (
    to.kind === 'unknown' &&
    exposed.some(
      ({ externalAddresses, ports }) =>
        !externalAddresses.every(isPrivate) && ports.some((one) => one.port === port),
    )
  );
}
