import { hash } from 'node:crypto';
import type { ResolvedPolicy } from './decision.ts';

/**
 * Returns a short name for exactly these policies in their present generations. An agent reports it for the enforcing
 * policies that a sidecar has accepted, and the server compares it with that of the policies which the pod should have.
 */
export function digestOfPolicies(policies: readonly ResolvedPolicy[]): string {
  return hash('sha256', policies.map(digestOfPolicy).sort().join(), 'base64url').slice(0, 16);
}

/** Like `digestOfPolicies`, for the blocked SPIFFE IDs; empty if there are none. */
export function digestOfBlocks(ids: readonly string[]): string {
  return ids.length === 0 ? '' : hash('sha256', ids.toSorted().join(), 'base64url').slice(0, 16);
}

/** Returns a digest that is equal for a policy that the server resolved and for its decoded message. */
function digestOfPolicy(policy: ResolvedPolicy): string {
  const known = digests.get(policy);
  if (known !== undefined) return known;
  const digest = hash('sha256', JSON.stringify([contentOf(policy), policy.generation ?? 0]));
  digests.set(policy, digest);
  return digest;
}

/** Returns a policy's fields in a fixed order, apart from its generation. */
export function contentOf({ name, selector, rules }: ResolvedPolicy): unknown[] {
  return [
    name,
    selector.map(({ key, operator, values }) => [key, operator, values]),
    rules.map(({ callers, ports, port_ranges: ranges = [], http = [] }) => [
      callers,
      [...ports, ...ranges.map(({ first, last }) => [first, last])],
      http.map((one) => [one.methods, one.path_prefix, ...(one.path ? [one.path] : [])]),
    ]),
  ];
}

const digests = new WeakMap<ResolvedPolicy, string>();
