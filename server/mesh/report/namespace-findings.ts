import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Pod, Service } from '../model/facts.ts';
import { overBudgetCause } from '../model/route-budget.ts';
import { findDependencyPods } from '../model/server-dependencies.ts';
import { namespaceGaps } from '../observations/coverage.ts';
import { observedWorkloads } from '../policy-report/observed-workloads.ts';
import { findNamespaceExemption, unprotectedPorts } from './pod-mesh-status.ts';
import type { NamespaceFinding } from './finding.ts';
import { poolingFindings } from './pooling-findings.ts';
import { mapSteps, type Steps } from './steps.ts';

/** Returns what the label sigil/mesh would change in a namespace, using only the server's in-memory state. */
export function* namespaceFindings(mesh: MeshView, namespace: string): Steps<NamespaceFinding[]> {
  if (findNamespaceExemption(mesh.objects, namespace) !== undefined) {
    return [
      {
        breaks: 'permissive',
        subject: `Namespace ${namespace}`,
        message: "gets no sidecars, because it is Sigil's own or named like a system namespace",
        fix: 'move its workloads to a namespace whose name starts with neither kube- nor openshift',
      },
    ];
  }
  const pods = [...mesh.objects.podsByNamespace.of(namespace)];
  const services = [...mesh.objects.servicesByNamespace.of(namespace)];
  const findings = [
    ...(yield* mapSteps(pods, (pod) => podFindings(mesh, pod))).flat(),
    ...(yield* mapSteps(services, (service) => serviceFindings(mesh, service))).flat(),
    ...(yield* trafficFindings(mesh, namespace)),
    ...poolingFindings(mesh, namespace),
    ...dependencyFindings(mesh, (pod) => pod.namespace === namespace),
  ];
  return [...new Map(findings.map((one) => [one.subject + one.message, one])).values()];
}

/** Returns a finding for each chosen workload without which the server cannot start. */
export function dependencyFindings(
  mesh: MeshView,
  isChosen: (pod: Pod) => boolean,
): NamespaceFinding[] {
  const chosen = [...findDependencyPods(mesh)].filter(([pod]) => isChosen(pod));
  const byWorkload = new Map(chosen.map(([{ workload }, warning]) => [workload, warning]));
  return [...byWorkload].map(([subject, warning]) => ({ breaks: 'note', subject, ...warning }));
}

/** Returns a finding if strict mode would refuse plaintext `clients` at target ports of a Service; by default at any. */
export function refusedClients(
  mesh: MeshView,
  service: Service,
  clients: string,
  targets: readonly (number | string)[] = service.ports.map(({ target }) => target),
): NamespaceFinding[] {
  const closed = mesh.objects
    .podsOf(service)
    .flatMap((pod) =>
      targets
        .flatMap((target) =>
          typeof target === 'number'
            ? target
            : (pod.ports.find(({ name }) => name === target)?.port ?? []),
        )
        .filter((port) => wouldRefusePlaintext(mesh, pod, port)),
    );
  if (closed.length === 0) return [];
  const fix = permissiveFix(closed);
  return [
    {
      breaks: 'strict',
      subject: `Service ${service.key}`,
      message: `strict pods refuse ${clients}`,
      fix,
    },
  ];
}

function podFindings({ objects }: MeshView, pod: Pod): NamespaceFinding[] {
  const subject = pod.workload;
  if (pod.exemption !== undefined) {
    const message = `gets no sidecar, because ${pod.exemption}`;
    return [
      {
        breaks: 'note',
        subject,
        message,
        fix: 'list the ports that it calls in sigil/permissive-ports of strict pods',
      },
    ];
  }
  const findings: NamespaceFinding[] = [];
  if (pod.conflict !== undefined) {
    const { cause, fix } = pod.conflict;
    findings.push({
      breaks: 'strict',
      subject,
      message: `gets no sidecar, and is refused in strict mode or under an enforcing policy, because ${cause}`,
      fix: `${fix}, or label the pods sigil/mesh=disabled`,
    });
  }
  if (objects.oldNodes.has(pod.node)) {
    const message = `runs on node ${pod.node}, whose kubelet is older than 1.29 and has no native sidecars`;
    findings.push({
      breaks: 'permissive',
      subject,
      message,
      fix: 'upgrade the node, or keep the pods off it by a taint',
    });
  }
  const ports = unprotectedPorts(objects, pod).join(', ');
  if (ports !== '') {
    const message = `stays open to everybody and unencrypted on ${ports}, because the mesh covers only TCP`;
    findings.push({
      breaks: 'note',
      subject,
      message,
      fix: 'limit these ports by a NetworkPolicy',
    });
  }
  return findings;
}

function serviceFindings(mesh: MeshView, service: Service): NamespaceFinding[] {
  if (mesh.builder.isOverBudget(service)) {
    const fix = 'use fewer ports or service accounts, or move Services to another namespace';
    return [{ breaks: 'strict', subject: `Service ${service.key}`, message: overBudgetCause, fix }];
  }
  const isExposed = service.nodePorts.length + service.externalAddresses.length > 0;
  const scraper = 'a Prometheus without a sidecar that follows prometheus.io/scrape of the Service';
  return [
    ...(isExposed
      ? refusedClients(mesh, service, 'clients of its node ports and load balancer')
      : []),
    ...refusedClients(mesh, service, scraper, service.scrapedPorts),
  ];
}

function* trafficFindings(mesh: MeshView, namespace: string): Steps<NamespaceFinding[]> {
  const nowMs = mesh.clock.now();
  const workloads = yield* observedWorkloads(mesh, namespace, nowMs - recentMs);
  const callers = yield* mapSteps(workloads, ({ name, calls }) => {
    const secured = calls.filter(({ outcome }) => outcome === 'mtls').toReversed();
    const securedMs = new Map(
      secured.map((call) => [`${call.from.workload} ${call.port}`, call.last_seen_ms]),
    );
    return calls.flatMap(
      ({ outcome, from, to, port, last_seen_ms: lastMs }): NamespaceFinding[] => {
        const pod = mesh.objects.pods.get(to.name);
        const hasSwitched = (securedMs.get(`${from.workload} ${port}`) ?? -Infinity) > lastMs;
        if (outcome !== 'plain' || (from.workload !== '' && hasSwitched)) return [];
        if (pod !== undefined && !wouldRefusePlaintext(mesh, pod, port)) return [];
        const message = `${from.workload || 'an unknown client'} called port ${port} in plaintext within the last day`;
        return [
          {
            breaks: 'strict',
            subject: name,
            message,
            fix: `bring the caller into the mesh, or ${permissiveFix([port])}`,
          },
        ];
      },
    );
  });
  const gaps = namespaceGaps(mesh, namespace, nowMs)
    .filter(({ until_ms: untilMs }) => nowMs - untilMs < recentMs)
    .map(({ message }): NamespaceFinding => ({
      breaks: 'note',
      subject: `Namespace ${namespace}`,
      message,
      fix: 'run it in permissive mode for a day, and check again before strict',
    }));
  return [...callers.flat(), ...gaps];
}

function wouldRefusePlaintext({ objects }: MeshView, pod: Pod, port: number): boolean {
  const open = pod.openPorts ?? objects.namespaces.get(pod.namespace)?.openPorts ?? [];
  return pod.exemption === undefined && !hasPort(open, port);
}

function permissiveFix(ports: readonly number[]): string {
  return `annotate the pods with sigil/permissive-ports=${[...new Set(ports)].sort((a, b) => a - b).join(',')}`;
}

const recentMs = 86_400_000;
