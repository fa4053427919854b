import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { parseCsr } from '../../common/x509/csr.ts';

export interface AgentSvid {
  readonly spiffeId: SpiffeId;
  /** Leaf first. */
  readonly chainDer: readonly Uint8Array[];
  readonly notAfterMs: number;
  readonly serialNumber: string;
  /** Set if the datastore has no record of it; see extension-rules.ts. */
  readonly isExtension?: true;
}

/** Signs an agent's X509-SVID. Implemented by server/ca. */
export interface AgentSigner {
  signAgentX509Svid(
    spiffeId: SpiffeId,
    publicKeyDer: Uint8Array,
    terms: SvidTerms,
  ): Promise<AgentSvid>;
}

interface SvidTerms {
  /** Decides the lifetime. */
  readonly canReattest: boolean;
  readonly extension?: { readonly serialNumber: Uint8Array; readonly maxTtlMs: number };
}

/** Verifies a CSR's signature and returns its public key. Throws CSR_INVALID. */
export function provenKey(csrDer: Uint8Array): Uint8Array {
  try {
    const csr = parseCsr(csrDer);
    csr.verifySignature();
    return csr.publicKeyDer;
  } catch (cause) {
    throw new SpiffeError('CSR_INVALID', `failed to parse CSR: ${messageOf(cause)}`, { cause });
  }
}
