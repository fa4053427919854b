/**
 * Tracks the destinations that one sidecar has fetched.
 *
 * Envoy fetches a cluster at the first call, and never asks twice for one name. So the name ends
 * with a generation, and a cluster is freed only by starting a new generation.
 *
 * A sidecar can hold thousands, so each step handles only what has changed:
 *
 * 1. A subscription, or a change of the table, marks targets as outdated.
 * 2. `refresh` looks those up in the table, and marks their clusters as changed.
 * 3. The stream of clusters takes the changed names, and sends what differs.
 */
import { Groups } from '../../common/collections/groups.ts';
import type { BlockedServers } from './blocked-servers.ts';
import { CalledAddresses } from './called-addresses.ts';
import { findGeneration, findTarget, type Target } from './cluster-name.ts';
import { maxNames } from './delta-request.ts';
import { maxResources } from './delta-stream.ts';

/** A new generation is due when this many clusters, and at least half of all, are surplus. */
export const maxSurplusClusters = 128;
const usualPortsPerAddress = 8;

/** Returns the SPIFFE IDs that may answer, or undefined if calls to the target are plaintext. */
type FindPeers = (target: Target) => readonly string[] | undefined;

export class FetchedDestinations {
  readonly called = new CalledAddresses();
  readonly #findPeers: FindPeers;
  readonly #blocks: BlockedServers;
  /** The clusters that the sidecar should hold, by name and by address. */
  readonly #served = new Map<string, Target>();
  readonly #servedAt = new Groups<Target>();
  /** Those of them that belong to an earlier generation. */
  readonly #older = new Set<Target>();
  /** Those of the current generation that take mTLS, and the same by address. */
  readonly #mtls = new Set<Target>();
  readonly #mtlsAt = new Groups<Target>();
  /** Includes each address at which a blocked identity may answer. */
  readonly #blockedAddresses = new Set<string>();
  readonly #outdated = new Set<Target>();
  #changedNames = new Set<string>();
  #generation = 0;

  constructor(findPeers: FindPeers, blocks: BlockedServers) {
    this.#findPeers = findPeers;
    this.#blocks = blocks;
  }

  get generation(): number {
    return this.#generation;
  }

  /** True if further subscriptions are ignored. */
  get isFull(): boolean {
    return this.#served.size >= maxResources;
  }

  get hasOlderGenerations(): boolean {
    return this.#older.size > 0;
  }

  /** Surplus are the plaintext clusters, which include those of deleted pods, and those of a port scan. */
  get isGenerationDue(): boolean {
    const current = this.#served.size - this.#older.size;
    const needed = Math.min(this.#mtls.size, this.#mtlsAt.size * usualPortsPerAddress);
    return current - needed >= Math.max(maxSurplusClusters, current / 2);
  }

  find(name: string): Target | undefined {
    return this.#served.get(name);
  }

  /** Returns at least each target at whose address a blocked identity may answer. */
  blockCandidates(): Iterable<Target> {
    return this.#blockedAddresses.values().flatMap((address) => this.#targetsAt(address));
  }

  /** Takes the names of a request. A sidecar that reconnects also names its freed clusters. */
  subscribe(names: readonly string[]): void {
    const subscribed = names.flatMap((name) => {
      const [target, generation] = [findTarget(name), findGeneration(name)];
      return target === undefined || generation === undefined ? [] : { target, generation };
    });
    subscribed.sort((a, b) => b.generation - a.generation);
    this.advanceTo(subscribed[0]?.generation ?? 0);
    for (const { target, generation } of subscribed) {
      if (this.#served.has(target.name)) continue;
      // Envoy would not ask again, so a cluster that only lingers must not take this one's place.
      if (this.isFull && generation === this.#generation) this.freeOlderGenerations();
      const mayBeInUse = generation >= this.#generation - 1;
      if (mayBeInUse && !this.isFull) this.#serve(target, generation);
      else if (this.#outdated.size < maxNames + maxResources) this.#outdated.add(target);
    }
  }

  /** Makes this the current generation, if it is newer. */
  advanceTo(generation: number): void {
    if (generation <= this.#generation) return;
    this.#generation = generation;
    for (const target of this.#served.values()) {
      this.#older.add(target);
      this.#uncountMtls(target);
    }
  }

  freeOlderGenerations(): void {
    for (const target of this.#older) this.#free(target);
  }

  /** Forgets the subscriptions, because a new stream names them all again. */
  restart(): void {
    for (const target of this.#served.values()) this.#free(target);
    this.#changedNames.clear();
  }

  /** Notes that the table has changed for this address. Returns false if that affects nothing. */
  invalidate(address: string): boolean {
    const targets = this.#targetsAt(address);
    for (const target of targets) this.#outdated.add(target);
    return targets.length > 0;
  }

  invalidateAll(): void {
    this.#blockedAddresses.clear();
    for (const target of [...this.called.all(), ...this.#served.values()])
      this.#outdated.add(target);
  }

  /** Looks up the outdated targets. The table must be complete. */
  refresh(): void {
    const withBlock = new Set<string>();
    for (const target of this.#outdated) {
      const peers = this.#findPeers(target);
      if (peers === undefined) this.called.delete(target);
      else this.called.add(target);
      if (peers?.some((id) => this.#blocks.has(id))) withBlock.add(target.address);

      if (this.#served.get(target.name) !== target) continue;
      this.#changedNames.add(target.name);
      if (peers === undefined) this.#uncountMtls(target);
      else if (!this.#older.has(target)) this.#countMtls(target);
    }
    this.#outdated.clear();

    // The rules reset calls by address, so a block changes the clusters of all its ports.
    for (const address of withBlock) {
      this.#blockedAddresses.add(address);
      for (const { name } of this.#servedAt.of(address)) this.#changedNames.add(name);
    }
  }

  /** Returns the names of the clusters that were added, freed or looked up since the last call. */
  takeChangedNames(): ReadonlySet<string> {
    const names = this.#changedNames;
    this.#changedNames = new Set();
    return names;
  }

  #targetsAt(address: string): Target[] {
    const called = this.called.find(address);
    return [...(called ? [called] : []), ...this.#servedAt.of(address)];
  }

  #serve(target: Target, generation: number): void {
    this.#served.set(target.name, target);
    this.#servedAt.add(target.address, target);
    if (generation < this.#generation) this.#older.add(target);
    this.#outdated.add(target);
  }

  #free(target: Target): void {
    this.#served.delete(target.name);
    this.#servedAt.delete(target.address, target);
    this.#older.delete(target);
    // A called address must still be looked up. Any other would pile up while there is no table.
    if (this.called.find(target.address) !== target) this.#outdated.delete(target);
    this.#uncountMtls(target);
    this.#changedNames.add(target.name);
  }

  #countMtls(target: Target): void {
    this.#mtls.add(target);
    this.#mtlsAt.add(target.address, target);
  }

  #uncountMtls(target: Target): void {
    this.#mtls.delete(target);
    this.#mtlsAt.delete(target.address, target);
  }
}
