/**
 * Turns a pod's policies into grants. A sidecar describes each connection as a call, `CALLER PORT;`. A grant is a prefix
 * of the calls that it allows, and has a filter chain in the sidecar.
 */
import { plaintextCaller, type ResolvedPolicy } from './decision.ts';

/** The caller of a plaintext connection to a strict port. No grant matches it. */
export const refusedCaller = 'refused';
/** The grant for every mTLS caller. */
export const anyIdentity = 'spiffe://';

/**
 * Returns the grants of a pod that no enforcing policy selects. A sidecar that verifies federated callers passes its
 * `ownDomain`. In any other, TLS has already limited callers to the trust domain.
 */
export function unrestrictedGrants(ownDomain?: string): readonly string[] {
  return [`${plaintextCaller} `, ownDomain === undefined ? anyIdentity : `spiffe://${ownDomain}/`];
}

/** Returns the grants of a pod that these enforcing policies select, sorted. */
export function grantsOf(
  policies: readonly ResolvedPolicy[],
  httpPorts: readonly number[] = [],
  ownDomain?: string,
): readonly string[] {
  if (policies.length === 0) return unrestrictedGrants(ownDomain);
  const grants = policies
    .flatMap(({ rules }) => rules)
    .flatMap(({ callers, ports, http = [] }) => {
      const granted =
        http.length === 0
          ? ports
          : httpPorts.filter((port) => ports.length === 0 || ports.includes(port));
      const suffixes =
        http.length === 0 && ports.length === 0 ? [''] : granted.map((port) => `${port};`);
      return callers
        .filter((caller) => caller === plaintextCaller || /^spiffe:\/\/[^\s#]+$/.test(caller))
        .flatMap((caller) => suffixes.map((suffix) => `${caller} ${suffix}`));
    });
  return [...new Set(grants)].sort();
}

/** Returns the grant that a filter chain of this name stands for. */
export function prefixOf(name: string): string {
  return name.split('#', 1)[0] ?? '';
}

export function parseCall(call: string): { readonly caller: string; readonly port: number } {
  const at = call.lastIndexOf(' ');
  return { caller: call.slice(0, at), port: Number.parseInt(call.slice(at + 1), 10) };
}

/** Returns true if one of the grants allows the call. */
export function isGranted(grants: ReadonlySet<string>, call: string): boolean {
  return grantsFor(call).some((grant) => grants.has(grant));
}

/** Returns each grant that would allow the call: for its port, for its caller, for the caller's trust domain, and for any identity. */
export function grantsFor(call: string): string[] {
  const { caller } = parseCall(call);
  if (!caller.startsWith(anyIdentity)) return [call, `${caller} `];
  const domain = caller.slice(0, caller.indexOf('/', anyIdentity.length) + 1);
  return [call, `${caller} `, domain, anyIdentity];
}

/** Returns grants that allow exactly the calls which both lists allow. If `held` allows all that `wanted` does, that is `wanted`. */
export function commonGrants(wanted: readonly string[], held: readonly string[]): string[] {
  const [wantedSet, heldSet] = [new Set(wanted), new Set(held)];
  const kept = wanted.filter((grant) => covers(heldSet, grant));
  const keptSet = new Set(kept);
  return [...kept, ...held.filter((grant) => covers(wantedSet, grant) && !covers(keptSet, grant))];
}

/** Returns true if the grants allow every call that `grant` allows. */
function covers(grants: ReadonlySet<string>, grant: string): boolean {
  // A grant without a space stands for a whole trust domain, or for all of them.
  if (!grant.includes(' ')) return grants.has(grant) || grants.has(anyIdentity);
  return isGranted(grants, grant);
}
