import { hostAndPort } from '../../common/text/host-port.ts';
import { hasPort, parsePortsText } from '../sidecar/sidecar.ts';
import { addressPrefix, coveringPrefixes, networkPrefix } from './address-prefixes.ts';
import {
  blockedKey,
  destinationKey,
  isSharedKey,
  podKey,
  policyKey,
  scopeKey,
  type Destination,
  type Table,
} from './table.ts';

/** How the sidecars of one namespace learn about Services. */
interface ServicePlan {
  /** `ADDRESS:PORT` of the destinations that are sent before their first call, and so can be called while the agent is down. */
  readonly prefetched: readonly string[];
  /** The prefixes of all other destinations, which a sidecar fetches at its first call. */
  readonly onDemand: readonly string[];
  /** `ADDRESS:PORT` of the destinations whose HTTP requests are pooled. */
  readonly pooled: readonly string[];
}

interface CachedPlan {
  readonly plan: ServicePlan;
  /** The number of destinations in the namespace's scope. */
  count: number;
}

/** Each destination that is prefetched costs a sidecar about 45 KiB. */
export const maxPrefetched = 200;
/** In a larger cluster, only this many of the sidecar's own namespace are prefetched. */
const maxPrefetchedOfNamespace = 100;
/** A Service of another namespace with more SPIFFE IDs is not prefetched, so that it costs only the sidecars that call it. */
const maxPrefetchedIds = 64;

/** A pool costs as much as a prefetched destination. Those of the sidecar's own namespace come first, and the rest are called without one. */
export const maxPools = 64;

/** Indexes the mesh destination table for a node's sidecars. A change discards only the plans that it affects. */
export class Directory {
  readonly #table: Table;
  readonly #destinations = new Map<string, Destination>();
  readonly #plans = new Map<string, CachedPlan>();
  /** By network prefix: the keys of the pod addresses in it. */
  readonly #networks = new Map<string, Set<string>>();
  #podNetworks: readonly string[] | undefined;

  /**
   * Calls `onChange` after each change. `concernsAll` is false if only policies changed, or addresses that sidecars fetch on
   * demand. `keys` has the `podKey` of each such address, also of a Service's.
   */
  constructor(table: Table, onChange: (keys: readonly string[], concernsAll: boolean) => void) {
    this.#table = table;
    this.#index([...table.keys()]);
    let isFirst = table.version === '';
    table.follow((keys) => {
      const addresses = keys.flatMap(
        (key) => (table.getStored(key)?.destination ?? this.#destinations.get(key))?.address ?? [],
      );
      onChange([...keys, ...addresses.map(podKey)], this.#index(keys) || isFirst);
      isFirst = false;
    });
  }

  /** The prefixes that cover the addresses of all pods with a sidecar. */
  get podNetworks(): readonly string[] {
    return (this.#podNetworks ??= coveringPrefixes(this.#networks.keys()));
  }

  /** Returns the SPIFFE IDs that may answer a call from this namespace, or undefined if the call is plaintext. */
  findPeers(namespace: string, address: string, port: number): readonly string[] | undefined {
    return findPeers(this.#table, namespace, address, port);
  }

  /** The SPIFFE IDs that no sidecar may accept. `findPeers` includes them, because a call to them must not become plaintext. */
  get blockedIds(): readonly string[] {
    return this.#table.get(blockedKey)?.blocked_ids ?? [];
  }

  alpnOf(address: string, port: number): readonly string[] | undefined {
    return this.#destinations.get(destinationKey(address, port))?.alpn;
  }

  /** Returns true if a pod with a sidecar has an address in the same /24 or /64. */
  isInPodNetwork(address: string): boolean {
    return this.#networks.has(networkPrefix(address));
  }

  hasPod(address: string): boolean {
    return this.#table.get(podKey(address)) !== undefined;
  }

  planFor(namespace: string): ServicePlan {
    const cached = this.#plans.get(namespace) ?? this.#plan(namespace);
    this.#plans.set(namespace, cached);
    return cached.plan;
  }

  #plan(namespace: string): CachedPlan {
    const all = [
      ...this.#destinations.values().filter((one) => this.#table.isInScope(namespace, one)),
    ];
    const isOwn = (one: Destination) => one.namespace === namespace;
    const isAffordable = (one: Destination) =>
      isOwn(one) || one.spiffe_ids.length <= maxPrefetchedIds;
    const nameOf = ({ address, port }: Destination) => hostAndPort(address, port);
    const pooled = all
      .filter((one) => one.is_pooled === true && isAffordable(one))
      .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)));
    const prefetched = new Set(
      all.length <= maxPrefetched
        ? all.filter(isAffordable)
        : all.filter(isOwn).slice(0, maxPrefetchedOfNamespace),
    );
    const plan = {
      prefetched: [...prefetched].map(nameOf).sort(),
      pooled: pooled.slice(0, maxPools).map(nameOf).sort(),
      onDemand: coveringPrefixes(
        // The pods of headless Services are in the pod networks.
        all
          .filter((one) => !prefetched.has(one) && !this.#table.get(podKey(one.address)))
          .map(({ address }) => addressPrefix(address)),
      ),
    };
    return { plan, count: all.length };
  }

  #index(keys: readonly string[]): boolean {
    let concernsAll = false;
    for (const key of keys) concernsAll = this.#indexRow(key) || concernsAll;
    return concernsAll;
  }

  #indexRow(key: string): boolean {
    if (key.startsWith(podKey(''))) return this.#indexPod(key);
    if (key.startsWith(policyKey('')) || isSharedKey(key)) return false;
    if (key.startsWith(scopeKey(''))) this.#plans.delete(key.slice(scopeKey('').length));
    const before = this.#destinations.get(key);
    const after = this.#table.get(key)?.destination ?? undefined;
    if (after !== undefined) this.#destinations.set(key, after);
    else if (!this.#destinations.delete(key)) return true;

    const { size } = this.#plans;
    for (const [namespace, cached] of this.#plans) {
      const [old, fresh] = [before, after].map((one) =>
        one && this.#table.isInScope(namespace, one) ? one : undefined,
      );
      const count = cached.count + Number(fresh !== undefined) - Number(old !== undefined);
      const isSmall = Math.min(count, cached.count) <= maxPrefetched;
      cached.count = count;
      if (
        (old &&
          (isSmall ||
            (fresh && fresh.namespace !== old.namespace) ||
            isNamedIn(cached.plan, old))) ||
        (fresh && (isSmall || !this.#isCovered(namespace, cached.plan, fresh)))
      )
        this.#plans.delete(namespace);
    }
    return this.#plans.size < size;
  }

  /** Returns true if the plan of a large cluster needs no change for a new destination. */
  #isCovered(namespace: string, plan: ServicePlan, one: Destination): boolean {
    const hasRoom = plan.prefetched.length < maxPrefetchedOfNamespace;
    if (one.is_pooled === true || (one.namespace === namespace && hasRoom)) return false;
    const own = addressPrefix(one.address);
    return this.hasPod(one.address) || plan.onDemand.some((prefix) => own.startsWith(prefix));
  }

  /** Returns true if a network appeared or disappeared. */
  #indexPod(key: string): boolean {
    const network = networkPrefix(key.slice(podKey('').length));
    const pods = this.#networks.get(network) ?? new Set();
    const wasEmpty = pods.size === 0;
    if (this.#table.get(key) === undefined) pods.delete(key);
    else pods.add(key);
    if (pods.size === 0) this.#networks.delete(network);
    else this.#networks.set(network, pods);
    if (wasEmpty === (pods.size === 0)) return false;
    this.#podNetworks = undefined;
    return true;
  }
}

/** Returns the SPIFFE IDs that may answer a call from this namespace, or undefined if the call is plaintext. */
export function findPeers(
  table: Table,
  namespace: string,
  address: string,
  port: number,
): readonly string[] | undefined {
  const destination = table.findFor(namespace, destinationKey(address, port));
  if (destination !== undefined) return destination.spiffe_ids;
  const pod = table.get(podKey(address))?.pod;
  return pod &&
    table.isInScope(namespace, pod) &&
    !hasPort(parsePortsText(pod.plaintext_ports), port)
    ? pod.spiffe_ids
    : undefined;
}

function isNamedIn(plan: ServicePlan, { address, port }: Destination): boolean {
  const name = hostAndPort(address, port);
  return (
    plan.prefetched.includes(name) ||
    plan.pooled.includes(name) ||
    plan.onDemand.includes(addressPrefix(address))
  );
}
