import type { Service } from './facts.ts';
import type { MeshObjects } from './mesh-objects.ts';

/** The limit per Service, or per pod of a headless Service. Each port costs memory in every sidecar. */
export const maxPorts = 128;

/** The limit for the routes of one namespace, and again for its destinations that the table holds after their removal. */
export const maxNamespaceBytes = 32 * 1024 * 1024;

/** The limit for the SPIFFE IDs of one row, which must fit into an RPC message. */
const maxIdBytes = 256 * 1024;

export const overBudgetCause =
  'sidecars call its ClusterIP, if it has one, in plaintext, because its SPIFFE IDs exceed 256 KiB or the Services of its namespace exceed 32 MiB of the destination table';

/** Estimates the size of a table row with these SPIFFE IDs. */
export function rowBytes(ids: Iterable<string>): number {
  return Iterator.from(ids).reduce((sum, id) => sum + id.length, 200);
}

/**
 * Decides which Services get routes. These multiply Services, ports, pods and identities, so a few objects of one namespace
 * could otherwise exhaust the memory of every server and agent. The result depends only on the objects, and older Services win.
 */
export class RouteBudget {
  readonly #objects: MeshObjects;
  readonly #bytes = new WeakMap<Service, number>();

  constructor(objects: MeshObjects) {
    this.#objects = objects;
  }

  /** Call it when the pods of a Service or their identities have changed. */
  forget(service: Service): void {
    this.#bytes.delete(service);
  }

  /** Returns the Services of a namespace that do not fit. */
  excessOf(namespace: string): Set<Service> {
    const services = [...this.#objects.servicesByNamespace.of(namespace)];
    for (const service of services)
      if (!this.#bytes.has(service)) this.#bytes.set(service, this.#estimate(service));
    const bytesOf = (service: Service) => this.#bytes.get(service) ?? 0;
    const excess = new Set<Service>();
    if (services.reduce((sum, one) => sum + bytesOf(one), 0) <= maxNamespaceBytes) return excess;
    let leftBytes = maxNamespaceBytes;
    for (const service of services.sort(oldestFirst)) {
      if (bytesOf(service) > leftBytes) excess.add(service);
      else leftBytes -= bytesOf(service);
    }
    return excess;
  }

  #estimate(service: Service): number {
    const isHeadless = service.addresses.length === 0;
    const ports = Math.min(service.ports.length, maxPorts);
    const all = new Set<string>();
    let bytes = 0;
    for (const pod of this.#objects.podsOf(service)) {
      const ids = this.#objects.idsOf(pod);
      for (const id of ids) all.add(id);
      // A named target port is searched among the pod's ports.
      bytes += ports * (backendBytes + pod.ports.length);
      if (isHeadless)
        bytes +=
          Math.min(ports + pod.ports.length, maxPorts) *
          (pod.addresses.length || 1) *
          rowBytes(ids);
    }
    if (!isHeadless && rowBytes(all) > maxIdBytes) return Infinity;
    return bytes + ports * (isHeadless ? 0 : service.addresses.length * rowBytes(all));
  }
}

function oldestFirst(a: Service, b: Service): number {
  return a.createdMs - b.createdMs || (a.key < b.key ? -1 : 1);
}

const backendBytes = 50;
