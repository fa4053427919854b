/**
 * Builds what the team of one namespace may know of a mesh. Its reports read nothing else, so they
 * need no filter.
 *
 * - Public: Services, identities, blocks and the labels of namespaces. Every sidecar holds the
 *   first three, and the status of any policy shows what a selector of namespaces matches.
 * - The team's own: its pods, policies and calls, and the ClusterMeshPolicies that apply to it.
 * - Of a peer, which is a workload that has a call with the team: its pods, and whether its
 *   policies allow the team's calls.
 * - Private: the policies of other namespaces, their calls with third parties, and their other
 *   workloads.
 */
import { Groups } from '../../../common/collections/groups.ts';
import { isOutbound } from '../../../mesh/connections/connection-total.ts';
import type { Pod, Service } from '../model/facts.ts';
import type { ReportObjects } from '../model/mesh-objects.ts';
import { findPlainCause, mayGetTraffic, type Route } from '../model/routes.ts';
import { namespaceOf, stableName, type Fact, type Observation } from '../observations/fact.ts';
import type { ObservationsView } from '../observations/observation-mirror.ts';
import { presentName } from '../observations/present-name.ts';
import type { Policy } from '../policy/resolve-policy.ts';
import type { Connection } from './connection-log.ts';
import type { ReportInput } from './report-input.ts';
import { mapSteps, type Steps } from './steps.ts';

type Call = Pick<Connection, 'from' | 'to' | 'outcome'>;

/** The calls of a team, and what they name. */
interface Calls {
  readonly local: readonly Connection[];
  readonly stored: readonly Observation<'connection'>[];
  /** The stable names of the workloads at both ends, as stored and as they are today. */
  readonly workloads: ReadonlySet<string>;
  readonly services: ReadonlySet<string>;
  /** The SPIFFE IDs with which the team has called. */
  readonly ownIds: ReadonlySet<string>;
}

export function* teamInput(mesh: ReportInput, team: string): Steps<ReportInput> {
  const calls = yield* callsOf(mesh, team);
  const objects = yield* objectsFor(mesh.objects, team, calls);
  const { builder, callers, sidecars } = mesh;
  const isKnown = (pod: Pod) => objects.pods.has(pod.key);
  return {
    trustDomain: mesh.trustDomain,
    version: mesh.version,
    clock: mesh.clock,
    retentionMs: mesh.retentionMs,
    isKubernetes: mesh.isKubernetes,
    dependencies: mesh.dependencies,
    socketBalancer: mesh.socketBalancer,
    manifests: mesh.manifests,
    kernelLosses: mesh.kernelLosses,
    isServed: (node) => mesh.isServed(node),
    hasBundle: (pod, trustDomain) => mesh.hasBundle(pod, trustDomain),
    refresh: () => mesh.refresh(),
    client: {
      get: (path, signal) =>
        path.startsWith(`/apis/apps/v1/namespaces/${team}/`)
          ? mesh.client.get(path, signal)
          : Promise.reject(new Error(`the report of a team may not read ${path}`)),
    },
    objects,
    callers,
    // Each of their methods is about one pod, and a report has only those of `objects`.
    sidecars,
    observations: observationsFor(mesh.observations, team, calls),
    connections: {
      reportedIn: (namespace) =>
        calls.local.filter((call) => namespace === '' || reporterOf(call) === namespace),
    },
    policies: policiesFor(mesh, team, calls),
    builder: {
      table: builder.table,
      isOverBudget: (service) => builder.isOverBudget(service),
      workloadsOf: (service) => builder.workloadsOf(service).filter(isKnown),
      switchedRoutes: (service, policies) =>
        service.namespace === team ? builder.switchedRoutes(service, policies) : [],
      routesOf: (service) =>
        service.namespace === team
          ? builder.routesOf(service)
          : builder.routesOf(service).flatMap((route) => withKnownPods(objects, route)),
    },
  };
}

function* callsOf({ connections, observations }: ReportInput, team: string): Steps<Calls> {
  const [workloads, services, ownIds] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const keepOwn = <T extends Call>(call: T): T[] => {
    const { from, to } = call;
    const isOutgoing = namespaceOf(from.name) === team;
    // Only the caller saw a call to a Service, whose name may be a guess from a node port.
    if (!isOutgoing && (to.kind !== 'pod' || namespaceOf(to.name) !== team)) return [];
    for (const { workload } of [from, to])
      workloads.add(stableName(workload)).add(presentName(observations, workload));
    if (to.kind === 'service') services.add(to.name);
    // The team's own sidecars can report any identity, so only a peer's word counts.
    if (isOutgoing && reporterOf(call) !== team) ownIds.add(from.spiffe_id);
    return [call];
  };
  const local = (yield* mapSteps(connections.reportedIn(''), keepOwn)).flat();
  const stored = (yield* mapSteps(observations.all('connection', team), keepOwn)).flat();
  return { local, stored, workloads, services, ownIds };
}

function reporterOf({ from, to, outcome }: Call): string {
  return namespaceOf((isOutbound(outcome) ? from : to).name);
}

function* objectsFor(all: ReportObjects, team: string, calls: Calls): Steps<ReportObjects> {
  const [pods, services] = [new Map<string, Pod>(), new Map<string, Service>()];
  const [podsByNamespace, servicesByNamespace] = [new Groups<Pod>(), new Groups<Service>()];
  const addService = (service: Service) => {
    services.set(service.key, service);
    servicesByNamespace.add(service.namespace, service);
  };
  const names = new Set([team, ...[...calls.workloads, ...calls.services].map(namespaceOf)]);
  for (const name of names) {
    yield* mapSteps(all.servicesByNamespace.of(name), (service) => {
      if (name === team || calls.services.has(service.key)) addService(service);
    });
    yield* mapSteps(all.podsByNamespace.of(name), (pod) => {
      if (name !== team && !calls.workloads.has(stableName(pod.workload))) return;
      pods.set(pod.key, pod);
      podsByNamespace.add(name, pod);
      for (const service of all.servicesOf(pod)) addService(service);
    });
  }
  const isKnown = ({ kind, key }: Pod | Service) => (kind === 'pod' ? pods : services).has(key);
  return {
    hasLegacySidecars: all.hasLegacySidecars,
    supportsLegacySidecars: all.supportsLegacySidecars,
    namespaces: new Map([...all.namespaces].filter(([name]) => names.has(name))),
    pods,
    podsByNamespace,
    services,
    servicesByNamespace,
    idsOf: (pod) => all.idsOf(pod),
    servicesOf: (pod) => all.servicesOf(pod),
    podsOf: (service) => all.podsOf(service).filter(isKnown),
    podsMatching: (namespace, selector) => all.podsMatching(namespace, selector).filter(isKnown),
    findOwner: (address) => [all.findOwner(address)].find((owner) => owner && isKnown(owner)),
  };
}

/** Whether a route takes mTLS is in the table. Which pod causes that may be private. */
function withKnownPods(objects: ReportObjects, route: Route): Route[] {
  if (route.owner?.kind === 'pod' && !objects.pods.has(route.owner.key)) return [];
  const backends = route.backends.filter(({ pod }) => objects.pods.has(pod.key));
  if (route.decision.kind === 'mtls') return [{ ...route, backends, isPartial: true }];
  const cause = backends
    .filter(({ pod }) => mayGetTraffic(pod))
    .map((backend) => findPlainCause(objects, backend))
    .find(Boolean);
  const reason =
    route.decision.kind === 'idle'
      ? 'no pod behind the Service can answer'
      : (cause ?? 'not all that is behind the Service takes mTLS');
  return [{ ...route, backends, isPartial: true, decision: { kind: route.decision.kind, reason } }];
}

function observationsFor(all: ObservationsView, team: string, calls: Calls): ObservationsView {
  const mayKnow = (kind: Fact['kind'], subject: string) =>
    kind === 'node' ||
    kind === 'gap' ||
    (kind === 'workload' && calls.workloads.has(subject)) ||
    ((kind === 'workload' || kind === 'overflow') && namespaceOf(subject) === team);
  return {
    sync: (what) => all.sync(what),
    find: (kind, subject) => (mayKnow(kind, subject) ? all.find(kind, subject) : undefined),
    all: <Kind extends Fact['kind']>(kind: Kind, namespace = '') => {
      if (kind !== 'connection') return [team, ''].includes(namespace) ? all.all(kind, team) : [];
      const isInside = ({ name }: Call['from']) =>
        namespace === '' || namespaceOf(name) === namespace;
      return calls.stored.filter(
        ({ from, to }) => isInside(from) || isInside(to),
      ) as Observation<Kind>[];
    },
    lostUntilMs: () => all.lostUntilMs(team),
    recordingSinceMs: (_, nowMs) => all.recordingSinceMs(team, nowMs),
  };
}

function policiesFor(
  { policies, callers }: ReportInput,
  team: string,
  calls: Calls,
): ReportInput['policies'] {
  const ownIds = calls.ownIds.union(new Set(callers.callersOf({ namespace: team }, team)));
  const ofPeers = new Map<string, readonly Policy[]>();
  return {
    of(namespace) {
      if (namespace === team) return policies.of(team);
      const list =
        ofPeers.get(namespace) ?? policies.of(namespace).map((policy) => asPrivate(policy, ownIds));
      ofPeers.set(namespace, list);
      return list;
    },
    definedIn: (namespace) => (namespace === team ? policies.definedIn(team) : []),
    selectedBy: (name) => policies.selectedBy(name).filter((namespace) => namespace === team),
    namespaces: () => [team],
    findObject: (namespace, name) =>
      namespace === team ? policies.findObject(team, name) : undefined,
  };
}

/** Keeps only what decides the calls of these identities, and plaintext calls. */
function asPrivate(policy: Policy, ownIds: ReadonlySet<string>): Policy {
  const { selector, isEnforcing, isClusterWide } = policy;
  const rules = policy.rules.flatMap((rule) => {
    const callers = rule.callers.filter((id) => ownIds.has(id) || !id.startsWith('spiffe://'));
    return callers.length > 0 ? { ...rule, callers } : [];
  });
  const unnamed = { name: '', errors: [], unresolved: [], bytes: 0, splitRules: new Map() };
  return { ...unnamed, selector, rules, isEnforcing, isClusterWide, isPrivate: true };
}
