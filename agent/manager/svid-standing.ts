import type { SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { X509Svid } from '../../common/spiffe/x509-svid.ts';

/** Where the X509-SVID of one entry stands. Only `nextStanding` makes a new one. */
export type SvidStanding =
  /** Nothing is served; `reason` tells people why. */
  | { readonly kind: 'none'; readonly reason: string; readonly next: Successor }
  | { readonly kind: 'served'; readonly svid: X509Svid }
  /** Served until its successor is. It is outdated when its entry changed or its authority was tainted. */
  | {
      readonly kind: 'replacing';
      readonly svid: X509Svid;
      readonly isOutdated: boolean;
      readonly next: Successor;
    }
  /** Expired by the wall clock. It is not served, but kept in case the clock is set back. */
  | {
      readonly kind: 'lapsed';
      readonly svid: X509Svid;
      readonly isOutdated: boolean;
      readonly reason: string;
      readonly next: Successor;
    };

/** How far the next X509-SVID has come. */
type Successor =
  | { readonly kind: 'wanted' }
  | { readonly kind: 'signing'; readonly missed: Missed }
  /** Signed by an authority that the bundle does not have yet. */
  | { readonly kind: 'held'; readonly svid: X509Svid; readonly missed: Missed };

/** What happened after the request was sent, so that the server may not have known it. */
type Missed = 'nothing' | 'taint' | 'entry_change';

/** The cache verifies chains and reads the clock; an event carries the verdict. */
export type SvidEvent =
  | { readonly kind: 'due' | 'requested' | 'expired' | 'clock_set_back' }
  | { readonly kind: 'verified'; readonly svid: X509Svid; readonly isTainted: boolean }
  | { readonly kind: 'authority_unknown'; readonly svid: X509Svid }
  | { readonly kind: 'request_failed' | 'withdrawn'; readonly reason: string }
  | { readonly kind: 'entry_changed'; readonly spiffeId: SpiffeId }
  | { readonly kind: 'authority_tainted'; readonly signedServed: boolean };

const wanted: Successor = { kind: 'wanted' };

export const noSvid = { kind: 'none', reason: 'waiting for its X509-SVID', next: wanted } as const;

/** Every transition of an X509-SVID. Pure; an event that does not apply changes nothing. */
export function nextStanding(standing: SvidStanding, event: SvidEvent): SvidStanding {
  const next = standing.kind === 'served' ? wanted : standing.next;
  const missed = next.kind === 'wanted' ? 'nothing' : next.missed;
  const served = servedSvid(standing);
  switch (event.kind) {
    case 'due':
      return awaiting(standing, next);
    case 'requested':
      return awaiting(standing, { kind: 'signing', missed: 'nothing' });
    case 'request_failed':
      return standing.kind === 'served' ? standing : awaiting(standing, wanted, event.reason);
    case 'authority_unknown': {
      const reason = 'its X509-SVID waits for the bundle of the authority that signed it';
      return awaiting(standing, { kind: 'held', svid: event.svid, missed }, reason);
    }
    case 'verified': {
      // A server that signs with an authority which we knew to be tainted has no better one yet.
      const isLate = missed === 'entry_change' || (missed === 'taint' && event.isTainted);
      return isLate ? outdated(event.svid, wanted) : { kind: 'served', svid: event.svid };
    }
    case 'entry_changed': {
      const after: Successor =
        next.kind === 'signing' ? { ...next, missed: 'entry_change' } : wanted;
      if (served?.id === event.spiffeId) return outdated(served, after);
      const renamed = 'its SPIFFE ID changed; waiting for the new X509-SVID';
      return {
        kind: 'none',
        reason: served === undefined ? reasonOf(standing) : renamed,
        next: after,
      };
    }
    case 'authority_tainted': {
      const after: Successor =
        next.kind !== 'wanted' && missed === 'nothing' ? { ...next, missed: 'taint' } : next;
      if (served === undefined) return { kind: 'none', reason: reasonOf(standing), next: after };
      if (event.signedServed) return outdated(served, after);
      return standing.kind === 'served' ? standing : awaiting(standing, after);
    }
    case 'withdrawn':
      return { kind: 'none', reason: event.reason, next };
    case 'expired': {
      if (served === undefined) return standing;
      const reason = 'its X509-SVID has expired';
      return { kind: 'lapsed', svid: served, isOutdated: isOutdated(standing), reason, next };
    }
    case 'clock_set_back': {
      if (standing.kind !== 'lapsed') return standing;
      const { svid } = standing;
      if (standing.isOutdated) return outdated(svid, next);
      return next.kind === 'wanted'
        ? { kind: 'served', svid }
        : awaiting({ kind: 'served', svid }, next);
    }
  }
}

/** What workloads get now. */
export function servedSvid(standing: SvidStanding | undefined): X509Svid | undefined {
  return standing?.kind === 'served' || standing?.kind === 'replacing' ? standing.svid : undefined;
}

/** The successor that waits for the bundle of its authority. */
export function heldSvid(standing: SvidStanding): X509Svid | undefined {
  return standing.kind !== 'served' && standing.next.kind === 'held'
    ? standing.next.svid
    : undefined;
}

/** Whether the served X509-SVID must be replaced whatever its age. */
export function isOutdated(standing: SvidStanding): boolean {
  return standing.kind === 'replacing' && standing.isOutdated;
}

/** Why nothing is served; empty when something is. */
export function reasonOf(standing: SvidStanding): string {
  return standing.kind === 'none' || standing.kind === 'lapsed' ? standing.reason : '';
}

/** Keeps what is served, and notes how far its successor has come. */
function awaiting(standing: SvidStanding, next: Successor, reason?: string): SvidStanding {
  if (standing.kind === 'served')
    return { kind: 'replacing', svid: standing.svid, isOutdated: false, next };
  if (standing.kind === 'replacing') return { ...standing, next };
  return { ...standing, reason: reason ?? standing.reason, next };
}

function outdated(svid: X509Svid, next: Successor): SvidStanding {
  return { kind: 'replacing', svid, isOutdated: true, next };
}
