import type { ConfigReport } from '../common/config/config-error.ts';
import { formatDuration, raiseToMinimum } from '../common/config/duration.ts';
import { noRotationWarning } from '../common/log/log-config.ts';
import { maxSvidTtlMs } from './ca/schedule.ts';
import type { ServerBlock, TelemetryConfig } from './config-schema.ts';

/** Returns the block with each duration raised to its minimum; adds a warning for each that was shorter. */
export function withMinimumDurations(server: ServerBlock, warnings: string[]): ServerBlock {
  const raised = { ...server, experimental: { ...server.experimental } };
  for (const key of [
    'agent_ttl',
    'ca_ttl',
    'default_jwt_svid_ttl',
    'default_x509_svid_ttl',
    'prune_attested_nodes_expired_for',
    'single_use_agent_ttl',
  ] as const) {
    const ms = server[key];
    if (ms !== undefined) raised[key] = raiseToMinimum(key, ms, 1_000, warnings);
  }
  for (const [key, minMs] of [
    ['cache_reload_interval', 100],
    ['prune_events_older_than', 1_000],
  ] as const) {
    raised.experimental[key] = raiseToMinimum(key, server.experimental[key], minMs, warnings);
  }
  return raised;
}

/** Warns about TTLs that are longer than the CA can grant, because they are silently shortened. */
export function ttlWarnings(server: ServerBlock): string[] {
  const maxTtlMs = maxSvidTtlMs(server.ca_ttl);
  const rows = [
    ['default_x509_svid_ttl', server.default_x509_svid_ttl],
    ['default_jwt_svid_ttl', server.default_jwt_svid_ttl],
    ['agent_ttl', server.agent_ttl ?? 0],
    ['single_use_agent_ttl', server.single_use_agent_ttl ?? 0],
  ] as const;
  return rows
    .filter(([, ttl]) => ttl > maxTtlMs)
    .map(
      ([key, ttl]) =>
        `${key} of ${formatDuration(ttl)} is too long for ca_ttl: lifetimes longer than ${formatDuration(maxTtlMs)} may be cut short`,
    );
}

/** Keys that are accepted because SPIRE or an earlier release has them, and do nothing here. */
export function ignoredKeys(
  server: ServerBlock,
  telemetry: TelemetryConfig,
  report: ConfigReport,
): string[] {
  const { experimental } = server;
  const { event_timeout: timeout, sql_transaction_timeout: oldTimeout } = experimental;
  if (timeout !== undefined && oldTimeout !== undefined) {
    report.add({
      path: 'server.experimental.event_timeout',
      message: 'cannot be set together with sql_transaction_timeout, its old name',
    });
  }
  const always = 'the server always follows its change log';
  const rows: readonly (readonly [unknown, string])[] = [
    [server.log_file_rotation, noRotationWarning],
    [server.log_source_location, 'log_source_location has no effect: messages are constant'],
    [
      server.max_attested_node_info_staleness,
      'max_attested_node_info_staleness has no effect: the agent cache follows the change log',
    ],
    [experimental.events_based_cache, `events_based_cache has no effect: ${always}`],
    [
      experimental.full_cache_reload_interval,
      `full_cache_reload_interval has no effect: ${always}`,
    ],
    [experimental.socket_transport, 'socket_transport has no effect: there is one HTTP/2 server'],
    [experimental.port_transport, 'port_transport has no effect: there is one HTTP/2 server'],
    ...(['default_wit_svid_ttl', 'wit_key_type', 'wit_issuer'] as const).map(
      (key) => [experimental[key], `${key} has no effect: WIT-SVIDs are not served`] as const,
    ),
    [timeout ?? oldTimeout, `event_timeout has no effect: ${always}`],
    [
      telemetry.InMem,
      'telemetry.InMem has no effect: metrics are not dumped to the log, use Prometheus',
    ],
  ];
  return rows.flatMap(([value, text]) => (value ? [text] : []));
}
