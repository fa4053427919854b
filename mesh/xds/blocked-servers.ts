import type { Directory } from '../destinations/directory.ts';
import type { TableAge } from '../destinations/table.ts';

type Targets = Iterable<{ readonly address: string; readonly port: number }>;

const outdatedRecheckMs = 1_000;
/** A pod's owner can claim to hold any version. */
const maxInherited = 1_024;

/** Tracks the SPIFFE IDs that one sidecar must not accept as servers. A table that is not current can add to them, but lift none. */
export class BlockedServers {
  readonly #directory: Directory;
  readonly #namespace: string;
  readonly #tableAgeMs: TableAge;
  readonly #ids = new Set<string>();

  constructor(directory: Directory, namespace: string, tableAgeMs: TableAge) {
    this.#directory = directory;
    this.#namespace = namespace;
    this.#tableAgeMs = tableAgeMs;
  }

  /** Reads the table, and the versions of the sidecar's clusters. Returns when to call it again, if it keeps a block that the table lacks. */
  update(held: ReadonlyMap<string, string>): number | undefined {
    const { blockedIds } = this.#directory;
    if (this.#tableAgeMs() === 0) this.#ids.clear();
    else
      for (const id of held.values().flatMap((version) => version.split(' ').slice(1)))
        if (this.#ids.size < maxInherited) this.#ids.add(id);
    for (const id of blockedIds) this.#ids.add(id);
    return this.#ids.size > blockedIds.length ? outdatedRecheckMs : undefined;
  }

  /** Returns the blocked IDs, sorted, for each address of these targets that has one. */
  byAddress(...lists: readonly Targets[]): Map<string, string[]> {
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
}
