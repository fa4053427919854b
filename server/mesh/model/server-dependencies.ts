import { hasPort } from '../../../mesh/sidecar/sidecar.ts';
import type { Pod } from './facts.ts';
import type { ReportObjects } from './mesh-objects.ts';

/** A service without which the server cannot start. */
export interface ServerDependency {
  readonly what: string;
  readonly host: string;
  readonly port: number;
}

interface DependencyWarning {
  readonly message: string;
  readonly fix: string;
}

/** Returns the pods that serve a dependency on a port that passes their sidecar, or would if they had one. */
export function findDependencyPods(mesh: {
  readonly objects: ReportObjects;
  readonly dependencies?: readonly ServerDependency[] | undefined;
}): Map<Pod, DependencyWarning> {
  const { objects, dependencies = [] } = mesh;
  const found = new Map<Pod, DependencyWarning>();
  for (const { what, host, port } of dependencies) {
    // SERVICE.NAMESPACE, after the name of a pod or before the cluster's domain.
    const key = /^(?:[^.]+\.)??([^.]+)\.([^.]+)(?:\.svc(?:\..*)?)?$/.exec(host.toLowerCase());
    const service = /^[\d.]+$|:/.test(host)
      ? objects.findOwner(host)
      : objects.services.get(`${key?.[2]}/${key?.[1]}`);
    if (service?.kind !== 'service') continue;
    const target = service.ports.find((one) => one.port === port)?.target ?? port;
    for (const pod of objects.podsOf(service)) {
      const podPort = pod.ports.find(({ name }) => name === target)?.port ?? Number(target);
      const bypassed = pod.sidecar?.excludedPorts ?? pod.openPorts ?? [];
      if (pod.exemption !== undefined || hasPort(bypassed, podPort)) continue;
      found.set(pod, {
        message: `serves Sigil's ${what}. After an outage its sidecar can wait for the server, which waits for this pod`,
        fix: `annotate the pods with sigil/exclude-inbound-ports=${podPort}`,
      });
    }
  }
  return found;
}
