import type { Secret } from '../secret/secret.ts';
import type { Bundle } from './bundle.ts';
import type { TrustDomain } from './trust-domain.ts';
import type { X509Svid } from './x509-svid.ts';

/** One identity of a workload: a registration entry with a fresh X509-SVID. */
export interface Identity {
  readonly entryId: string;
  /** Distinguishes several identities of one workload; empty if the entry has no hint. */
  readonly hint: string;
  readonly createdAtMs: number;
  readonly federatesWith: readonly TrustDomain[];
  readonly svid: X509Svid;
}

/**
 * An entry that matches the workload but cannot be served yet, with the reason. Used by `explain`
 * and logs.
 */
export interface PendingIdentity {
  readonly entryId: string;
  readonly spiffeId: string;
  readonly reason: string;
}

/**
 * A snapshot of everything that one set of selectors is entitled to. The agent's manager builds it;
 * SDS and the Workload API only encode it. Each SVID is already verified: the key matches the
 * certificate, the chain verifies against `bundle`, and it has not expired. A new CA appears in the
 * bundle of an earlier view than any leaf that it signed.
 */
export interface IdentityView {
  /** Increases by one with each published view. Equal views are the same object. */
  readonly revision: number;
  /** Sorted by entry ID. As in SPIRE, the first is the default identity. */
  readonly identities: readonly Identity[];
  readonly pending: readonly PendingIdentity[];
  /** The bundle of the agent's own trust domain. */
  readonly bundle: Bundle;
  /** Bundles of the trust domains that the matching entries federate with. */
  readonly federatedBundles: ReadonlyMap<TrustDomain, Bundle>;
  /** The tokens that the agent has tried to get for this workload, by API and SPIFFE ID; see `sds/token-names.ts`. */
  readonly tokens?: ReadonlyMap<string, TokenState>;
}

/** The result of an agent's attempts to get one token for an outside API. */
export interface TokenState {
  /** Absent if there is none that is still valid. `id` is random, and differs for each token. */
  readonly token?: {
    readonly value: Secret<string>;
    readonly id: string;
    readonly expiresAtMs: number;
  };
  /** Why the last attempt failed; empty if it succeeded. */
  readonly error: string;
  /** True while the first attempts fail. An Envoy may still have a valid token from before the agent's restart. */
  readonly isStarting?: boolean;
}
