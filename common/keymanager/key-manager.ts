// common/keymanager defines the KeyManager interface and the memory and disk implementations that
// the agent and the server share. Private keys are redacted when printed or logged. A new key is
// used only after it is stored, and a failed write leaves the old key in place.

import type { KeyPair, KeyType } from '../x509/keys.ts';
import type { HashName } from '../x509/signature.ts';

/** A private key owned by a key manager. Printing it shows only its ID and type. */
export interface ManagedKey {
  readonly id: string;
  readonly type: KeyType;
  /** DER SubjectPublicKeyInfo. */
  readonly publicKeyDer: Uint8Array;
  /**
   * Signs on the thread pool: ECDSA in DER form, RSA as PKCS #1 v1.5. `hash` defaults to SPIRE's
   * choice for the key type.
   */
  sign(data: Uint8Array, hash?: HashName): Promise<Uint8Array>;
  /** Returns the raw key pair for TLS, which cannot delegate signing. */
  keyPair(): KeyPair;
}

/** Generates and stores keys by ID, like SPIRE's KeyManager plugins. */
export interface KeyManager {
  /**
   * Generates a key, replacing any with the same ID. On failure, such as STORAGE_FAILED on a full
   * disk, the old key remains.
   */
  generateKey(id: string, type: KeyType): Promise<ManagedKey>;
  getKey(id: string): ManagedKey | undefined;
  /** Returns all keys in no particular order. */
  getKeys(): readonly ManagedKey[];
  /** Present for a key service, in which all servers with one key identifier have the same keys. */
  readonly shared?: {
    readonly identifier: string;
    /** Reads the keys from the service again. */
    reload(): Promise<void>;
  };
}
