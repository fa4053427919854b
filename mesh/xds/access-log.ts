import { isIP } from 'node:net';
import {
  isSpiffeId,
  maxDetailLength,
  type ConnectionTotal,
  type outcomes,
} from '../connections/connection-total.ts';
import { isPrivate } from '../connections/private-address.ts';
import { otherRequests } from '../connections/requests.ts';
import { parseCall, refusedCaller } from '../policy/grants.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { envoy } from '../../proto/gen/envoy-mesh.js';

type Entry = InstanceType<typeof envoy.extract.AccessLogCommon>;
type Certificate = InstanceType<typeof envoy.extract.CertificateProperties>;

type Outcome = (typeof outcomes)[number];

/**
 * Parses one entry of a sidecar's access log. Returns undefined if it is not reported. A public address is kept only for a
 * verified peer, an unreachable destination, or in a network of pods. An identity is a tag, or else in a logged certificate.
 *
 * The pod's owner can send any entry. Each text is validated, and copied, because a slice would retain the whole message.
 */
export function readAccessLog(
  logName: string,
  entry: Entry,
  pod: string,
  nowMs: number,
  isInPodNetwork: (address: string) => boolean = () => false,
): ConnectionTotal | undefined {
  const { tls_properties: tls, custom_tags: tags } = entry;
  const caller = tags['call'] === undefined ? undefined : parseCall(tags['call']).caller;
  const peerId = spiffeIdOrEmpty(caller ?? uriIn(tls?.peer_certificate_properties));
  const outcome = outcomeOf(logName, entry, caller, peerId);
  const called = entry.downstream_local_address?.socket_address;
  const port = called?.port_value ?? 0;
  if (outcome === undefined || port > 65_535) return undefined;
  const isOutbound = outcome === 'sent_plain' || outcome === 'unreachable';
  const address = isOutbound ? addressOrEmpty(called?.address ?? '') : clientAddressOf(entry);
  const isVerified = peerId !== '' && outcome !== 'handshake_failed';
  const isMachine = isVerified || outcome === 'unreachable' || isPrivate(address);
  return {
    pod,
    outcome,
    address: isMachine || isInPodNetwork(address) ? address : '',
    port,
    own_id: spiffeIdOrEmpty(tags['own_id'] ?? uriIn(tls?.local_certificate_properties)),
    peer_id: isVerified ? peerId : '',
    detail: detailOf(outcome, entry),
    count: entry.access_log_type === envoy.extract.AccessLogType.TcpPeriodic ? 0 : 1,
    last_seen_ms: nowMs,
    hides_client_address:
      logName === sidecar.logs.inbound && entry.upstream_cluster === sidecar.clusters.application,
  };
}

/**
 * Returns the address by which the sidecar judged its client. For a request, only the direct address is safe from
 * `X-Forwarded-For`. A connection to the internal grants listener has none, and its remote address is the client's.
 */
export function clientAddressOf(entry: Entry): string {
  const { downstream_direct_remote_address: direct, downstream_remote_address: remote } = entry;
  return addressOrEmpty((direct?.socket_address ?? remote?.socket_address)?.address ?? '');
}

function outcomeOf(
  logName: string,
  entry: Entry,
  caller: string | undefined,
  peerId: string,
): Outcome | undefined {
  const { response_flags: flags } = entry;
  if (logName === sidecar.logs.outbound) return 'sent_plain';
  if (logName === sidecar.logs.unreachable)
    return entry.custom_tags['cluster'] === sidecar.clusters.mesh ? 'unreachable' : undefined;
  if (logName === sidecar.logs.openRequest) return undefined;
  if (logName === sidecar.logs.rejectedRequest) return 'http_rejected';
  if (logName === sidecar.logs.deniedRequest) return 'denied';
  if (logName === sidecar.logs.auditedRequest) return 'would_deny';
  if (logName === sidecar.logs.inbound) return peerId === '' ? 'plain' : 'mtls';
  if (flags?.no_route_found === true)
    return caller === undefined || caller === refusedCaller ? 'refused' : 'denied';
  if (flags?.upstream_connection_failure === true) return 'port_closed';
  // A sidecar of version 0.2 also logs a reset after the handshake, which the application has already seen as a call.
  return entry.upstream_cluster === '' || peerId === '' ? 'handshake_failed' : undefined;
}

function detailOf(outcome: Outcome, entry: Entry): string {
  const request = entry.custom_tags['request'];
  if (request !== undefined) return shortenRequest(request);
  if (outcome === 'http_rejected') return causeIn(entry.custom_tags['reason'] ?? '');
  if (outcome === 'mtls') return 'TLS 1.3';
  if (outcome === 'unreachable') return causeIn(entry.upstream_transport_failure_reason);
  return outcome === 'handshake_failed' ? causeIn(entry.downstream_transport_failure_reason) : '';
}

/** Keeps the method and up to two whole segments, because the rest may hold a secret. `/…` marks the cut, and equals no `pathPrefix`. */
function shortenRequest(request: string): string {
  const [start] = /^[A-Z-]{1,32} (\/[-\w.~:]{0,64}(?=\/|$)){0,2}/.exec(request) ?? [];
  if (start === undefined) return otherRequests;
  return copyOf(start === request ? start : `${start}/…`);
}

function uriIn(certificate: Certificate | null | undefined): string {
  return certificate?.subject_alt_name.find((name) => name.uri)?.uri ?? '';
}

function spiffeIdOrEmpty(text: string): string {
  return isSpiffeId(text) ? copyOf(text) : '';
}

function addressOrEmpty(text: string): string {
  return text.length <= 45 && isIP(text) !== 0 ? text : '';
}

/** Returns BoringSSL's name for a failure, or else its text in visible ASCII. */
function causeIn(failure: string): string {
  const cause = /OPENSSL_internal:(\w+)/.exec(failure)?.[1] ?? failure;
  return copyOf(cause.slice(0, maxDetailLength).replaceAll(/[^ -~]/g, '?'));
}

function copyOf(text: string): string {
  return Buffer.from(text).toString();
}
