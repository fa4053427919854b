/**
 * Serves one sidecar's destinations, one Envoy cluster for each address and port.
 *
 * The filter `destinations` names the cluster of each call; see `mesh/sidecar/outbound-listener.ts`.
 * A prefetched cluster is sent before any call. Envoy fetches any other at the first call; see
 * `fetched-destinations.ts`.
 */
import type { Clock } from '../../common/clock/clock.ts';
import type { Directory } from '../destinations/directory.ts';
import type { TableAge } from '../destinations/table.ts';
import { destinationsFilter, podNetworksFilter } from '../sidecar/outbound-listener.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import type { TlsIdentity } from '../sidecar/tls.ts';
import { BlockedServers } from './blocked-servers.ts';
import { findTarget, type Target } from './cluster-name.ts';
import { maxResources, type DeltaSource } from './delta-stream.ts';
import { clusterResource } from './destination-cluster.ts';
import { FetchedDestinations } from './fetched-destinations.ts';
import { Pools } from './pools.ts';
import { filterResource, typeUrls, versionOf, type Resource } from './resources.ts';
import { destinationsVersion, parseDestinationsVersion } from './versions.ts';

/** A permissive sidecar calls unknown pods in plaintext once the agent has been down for this long. */
const podNetworksTtlSeconds = 15;
/** A cluster outlives the filter that names it by this time, because the two arrive on different streams. */
export const lingerMs = 10_000;
export const minGenerationMs = 60_000;
/** How long after the loss of the server a strict sidecar holds calls to unknown addresses. A sidecar before 0.4 gives up a call after 15 s. */
export const holdUnknownMs = 14_500;
const holdRecheckMs = 250;

export class OutboundSession {
  readonly pools: Pools;
  readonly #blocks: BlockedServers;
  readonly #namespace: string;
  readonly #directory: Directory;
  readonly #clock: Clock;
  readonly #tableAgeMs: TableAge;
  readonly #wake: () => void;
  readonly #fetched: FetchedDestinations;
  /** False until the sidecar has opened its stream for fetched clusters. */
  #hasSubscribed = false;
  #prefetched: readonly Target[] = [];
  #generationStartMs: number;

  constructor(
    namespace: string,
    directory: Directory,
    { clock, tableAgeMs }: { readonly clock: Clock; readonly tableAgeMs: TableAge },
    wake: () => void,
  ) {
    this.#namespace = namespace;
    this.#directory = directory;
    this.#clock = clock;
    this.#tableAgeMs = tableAgeMs;
    this.#wake = wake;
    this.#blocks = new BlockedServers(directory, namespace, tableAgeMs);
    this.#fetched = new FetchedDestinations((target) => this.#findPeers(target), this.#blocks);
    this.pools = new Pools(() => directory.planFor(namespace).pooled, wake);
    this.#generationStartMs = clock.monotonic();
  }

  /** Why the sidecar gets no further destination; undefined if it does. */
  get refusal(): string | undefined {
    return this.#fetched.isFull
      ? `a sidecar may hold at most ${maxResources} destinations; spread its calls over more pods`
      : undefined;
  }

  /** Notes that the table has changed for these addresses. */
  invalidate(addresses: readonly string[]): void {
    for (const address of addresses) if (this.#fetched.invalidate(address)) this.#wake();
  }

  invalidateAll(): void {
    this.#fetched.invalidateAll();
    this.#wake();
  }

  /** Returns the blocked SPIFFE IDs at each address to which the sidecar may have a connection. */
  findBlocked(): ReadonlyMap<string, readonly string[]> {
    return this.#blocks.byAddress(this.#prefetched, this.#fetched.blockCandidates());
  }

  prefetchedClusters(own: TlsIdentity): DeltaSource {
    const removedAtMs = new Map<string, number>();
    return {
      typeUrl: typeUrls.cluster,
      ...this.pools.followClusters(),
      desired: (held) => {
        const nowMs = this.#clock.monotonic();
        const names = new Set(this.#directory.planFor(this.#namespace).prefetched);
        for (const name of this.pools.clusterNames(held.keys())) names.add(name);
        for (const name of names) removedAtMs.delete(name);
        for (const name of held.keys())
          if (!names.has(name) && !removedAtMs.has(name)) removedAtMs.set(name, nowMs);
        for (const [name, sinceMs] of removedAtMs) {
          if (nowMs - sinceMs < lingerMs) names.add(name);
          else removedAtMs.delete(name);
        }
        this.#setPrefetched([...names].flatMap((name) => findTarget(name) ?? []));
        this.#refresh(held.values());
        return {
          resources: this.#clusters(this.#prefetched, own),
          recheckMs: this.#blocks.recheckMs ?? (removedAtMs.size > 0 ? lingerMs : undefined),
        };
      },
    };
  }

  fetchedClusters(own: TlsIdentity): DeltaSource {
    const fetched = this.#fetched;
    fetched.restart();
    this.#hasSubscribed = true;
    let isFirstAnswer = true;
    /** The names that are not answered yet; see `#mustHold`. */
    let waiting: string[] = [];
    return {
      typeUrl: typeUrls.cluster,
      onRequest: ({ resource_names_subscribe: names }) => {
        fetched.subscribe(names);
        if (names.length > 0) this.#wake();
      },
      desired: (held) => {
        // Later, the sidecar holds only what this stream has sent or confirmed.
        const inherited = isFirstAnswer ? held : new Map<string, string>();
        isFirstAnswer = false;
        this.#refresh(inherited.values());
        const isLingering = this.#clock.monotonic() - this.#generationStartMs < lingerMs;
        if (!isLingering) fetched.freeOlderGenerations();

        const names = new Set([...fetched.takeChangedNames(), ...waiting, ...inherited.keys()]);
        const answered: Target[] = [];
        waiting = [];
        for (const name of names) {
          const target = fetched.find(name);
          if (target === undefined) continue;
          if (!held.has(name) && this.#mustHold(target, own)) waiting.push(name);
          else answered.push(target);
        }

        let { recheckMs } = this.#blocks;
        if (fetched.hasOlderGenerations) recheckMs ??= lingerMs;
        if (waiting.length > 0) recheckMs = holdRecheckMs;
        return { names, resources: this.#clusters(answered, own), recheckMs };
      },
    };
  }

  /** Serves the filter that names the cluster of each call. */
  destinationsFilter(): DeltaSource {
    const name = sidecar.filters.destinations;
    const fetched = this.#fetched;
    return {
      typeUrl: typeUrls.filter,
      desired: (held) => {
        const inherited = parseDestinationsVersion(held.get(name));
        fetched.advanceTo(inherited.generation);
        this.#refresh([]);
        const isDue = fetched.isGenerationDue;
        if (isDue) this.#startGeneration();
        const { generation } = fetched;
        // These stay mTLS when the filter of pod networks expires.
        const calledPrefixes = this.#hasSubscribed
          ? fetched.called.prefixes
          : inherited.calledPrefixes;
        const { prefetched, onDemand } = this.#directory.planFor(this.#namespace);
        const prefixes = [...new Set([...onDemand, ...calledPrefixes])];
        const filter = destinationsFilter(prefetched, prefixes, generation);
        const version = destinationsVersion(versionOf(filter), { generation, calledPrefixes });
        return {
          resources: new Map([[name, filterResource(name, filter, version)]]),
          recheckMs: isDue ? minGenerationMs : undefined,
        };
      },
    };
  }

  /** Serves the filter that marks calls to addresses at which a pod with a sidecar may be. */
  podNetworksFilter(name: string): DeltaSource {
    const expires = name === sidecar.filters.expiringPodNetworks;
    return {
      typeUrl: typeUrls.filter,
      desired: () => {
        const filter = podNetworksFilter(this.#directory.podNetworks);
        const resource = {
          ...filterResource(name, filter),
          ...(expires && { ttlSeconds: podNetworksTtlSeconds }),
        };
        return {
          resources: new Map([[name, resource]]),
          recheckMs: expires ? (podNetworksTtlSeconds * 1000) / 3 : undefined,
        };
      },
    };
  }

  /**
   * Returns true if a call must wait for the server. During a restart of the server, an unknown address may be that of a
   * new pod, and a strict sidecar must not send it plaintext. Only a strict sidecar waits for the agent without a timeout.
   */
  #mustHold(target: Target, { fetchTimeout }: TlsIdentity): boolean {
    const ageMs = this.#tableAgeMs();
    if (fetchTimeout !== '0s' || ageMs === 0 || ageMs >= holdUnknownMs) return false;
    return !this.#findPeers(target) && !this.#directory.hasPod(target.address);
  }

  /** Brings the blocks and the fetched destinations up to date. Each stream does this first. */
  #refresh(heldVersions: Iterable<string>): void {
    if (this.#blocks.update(heldVersions)) this.invalidateAll();
    this.#fetched.refresh();
  }

  /** A block at one port of an address also changes the fetched clusters of its other ports. */
  #setPrefetched(targets: readonly Target[]): void {
    const before = new Set(this.#blocks.byAddress(this.#prefetched).keys());
    this.#prefetched = targets;
    this.invalidate([...before.symmetricDifference(this.#blocks.byAddress(targets))]);
  }

  #startGeneration(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#generationStartMs < minGenerationMs) return;
    this.#fetched.advanceTo(this.#fetched.generation + 1);
    this.#generationStartMs = nowMs;
    this.#wake();
  }

  #clusters(targets: readonly Target[], own: TlsIdentity): Map<string, Resource> {
    const blocked = this.findBlocked();
    const clusters = new Map<string, Resource>();
    for (const target of targets) {
      const { name } = target;
      const alpn = this.#directory.alpnOf(target.address, target.port);
      clusters.set(
        name,
        clusterResource(name, own, this.#findPeers(target), alpn, blocked.get(target.address)),
      );
    }
    return clusters;
  }

  #findPeers({ address, port }: Target): readonly string[] | undefined {
    return this.#directory.findPeers(this.#namespace, address, port);
  }
}
