import type { Metrics } from '../../../common/telemetry/metrics.ts';

export type RegistrarMetrics = ReturnType<typeof createRegistrarMetrics>;

/** The metrics that the registrars of all clusters share. */
export function createRegistrarMetrics(metrics: Metrics) {
  return {
    leader: metrics.gauge('registrar_leader', '1 on the server that registers the cluster.', [
      'cluster',
    ]),
    complete: metrics.gauge(
      'registrar_view_complete',
      '1 while this server has listed and watches all it needs of the cluster.',
      ['cluster'],
    ),
    writes: metrics.counter(
      'registrar_writes',
      'Entries written, by action: create, update, place or delete.',
      ['cluster', 'action'],
    ),
    resources: metrics.gauge(
      'registrar_resources',
      'Custom resources by the reason of their Ready condition, on the leader.',
      ['cluster', 'reason'],
    ),
  };
}
