interface Limits {
  readonly namespace: number;
  readonly total: number;
}

interface Group {
  readonly pods: Set<string>;
  weight: number;
}

/**
 * Holds a value for each of the pods that were updated last. A namespace that exceeds its limit loses its own oldest pods,
 * so the others always have the rest of the total.
 */
export class RecentPods<T> {
  readonly #limits: Limits;
  /** By `NAMESPACE/NAME`, oldest first. */
  readonly #pods = new Map<string, { readonly value: T; readonly weight: number }>();
  readonly #namespaces = new Map<string, Group>();
  #weight = 0;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#pods.size;
  }

  get(pod: string): T | undefined {
    return this.#pods.get(pod)?.value;
  }

  /** Returns the values of a namespace's pods; for the empty one, of all. */
  values(namespace = ''): IteratorObject<T> {
    if (namespace === '') return this.#pods.values().map(({ value }) => value);
    const pods = this.#namespaces.get(namespace)?.pods ?? new Set<string>();
    return pods.values().map((pod) => this.get(pod) as T);
  }

  /** `weight` is the part of the limits that the value takes. */
  set(pod: string, value: T, weight = 1): void {
    this.#delete(pod);
    const group = this.#namespaces.get(namespaceOf(pod)) ?? { pods: new Set(), weight: 0 };
    this.#namespaces.set(namespaceOf(pod), group);
    this.#pods.set(pod, { value, weight });
    group.pods.add(pod);
    group.weight += weight;
    this.#weight += weight;
    this.#evict(group.pods, () => group.weight > this.#limits.namespace);
    this.#evict(this.#pods.keys(), () => this.#weight > this.#limits.total);
  }

  #evict(oldestFirst: Iterable<string>, isFull: () => boolean): void {
    // Finding the first key skips over all recently deleted ones.
    if (!isFull()) return;
    for (const pod of oldestFirst) {
      if (!isFull()) return;
      this.#delete(pod);
    }
  }

  #delete(pod: string): void {
    const { weight } = this.#pods.get(pod) ?? {};
    const group = this.#namespaces.get(namespaceOf(pod));
    if (weight === undefined || group === undefined) return;
    this.#pods.delete(pod);
    group.pods.delete(pod);
    group.weight -= weight;
    this.#weight -= weight;
    if (group.pods.size === 0) this.#namespaces.delete(namespaceOf(pod));
  }
}

function namespaceOf(pod: string): string {
  return pod.split('/', 1)[0] ?? '';
}
