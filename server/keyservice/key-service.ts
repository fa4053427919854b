// server/keyservice turns a service that keeps private keys, such as Vault or AWS KMS, into a key manager. Starting
// only reads. A key is deleted only after this process has replaced it, never because it looks unused: such a key may
// be the only copy of another server's CA.
import type { Clock } from '../../common/clock/clock.ts';
import type { Environment } from '../../common/config/expand-env.ts';
import { silentLogger, type Logger } from '../../common/log/logger.ts';
import { noMetrics, type Metrics } from '../../common/telemetry/metrics.ts';
import type { KeyType } from '../../common/x509/keys.ts';
import type { HashName } from '../../common/x509/signature.ts';

/** A key of this server in the service. */
export interface StoredKey {
  /** The key manager's ID, such as `x509-CA-A`. */
  readonly id: string;
  /** The service's name for the key, which no other key ever gets. */
  readonly name: string;
  readonly type: KeyType;
  readonly publicKeyDer: Uint8Array;
}

/** The calls to a key service. `create` and `refresh` never overlap. */
export interface KeyService {
  /** The key identifier. */
  readonly identifier: string;
  /** Returns this server's keys, oldest first. An ID may occur twice after an interrupted rotation. */
  list(): Promise<readonly StoredKey[]>;
  /** Creates the key that `list` will return last for this ID, in place of `replaced`. */
  create(id: string, type: KeyType, replaced: StoredKey | undefined): Promise<StoredKey>;
  /** Returns an ECDSA signature in DER form, or an RSA signature as PKCS #1 v1.5. */
  sign(key: StoredKey, digest: Buffer, hash: HashName, signal: AbortSignal): Promise<Uint8Array>;
  /** Succeeds for a key that is already deleted. */
  delete(key: StoredKey): Promise<void>;
  /** Marks a key as in use. Called periodically. */
  refresh?(key: StoredKey): Promise<void>;
}

export interface KeyServiceHost {
  readonly clock: Clock;
  readonly log?: Logger;
  readonly env?: Environment;
  readonly metrics?: Metrics;
  /** Ends all requests and background work. */
  readonly signal?: AbortSignal;
}

export function withDefaults(host: KeyServiceHost): Required<KeyServiceHost> {
  const { signal } = new AbortController();
  return { log: silentLogger, env: {}, metrics: noMetrics, signal, ...host };
}
