/** The form to which the server resolves each MeshPolicy. `PodAccess` decides calls by it. */
import type { Labels } from '../../common/kube/kube-object.ts';
import { matchesRequirements, type LabelRequirement } from '../../common/kube/label-selector.ts';

/** The caller of a connection without mTLS. No SPIFFE ID can equal it. */
export const plaintextCaller = 'plaintext';

/** Starts the caller that stands for the plaintext clients of one network. A CIDR follows. */
export const networkCallerPrefix = `${plaintextCaller}@`;

/** In a rule's `path`, stands for one segment. */
export const anySegment = '{*}';
/** The prefix of a rule with `path`. No path has it, so an agent that knows only prefixes allows no request by that rule. */
export const noPathPrefix = 'none';

/** Applications disagree on whether these separate segments, so a path with one matches no rule that names a path. */
export const escapedSlashes = ['%2f', '%5c'];

/** A MeshPolicy whose service accounts and namespaces are resolved to SPIFFE IDs. */
export interface ResolvedPolicy {
  readonly name: string;
  /** The resource's `metadata.generation`. It is 0 or absent for a policy from a file. */
  readonly generation?: number;
  /** Empty selects every pod of the namespace. */
  readonly selector: readonly LabelRequirement[];
  readonly rules: readonly ResolvedRule[];
}

export interface ResolvedRule {
  /** Exact SPIFFE IDs, `plaintextCaller`, or `networkCallerPrefix` with a CIDR. Empty allows nobody. */
  readonly callers: readonly string[];
  /** Ports of the pod. Empty allows all, so it also has the first port of each range: an agent of 0.3 reads only this list. */
  readonly ports: readonly number[];
  readonly port_ranges?: readonly PortSpan[];
  /** If not empty, the rule allows only these requests, and only on a pod's HTTP ports. */
  readonly http?: readonly RequestRule[];
}

/** An inclusive range of ports. */
export interface PortSpan {
  readonly first: number;
  readonly last: number;
}

export interface RequestRule {
  /** Empty allows all. */
  readonly methods: readonly string[];
  /** Whole path segments, without a trailing slash. Empty allows all. */
  readonly path_prefix: string;
  /** If not empty, the whole path, and `path_prefix` is `noPathPrefix`. */
  readonly path?: string;
}

/** A connection, or with `request` one HTTP request on it. */
export interface Access {
  readonly caller: string;
  readonly port: number;
  /** Of a plaintext client: its address, or a network that it is in. Undefined if that is not known. */
  readonly address?: string | undefined;
  /** `METHOD PATH`. A path that was shortened ends with `cutMark`. */
  readonly request?: string | undefined;
}

export function selectPolicies<T extends Pick<ResolvedPolicy, 'selector'>>(
  policies: readonly T[],
  labels: Labels,
): T[] {
  return policies.filter(({ selector }) => matchesRequirements(selector, labels));
}

/** Returns a rule's ranges, and its other ports as ranges of one; none if it allows all ports. */
export function spansOf({ ports, port_ranges: ranges = [] }: ResolvedRule): PortSpan[] {
  const single = ports.filter((port) => !isInAny(ranges, port));
  return [...single.map((port) => ({ first: port, last: port })), ...ranges];
}

/** Returns the CIDR of a caller that stands for a network. */
export function findNetwork(caller: string): string | undefined {
  return caller.startsWith(networkCallerPrefix)
    ? caller.slice(networkCallerPrefix.length)
    : undefined;
}

export function isInAny(ranges: readonly PortSpan[], port: number): boolean {
  return ranges.some(({ first, last }) => port >= first && port <= last);
}

export function hasRequestRules({ rules }: Pick<ResolvedPolicy, 'rules'>): boolean {
  return rules.some(({ http = [] }) => http.length > 0);
}
