import { poolAnnotation } from '../../../mesh/webhook/pod-spec.ts';
import type { MeshView } from '../mesh-view.ts';
import type { Service } from '../model/facts.ts';
import type { Backend } from '../model/routes.ts';
import type { NamespaceFinding } from './finding.ts';

/** A pod gets many short connections if it has had this many, and at least one a second since it was created. */
const manyConnections = 1_000;

/** Returns the HTTP ports of a namespace's Services that pooling would make cheaper, and the mistakes in their annotations. */
export function poolingFindings(mesh: MeshView, namespace: string): NamespaceFinding[] {
  const counts = new Map<string, number>();
  const calls = mesh.connections.reportedIn(namespace).filter(({ outcome }) => outcome === 'mtls');
  for (const { to, port, count } of calls)
    counts.set(`${to.name} ${port}`, (counts.get(`${to.name} ${port}`) ?? 0) + count);
  const isBusy = ({ pod, port }: Backend) =>
    (counts.get(`${pod.key} ${port}`) ?? 0) >=
    Math.max(manyConnections, (mesh.clock.now() - pod.createdMs) / 1000);

  return [...mesh.objects.servicesByNamespace.of(namespace)].flatMap((service) => {
    const busy = mesh.builder
      .routesOf(service)
      .filter(({ owner, port }) => owner === service && !service.pooledPorts.includes(port))
      .filter(({ port, backends }) =>
        backends.some((one) => isBusy(one) && (service.httpPorts.includes(port) || readsHttp(one))),
      );
    const ports = [...new Set(busy.map(({ port }) => port))];
    return [...ports.map((port) => recommendation(service, port)), ...mistakes(service)];
  });
}

function readsHttp({ pod, port }: Backend): boolean {
  return pod.sidecar?.httpPorts.includes(port) === true;
}

function recommendation(service: Service, port: number): NamespaceFinding {
  return note(
    service,
    `gets many short connections on the HTTP port ${port}, and each costs a TLS handshake`,
    `annotate it with ${poolAnnotation}=${[...service.pooledPorts, port].join()}, unless its clients authenticate per connection`,
  );
}

function mistakes(service: Service): NamespaceFinding[] {
  const unknown = service.unknownPooledPorts.map((item) =>
    note(
      service,
      `has no TCP port ${item}, which its annotation ${poolAnnotation} names`,
      "name the Service's own ports by number or name, separated by commas",
    ),
  );
  if (service.addresses.length > 0 || service.pooledPorts.length === 0) return unknown;
  const message = `is headless, so its annotation ${poolAnnotation} has no effect`;
  return [...unknown, note(service, message, 'call a Service that has a ClusterIP')];
}

function note({ key }: Service, message: string, fix: string): NamespaceFinding {
  return { breaks: 'note', subject: `Service ${key}`, message, fix };
}
