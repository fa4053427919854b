/** Part of the protocol, like `bucketOf`. A bucket has about 16 rows in a cluster of 30,000 pods. */
export const bucketCount = 2_048;

/** Returns the bucket of a row's key, by the hash FNV-1a. */
export function bucketOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return (hash >>> 0) % bucketCount;
}

/** Divides the rows of a table into buckets with a digest each, so that two tables without a common history can be compared. */
export class Buckets {
  readonly digests = Buffer.alloc(bucketCount * digestBytes);
  readonly #keys = new Map<number, Set<string>>();

  keysOf(bucket: number): Iterable<string> {
    return this.#keys.get(bucket) ?? [];
  }

  /** `difference` is the XOR of the row's digests before and after its change. */
  change(key: string, exists: boolean, difference: bigint): void {
    const bucket = bucketOf(key);
    const keys = this.#keys.get(bucket) ?? new Set();
    keys[exists ? 'add' : 'delete'](key);
    this.#keys.set(bucket, keys);
    const at = bucket * digestBytes;
    const digest = this.digests.readBigUInt64BE(at) ^ BigInt.asUintN(64, difference);
    this.digests.writeBigUInt64BE(digest, at);
  }

  /** Returns the buckets in which another table differs; undefined if its digests have another length. */
  findDifferences(other: Uint8Array): number[] | undefined {
    const { digests } = this;
    if (other.length !== digests.length) return undefined;
    const buckets = new Set<number>();
    for (let at = 0; at < other.length; at++)
      if (other[at] !== digests[at]) buckets.add(Math.floor(at / digestBytes));
    return [...buckets];
  }
}

const digestBytes = 8;
