import { addressPrefix, coveringPrefixes, maxPrefixes } from '../destinations/address-prefixes.ts';
import type { Target } from './cluster-name.ts';

/**
 * The addresses that a sidecar has called with mTLS, for as long as they take mTLS. A connection
 * outlives its cluster, so a block must also find the addresses of freed clusters.
 */
export class CalledAddresses {
  /** By address: one port at which the sidecar has called it. */
  readonly #targets = new Map<string, Target>();
  #prefixes: readonly string[] | undefined;
  /** Counts the deletions since `#prefixes` was computed. */
  #deletions = 0;

  /** Covers all addresses. Among many, it may also cover a few that were deleted. */
  get prefixes(): readonly string[] {
    if (this.#prefixes === undefined || this.#deletions * maxPrefixes >= this.#targets.size) {
      this.#prefixes = coveringPrefixes(this.#targets.keys().map(addressPrefix));
      this.#deletions = 0;
    }
    return this.#prefixes;
  }

  all(): Iterable<Target> {
    return this.#targets.values();
  }

  find(address: string): Target | undefined {
    return this.#targets.get(address);
  }

  add(target: Target): void {
    this.#targets.set(target.address, target);
    const own = addressPrefix(target.address);
    if (!this.#prefixes?.some((prefix) => own.startsWith(prefix))) this.#prefixes = undefined;
  }

  /** Forgets the address, unless it is known by another port. */
  delete({ address, port }: Target): void {
    if (this.#targets.get(address)?.port !== port) return;
    this.#targets.delete(address);
    this.#deletions++;
  }
}
