/**
 * Describes an inbound connection in Envoy's filter state, a map of named values that belongs to the connection. The
 * inbound listener writes who calls which port, and how to reach the application. The grants listener reads that.
 *
 * A "format" is a string with Envoy's `%COMMAND%` operators, which Envoy evaluates for each connection.
 */
import type { CustomTag, FilterStateValue } from '../../proto/gen/envoy-config.js';
import { plaintextCaller } from '../policy/decision.ts';
import { refusedCaller } from '../policy/grants.ts';
import { applicationCluster, dialledAddress, ownPortState } from './client-address.ts';
import { celFormat, readState, stateValue } from './parts.ts';
import type { PortRange } from './sidecar.ts';

export const stateKeys = {
  /** The caller's SPIFFE ID, `plaintext` or `refused`. */
  caller: 'sigil.caller',
  /** `CALLER PORT;`, which a grant must match; see `mesh/policy/grants.ts`. */
  call: 'sigil.call',
  ownId: 'sigil.own_id',
  /** The cluster that leads to the application. */
  cluster: 'sigil.cluster',
  /** Set while a sidecar that does not wait for its grants has none. */
  isUnrestricted: 'sigil.unrestricted',
};

/** The tags that identify a call in an access log that has no certificates. */
export const callTags: CustomTag[] = [
  { tag: 'call', value: readState(stateKeys.call) },
  { tag: 'own_id', value: readState(stateKeys.ownId) },
];

/** Returns the filter state of a connection to an injected sidecar. `caller` is a format. Each value may read earlier ones. */
export function injectedCallState(caller: string, usesAlias: boolean): FilterStateValue[] {
  return [
    stateValue(stateKeys.caller, caller),
    ownPortState(),
    ...stateForGrants(applicationCluster()),
    sharedValue('envoy.network.transport_socket.original_dst_address', dialledAddress(usesAlias)),
  ];
}

/** Returns the values that the grants listener reads. `cluster` is a format. The caller must already be in the filter state. */
export function stateForGrants(cluster: string): FilterStateValue[] {
  return [
    sharedValue(stateKeys.call, `${readState(stateKeys.caller)} %DOWNSTREAM_LOCAL_PORT%;`),
    sharedValue(stateKeys.ownId, '%DOWNSTREAM_LOCAL_URI_SAN%'),
    sharedValue(stateKeys.cluster, cluster),
    // An internal connection has no addresses. From these keys, the grants listener restores those of the real one.
    sharedValue('envoy.filters.listener.original_dst.local_ip', '%DOWNSTREAM_LOCAL_ADDRESS%'),
    sharedValue('envoy.filters.listener.original_dst.remote_ip', '%DOWNSTREAM_REMOTE_ADDRESS%'),
  ];
}

/** Returns the format of a caller that TLS has limited to the pod's own trust domain. Its CA issues one URI in each certificate. */
export function ownDomainCaller(): string {
  return '%DOWNSTREAM_PEER_URI_SAN%';
}

/**
 * Returns the format of a caller that may be of another trust domain: its certificate's first URI, if that is well-formed.
 *
 * A foreign CA chooses the URIs of its certificates, and Envoy verifies only the first against the trust domain of that
 * CA. So no other URI may count.
 *
 * A grant is a prefix of `CALLER PORT;`. A URI with a space could therefore pass for the grant of another port.
 */
export function federatedCaller(): string {
  const firstUri = 'connection.uri_san_peer_certificate';
  const isWellFormed = `${firstUri}.matches('^spiffe://[-a-zA-Z0-9._/]+$')`;
  return celFormat(`${isWellFormed} ? ${firstUri} : '${refusedCaller}'`);
}

/**
 * Returns the format of a caller without mTLS: `plaintext` on a port that accepts such clients, and otherwise `refused`.
 *
 * An HTTP port is refused too. Its plaintext clients have a chain of their own, so only a client that speaks its own
 * TLS gets here. The sidecar could not read those requests, and they would bypass the HTTP rules.
 */
export function callerWithoutMtls(
  plaintextPorts: readonly PortRange[],
  httpPorts: readonly number[],
): string {
  const acceptsPlaintext = plaintextPorts
    .map(([first, last]) => `destination.port >= ${first} && destination.port <= ${last}`)
    .join(' || ');
  const isHttpPort = `destination.port in [${httpPorts.join()}]`;
  return celFormat(
    `(${acceptsPlaintext}) && !(${isHttpPort}) ? '${plaintextCaller}' : '${refusedCaller}'`,
  );
}

/** Returns a value that Envoy passes on to the internal listener, and no further. */
function sharedValue(key: string, format: string): FilterStateValue {
  return stateValue(key, format, { shared_with_upstream: 'ONCE' });
}
