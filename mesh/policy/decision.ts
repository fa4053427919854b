/**
 * Decides who may call a pod. Policies only allow, so their order never matters. The server resolves
 * each MeshPolicy to the form below; agents and reports then evaluate it with the same functions.
 */
import type { Labels } from '../../common/kube/kube-object.ts';
import { matchesRequirements, type LabelRequirement } from '../../common/kube/label-selector.ts';
import { networkContains } from './networks.ts';

/** The caller of a connection without mTLS. No SPIFFE ID can equal it. */
export const plaintextCaller = 'plaintext';

/** Starts the caller that stands for the plaintext clients of one network. A CIDR follows. */
export const networkCallerPrefix = `${plaintextCaller}@`;
/** Stands for a client's address that is not known, where it should count as one in any network. */
export const anyAddress = '*';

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
  /** Of a plaintext client. Without it, the client is in no network. */
  readonly address?: string | undefined;
  readonly isHttpPort?: boolean | undefined;
  /** `METHOD PATH`. */
  readonly request?: string | undefined;
}

export function selectPolicies<T extends Pick<ResolvedPolicy, 'selector'>>(
  policies: readonly T[],
  labels: Labels,
): T[] {
  return policies.filter(({ selector }) => matchesRequirements(selector, labels));
}

/** Returns true if the rule allows the access. An HTTP rule allows a connection to an HTTP port, where each request is then checked. */
export function ruleAllows(rule: ResolvedRule, access: Access): boolean {
  const { http = [] } = rule;
  if (!allowsPort(rule, access.port) || !allowsCaller(rule, access)) return false;
  if (http.length === 0) return true;
  if (access.request === undefined) return access.isHttpPort === true;
  const [method = '', path = ''] = access.request.split(' ');
  return http.some(
    (one) => (one.methods.length === 0 || one.methods.includes(method)) && allowsPath(one, path),
  );
}

export function allowsPort(
  { ports, port_ranges: ranges = [] }: ResolvedRule,
  port: number,
): boolean {
  return ports.length === 0 || ports.includes(port) || isInAny(ranges, port);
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

function isInAny(ranges: readonly PortSpan[], port: number): boolean {
  return ranges.some(({ first, last }) => port >= first && port <= last);
}

function allowsCaller({ callers }: ResolvedRule, { caller, address }: Access): boolean {
  if (callers.includes(caller)) return true;
  if (caller !== plaintextCaller || address === undefined) return false;
  return callers
    .flatMap((one) => findNetwork(one) ?? [])
    .some((cidr) => address === anyAddress || networkContains(cidr, address));
}

function allowsPath({ path_prefix: prefix, path: whole = '' }: RequestRule, path: string): boolean {
  if (prefix === '') return true;
  if (escapedSlashes.some((escape) => path.toLowerCase().includes(escape))) return false;
  if (whole === '') return `${path}/`.startsWith(`${prefix}/`);
  const [wanted, given] = [whole.split('/'), path.split('/')];
  return (
    wanted.length === given.length &&
    given.every((one, at) => (wanted[at] === anySegment ? segment.test(one) : wanted[at] === one))
  );
}

/** What `anySegment` matches: the characters of RFC 3986. Servlet containers read a segment that starts with `;` as none. */
const segment = /^(?!;)[-\w.~%!$&'()*+,;:@=]+$/;

export function hasRequestRules({ rules }: Pick<ResolvedPolicy, 'rules'>): boolean {
  return rules.some(({ http = [] }) => http.length > 0);
}
