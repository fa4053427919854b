import type { Answer } from './offer.ts';
import type { ServedResource } from './secrets.ts';

/**
 * The status of one name on one stream.
 * - `new`: not resolved yet.
 * - `served`: a secret exists for it.
 * - `waiting`: it may become available.
 * - `coming`: an entry matches and its SVID is pending.
 * - `conflict`: it cannot be served in this Envoy's flavour.
 * - `unservable`: nothing can ever provide it.
 * - `lost`: it was served and is gone. Envoy keeps what it has.
 * - `expired`: the SVID expired without a replacement. Nothing is sent.
 */
export type SecretStatus =
  'new' | 'served' | 'waiting' | 'coming' | 'conflict' | 'unservable' | 'lost' | 'expired';

/** The last secret sent for a name. `version` may differ from the content's: see `rollback`. */
interface Sent {
  readonly resource: ServedResource;
  readonly version: string;
  /** Monotonic. */
  readonly atMs: number;
}

/** The immutable state of one name on one stream. */
export interface Subscription {
  readonly name: string;
  /** Whether the name was requested explicitly, not only through the wildcard. */
  readonly explicit: boolean;
  readonly status: SecretStatus;
  readonly reason: string;
  /** Monotonic. */
  readonly sinceMs: number;
  /**
   * Whether Envoy requested the name and needs a response, even if it may already hold the secret.
   */
  readonly needsResponse: boolean;
  readonly sent: Sent | undefined;
  /** The last version that Envoy acknowledged. */
  readonly acked: string | undefined;
  /** The secrets that Envoy acknowledged and did not reject later, newest first. */
  readonly good: readonly ServedResource[];
  /** The versions that Envoy rejected. They are never resent on this stream. */
  readonly refused: readonly string[];
  /** The last good secret, to be resent so that Envoy replaces the rejected one that it stored. */
  readonly rollback: ServedResource | undefined;
  readonly rollbacks: number;
  /** Delta only: whether the name was reported to Envoy as removed. */
  readonly removed: boolean;
  /** Delta only: whether Envoy reported that it holds this name from an earlier stream. */
  readonly held: boolean;
}

export interface Sendable {
  readonly resource: ServedResource;
  readonly version: string;
}

export function newSubscription(name: string, explicit: boolean, atMs: number): Subscription {
  return {
    name,
    explicit,
    status: 'new',
    reason: '',
    sinceMs: atMs,
    needsResponse: true,
    sent: undefined,
    acked: undefined,
    good: nothing,
    refused: nothing,
    rollback: undefined,
    rollbacks: 0,
    removed: false,
    held: false,
  };
}

/** Updates the status from what is available. Returns the same object if nothing changed. */
export function updateStatus(
  sub: Subscription,
  answer: Answer,
  { nowMs, monotonicMs }: { readonly nowMs: number; readonly monotonicMs: number },
): Subscription {
  const [status, reason] = statusOf(sub, answer, nowMs);
  if (status === sub.status) return sub.reason === reason ? sub : { ...sub, reason };
  return { ...sub, status, reason, sinceMs: monotonicMs };
}

/** Returns the secret to send now for this name, if any. */
export function nextToSend(sub: Subscription, answer: Answer, nowMs: number): Sendable | undefined {
  const rollback = rollbackOf(sub, answer, nowMs);
  if (rollback !== undefined) return rollback;
  if (answer.kind !== 'resource' || answer.resource.notAfterMs <= nowMs) return undefined;
  const { resource } = answer;
  if (sub.refused.includes(resource.version)) return lastGoodIfRequested(sub, nowMs);
  if (!sub.needsResponse && sub.sent?.resource.version === resource.version) return undefined;
  return { resource, version: resource.version };
}

export function markSent(sub: Subscription, what: Sendable, atMs: number): Subscription {
  const rolledBack = sub.rollback !== undefined && sub.rollback === what.resource;
  return {
    ...sub,
    sent: { resource: what.resource, version: what.version, atMs },
    needsResponse: false,
    rollback: undefined,
    rollbacks: rolledBack ? sub.rollbacks + 1 : sub.rollbacks,
    removed: false,
    held: false,
  };
}

/** Records an ACK, unless a newer version has been sent since. */
export function acknowledge(sub: Subscription, version: string): Subscription {
  if (sub.sent?.version !== version) return sub;
  const { resource } = sub.sent;
  if (sub.refused.includes(resource.version)) return { ...sub, acked: version };
  const older = sub.good.filter((each) => each.version !== resource.version);
  return { ...sub, acked: version, good: [resource, ...older].slice(0, maxGoodVersions) };
}

/**
 * Quarantines a version that Envoy rejected. Envoy stores a rejected secret and then rejects all
 * others in that TLS context, so the last good secret is resent immediately under a new version. If
 * that is rejected too, no loop starts.
 */
export function refuse(sub: Subscription, content: string): Subscription {
  if (sub.refused.includes(content)) return sub;
  const refused = [content, ...sub.refused].slice(0, maxQuarantine);
  const good = sub.good.filter((each) => !refused.includes(each.version));
  const wasSent = sub.sent?.resource.version === content;
  return { ...sub, refused, good, rollback: wasSent ? good[0] : sub.rollback };
}

/** Returns true if Envoy stored a rejected version of this name, or is being rolled back from one. */
export function holdsRejectedSecret(sub: Subscription): boolean {
  if (sub.rollback !== undefined) return true;
  if (sub.sent === undefined || sub.refused.length === 0) return false;
  return sub.refused.includes(sub.sent.resource.version) || sub.acked !== sub.sent.version;
}

/** One empty array, shared by all subscriptions to save memory. */
const nothing: readonly never[] = [];
const maxGoodVersions = 2;
const maxQuarantine = 16;

function statusOf(sub: Subscription, answer: Answer, nowMs: number): [SecretStatus, string] {
  if (answer.kind === 'resource') {
    return answer.resource.notAfterMs > nowMs
      ? ['served', answer.reason ?? '']
      : ['expired', 'the X509-SVID expired and there is none newer'];
  }
  const served = sub.sent !== undefined || sub.status === 'lost';
  if (answer.kind === 'waiting' && served) return ['lost', answer.reason];
  return [answer.kind, answer.reason];
}

/**
 * Returns the last good secret, unless a newer one can replace the rejected version. Never returns
 * a withdrawn secret, because a key is sent only while the workload is entitled to it.
 */
function rollbackOf(sub: Subscription, answer: Answer, nowMs: number): Sendable | undefined {
  const { rollback } = sub;
  if (rollback === undefined || rollback.notAfterMs <= nowMs) return undefined;
  if (answer.kind === 'resource') {
    const { version, notAfterMs } = answer.resource;
    const newer = version !== rollback.version && !sub.refused.includes(version);
    if (newer && notAfterMs > nowMs) return undefined;
  } else if (answer.kind !== 'coming') return undefined;
  return { resource: rollback, version: `${rollback.version}-${sub.rollbacks + 1}` };
}

/** Returns the last good secret if a name whose current version was rejected is requested again. */
function lastGoodIfRequested(sub: Subscription, nowMs: number): Sendable | undefined {
  const good = sub.good.find((each) => each.notAfterMs > nowMs);
  if (!sub.needsResponse || good === undefined) return undefined;
  return { resource: good, version: good.version };
}
