const dayMs = 86_400_000;

/**
 * An authority of five years or more is replaced earlier than SPIRE would. With SPIRE's 30 and 7
 * days, a machine that is off for a month could miss the next root, and its X509-SVID would be cut
 * short to the old root's expiry.
 */
const longLived = { fromMs: 5 * 365 * dayMs, prepareMs: 180 * dayMs, activateMs: 90 * dayMs };

/** An authority's validity period. */
interface Lifetime {
  readonly issuedAtMs: number;
  readonly notAfterMs: number;
}

/**
 * Returns when to prepare the next authority: half the lifetime, at most 30 days, before expiry.
 * See `longLived` for the exception.
 */
export function prepareAtMs(current: Lifetime): number {
  const lengthMs = lengthOf(current);
  if (lengthMs >= longLived.fromMs) return current.notAfterMs - longLived.prepareMs;
  return current.notAfterMs - Math.min(lengthMs / 2, 30 * dayMs);
}

/**
 * Returns when to activate the next authority: a sixth of the lifetime, at most 7 days, before
 * expiry. See `longLived` for the exception.
 */
export function activateAtMs(current: Lifetime): number {
  return current.notAfterMs - maxSvidTtlMs(lengthOf(current));
}

/**
 * Returns the longest SVID TTL that rotation never shortens. A longer default TTL gets a startup
 * warning.
 */
export function maxSvidTtlMs(caTtlMs: number): number {
  return caTtlMs >= longLived.fromMs ? longLived.activateMs : Math.min(caTtlMs / 6, 7 * dayMs);
}

/**
 * Returns how long a new authority must be in the bundle before it signs, at most a third of its
 * lifetime. The normal schedule leaves that much, so only a forced or late rotation has to wait.
 */
export function publishDelayMs(lifetime: Lifetime, wantedMs: number): number {
  return Math.min(wantedMs, lengthOf(lifetime) / 3);
}

/** Returns how long expired roots stay in the bundle, to tolerate clocks that are behind. */
export function bundleGraceMs(caTtlMs: number): number {
  return Math.min(caTtlMs, dayMs);
}

function lengthOf(lifetime: Lifetime): number {
  return lifetime.notAfterMs - lifetime.issuedAtMs;
}
