/**
 * Lets the application see its client's address, although the sidecar has no capability to bind it. The sidecar dials that
 * address with the application's port, and the rules of `mesh/cni/sigil-redirect` swap the two ends.
 *
 * In Kubernetes the sidecar dials an alias instead. A socket load balancer, such as Cilium's, rewrites a `connect()` to a
 * node's address and host port, and the client may be that node. The call would then reach another port than the authorized
 * one. The alias has some of the first bits flipped, and so lies far from the cluster's addresses: 10.1.2.3 becomes 5.1.2.3,
 * and fd00::1 becomes ed00::1. The rules flip them back.
 */
import type { FilterStateValue } from '../../proto/gen/envoy-config.js';
import { celFormat, stateValue } from './parts.ts';
import { sidecar } from './sidecar.ts';

/** The sidecar's port that the rules redirected the connection to. It must be in the filter state before the formats below. */
export function ownPortState(): FilterStateValue {
  return stateValue(ownPortKey, '%DOWNSTREAM_DIRECT_LOCAL_PORT%');
}

/** Returns the format of the cluster that leads to the application. */
export function applicationCluster(): string {
  const { application, applicationAsClient } = sidecar.clusters;
  return celFormat(`${keepsClientAddress()} ? '${applicationAsClient}' : '${application}'`);
}

/**
 * Returns the format of the address that the sidecar dials. If the application must not see the client's address, the value
 * starts with `none`. Envoy skips a value that is not an address, and dials the original destination.
 */
export function dialledAddress(usesAlias: boolean): string {
  const [start, rest] = usesAlias
    ? [`(${isIpv6} ? ${ipv6AliasStart()} : ${ipv4AliasStart()})`, celFormat(aliasRest())]
    : [`(${isIpv6} ? '[' : '')`, '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'];
  const end = celFormat(`${isIpv6} ? ']' : ''`);
  return `${celFormat(`${keepsClientAddress()} ? ${start} : 'none'`)}${rest}${end}:%DOWNSTREAM_LOCAL_PORT%`;
}

const ownPortKey = 'sigil.port';
const isIpv6 = "source.address.startsWith('[')";

/** The rules choose by redirecting to one of the two highest of the four inbound ports. All have five digits, so they compare as text. */
function keepsClientAddress(): string {
  return `filter_state['${ownPortKey}'] >= b'${sidecar.ports.inboundAsClient}'`;
}

/** Flips the low four bits of the first number. That keeps a unicast address unicast. CEL has no operator for it. */
function ipv4AliasStart(): string {
  const first = "int(re.capture(source.address, '([0-9]+).*'))";
  return `${first} / 16 * 32 + 15 - ${first}`;
}

/** Flips the low bit of the first digit. The rules pass on only the addresses of clients in 2000::/4 and fc00::/7. */
function ipv6AliasStart(): string {
  return `(source.address.startsWith('[2') ? '[3' : '[e')`;
}

/** Returns the client's address without its start, its brackets and its port. */
function aliasRest(): string {
  return `re.capture(source.address, '(?:[0-9]+|[[].)([0-9a-f.:]*?)]?:[0-9]+')`;
}
