/**
 * Turns a pod's policies into grants. A sidecar describes each connection as a call, `CALLER PORT;`. A grant has a filter
 * chain in the sidecar, and is mostly a prefix of the calls that it allows. A conditional grant is not: it has a range,
 * as in `CALLER FIRST-LAST;`, or its caller is a network, `plaintext@CIDR`.
 */
import {
  findNetwork,
  plaintextCaller,
  spansOf,
  type PortSpan,
  type ResolvedPolicy,
  type ResolvedRule,
} from './decision.ts';
import { isCidr, networkContains } from './networks.ts';
import { allowsPort } from './rule-match.ts';

/** The caller of a plaintext connection to a strict port. No grant matches it. */
export const refusedCaller = 'refused';
/** The grant for every mTLS caller. */
export const anyIdentity = 'spiffe://';

/** The parts of a grant that names one caller. */
interface Grant {
  /** A SPIFFE ID or `plaintextCaller`. */
  readonly caller: string;
  readonly network: string | undefined;
  /** Undefined for all ports. */
  readonly ports: PortSpan | undefined;
  readonly isConditional: boolean;
}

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
    .flatMap((rule) => {
      const suffixes = suffixesOf(rule, httpPorts);
      return rule.callers
        .filter(isCaller)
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

/** Returns true for a grant of a whole trust domain, or of all of them. */
export function isShared(grant: string): boolean {
  return !grant.includes(' ');
}

/** Takes a grant apart. A shared grant is its own caller. */
export function parseGrant(grant: string): Grant {
  const [who = '', suffix = ''] = grant.split(' ');
  const network = findNetwork(who);
  const [first, last] = suffix.match(/\d+/g)?.map(Number) ?? [];
  return {
    caller: network === undefined ? who : plaintextCaller,
    network,
    ports: first === undefined ? undefined : { first, last: last ?? first },
    isConditional: network !== undefined || last !== undefined,
  };
}

/** Returns each prefix that would allow the call: for its port, for its caller, for the caller's trust domain, and for any identity. */
export function grantsFor(call: string): string[] {
  const { caller } = parseCall(call);
  if (!caller.startsWith(anyIdentity)) return [call, `${caller} `];
  const domain = caller.slice(0, caller.indexOf('/', anyIdentity.length) + 1);
  return [call, `${caller} `, domain, anyIdentity];
}

export class GrantSet {
  readonly #all: ReadonlySet<string>;
  /** By caller. */
  readonly #conditional: ReadonlyMap<string, readonly Grant[]>;

  constructor(grants: readonly string[]) {
    this.#all = new Set(grants);
    const conditional = grants.map(parseGrant).filter((one) => one.isConditional);
    this.#conditional = Map.groupBy(conditional, ({ caller }) => caller);
  }

  has(grant: string): boolean {
    return this.#all.has(grant);
  }

  /** Returns true if one of the grants allows every call that `grant` allows. A call is a grant for just itself. */
  covers(grant: string): boolean {
    if (isShared(grant)) return this.has(grant) || this.has(anyIdentity);
    const { caller, network, ports } = parseGrant(grant);
    const withoutNetwork = caller + grant.slice(grant.indexOf(' '));
    if (grantsFor(withoutNetwork).some((one) => this.has(one))) return true;
    return (this.#conditional.get(caller) ?? []).some(
      (one) =>
        (!one.ports || (ports && one.ports.first <= ports.first && ports.last <= one.ports.last)) &&
        (!one.network || networkContains(one.network, network ?? '')),
    );
  }
}

/**
 * Returns grants that allow the calls which both lists allow, except where two conditional grants overlap only in part.
 * If `held` allows all that `wanted` does, that is `wanted`.
 */
export function commonGrants(wanted: readonly string[], held: readonly string[]): string[] {
  const [wantedSet, heldSet] = [new GrantSet(wanted), new GrantSet(held)];
  const kept = wanted.filter((grant) => heldSet.covers(grant));
  const keptSet = new GrantSet(kept);
  return [...kept, ...held.filter((grant) => wantedSet.covers(grant) && !keptSet.covers(grant))];
}

function suffixesOf(rule: ResolvedRule, httpPorts: readonly number[]): string[] {
  if (rule.http?.length)
    return httpPorts.filter((port) => allowsPort(rule, port)).map((port) => `${port};`);
  if (rule.ports.length === 0) return [''];
  return spansOf(rule).map(({ first, last }) =>
    first === last ? `${first};` : `${first}-${last};`,
  );
}

function isCaller(text: string): boolean {
  return (
    text === plaintextCaller || /^spiffe:\/\/[^\s#]+$/.test(text) || isCidr(findNetwork(text) ?? '')
  );
}
