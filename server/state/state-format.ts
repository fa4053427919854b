// The values of the state Secret, and the rule for its size. Each value is JSON, compressed with Brotli.
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { schemaVersion } from '../datastore/sqlite/migrations.ts';
import type { WriteKind } from '../datastore/sqlite/snapshot.ts';
import type { Tables } from '../datastore/sqlite/table-rows.ts';

/** The value `state`. The value `derived` holds more `Tables` of the same moment, if there is space for them. */
export interface StoredState {
  readonly schema: number;
  /** The files of key managers; stored-keys.ts reads and writes these two. */
  readonly keys?: string | undefined;
  readonly keyIdentifier?: string | undefined;
  readonly tables: Tables;
}

/** The value `source`: the data folder from which the state was written, and the revision of its database. */
export interface StateSource {
  readonly folder: string;
  readonly revision: number;
}

/** Why the state is saved: for a transaction, or as a `refresh` of rows that were committed. */
export type SaveKind = WriteKind | 'refresh';

const kib = 1024;

/** Kubernetes allows 1 MiB for all values of a Secret. */
export const maxSecretBytes = 1020 * kib;

/** The size up to which each kind of write may grow the value `state`. */
const maxBytesOf: Readonly<Record<SaveKind, number>> = {
  growth: 700 * kib,
  upkeep: 820 * kib,
  denial: 950 * kib,
  keys: maxSecretBytes,
  removal: maxSecretBytes,
  refresh: maxSecretBytes,
};

export const warningRatio = 0.8;
export const whenFull =
  'delete unused entries, agents and tokens, or move to PostgreSQL; see docs/storage.md';

/** Returns 1 at the size from which new entries, agents and tokens are refused. */
export function usedRatio(stateBytes: number): number {
  return stateBytes / maxBytesOf.growth;
}

/** Throws RESOURCE_EXHAUSTED if a write would grow the state into the space that is reserved for more important ones. */
export function checkSpace(label: string, kind: SaveKind, before: number, after: number): void {
  if (after <= Math.max(before, maxBytesOf[kind])) return;
  throw new SpiffeError('RESOURCE_EXHAUSTED', `${label} is full: ${whenFull}`);
}

export function pack(value: unknown): Buffer {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 4 };
  return brotliCompressSync(JSON.stringify(value), { params });
}

/** Returns the value `state`. Equal keys and rows give equal bytes. */
export function packState(
  { keys, keyIdentifier }: Pick<StoredState, 'keys' | 'keyIdentifier'>,
  tables: Tables,
): Buffer {
  return pack({ schema: schemaVersion, keys, keyIdentifier, tables } satisfies StoredState);
}

/** Returns undefined for a missing or damaged value. */
export function findUnpacked(packed: Buffer = Buffer.of()): unknown {
  try {
    return unpack('a value', packed);
  } catch {
    return undefined;
  }
}

/** Throws STORAGE_CORRUPT, without a cause, which could quote a key. */
export function unpack(label: string, packed: Buffer): unknown {
  try {
    return JSON.parse(brotliDecompressSync(packed).toString());
  } catch {
    throw new SpiffeError('STORAGE_CORRUPT', `${label} is damaged: restore a backup`);
  }
}
