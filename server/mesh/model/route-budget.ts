import type { Pod, Service } from './facts.ts';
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
  /** For a headless Service: the share of each pod, by its key. */
  readonly #shares = new WeakMap<Service, Map<string, number>>();

  constructor(objects: MeshObjects) {
    this.#objects = objects;
  }

  /** Call it when the pods of a Service or their identities have changed. */
  forget(service: Service): void {
    this.#bytes.delete(service);
  }

  /** Like `forget`, for one pod of a headless Service. */
  recount(service: Service, key: string): void {
    const [bytes, shares] = [this.#bytes.get(service), this.#shares.get(service)];
    if (bytes === undefined || shares === undefined) return;
    const pod = this.#objects.findMember(service, key);
    const share = pod === undefined ? 0 : this.#shareOf(service, pod);
    this.#bytes.set(service, bytes + share - (shares.get(key) ?? 0));
    if (pod === undefined) shares.delete(key);
    else shares.set(key, share);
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
    const pods = this.#objects.podsOf(service);
    const shares = new Map(pods.map((pod) => [pod.key, this.#shareOf(service, pod)]));
    const bytes = shares.values().reduce((sum, share) => sum + share, 0);
    if (service.addresses.length === 0) {
      this.#shares.set(service, shares);
      return bytes;
    }
    const row = rowBytes(new Set(pods.flatMap((pod) => this.#objects.idsOf(pod))));
    if (row > maxIdBytes) return Infinity;
    return bytes + Math.min(service.ports.length, maxPorts) * service.addresses.length * row;
  }

  #shareOf(service: Service, pod: Pod): number {
    const ports = Math.min(service.ports.length, maxPorts);
    // A named target port is searched among the pod's ports.
    const bytes = ports * (backendBytes + pod.ports.length);
    if (service.addresses.length > 0) return bytes;
    const rows = Math.min(ports + pod.ports.length, maxPorts) * (pod.addresses.length || 1);
    return bytes + rows * rowBytes(this.#objects.idsOf(pod));
  }
}

function oldestFirst(a: Service, b: Service): number {
  return a.createdMs - b.createdMs || (a.key < b.key ? -1 : 1);
}

const backendBytes = 50;
