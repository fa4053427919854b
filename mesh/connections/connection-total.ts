// This folder defines the connection totals that agents report to the server. Memory per pod is bounded, and the public
// address of a plaintext peer is never reported.
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { requestOf } from './requests.ts';

/** Connections of one kind that one sidecar saw; `mesh.proto` explains the fields. */
export interface ConnectionTotal {
  readonly pod: string;
  readonly outcome: string;
  readonly address: string;
  readonly port: number;
  readonly own_id: string;
  readonly peer_id: string;
  readonly detail: string;
  readonly count: number;
  readonly last_seen_ms: number;
  readonly hides_client_address?: boolean;
  readonly all_replicas?: boolean;
}

export const outcomes = [
  'mtls',
  'plain',
  'refused',
  'handshake_failed',
  'port_closed',
  'sent_plain',
  'denied',
  'would_deny',
  'unreachable',
  'http_rejected',
] as const;

const maxTotalsPerPod = 256;
const maxTotalsByAddress = 8;
export const maxDetailLength = 200;

/** Returns true for a valid SPIFFE ID. A sidecar belongs to its pod's owner, so it can report any text as one. */
export function isSpiffeId(text: string): boolean {
  try {
    return text.startsWith('spiffe://') && parseSpiffeId(text) === text;
  } catch {
    return false;
  }
}

/** Returns true if the texts and the port of a connection are what an honest sidecar could report. */
export function isPlausible(
  ids: readonly string[],
  { port, detail }: Pick<ConnectionTotal, 'port' | 'detail'>,
): boolean {
  return (
    ids.every((id) => id === '' || isSpiffeId(id)) &&
    port <= 65_535 &&
    detail.length <= maxDetailLength &&
    /^[ -~…]*$/.test(detail)
  );
}

/** Returns true for the outcomes that the calling sidecar reports. */
export function isOutbound(outcome: string): boolean {
  return outcome === 'sent_plain' || outcome === 'unreachable';
}

/** Returns the key of a total among those of its pod. */
export function keyOfTotal(total: ConnectionTotal): string {
  const { outcome, port, peer_id: peerId } = total;
  const address = total.all_replicas === true ? '*' : total.address;
  // Unlike a template, `join` returns one flat string, which takes half the memory.
  return [outcome, address, port, peerId, requestOf(total) ?? ''].join(' ');
}

/**
 * Returns true if a connection belongs into the one total of all its caller's replicas. A pod with
 * few totals keeps each address apart. Only a verified identity can stand for several addresses.
 */
export function joinsReplicas(
  seen: ConnectionTotal,
  totals: ReadonlyMap<string, unknown>,
): boolean {
  if (seen.peer_id === '' || isOutbound(seen.outcome)) return false;
  return (
    seen.all_replicas === true ||
    totals.size >= maxTotalsByAddress ||
    totals.has(keyOfTotal({ ...seen, all_replicas: true }))
  );
}

/** Removes and returns the totals that differ from `seen` only in the caller's address. */
export function takeReplicas<T>(seen: ConnectionTotal, totals: Map<string, T>): T[] {
  const [before = '', after = ''] = keyOfTotal({
    ...seen,
    address: '\n',
    all_replicas: false,
  }).split('\n');
  const taken = [...totals].filter(([key]) => key.endsWith(after) && key.startsWith(before));
  for (const [key] of taken) totals.delete(key);
  return taken.map(([, total]) => total);
}

/**
 * Stores one of a pod's totals as its newest. Plaintext clients are evicted last, because losing one could prompt a premature
 * switch to strict mode.
 */
export function keepTotal<T extends { readonly outcome: string }>(
  totals: Map<string, T>,
  key: string,
  total: T,
): void {
  if (totals.size >= maxTotalsPerPod && !totals.has(key)) {
    const [oldest = ''] = totals.keys();
    const [other] = totals.entries().find(([, { outcome }]) => outcome !== 'plain') ?? [];
    totals.delete(other ?? oldest);
  }
  totals.delete(key);
  totals.set(key, total);
}
