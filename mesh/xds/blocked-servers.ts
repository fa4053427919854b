import type { Directory } from '../destinations/directory.ts';
import type { TableAge } from '../destinations/table.ts';
import type { Target } from './cluster-name.ts';
import { maxInherited, parseClusterVersion } from './versions.ts';

const outdatedRecheckMs = 1_000;

/** Tracks the SPIFFE IDs that one sidecar must not accept as servers. A table that is not current can add to them, but lift none. */
export class BlockedServers {
  readonly #directory: Directory;
  readonly #namespace: string;
  readonly #tableAgeMs: TableAge;
  #ids = new Set<string>();

  constructor(directory: Directory, namespace: string, tableAgeMs: TableAge) {
    this.#directory = directory;
    this.#namespace = namespace;
    this.#tableAgeMs = tableAgeMs;
  }

  /** When to call `update` again, if a block is kept that the table lacks. */
  get recheckMs(): number | undefined {
    return this.#ids.size > this.#directory.blockedIds.length ? outdatedRecheckMs : undefined;
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Reads the table, and versions of the sidecar's clusters. Returns true if the IDs have changed. */
  update(heldVersions: Iterable<string>): boolean {
    const before = this.#ids;
    const isTableCurrent = this.#tableAgeMs() === 0;
    this.#ids = new Set(isTableCurrent ? [] : before);
    if (!isTableCurrent) for (const version of heldVersions) this.#inherit(version);
    for (const id of this.#directory.blockedIds) this.#ids.add(id);
    return this.#ids.symmetricDifference(before).size > 0;
  }

  /** Returns the blocked IDs, sorted, for each address of these targets that has one. */
  byAddress(...lists: readonly Iterable<Target>[]): Map<string, string[]> {
    const found = new Map<string, string[]>();
    if (this.#ids.size === 0) return found;
    for (const { address, port } of lists.values().flatMap((targets) => targets)) {
      const peers = this.#directory.findPeers(this.#namespace, address, port) ?? [];
      const ids = new Set([
        ...(found.get(address) ?? []),
        ...peers.filter((id) => this.#ids.has(id)),
      ]);
      if (ids.size > 0) found.set(address, [...ids].sort());
    }
    return found;
  }

  /** Keeps the blocks that an earlier agent gave the sidecar. */
  #inherit(version: string): void {
    for (const id of parseClusterVersion(version).blockedIds)
      if (this.#ids.size < maxInherited) this.#ids.add(id);
  }
}
