import assert from 'node:assert/strict';
import test from 'node:test';
import { silentLogger } from '../log/logger.ts';
import { systemClock } from '../clock/clock.ts';
import { servePrometheus } from '../http/prometheus-listener.ts';
import { createPrometheusMetrics } from './prometheus.ts';

test('servePrometheus exposes prefixed counters, gauges and histograms on any path', async () => {
  const metrics = createPrometheusMetrics({ prefix: 'spire_agent', labels: { host: 'node-1' } });
  const calls = metrics.counter('rpc.sds.v3.stream_secrets', 'Streams', ['status']);
  calls.inc({ status: 'OK' });
  calls.inc({ status: 'OK' }, 2);
  metrics.gauge('started', 'Started').set(1);
  metrics.histogram('sync-seconds', 'Sync', [0.1, 1]).observe(0.5);
  const server = await servePrometheus(
    metrics,
    { host: '127.0.0.1', port: 0 },
    { log: silentLogger, clock: systemClock, identity: () => undefined, requirePqKem: false },
  );
  try {
    const response = await fetch(`http://127.0.0.1:${server.port}/whatever`);
    assert.match(response.headers.get('content-type') ?? '', /^text\/plain/);
    const lines = (await response.text()).split('\n');
    for (const line of [
      'spire_agent_rpc_sds_v3_stream_secrets{status="OK",host="node-1"} 3',
      'spire_agent_started{host="node-1"} 1',
      'spire_agent_sync_seconds_bucket{le="1",host="node-1"} 1',
      'spire_agent_sync_seconds_bucket{le="0.1",host="node-1"} 0',
    ]) {
      assert.ok(lines.includes(line), `${line} not in ${lines.join('\n')}`);
    }
  } finally {
    await server.close();
  }
});

test('createPrometheusMetrics shares a metric by name and rejects another type or label set', async () => {
  const metrics = createPrometheusMetrics({ prefix: 'p' });
  metrics.counter('hits', 'Hits').inc();
  metrics.counter('hits', 'Hits').inc();
  assert.match(await metrics.render(), /^p_hits 2$/m);
  assert.throws(() => metrics.gauge('hits', 'Hits'), /p_hits exists as counter/);
  assert.throws(() => metrics.counter('hits', 'Hits', ['a']), /p_hits exists as counter/);
});

test('createPrometheusMetrics creates independent registries', async () => {
  const one = createPrometheusMetrics({ prefix: 'p', processMetrics: true });
  const other = createPrometheusMetrics({ prefix: 'p' });
  one.counter('hits', 'Hits').inc();
  assert.match(await one.render(), /^process_cpu_seconds_total /m);
  assert.doesNotMatch(await other.render(), /p_hits|process_/);
});
