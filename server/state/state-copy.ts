// Each copy of the state lists the server processes that have written it, so a copy that includes
// another can be told from one that has diverged.
import { createHash } from 'node:crypto';
import type { SecretData } from './claimed-secret.ts';
import { findUnpacked, pack, type StateSource } from './state-format.ts';

/** A server process, and how many writes it had begun. */
type Writer = readonly [id: string, writes: number];

/** The history of a copy. */
export interface Lineage {
  /** Oldest first. */
  readonly writers: readonly Writer[];
}

/** The state in a Secret or in the data folder. */
export interface StateCopy extends Lineage {
  /** Says where the copy is, for messages. */
  readonly label: string;
  readonly values: SecretData & { readonly state: Buffer };
  /** The hash of the value `state`. */
  readonly digest: string;
  readonly source: StateSource;
}

/** The value `lineage`. It names the state that it describes, because 0.5 leaves it unchanged. */
interface StoredLineage extends Lineage {
  readonly digest: string;
  readonly revision: number;
}

/** Returns the copy in the values of a Secret, or undefined if they hold no state. */
export function findCopy(label: string, data: SecretData): StateCopy | undefined {
  const { state, source: packedSource, derived, lineage } = data;
  if (state === undefined) return undefined;
  const digest = digestOf(state);
  const source = (findUnpacked(packedSource) ?? { folder: '', revision: 0 }) as StateSource;
  const stored = findUnpacked(lineage) as StoredLineage | undefined;
  const values = { state, source: packedSource, derived, lineage };
  const writers = writersOf(digest, source.revision, stored);
  return { label, values, digest, source, writers };
}

/** Returns the value `lineage` for a state. */
export function packLineage(lineage: Lineage, state: Buffer, revision: number): Buffer {
  const writers = lineage.writers.slice(-maxWriters);
  return pack({ writers, digest: digestOf(state), revision } satisfies StoredLineage);
}

/** Returns true if `copy` is `other`, or was made from it by further writes. */
export function includes(copy: Lineage, other: Lineage): boolean {
  const [lastId, lastWrites = 0] = other.writers.at(-1) ?? [];
  return copy.writers.some(([id, writes]) => id === lastId && writes >= lastWrites);
}

export function isNewer(copy: Lineage, other: Lineage): boolean {
  return includes(copy, other) && !includes(other, copy);
}

/** A change that recorded no lineage counts as the write of a writer that is named by its hash. */
function writersOf(digest: string, revision: number, stored?: StoredLineage): readonly Writer[] {
  const unknownWriter: Writer = [digest, 1];
  if (stored === undefined) return [unknownWriter];
  if (stored.digest === digest) return stored.writers;
  // The values of an older copy were patched over a newer one, whose lineage stayed.
  if (revision < stored.revision) return [unknownWriter];
  // A server of 0.5, or one that ran on the volume without the Secret, has continued this state.
  return [...stored.writers, unknownWriter];
}

function digestOf(state: Buffer): string {
  return createHash('sha256').update(state).digest('hex').slice(0, 16);
}

/** A copy whose last writer has dropped out of the list counts as diverged, and so is kept. */
const maxWriters = 100;
