import { PodAccess } from '../../../mesh/access/pod-access.ts';
import { plaintextCaller, type ResolvedPolicy } from '../../../mesh/policy/decision.ts';
import { hasPort, sidecar as sidecarFacts, type PortRange } from '../../../mesh/sidecar/sidecar.ts';
import type { SidecarRecord } from '../../../mesh/webhook/pod-spec.ts';
import type { MeshSettings } from '../../cluster/mesh-config.ts';
import type { Pod, Service } from './facts.ts';
import type { ObjectsView } from './mesh-objects.ts';
import { maxPorts } from './route-budget.ts';

/** A pod, and the port at which it receives a call. */
export interface Backend {
  readonly pod: Pod;
  readonly port: number;
}

/** `idle` means that no pod can answer now, so the mode cannot be determined. */
type Decision = (
  | { readonly kind: 'mtls'; readonly ids: readonly string[] }
  | { readonly kind: 'plain' | 'idle'; readonly reason: string }
) & {
  /** True if a backend takes no mTLS. Only then do policies affect the decision. */
  readonly isMixed?: boolean;
};

/** How sidecars call one address and port of a Service. */
export interface Route {
  readonly service: Service;
  readonly address: string;
  readonly port: number;
  /** The route applies only while this object owns the address; undefined for an address that an administrator named. */
  readonly owner: Pod | Service | undefined;
  readonly backends: readonly Backend[];
  readonly decision: Decision;
  /** True in a team's report on another namespace, where `backends` may lack some. */
  readonly isPartial?: boolean;
}

/** Returns the routes of a Service's own addresses. `policies` are the enforcing policies of the Service's namespace. */
export function routesOf(
  objects: ObjectsView,
  settings: MeshSettings,
  service: Service,
  policies: readonly ResolvedPolicy[],
): Route[] {
  const {
    ids = [],
    isForeign,
    addresses: named = [],
    ports: namedPorts = [],
  } = settings.services.get(service.key) ?? {};
  if (service.addresses.length + named.length === 0) return [];
  const pods = objects.podsOf(service);
  // A sidecar verifies a destination with one bundle.
  const namedOnly: Decision = { kind: 'mtls', ids: [...new Set(ids)].sort() };
  const balanced: Route[] = service.ports.slice(0, maxPorts).flatMap(({ port, target }) => {
    const backends = pods.flatMap((pod) => portsAt(pod, target).map((at) => ({ pod, port: at })));
    const decision = isForeign ? namedOnly : decide(objects, service, backends, ids, policies);
    const route = { service, port, backends, decision };
    return [
      ...service.addresses.map((address) => ({ ...route, address, owner: service })),
      ...(namedPorts.length > 0 ? [] : named).map((address) => ({
        ...route,
        address,
        owner: undefined,
      })),
    ];
  });
  for (const address of named)
    for (const port of namedPorts)
      balanced.push({
        service,
        address,
        port,
        owner: undefined,
        backends: [],
        decision: namedOnly,
      });
  return balanced;
}

/** Returns the routes of one pod of a headless Service. Its peers also call ports that only the pod declares. */
export function memberRoutesOf(
  objects: ObjectsView,
  settings: MeshSettings,
  service: Service,
  policies: readonly ResolvedPolicy[],
  pod: Pod,
): Route[] {
  const { ids = [], isForeign } = settings.services.get(service.key) ?? {};
  const ports = new Set([
    ...service.ports.slice(0, maxPorts).flatMap(({ target }) => portsAt(pod, target)),
    ...pod.ports.map(({ port }) => port),
  ]);
  return [...ports].slice(0, maxPorts).flatMap((port) => {
    const backends = [{ pod, port }];
    const decision = decide(objects, service, backends, isForeign ? [] : ids, policies);
    return pod.addresses.map((address) => ({
      service,
      address,
      port,
      owner: pod,
      backends,
      decision,
    }));
  });
}

/** Returns the ports of a pod with a sidecar that do not accept mTLS. */
export function plaintextPortsOf(
  objects: Pick<ObjectsView, 'hasLegacySidecars'>,
  sidecar: SidecarRecord,
): readonly PortRange[] {
  // A port whose server speaks first recognises mTLS only by its mark.
  const isUnmarked = objects.hasLegacySidecars || sidecar.protocol === 1;
  return isUnmarked ? sidecar.plainPorts : sidecar.excludedPorts;
}

/** Returns why a backend cannot accept mTLS, or undefined if it can. */
export function findPlainCause(
  objects: Pick<ObjectsView, 'hasLegacySidecars'>,
  { pod: { key, sidecar, networks }, port }: Backend,
): string | undefined {
  if (sidecar === undefined) return `pod ${key} has no sidecar`;
  if (port === sidecarFacts.ports.status) return `port ${port} is the sidecar's own`;
  if (!hasPort(plaintextPortsOf(objects, sidecar), port)) return undefined;
  const excluded = `it is ${networks ? 'not in spec.ports, or ' : ''}in sigil/exclude-inbound-ports`;
  const serverFirst = 'its server speaks first, and sidecars of version 0.2 still run';
  const cause =
    hasPort(sidecar.excludedPorts, port) || (sidecar.protocol === 1 && sidecar.mode === 'strict')
      ? excluded
      : sidecar.protocol === 1
        ? `${serverFirst}, or ${excluded}`
        : serverFirst;
  return `port ${port} of pod ${key} takes no mTLS: ${cause}`;
}

/** Returns true if a backend accepts mTLS, and is strict or has policies that do not admit plaintext from every address. */
export function refusesPlain(
  objects: Pick<ObjectsView, 'hasLegacySidecars'>,
  backend: Backend,
  policies: readonly ResolvedPolicy[] = [],
): boolean {
  if (findPlainCause(objects, backend) !== undefined) return false;
  const access = new PodAccess(backend.pod, policies);
  const { outcome } = access.decide({ caller: plaintextCaller, port: backend.port });
  const isLimited = outcome === 'denied' || outcome === 'unknown';
  return outcome === 'refused' || (isLimited && access.findBypass(backend.port) === undefined);
}

/** Returns false for a pod that is not about to get traffic. A Job's pod often carries the labels of a Service by accident. */
export function mayGetTraffic({ node, isReady, workload }: Pod): boolean {
  return node !== '' && (isReady || !/\/(Cron)?Job\//.test(workload));
}

/**
 * Chooses mTLS or plaintext. The caller cannot know which pod kube-proxy picks, so one scheduled pod without mTLS
 * makes all calls plaintext, unless a pod is ready that would refuse or deny them.
 */
function decide(
  objects: ObjectsView,
  service: Service,
  backends: readonly Backend[],
  named: readonly string[],
  policies: readonly ResolvedPolicy[],
): Decision {
  const reason = backends
    .values()
    .filter(({ pod }) => mayGetTraffic(pod))
    .map((backend) => findPlainCause(objects, backend))
    .find(Boolean);
  const needsMtls = (one: Backend) => one.pod.isReady && refusesPlain(objects, one, policies);
  const isMixed = reason !== undefined;
  if (isMixed && named.length === 0 && !backends.some(needsMtls))
    return { kind: 'plain', reason, isMixed };
  const ids = [...new Set([...named, ...backends.flatMap(({ pod }) => objects.idsOf(pod))])].sort();
  if (ids.length > 0) return { kind: 'mtls', ids, isMixed };
  if (Object.keys(service.selector).length === 0) {
    return {
      kind: 'plain',
      reason:
        "the Service has no selector, and the server's configuration names no SPIFFE IDs for it",
    };
  }
  return {
    kind: 'idle',
    isMixed,
    reason:
      backends.length === 0
        ? 'the Service selects no pod with this port'
        : 'registration gives its pods no identity',
  };
}

function portsAt({ ports }: Pod, target: number | string): number[] {
  return typeof target === 'number'
    ? [target]
    : ports
        .filter(({ name }) => name === target)
        .map(({ port }) => port)
        .slice(0, 1);
}
