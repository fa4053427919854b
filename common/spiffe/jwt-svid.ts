import type { SpiffeId } from './spiffe-id.ts';

/** A signed JWT-SVID, with the claims that its holders need. */
export interface JwtSvid {
  readonly token: string;
  /** The token's subject; the server may have renamed the entry since the agent's last sync. */
  readonly spiffeId: SpiffeId;
  readonly issuedAtMs: number;
  readonly expiresAtMs: number;
}
