/** A reported request is a method and the start of a path. Each distinct one is counted apart, up to a limit for each caller. */
interface Reported {
  readonly outcome: string;
  readonly detail: string;
}

/** Ends a path that was cut. */
export const cutMark = '/…';
/** Stands for all further requests of a caller. No rule with `http` is known to allow it. */
export const otherRequests = `* ${cutMark}`;
const maxOfEachLength = 16;

/** Returns the method and the start of the path if a sidecar reported a request, and not a connection. */
export function requestOf({ outcome, detail }: Reported): string | undefined {
  return (outcome === 'denied' || outcome === 'would_deny') && detail !== '' ? detail : undefined;
}

/**
 * Returns the text under which to count a request, given those that are known of its caller. Paths may hold IDs without
 * end, so later ones are cut to their first segment, and the last share one text. A caller so has at most 33.
 */
export function boundedRequest(request: string, known: ReadonlySet<string>): string {
  if (known.has(request) || known.size < maxOfEachLength) return request;
  const shorter = request.replace(/^(\S+ \/[^/]*)\/.+/, `$1${cutMark}`);
  return known.has(shorter) || known.size < 2 * maxOfEachLength ? shorter : otherRequests;
}
