import type { Metrics } from '../common/telemetry/metrics.ts';
import type { NackClass } from './nack.ts';
import type { ResourceKind } from './secrets.ts';
import type { SecretStatus } from './subscription.ts';

const protocols = ['sotw', 'delta', 'fetch'] as const;
const requestTypes = ['first', 'ack', 'nack', 'change', 'stale'] as const;
/** Their series exist from the start. Those of tokens appear with the first. */
const resourceKinds: readonly ResourceKind[] = ['certificate', 'bundle'];
const nackClasses: readonly NackClass[] = [
  'key_mismatch',
  'bad_pem',
  'bad_ca',
  'wrong_slot',
  'size',
  'other',
];
/** Every limit that can reject a call. */
const limitNames = [
  'rate',
  'requests',
  'waiting_names',
  'opens_per_connection_per_second',
  'streams_per_connection',
  'streams_per_process',
  'streams_total',
];

type Protocol = (typeof protocols)[number];
type RequestType = (typeof requestTypes)[number];

/** Everything SDS measures. No SPIFFE ID, name or pod is ever a label. */
export interface SdsTelemetry {
  streamOpened(protocol: Protocol): void;
  streamClosed(protocol: Protocol): void;
  connectionOpened(): void;
  connectionClosed(): void;
  request(protocol: Protocol, type: RequestType): void;
  response(protocol: Protocol, kinds: readonly ResourceKind[], bytes: number): void;
  encoded(kind: ResourceKind): void;
  nack(kind: ResourceKind | 'none', nackClass: NackClass): void;
  pushed(ms: number): void;
  acknowledged(ms: number): void;
  attested(ms: number): void;
  defaultIdentityChanged(): void;
  statusChanged(from: SecretStatus, to: SecretStatus | 'dropped'): void;
  blocked(change: 1 | -1): void;
  stalled(change: 1 | -1): void;
  limited(limit: string): void;
  foreignType(): void;
  minLifetime(ms: number | undefined): void;
}

export function createSdsTelemetry(metrics: Metrics): SdsTelemetry {
  return { ...gauges(metrics), ...counters(metrics), ...histograms(metrics) };
}

type Gauges = Pick<
  SdsTelemetry,
  | 'streamOpened'
  | 'streamClosed'
  | 'connectionOpened'
  | 'connectionClosed'
  | 'statusChanged'
  | 'blocked'
  | 'stalled'
  | 'minLifetime'
>;
type Histograms = Pick<SdsTelemetry, 'pushed' | 'acknowledged' | 'attested'>;

function gauges(metrics: Metrics): Gauges {
  const streams = upDown(metrics.gauge('sds_streams', 'Open SDS streams', ['proto']));
  const level = (name: string, help: string) => {
    const gauge = metrics.gauge(name, help);
    let value = 0;
    gauge.set(0);
    return (change: number) => gauge.set((value += change));
  };
  const connections = level('sds_connections', 'Connections with SDS calls');
  const waiting = level('sds_waiting_names', 'Names that are asked for and cannot be served yet');
  const lost = level('sds_lost_names', 'Names that were served and are gone; the Envoy keeps them');
  const expired = level('sds_expired_names', 'Names whose X509-SVID expired without a newer one');
  const minTtl = metrics.gauge(
    'sds_svid_min_ttl_seconds',
    'Shortest remaining lifetime of a served SVID',
  );
  const byStatus: Partial<Record<SecretStatus | 'dropped', (change: number) => void>> = {
    waiting,
    coming: waiting,
    conflict: waiting,
    unservable: waiting,
    lost,
    expired,
  };
  return {
    streamOpened: (proto) => streams(proto, 1),
    streamClosed: (proto) => streams(proto, -1),
    connectionOpened: () => connections(1),
    connectionClosed: () => connections(-1),
    statusChanged(from, to) {
      byStatus[from]?.(-1);
      byStatus[to]?.(1);
    },
    blocked: level('sds_blocked_streams', 'Streams with an unread response'),
    stalled: level('sds_stalled_streams', 'Streams with an overdue ACK'),
    minLifetime: (ms) => minTtl.set(ms === undefined ? 0 : ms / 1000),
  };
}

function counters(metrics: Metrics): Omit<SdsTelemetry, keyof Gauges | keyof Histograms> {
  const requests = metrics.counter('sds_requests_total', 'SDS requests', ['proto', 'type']);
  const responses = metrics.counter('sds_responses_total', 'SDS responses', ['proto']);
  const resources = metrics.counter('sds_resources_sent_total', 'Secrets sent', ['kind']);
  const bytesSent = metrics.counter('sds_bytes_sent_total', 'Bytes of SDS responses');
  const encodes = metrics.counter('sds_encodes_total', 'Secrets encoded', ['kind']);
  const nacks = metrics.counter('sds_nack_total', 'Responses that Envoy refused', [
    'kind',
    'class',
  ]);
  const defaultChanges = metrics.counter(
    'sds_default_identity_changes_total',
    'Changes of the default identity of a running workload',
  );
  const limits = metrics.counter('sds_limited_total', 'Calls refused by a limit', ['limit']);
  const foreign = metrics.counter(
    'sds_foreign_type_total',
    'Streams that asked for a type other than secrets',
  );
  // Initialize each series, because `rate()` misses the first increment of a new one.
  for (const proto of protocols) {
    for (const type of requestTypes) requests.inc({ proto, type }, 0);
    responses.inc({ proto }, 0);
  }
  for (const kind of resourceKinds) {
    resources.inc({ kind }, 0);
    encodes.inc({ kind }, 0);
  }
  for (const kind of [...resourceKinds, 'none'] as const) {
    for (const nackClass of nackClasses) nacks.inc({ kind, class: nackClass }, 0);
  }
  for (const limit of limitNames) limits.inc({ limit }, 0);
  return {
    request: (proto, type) => requests.inc({ proto, type }),
    response(proto, kinds, bytes) {
      responses.inc({ proto });
      for (const kind of kinds) resources.inc({ kind });
      bytesSent.inc(undefined, bytes);
    },
    encoded: (kind) => encodes.inc({ kind }),
    nack: (kind, nackClass) => nacks.inc({ kind, class: nackClass }),
    defaultIdentityChanged: () => defaultChanges.inc(),
    limited: (limit) => limits.inc({ limit }),
    foreignType: () => foreign.inc(),
  };
}

function histograms(metrics: Metrics): Histograms {
  const seconds = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 15, 30];
  const push = metrics.histogram('sds_push_seconds', 'Time from a change to its response', seconds);
  const ack = metrics.histogram('sds_ack_seconds', 'Time from a response to its ACK', seconds);
  const attest = metrics.histogram('sds_attest_seconds', 'Time to attest a connection', seconds);
  return {
    pushed: (ms) => push.observe(ms / 1000),
    acknowledged: (ms) => ack.observe(ms / 1000),
    attested: (ms) => attest.observe(ms / 1000),
  };
}

function upDown(gauge: { set(value: number, labels: { proto: string }): void }) {
  const values = new Map<string, number>();
  return (proto: Protocol, change: number) => {
    const value = (values.get(proto) ?? 0) + change;
    values.set(proto, value);
    gauge.set(value, { proto });
  };
}
