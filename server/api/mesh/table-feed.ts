/**
 * Streams one table to many agents. Two joined protobuf messages are one message with the rows of both, so each bucket and
 * each change is encoded once, and an agent's message only lists those shared chunks. Between messages, the state of an
 * agent is the version that it was last sent.
 */
import type { Clock } from '../../../common/clock/clock.ts';
import type { Init } from '../../../common/rpc/contract.ts';
import { EncodedParts } from '../../../common/rpc/encoded-parts.ts';
import { meshService, type TableChange } from '../../../common/rpc/services/server-mesh.ts';
import { bucketCount, bucketOf } from '../../../mesh/destinations/buckets.ts';
import type { Table } from '../../../mesh/destinations/table.ts';
import { pagesOf } from '../pages-of.ts';

type Chunks = readonly Uint8Array[];

/** What an agent has; see `WatchTableRequest`. */
interface HeldTable {
  readonly version: string;
  readonly bucket_digests?: Uint8Array;
}

export class TableFeed {
  readonly #table: Table;
  readonly #clock: Clock;
  readonly #buckets = new Map<number, Chunks>();
  /** The latest changes, each with the version before it. It is the send queue of all agents. */
  readonly #changes: { readonly from: string; readonly chunks: Chunks }[] = [];
  #queuedBytes = 0;
  #version: string;
  #encodedVersion: Uint8Array;
  readonly #agents = new Set<() => void>();
  #isPausing = false;

  constructor(table: Table, clock: Clock) {
    this.#table = table;
    this.#clock = clock;
    this.#version = table.version;
    this.#encodedVersion = encode({ version: table.version });
    table.follow((_, storedKeys) => this.#queue(storedKeys));
  }

  get version(): string {
    return this.#version;
  }

  /** Returns true if the table has this version, or recently had it. */
  knows(version: string): boolean {
    return this.#findChangesSince(version) !== undefined;
  }

  /** Yields what the agent lacks, once the table is complete, and then each change. Returns when the signal is aborted. */
  async *messages(initial: HeldTable, signal: AbortSignal): AsyncGenerator<EncodedParts, void> {
    let resume = () => {};
    const wake = () => resume();
    signal.addEventListener('abort', wake);
    this.#agents.add(wake);
    try {
      for (let sent = ''; !signal.aborted;) {
        if (sent === this.#version) await new Promise<void>((resolve) => (resume = resolve));
        else {
          const held = sent === '' ? initial : { version: sent };
          sent = this.#version;
          const chunks = this.#findChangesSince(held.version) ?? this.#bucketsFor(held);
          for (const page of pagesOf(
            [...chunks, this.#encodedVersion],
            ({ length }) => length,
            pageBytes,
          ))
            yield new EncodedParts(page);
        }
      }
    } finally {
      this.#agents.delete(wake);
      signal.removeEventListener('abort', wake);
    }
  }

  #queue(keys: readonly string[]): void {
    for (const key of keys) this.#buckets.delete(bucketOf(key));
    while (this.#queuedBytes > maxQueuedBytes || this.#changes.length >= maxQueuedChanges)
      this.#queuedBytes -= bytesOf(this.#changes.shift()?.chunks ?? []);
    if (this.#version !== '') {
      const chunks = this.#encodeRows(keys);
      this.#changes.push({ from: this.#version, chunks });
      this.#queuedBytes += bytesOf(chunks);
    }
    this.#version = this.#table.version;
    this.#encodedVersion = encode({ version: this.#version });
    this.#startRound();
  }

  /** A round costs one write for each agent, so the pause after it grows with their number. */
  #startRound(): void {
    if (this.#isPausing) return;
    for (const wake of this.#agents) wake();
    if (this.#agents.size < minPacedAgents) return;
    const last = this.#changes.at(-1);
    this.#isPausing = true;
    this.#clock.after(this.#agents.size * pauseMsPerAgent, () => {
      this.#isPausing = false;
      if (last !== this.#changes.at(-1)) this.#startRound();
    });
  }

  #findChangesSince(version: string): Chunks | undefined {
    if (version === this.#version) return [];
    const at = this.#changes.findLastIndex(({ from }) => from === version);
    return at < 0 ? undefined : this.#changes.slice(at).flatMap(({ chunks }) => chunks);
  }

  /** Returns the buckets in which the agent's table differs, or all of them. */
  #bucketsFor({ bucket_digests: digests }: HeldTable): Chunks {
    const { buckets } = this.#table;
    const different = digests && buckets.findDifferences(digests);
    const rows = (different ?? allBuckets).flatMap((bucket) => {
      const chunks = this.#buckets.get(bucket) ?? this.#encodeRows([...buckets.keysOf(bucket)]);
      this.#buckets.set(bucket, chunks);
      return chunks;
    });
    return [encode(different ? { replaces_buckets: different } : { replaces_all: true }), ...rows];
  }

  #encodeRows(keys: readonly string[]): Chunks {
    if (keys.length === 0) return [];
    const all = keys.map((key) => this.#table.getStored(key) ?? { key });
    return [...pagesOf(all)].map((rows) => encode({ rows }));
  }
}

/** Copies the result, which would otherwise keep a slab of Node's buffer pool alive. */
function encode(change: Init<TableChange>): Uint8Array {
  return new Uint8Array(meshService.WatchTable.response.encode(change).finish());
}

function bytesOf(chunks: Chunks): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}

const pageBytes = 128 * 1024;
const allBuckets = Array.from({ length: bucketCount }, (_, bucket) => bucket);
/** An agent that falls further behind gets the whole table. */
const maxQueuedBytes = 4 * 1024 * 1024;
const maxQueuedChanges = 2_048;
const minPacedAgents = 100;
const pauseMsPerAgent = 0.5;
