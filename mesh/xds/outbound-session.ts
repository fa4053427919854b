/**
 * Serves one sidecar's destinations, one Envoy cluster for each address and port.
 *
 * The filter `destinations` names the cluster of each call; see `mesh/sidecar/outbound-listener.ts`. A prefetched cluster
 * is sent before any call. Envoy fetches any other at the first call, and never asks twice for one name. So the name of a
 * fetched cluster ends with a generation, and such a cluster is freed only by starting a new generation.
 */
import type { Clock } from '../../common/clock/clock.ts';
import { bareHost } from '../../common/text/host-port.ts';
import { addressPrefix, coveringPrefixes } from '../destinations/address-prefixes.ts';
import type { Directory } from '../destinations/directory.ts';
import { podKey, type TableAge } from '../destinations/table.ts';
import { destinationsFilter, podNetworksFilter } from '../sidecar/outbound-listener.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import type { TlsIdentity } from '../sidecar/tls.ts';
import { BlockedServers } from './blocked-servers.ts';
import { maxResources, type DeltaSource } from './delta-stream.ts';
import { clusterResource } from './destination-cluster.ts';
import { Pools } from './pools.ts';
import { filterResource, typeUrls, versionOf, type Resource } from './resources.ts';

interface Target {
  readonly address: string;
  readonly port: number;
  readonly generation: number | undefined;
}

/** A permissive sidecar calls unknown pods in plaintext once the agent has been down for this long. */
const podNetworksTtlSeconds = 15;
/** A cluster outlives the filter that names it by this time, because the two arrive on different streams. */
export const lingerMs = 10_000;
/** A new generation starts when this many fetched clusters, and at least half of all, are surplus; see `#countSurplus`. */
export const maxSurplusClusters = 128;
const usualPortsPerAddress = 8;
export const minGenerationMs = 60_000;
/** How long after the loss of the server a strict sidecar holds calls to unknown addresses. A sidecar before 0.4 gives up a call after 15 s. */
export const holdUnknownMs = 14_500;
const holdRecheckMs = 250;
/** The most prefixes that are taken from the version that a sidecar holds. */
const maxInherited = 1_024;

export class OutboundSession {
  readonly pools: Pools;
  readonly #blocks: BlockedServers;
  readonly #namespace: string;
  readonly #directory: Directory;
  readonly #clock: Clock;
  readonly #tableAgeMs: TableAge;
  readonly #wake: () => void;
  /** By cluster name; undefined until the sidecar has opened its stream for them. */
  #fetched: Map<string, Target> | undefined;
  /** By address: a port at which the sidecar has called it. Unlike `#fetched`, this outlasts a generation. */
  readonly #called = new Map<string, Target>();
  #prefetched: readonly Target[] = [];
  #fetchedKeys = new Set<string>();
  #generation = 0;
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
    this.pools = new Pools(() => directory.planFor(namespace).pooled, wake);
    this.#generationStartMs = clock.monotonic();
  }

  /** Returns true if the sidecar has fetched the pod address under this key of the table. */
  hasFetched(key: string): boolean {
    return this.#fetchedKeys.has(key);
  }

  /** Returns the blocked SPIFFE IDs at each address to which the sidecar may have a connection. */
  findBlocked(): ReadonlyMap<string, readonly string[]> {
    return this.#blocks.byAddress(
      this.#prefetched,
      this.#fetched?.values() ?? [],
      this.#called.values(),
    );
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
        const targets = [...names].map((name) => [name, parseClusterName(name)] as const);
        this.#prefetched = targets.flatMap(([, target]) => target ?? []);
        const blockRecheckMs = this.#blocks.update(held);
        return {
          resources: this.#clusters(targets, own),
          recheckMs: blockRecheckMs ?? (removedAtMs.size > 0 ? lingerMs : undefined),
        };
      },
    };
  }

  fetchedClusters(own: TlsIdentity): DeltaSource {
    const fetched = (this.#fetched = new Map<string, Target>());
    return {
      typeUrl: typeUrls.cluster,
      onRequest: ({ resource_names_subscribe: names }) => {
        const targets = names.flatMap((name) => {
          const target = parseClusterName(name);
          // A name without a generation is served by `prefetchedClusters`.
          return target?.generation === undefined
            ? []
            : [{ ...target, generation: target.generation, name }];
        });
        for (const { generation } of targets)
          this.#generation = Math.max(this.#generation, generation);
        // A sidecar that reconnects names every cluster that it ever had.
        for (const target of targets) {
          if (this.#findPeers(target)) this.#called.set(target.address, target);
          if (target.generation >= this.#generation - 1 && fetched.size < maxResources)
            fetched.set(target.name, target);
        }
        if (names.length > 0) this.#wake();
      },
      desired: (held) => {
        const isLingering = this.#clock.monotonic() - this.#generationStartMs < lingerMs;
        let recheckMs = this.#blocks.update(held);
        for (const [name, { generation }] of fetched) {
          if (generation === this.#generation) continue;
          if (isLingering) recheckMs ??= lingerMs;
          else fetched.delete(name);
        }
        this.#fetchedKeys = new Set(fetched.values().map(({ address }) => podKey(address)));
        const answered = [...fetched].filter(
          ([name, target]) => held.has(name) || !this.#mustHold(target, own),
        );
        if (answered.length < fetched.size) recheckMs = holdRecheckMs;
        return { resources: this.#clusters(answered, own), recheckMs };
      },
    };
  }

  /** Serves the filter that names the cluster of each call. Its version holds the generation and the known pods, for a restarted agent. */
  destinationsFilter(): DeltaSource {
    const name = sidecar.filters.destinations;
    return {
      typeUrl: typeUrls.filter,
      desired: (held) => {
        const [generation = '', ...inherited] =
          held.get(name)?.split(' ', maxInherited).slice(1) ?? [];
        this.#generation = Math.max(this.#generation, Number(generation) || 0);
        const current = [...(this.#fetched?.values() ?? [])].filter(
          (one) => one.generation === this.#generation,
        );
        const isDue =
          this.#countSurplus(current) >= Math.max(maxSurplusClusters, current.length / 2);
        if (isDue) this.#startGeneration();
        for (const target of current)
          if (this.#findPeers(target)) this.#called.set(target.address, target);
        for (const [address, target] of this.#called)
          if (!this.#findPeers(target)) this.#called.delete(address);
        // These stay mTLS when the filter of pod networks expires.
        const knownPods = this.#fetched
          ? coveringPrefixes(this.#called.keys().map(addressPrefix))
          : inherited.filter((prefix) => /^\[?[\da-f.:\]]{1,48}$/.test(prefix));
        const { prefetched, onDemand } = this.#directory.planFor(this.#namespace);
        const prefixes = [...new Set([...onDemand, ...knownPods])];
        const filter = destinationsFilter(prefetched, prefixes, this.#generation);
        const version = [versionOf(filter), this.#generation, ...knownPods].join(' ');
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

  /** Counts the plaintext clusters, which include those of deleted pods, and those of a port scan. */
  #countSurplus(targets: readonly Target[]): number {
    const mtls = targets.filter((target) => this.#findPeers(target));
    const addresses = new Set(mtls.map(({ address }) => address));
    return targets.length - Math.min(mtls.length, addresses.size * usualPortsPerAddress);
  }

  #startGeneration(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#generationStartMs < minGenerationMs) return;
    this.#generation++;
    this.#generationStartMs = nowMs;
    this.#wake();
  }

  #clusters(
    targets: Iterable<readonly [string, Target | undefined]>,
    own: TlsIdentity,
  ): Map<string, Resource> {
    const blocked = this.findBlocked();
    const clusters = new Map<string, Resource>();
    for (const [name, target] of targets) {
      if (!target) continue;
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

function parseClusterName(name: string): Target | undefined {
  const [, host, port, generation] =
    /^([\d.]{7,15}|\[[\da-f:.]{2,45}\]):(\d{1,5})(?:\/(\d{1,9})|\/pool)?$/.exec(name) ?? [];
  if (host === undefined) return undefined;
  return {
    address: bareHost(host),
    port: Number(port),
    generation: generation === undefined ? undefined : Number(generation),
  };
}
