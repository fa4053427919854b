import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';

/** A SPIFFE ID that sidecars refuse, and for which the server signs nothing. */
export interface Block {
  readonly spiffeId: SpiffeId;
  readonly createdAtMs: number;
  /** When the SVIDs that agents got before the block expire; 0 for an ID of another trust domain. */
  readonly x509ExpiryMs: number;
  readonly jwtExpiryMs: number;
}

/** Each write is on disk when it resolves, and is in the change log. */
export interface BlockStore {
  /** Returns all blocks, sorted by SPIFFE ID. */
  list(): Promise<readonly Block[]>;
  /** Returns false, and keeps the stored block, if the ID is blocked already. */
  create(block: Block): Promise<boolean>;
  /** Returns whether the ID was blocked. */
  delete(spiffeId: SpiffeId, nowMs: number): Promise<boolean>;
}

export function blockOf(row: Readonly<Record<string, unknown>>): Block {
  return {
    spiffeId: String(row['spiffe_id']) as SpiffeId,
    createdAtMs: Number(row['created_at_ms']),
    x509ExpiryMs: Number(row['x509_expiry_ms']),
    jwtExpiryMs: Number(row['jwt_expiry_ms']),
  };
}
