import { createHash } from 'node:crypto';
import type { ErrorCode } from '../common/errors/codes.ts';
import type { ClassifiedNack } from './nack.ts';
import type { Offer } from './offer.ts';
import type { ServedResource } from './secrets.ts';
import {
  newSubscription,
  nextToSend,
  updateStatus,
  type Sendable,
  type SecretStatus,
  type Subscription,
} from './subscription.ts';

export type Subscriptions = ReadonlyMap<string, Subscription>;

/** The inputs to the state machine at the time of an event. */
export interface StepContext {
  /** The wall clock time, which determines certificate expiry. */
  readonly nowMs: number;
  /** The monotonic time, which all waits use. */
  readonly monotonicMs: number;
  /** Absent until the first view. */
  readonly offer: Offer | undefined;
  /** Renewed certificates wait until this monotonic time, so that new roots are in use first. */
  readonly certificatesNotBeforeMs: number;
  /** False while the connection has too many unread bytes. */
  readonly hasCapacity: boolean;
}

export interface StreamPolicy {
  /** Unique per stream. With a counter, it forms nonces that no other stream uses. */
  readonly nonceTag: string;
  readonly ackWaitMs: number;
  readonly stallAfterMs: number;
  readonly maxNames: number;
  readonly unknownNames: 'hold' | 'reject';
  readonly closeOnLost: boolean;
  readonly legacyEmptyList: boolean;
  readonly fullState: boolean;
  readonly pendingGraceMs: number;
}

/** An event that the state machine reports for logs and metrics. */
export type Note =
  | { readonly kind: 'first' | 'change' | 'stale' | 'stalled' | 'resumed' }
  | { readonly kind: 'ack'; readonly sentAtMs: number }
  /** An ACK names another version than its response had, so the client may not have applied it. */
  | { readonly kind: 'other_version'; readonly sent: string; readonly held: string }
  | {
      readonly kind: 'nack';
      readonly refusal: ClassifiedNack;
      readonly resources: readonly ServedResource[];
      /**
       * Whether the NACK blames a kind that was not in the response, and so is about another
       * stream.
       */
      readonly elsewhere: boolean;
    }
  | {
      readonly kind: 'status';
      readonly name: string;
      readonly from: SecretStatus;
      readonly to: SecretStatus | 'dropped';
      readonly reason: string;
    };

/** The error that ends a stream. */
export interface CloseError {
  readonly code: ErrorCode;
  readonly message: string;
}

export interface Decision<Response> {
  readonly send?: Response;
  readonly close?: CloseError;
  readonly notes: readonly Note[];
}

/** Returns the state with one subscription replaced. */
export function withSubscription<State extends { readonly subscriptions: Subscriptions }>(
  state: State,
  sub: Subscription,
): State {
  return { ...state, subscriptions: new Map(state.subscriptions).set(sub.name, sub) };
}

/** Adds a wildcard subscription for each available name. Returns the same map if none is new. */
export function withWildcardNames(
  subscriptions: Subscriptions,
  offer: Offer,
  monotonicMs: number,
): Subscriptions {
  const added = offer.everything().filter((name) => !subscriptions.has(name));
  if (added.length === 0) return subscriptions;
  return new Map([
    ...subscriptions,
    ...added.map((name) => [name, newSubscription(name, false, monotonicMs)] as const),
  ]);
}

/** Marks a stream as stalled when Envoy has left a response unacknowledged for too long. */
export function watchStall<
  State extends { readonly stalled: boolean; readonly unackedSinceMs: number | undefined },
>(state: State, context: StepContext, policy: StreamPolicy, notes: Note[]): State {
  const since = state.unackedSinceMs;
  if (state.stalled || since === undefined) return state;
  if (context.monotonicMs < since + policy.stallAfterMs) return state;
  notes.push({ kind: 'stalled' });
  return { ...state, stalled: true };
}

/** Updates the status of every subscription. Returns the same map if nothing changed. */
export function updateAllStatuses(
  subscriptions: Subscriptions,
  context: StepContext,
  notes: Note[],
): Subscriptions {
  const { offer } = context;
  if (offer === undefined) return subscriptions;
  let changed: Map<string, Subscription> | undefined;
  for (const [name, sub] of subscriptions) {
    const next = updateStatus(sub, offer.find(name), context);
    if (next === sub) continue;
    changed ??= new Map(subscriptions);
    changed.set(name, next);
    if (next.status !== sub.status) {
      const { status: to, reason } = next;
      notes.push({ kind: 'status', name, from: sub.status, to, reason });
    }
  }
  return changed ?? subscriptions;
}

/** Notes that a name is no longer watched. */
export function noteDropped(sub: Subscription, notes: Note[]): void {
  notes.push({ kind: 'status', name: sub.name, from: sub.status, to: 'dropped', reason: '' });
}

/**
 * Returns the error that ends the stream after these status changes, if the policy calls for one.
 */
export function closeErrorFor(
  subscriptions: Subscriptions,
  notes: readonly Note[],
  policy: StreamPolicy,
): CloseError | undefined {
  const statusChanges = notes.filter((note) => note.kind === 'status');
  if (policy.unknownNames === 'reject') {
    const conflict = statusChanges.find(({ to }) => to === 'conflict');
    if (conflict !== undefined) return { code: 'INTERNAL', message: conflict.reason };
    if (statusChanges.some(({ to }) => rejected.has(to))) {
      const names = [...subscriptions.values()].filter(({ status }) => rejected.has(status));
      return notAuthorized(names.map(({ name }) => name));
    }
  }
  const lost = statusChanges.find(({ to }) => to === 'lost');
  if (!policy.closeOnLost || lost === undefined) return undefined;
  return {
    code: 'PERMISSION_DENIED',
    message: `workload is no longer authorized for ${JSON.stringify(lost.name)}`,
  };
}

/** Returns SPIRE's exact error for unknown names. */
export function notAuthorized(names: readonly string[]): CloseError {
  const list = names.toSorted().map((name) => JSON.stringify(name));
  return {
    code: 'INVALID_ARGUMENT',
    message: `workload is not authorized for the requested identities [${list.join(' ')}]`,
  };
}

/**
 * Returns the secret to send now for this name. Renewed certificates are delayed after new roots.
 */
export function dueNow(sub: Subscription, context: StepContext): Sendable | undefined {
  if (context.offer === undefined) return undefined;
  const item = nextToSend(sub, context.offer.find(sub.name), context.nowMs);
  if (item?.resource.kind !== 'certificate') return item;
  const renewal = sub.sent !== undefined && !sub.needsResponse && sub.rollback === undefined;
  return renewal && context.monotonicMs < context.certificatesNotBeforeMs ? undefined : item;
}

/**
 * Returns the version of everything sent on a stream: that of its only resource, or a hash of all.
 */
export function setVersion(subscriptions: Iterable<Subscription>): string {
  const pairs = [...subscriptions].flatMap(({ name, sent }) =>
    sent === undefined ? [] : [[name, sent.version] as const],
  );
  const [only] = pairs;
  if (only !== undefined && pairs.length === 1) return only[1];
  const list = JSON.stringify(pairs.sort(([a], [b]) => (a < b ? -1 : 1)));
  return createHash('sha256').update(list).digest('hex').slice(0, 32);
}

/** Returns the earliest of the times that is in the future. */
export function earliest(times: readonly number[], nowMs: number): number | undefined {
  const future = times.filter((at) => at > nowMs && at < Infinity);
  return future.length === 0 ? undefined : Math.min(...future);
}

/**
 * The statuses that the reject policy rejects. `coming` is absent, because SPIRE also waits for a
 * pending SVID.
 */
const rejected: ReadonlySet<string> = new Set(['waiting', 'unservable', 'lost']);
