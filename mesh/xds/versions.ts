/**
 * Writes and parses the xDS versions that carry state. Envoy gives each version back when it
 * reconnects, and that is all that a restarted agent knows about a sidecar. Running sidecars hold
 * these texts, so their formats must not change. A pod's owner can claim to hold any text, so each
 * parser bounds what it returns.
 *
 * | resource                  | version                                    |
 * | ------------------------- | ------------------------------------------ |
 * | a destination's cluster   | `HASH,ALPN,… BLOCKED_ID …`, or `plaintext` |
 * | the filter `destinations` | `HASH GENERATION PREFIX …`                 |
 * | the HTTP policy filter    | `HASH`, or `unenforced HASH`               |
 * | the grants listener       | lines; see `chainsVersion`                 |
 *
 * Any other version is only a hash of its resource.
 */
import type { Chains } from '../policy/grant-chains.ts';

export const plaintextClusterVersion = 'plaintext';

/** Returns the version of an mTLS cluster, which refuses `blockedIds` as servers. */
export function clusterVersion(
  peersHash: string,
  alpn: readonly string[],
  blockedIds: readonly string[],
): string {
  return [[peersHash, ...alpn].join(), ...blockedIds].join(' ');
}

export function parseClusterVersion(version: string): { readonly blockedIds: readonly string[] } {
  const [, ...blockedIds] = version.split(' ', 1 + maxInherited);
  return { blockedIds };
}

interface DestinationsState {
  /** Ends the name of each cluster that the sidecar fetches from now on. */
  readonly generation: number;
  /** Prefixes that cover the addresses which the sidecar has called with mTLS. */
  readonly calledPrefixes: readonly string[];
}

export function destinationsVersion(filterHash: string, state: DestinationsState): string {
  return [filterHash, state.generation, ...state.calledPrefixes].join(' ');
}

export function parseDestinationsVersion(version = ''): DestinationsState {
  const [, generation, ...prefixes] = version.split(' ', maxInherited);
  return {
    generation: Number(generation) || 0,
    // These become a part of a CEL expression.
    calledPrefixes: prefixes.filter((prefix) => /^\[?[\da-f.:\]]{1,48}$/.test(prefix)),
  };
}

export function httpPolicyVersion(filterHash: string, isEnforcing: boolean): string {
  return isEnforcing ? filterHash : unenforcedPrefix + filterHash;
}

export function parseHttpPolicyVersion(version: string | undefined): { isEnforcing: boolean } {
  return { isEnforcing: version !== undefined && !version.startsWith(unenforcedPrefix) };
}

/**
 * Returns the version of a grants listener. Its first line is `served`, or empty for the inline
 * form. The active chains, the retired chains and any blocked SPIFFE IDs follow, one on each line,
 * with an empty line between the lists.
 */
export function chainsVersion({ active, retired, blocked = [], isInline }: Chains): string {
  const blocks = blocked.length === 0 ? [] : ['', ...blocked];
  return [isInline ? '' : 'served', ...active, '', ...retired, ...blocks].join('\n');
}

export function parseChainsVersion(version: string | undefined): Chains | undefined {
  if (version === undefined) return undefined;
  const [form, ...names] = version.split('\n', maxHeldChains);
  const lists: string[][] = [[]];
  for (const name of names)
    if (name === '') lists.push([]);
    else lists.at(-1)?.push(name);
  const [active = [], retired = [], blocked = []] = lists;
  return { active, retired, blocked, isInline: form === '' };
}

/** The most prefixes or blocked SPIFFE IDs that are taken from a sidecar. */
export const maxInherited = 1_024;
/** More than the policies of a namespace can need. */
const maxHeldChains = 100_000;
const unenforcedPrefix = 'unenforced ';
