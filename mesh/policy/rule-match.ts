/** Matches one rule, as Envoy does. Reports ask `PodAccess` instead, which also knows the pod. */
import { cutMark } from '../connections/requests.ts';
import {
  anySegment,
  escapedSlashes,
  findNetwork,
  isInAny,
  plaintextCaller,
  type Access,
  type RequestRule,
  type ResolvedRule,
} from './decision.ts';
import { networkContains } from './networks.ts';

/**
 * Returns true if the rule allows the access, and `ifUnknown` if that depends on an address or on the rest of a shortened
 * path. An HTTP rule allows a connection to an HTTP port, where each request is then checked.
 */
export function ruleAllows(
  rule: ResolvedRule,
  access: Access & { readonly isHttpPort?: boolean | undefined },
  ifUnknown = false,
): boolean {
  const { http = [] } = rule;
  if (!allowsPort(rule, access.port) || !allowsCaller(rule, access, ifUnknown)) return false;
  if (http.length === 0) return true;
  if (access.request === undefined) return access.isHttpPort === true;
  const [method = '', path = ''] = access.request.split(' ');
  return http.some(
    (one) =>
      (one.methods.length === 0 || one.methods.includes(method)) &&
      allowsPath(one, path, ifUnknown),
  );
}

export function allowsPort(
  { ports, port_ranges: ranges = [] }: ResolvedRule,
  port: number,
): boolean {
  return ports.length === 0 || ports.includes(port) || isInAny(ranges, port);
}

export function allowsCaller(
  { callers }: ResolvedRule,
  { caller, address }: Omit<Access, 'port'>,
  ifUnknown: boolean,
): boolean {
  if (hasCaller(callers, caller)) return true;
  if (caller !== plaintextCaller) return false;
  return callers
    .flatMap((one) => findNetwork(one) ?? [])
    .some((cidr) => (address === undefined ? ifUnknown : networkContains(cidr, address)));
}

/** A rule for whole namespaces has thousands of callers, and a report asks for each observed call. */
function hasCaller(callers: readonly string[], caller: string): boolean {
  if (callers.length <= maxSearchedCallers) return callers.includes(caller);
  const set = callerSets.get(callers) ?? new Set(callers);
  callerSets.set(callers, set);
  return set.has(caller);
}

const maxSearchedCallers = 64;
const callerSets = new WeakMap<readonly string[], ReadonlySet<string>>();

function allowsPath(
  { path_prefix: prefix, path: whole = '' }: RequestRule,
  path: string,
  ifUnknown: boolean,
): boolean {
  if (prefix === '') return true;
  // The rest of a shortened path may hold an escaped slash.
  if (path.endsWith(cutMark) && !ifUnknown) return false;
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

/** Returns true if `outer` allows every request that `inner` does. */
export function coversRequests(outer: RequestRule, inner: RequestRule): boolean {
  const hasMethods =
    outer.methods.length === 0 ||
    (inner.methods.length > 0 && inner.methods.every((one) => outer.methods.includes(one)));
  if (!inner.path) return hasMethods && !outer.path && allowsPath(outer, inner.path_prefix, false);
  return hasMethods && (outer.path === inner.path || allowsPath(outer, inner.path, false));
}
