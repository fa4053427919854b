import type { Subscriptions } from './stream-policy.ts';
import type { Sendable } from './subscription.ts';

/** A response that Envoy has not ACKed or NACKed yet. */
interface InFlight {
  readonly nonce: string;
  readonly versionInfo: string;
  readonly items: readonly Sendable[];
  /** Monotonic, like every time in this file. */
  readonly sentAtMs: number;
}

/** The immutable state of one state-of-the-world stream. */
export interface SotwState {
  readonly subscriptions: Subscriptions;
  /** Whether a request has arrived. Nothing is watched before that. */
  readonly hasRequest: boolean;
  /** Whether all available secrets are watched, not only the named ones. */
  readonly wildcard: boolean;
  /** Whether any request had a name. After that, an empty list means no secrets instead of all. */
  readonly everNamed: boolean;
  /** The number of responses sent, which is part of each nonce. */
  readonly responses: number;
  readonly lastNonce: string | undefined;
  readonly inFlight: InFlight | undefined;
  /** When the oldest unacknowledged response was sent, even if a newer one followed. */
  readonly unackedSinceMs: number | undefined;
  /** Whether the transport has yet to accept the last response. */
  readonly writing: boolean;
  /**
   * Whether Envoy left a response unacknowledged for too long. Nothing is sent until it replies.
   */
  readonly stalled: boolean;
}

export type SotwEvent =
  | {
      readonly kind: 'request';
      readonly names: readonly string[];
      readonly nonce: string;
      /** The version that the client holds. Clients may omit it. */
      readonly versionInfo?: string;
      /** The message in Envoy's error_detail. */
      readonly refusal: string | undefined;
    }
  /** The available secrets changed. */
  | { readonly kind: 'view' }
  /** A NACK on another stream was traced to this version of a secret on this stream. */
  | { readonly kind: 'blame'; readonly name: string; readonly content: string }
  /** The transport accepted the last response. */
  | { readonly kind: 'taken' }
  | { readonly kind: 'tick' };

export interface SotwResponse {
  readonly nonce: string;
  readonly versionInfo: string;
  readonly items: readonly Sendable[];
}

export const initialSotwState: SotwState = {
  subscriptions: new Map(),
  hasRequest: false,
  wildcard: false,
  everNamed: false,
  responses: 0,
  lastNonce: undefined,
  inFlight: undefined,
  unackedSinceMs: undefined,
  writing: false,
  stalled: false,
};
