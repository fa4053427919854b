/**
 * Decides who may call a pod. Policies only allow, so their order never matters. The server resolves
 * each MeshPolicy to the form below; agents and reports then evaluate it with the same functions.
 */
import type { Labels } from '../../common/kube/kube-object.ts';
import { matchesRequirements, type LabelRequirement } from '../../common/kube/label-selector.ts';

/** The caller of a connection without mTLS. No SPIFFE ID can equal it. */
export const plaintextCaller = 'plaintext';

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
  /** Exact SPIFFE IDs, or `plaintextCaller`. Empty allows nobody. */
  readonly callers: readonly string[];
  /** Ports of the pod. Empty allows all. */
  readonly ports: readonly number[];
  /** If not empty, the rule allows only these requests, and only on a pod's HTTP ports. */
  readonly http?: readonly RequestRule[];
}

export interface RequestRule {
  /** Empty allows all. */
  readonly methods: readonly string[];
  /** Whole path segments, without a trailing slash. Empty allows all. */
  readonly path_prefix: string;
}

/** A connection, or with `request` one HTTP request on it. */
export interface Access {
  readonly caller: string;
  readonly port: number;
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
export function ruleAllows(
  { callers, ports, http = [] }: ResolvedRule,
  { caller, port, isHttpPort, request }: Access,
): boolean {
  if (!callers.includes(caller) || (ports.length > 0 && !ports.includes(port))) return false;
  if (http.length === 0) return true;
  if (request === undefined) return isHttpPort === true;
  const [method = '', path = ''] = request.split(' ');
  return http.some(
    (one) => (one.methods.length === 0 || one.methods.includes(method)) && allowsPath(one, path),
  );
}

function allowsPath({ path_prefix: prefix }: RequestRule, path: string): boolean {
  if (prefix === '') return true;
  if (escapedSlashes.some((escape) => path.toLowerCase().includes(escape))) return false;
  return `${path}/`.startsWith(`${prefix}/`);
}

export function hasRequestRules({ rules }: Pick<ResolvedPolicy, 'rules'>): boolean {
  return rules.some(({ http = [] }) => http.length > 0);
}
