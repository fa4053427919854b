import { anyPort } from '../../../mesh/access/pod-access.ts';
import { hasPort, sidecar, type PortRange } from '../../../mesh/sidecar/sidecar.ts';
import { destinationKey } from '../../../mesh/destinations/table.ts';
import { findPeers } from '../../../mesh/destinations/directory.ts';
import { hostAndPort } from '../../../common/text/host-port.ts';
import { scopeAnnotation } from '../../../mesh/webhook/pod-spec.ts';
import { sshPort } from '../../../mesh/workload/workload.ts';
import type { ReportObjects } from '../model/mesh-objects.ts';
import type { Pod, Service } from '../model/facts.ts';
import { findMissingBundle, foreignDomainsOf, type Federation } from '../model/federation.ts';
import { isInNetworks, resetsPlaintext } from '../model/plaintext-networks.ts';
import { findPlainCause, refusesPlain, type Backend, type Route } from '../model/routes.ts';
import { maxPorts, overBudgetCause } from '../model/route-budget.ts';
import { blockHint, blockText } from '../policy-report/blocks.ts';
import type { ReportInput } from './report-input.ts';

type Mesh = Federation &
  Pick<ReportInput, 'objects' | 'builder' | 'socketBalancer' | 'callers' | 'observations'>;

interface Verdict {
  readonly outcome: 'mtls' | 'plain' | 'refused' | 'reset';
  readonly message: string;
  /** Why the call is reset for now. `outcome` and `message` hold once that cause is gone. */
  readonly unready?: string;
}

interface ExplainedRoute extends Verdict {
  readonly via: string;
  /** The called address. */
  readonly address?: string;
  readonly backends: readonly Backend[];
}

/** Predicts the outcome of a pod's calls to a Service or pod, for each route. */
export function explainCall(mesh: Mesh, from: Pod, to: Pod | Service): ExplainedRoute[] {
  const services = to.kind === 'service' ? [to] : mesh.objects.servicesOf(to);
  const routes = services
    .flatMap((service) => mesh.builder.routesOf(service))
    .map((route) =>
      to.kind === 'service'
        ? route
        : { ...route, backends: route.backends.filter(({ pod }) => pod === to) },
    )
    .filter(({ backends }) => to.kind === 'service' || backends.length > 0);
  const verdicts = routes.map((route): ExplainedRoute => ({
    address: route.address,
    backends: route.backends.length > 0 ? route.backends : externalBackends(mesh, route),
    via: `Service ${route.service.key} at ${hostAndPort(route.address, route.port)}`,
    ...withReadiness(
      mesh,
      route,
      findBalancedVerdict(mesh, from, route) ?? verdictOf(mesh, from, route),
    ),
  }));
  const pods = to.kind === 'pod' ? [to] : mesh.objects.podsOf(to);
  const anywhere = pods.map((pod) => ({ pod, port: anyPort }));
  if (services.some(({ addresses, ports }) => addresses.length > 0 && ports.length > maxPorts))
    verdicts.push({
      via: 'further ports',
      backends: anywhere,
      ...plain(mesh.objects, `only the first ${maxPorts} ports of a Service take mTLS`, anywhere),
    });
  for (const service of services.filter((one) => mesh.builder.isOverBudget(one)))
    verdicts.push({
      via: `Service ${service.key}`,
      backends: anywhere,
      ...plain(mesh.objects, overBudgetCause, anywhere),
    });
  if (to.kind === 'service' && verdicts.length === 0) {
    const message = 'it has no ClusterIP with a TCP port, and no pod with an address';
    return [
      {
        via: `Service ${to.key}`,
        outcome: 'plain',
        message: message + blockHint(mesh, to.key),
        backends: [],
      },
    ];
  }
  // Ingress controllers and Prometheus call the pods of a Service at their own addresses.
  const backends =
    to.kind === 'service'
      ? routes.flatMap((route) => readyBackends(route.backends).slice(0, 1))
      : routes.flatMap((route) => route.backends);
  const declared = to.kind === 'pod' ? to.ports.map(({ port }) => ({ pod: to, port })) : [];
  const direct = new Map<string, ExplainedRoute>();
  const isPortless = verdicts.length + declared.length === 0;
  for (const backend of isPortless ? anywhere : [...backends, ...declared]) {
    const { pod, port } = backend;
    const [address] = pod.addresses;
    if (
      address === undefined ||
      routes.some((route) => route.address === address && route.port === port)
    )
      continue;
    const via = `the own address of pod ${pod.key}${isPortless ? '' : `, ${hostAndPort(address, port)}`}`;
    direct.set(via, {
      via,
      address,
      backends: [backend],
      ...directVerdict(mesh, from, address, backend),
    });
  }
  return [...verdicts, ...direct.values()];
}

/** A ClusterIP refuses connections while no pod behind it is ready. */
function withReadiness({ objects }: Mesh, route: Route, verdict: Verdict): Verdict {
  const { owner, service, backends, isPartial } = route;
  if (owner?.kind !== 'service' || service.publishesUnready) return verdict;
  if (backends.length === 0 || backends.some(({ pod }) => pod.isReady)) return verdict;
  // A question about one pod has only that backend.
  if (objects.podsOf(service).some(({ isReady }) => isReady)) return verdict;
  const failed = backends.find(({ pod }) => pod.sidecarFailure !== undefined)?.pod;
  const cause = failed === undefined ? '' : `; in pod ${failed.key}, ${failed.sidecarFailure}`;
  if (isPartial)
    return {
      ...verdict,
      message: `${verdict.message}; but no pod of the Service that you may see is ready${cause}`,
    };
  return { ...verdict, unready: `no pod of the Service is ready${cause}` };
}

/** A hand-written EndpointSlice chooses the port. Unless the Service's target port matches one, any declared port is possible. */
function externalBackends({ builder }: Mesh, route: Route): Backend[] {
  const target = route.service.ports.find(({ port }) => port === route.port)?.target ?? route.port;
  return builder.workloadsOf(route.service).flatMap((pod) => {
    const exact = pod.ports.filter(({ port }) => port === target);
    const ports = (exact.length > 0 ? exact : pod.ports).map(({ port }) => port);
    return (ports.length > 0 ? ports : [anyPort]).map((port) => ({ pod, port }));
  });
}

/** The inputs that determine the outcome of a call to one address and port. */
type Call = Pick<Route, 'address' | 'port' | 'backends' | 'decision'> & {
  readonly service: Pick<Service, 'key' | 'namespace'>;
};

/**
 * Returns the verdict for a ClusterIP that an eBPF data plane replaces in `connect()`. The sidecar then sees a call to one of
 * the pods, so the worst of those calls counts.
 */
function findBalancedVerdict(mesh: Mesh, from: Pod, route: Route): Verdict | undefined {
  const { socketBalancer } = mesh;
  if (socketBalancer === undefined || route.owner?.kind !== 'service') return undefined;
  if (from.sidecar === undefined || from.isExternal || route.decision.kind === 'idle')
    return undefined;
  const verdicts = readyBackends(route.backends).flatMap((backend) =>
    backend.pod.addresses.slice(0, 1).map((address) => directVerdict(mesh, from, address, backend)),
  );
  const worstFirst = ['refused', 'reset', 'plain', 'mtls'];
  const { outcome, message } = verdicts.sort(
    (a, b) => worstFirst.indexOf(a.outcome) - worstFirst.indexOf(b.outcome),
  )[0] ?? {
    outcome: 'plain',
    message: "the call is mTLS only if the endpoint's own address and port take mTLS",
  };
  return {
    outcome,
    message: `${socketBalancer} picks an endpoint before the sidecar sees the call: ${message}`,
  };
}

function directVerdict(mesh: Mesh, from: Pod, address: string, backend: Backend): Verdict {
  const { objects } = mesh;
  const { pod, port } = backend;
  if (
    from.sidecar?.protocol === 1 &&
    !mesh.builder.table.findFor(from.namespace, destinationKey(address, port))
  )
    return plain(
      objects,
      `the sidecar of pod ${from.key} is of version 0.2, which calls pod addresses in plaintext; restart the pod`,
      [backend],
    );
  const ids = objects.idsOf(pod);
  const reason =
    findPlainCause(objects, backend) ??
    (ids.length === 0 ? `registration gives pod ${pod.key} no identity` : undefined);
  const decision =
    reason === undefined ? { kind: 'mtls' as const, ids } : { kind: 'plain' as const, reason };
  const verdict = verdictOf(mesh, from, {
    address,
    port,
    backends: [backend],
    decision,
    service: pod,
  });
  const owner = objects.findOwner(address);
  if (verdict.outcome !== 'mtls' || owner === pod || !pod.isExternal || owner?.kind !== 'pod')
    return verdict;
  // The programs of one machine share its address, and the table has the identity of only one of them.
  const accepted = `${objects.idsOf(from).join(' or ')} must accept ${ids.join(', ')}`;
  return {
    outcome: 'mtls',
    message: `${accepted}; ${owner.key} has the same address, and a caller with redirect rules accepts only that workload's identity`,
  };
}

function verdictOf(mesh: Mesh, from: Pod, call: Call): Verdict {
  const { objects } = mesh;
  const { address, port, decision } = call;
  const backends = readyBackends(call.backends);
  if (backends.length === 0 && decision.kind === 'idle')
    return { outcome: 'reset', message: decision.reason + blockHint(mesh, call.service.key) };
  const bypass = findBypassCause(from, call);
  const unencrypted = (cause: string) =>
    limitPlaintext(from, call, plain(objects, cause, backends));
  if (bypass !== undefined) return unencrypted(bypass);
  const peerIds = findPeers(mesh.builder.table, from.namespace, address, port);
  if (peerIds === undefined) {
    const limited = `${scopeAnnotation} of namespace ${from.namespace} does not name ${call.service.namespace}`;
    return unencrypted(decision.kind === 'mtls' ? limited : decision.reason);
  }
  const plaintextCause = backends.map((backend) => findPlainCause(objects, backend)).find(Boolean);
  if (plaintextCause !== undefined)
    return { outcome: 'reset', message: `the caller sends mTLS, but ${plaintextCause}` };
  const answering =
    backends.length > 0 ? backends.flatMap(({ pod }) => objects.idsOf(pod)) : peerIds;
  const blocked = answering.find((id) => mesh.callers.blocked.has(id));
  if (blocked !== undefined)
    return {
      outcome: 'reset',
      message: `the caller refuses the called identity, and sends no plaintext instead: ${blockText(blocked)}`,
    };
  const trustFailure = findTrustFailure(mesh, from, peerIds, backends);
  if (trustFailure !== undefined) return { outcome: 'reset', message: trustFailure };
  const withoutIdentity = [
    from,
    ...backends.map(({ pod }) => pod).filter(({ isReady }) => isReady),
  ].find((pod) => objects.idsOf(pod).length === 0);
  if (withoutIdentity !== undefined) {
    return {
      outcome: 'reset',
      message: `registration gives pod ${withoutIdentity.key} no identity; only an entry made by hand could`,
    };
  }
  return {
    outcome: 'mtls',
    message: `${objects.idsOf(from).join(' or ')} accepts only ${peerIds.join(', ')}`,
  };
}

/** Applies the caller's `sigil/plaintext-networks`. */
function limitPlaintext(from: Pod, { address, port }: Call, verdict: Verdict): Verdict {
  if (verdict.outcome !== 'plain' || !resetsPlaintext(from, address, port)) return verdict;
  return {
    outcome: 'reset',
    message: `the address is not in the caller's sigil/plaintext-networks, so only the application's own TLS passes: ${verdict.message}`,
  };
}

/** Returns why the caller would not accept the answer from a destination of another trust domain. */
function findTrustFailure(
  mesh: Mesh,
  from: Pod,
  peerIds: readonly string[],
  [local]: readonly Backend[],
): string | undefined {
  const foreign = foreignDomainsOf(mesh.trustDomain, peerIds);
  if (foreign.length === 0) return undefined;
  if (local !== undefined)
    return `the caller accepts only identities of ${foreign.join()}, but the Service selects pod ${local.pod.key}`;
  const cause =
    from.sidecar?.protocol === 1
      ? 'has a sidecar of version 0.2, which verifies no other trust domain; restart the pod'
      : findMissingBundle(mesh, from, foreign);
  return cause && `pod ${from.key} ${cause}`;
}

/** Returns why the call bypasses the caller's sidecar, or undefined if it does not. */
function findBypassCause(from: Pod, { address, port }: Call): string | undefined {
  if (from.sidecar === undefined) return `pod ${from.key} has no sidecar`;
  if (port === 53) return 'DNS bypasses the sidecar';
  if (hasPort(sidecarPorts, port)) return 'calls to the ports of sidecars bypass the sidecar';
  if (from.networks && port === sshPort) return 'SSH bypasses the sidecar of a virtual machine';
  if (from.networks && !isInNetworks(address, from.networks))
    return "the address is not in the caller's spec.networks";
  if (hasPort(from.sidecar.bypassPorts, port))
    return "the port is in the caller's sigil/exclude-outbound-ports";
  return isInNetworks(address, from.sidecar.bypassNetworks)
    ? "the address is in the caller's sigil/exclude-outbound-networks"
    : undefined;
}

/** Returns the ready backends, which kube-proxy picks from; all of them if none is ready. */
function readyBackends(backends: readonly Backend[]): readonly Backend[] {
  const ready = backends.filter(({ pod }) => pod.isReady && !pod.isTerminating);
  return ready.length > 0 ? ready : backends;
}

function plain(objects: ReportObjects, cause: string, backends: readonly Backend[]): Verdict {
  const strict = backends.find((backend) => refusesPlain(objects, backend));
  return strict === undefined
    ? { outcome: 'plain', message: cause }
    : {
        outcome: 'refused',
        message: `pod ${strict.pod.key} is strict, and the call is plain: ${cause}`,
      };
}

/** Must match `mesh/cni/sigil-redirect`. */
const sidecarPorts: readonly PortRange[] = [
  [sidecar.ports.inbound, sidecar.ports.inbound],
  [sidecar.ports.rulesCheck, sidecar.ports.last],
];
