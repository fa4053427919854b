import { hostname } from 'node:os';
import type { z } from 'zod';
import type { Clock } from '../clock/clock.ts';
import type { CheckState, healthChecksSchema } from '../http/health.ts';
import type { PrometheusHost } from '../http/prometheus-listener.ts';
import type { Lifecycle } from '../lifecycle/lifecycle.ts';
import type { Logger } from '../log/logger.ts';
import { fanOut } from '../telemetry/fan-out.ts';
import { filtered, isLabelAllowed } from '../telemetry/metric-filter.ts';
import { noMetrics, type Metrics } from '../telemetry/metrics.ts';
import type { StatsdForm } from '../telemetry/statsd.ts';
import type { TelemetryConfig } from '../telemetry/telemetry-schema.ts';

/** The dependencies of the metrics, health and profiling listeners. `lifecycle` closes them. */
interface ListenerHost {
  readonly clock: Clock;
  readonly log: Logger;
  readonly lifecycle: Lifecycle;
}

/** What the metrics listener also needs for TLS. */
type MetricsHost = ListenerHost & PrometheusHost;

export type HealthChecksConfig = z.output<ReturnType<typeof healthChecksSchema>>;

/** Health checks, keyed by their name in the JSON response. */
export type Checks = Readonly<Record<string, () => Promise<CheckState>>>;

/** Starts every configured metrics sink and returns a `Metrics` that writes to all of them. */
export async function startMetrics(
  telemetry: TelemetryConfig,
  trustDomain: string,
  host: MetricsHost,
): Promise<Metrics> {
  const labels = labelsOf(telemetry, trustDomain);
  const sinks = [
    ...(await prometheusSinks(telemetry, labels, host)),
    ...(await statsdSinks(telemetry, labels, host)),
  ];
  if (sinks.length === 0) return noMetrics;
  return filtered(fanOut(sinks), telemetry.MetricPrefix, telemetry);
}

function labelsOf(telemetry: TelemetryConfig, trustDomain: string): Record<string, string> {
  const all = {
    ...(telemetry.EnableTrustDomainLabel ? { trust_domain: trustDomain } : {}),
    ...(telemetry.EnableHostnameLabel ? { host: hostname() } : {}),
  };
  const allowed = Object.entries(all).filter(([label]) => isLabelAllowed(label, telemetry));
  return Object.fromEntries(allowed);
}

async function prometheusSinks(
  { MetricPrefix: prefix, Prometheus: listener }: TelemetryConfig,
  labels: Readonly<Record<string, string>>,
  host: MetricsHost,
): Promise<readonly Metrics[]> {
  if (listener === undefined) return [];
  const { createPrometheusMetrics } = await import('../telemetry/prometheus.ts');
  const { servePrometheus } = await import('../http/prometheus-listener.ts');
  const metrics = createPrometheusMetrics({ prefix, processMetrics: true, labels });
  await startOptional('Failed to serve metrics', host, () =>
    servePrometheus(metrics, listener, host),
  );
  return [metrics];
}

async function statsdSinks(
  { DogStatsd, MetricPrefix: prefix, Statsd }: TelemetryConfig,
  labels: Readonly<Record<string, string>>,
  { lifecycle, log }: ListenerHost,
): Promise<readonly Metrics[]> {
  if (DogStatsd.length + Statsd.length === 0) return [];
  const { createStatsdMetrics } = await import('../telemetry/statsd.ts');
  const create = (form: StatsdForm) => (sink: TelemetryConfig['Statsd'][number]) => {
    const shared = { prefix, labels, log: log.child({ subsystem_name: 'telemetry' }) };
    const metrics = createStatsdMetrics({ ...sink.address, ...shared, form });
    lifecycle.defer(`metrics to ${sink.address.host}`, () => metrics.close());
    return metrics;
  };
  return [...DogStatsd.map(create('dogstatsd')), ...Statsd.map(create('statsd'))];
}

/** Serves profiles on 127.0.0.1 until the lifecycle stops. Logs a warning if it cannot listen. */
export async function startProfiling(port: number | undefined, host: ListenerHost): Promise<void> {
  if (port === undefined) return;
  const { profilingRoutes } = await import('../http/profiling.ts');
  const { createHttpServer } = await import('../http/http-server.ts');
  const { clock, log } = host;
  await startOptional('Failed to serve profiles', host, () =>
    createHttpServer({ host: '127.0.0.1', port, routes: profilingRoutes(clock), log }),
  );
}

/**
 * Runs and serves the health checks if the listener is enabled. Returns a function that replaces
 * the checks.
 */
export async function startHealthChecks(
  config: HealthChecksConfig,
  checks: Checks,
  host: ListenerHost,
): Promise<(checks: Checks) => void> {
  if (!config.listener_enabled) return () => undefined;
  const { clock, lifecycle, log } = host;
  const { HealthChecks } = await import('../http/health.ts');
  const { createHttpServer } = await import('../http/http-server.ts');
  const health = new HealthChecks({ checks, clock, log: log.child({ subsystem_name: 'health' }) });
  void health.run();
  lifecycle.defer('health checks', () => health.stop());
  const { bind_address: address, bind_port: port } = config;
  await startOptional('Failed to serve health checks', host, () =>
    createHttpServer({ host: address, port, routes: health.routes(config), log }),
  );
  return (next) => health.replace(next);
}

/** Starts a listener. As in SPIRE, a failure such as a port in use is logged and is not fatal. */
async function startOptional(
  message: string,
  { lifecycle, log }: ListenerHost,
  start: () => Promise<{ close(): Promise<void> }>,
): Promise<void> {
  try {
    const listener = await start();
    lifecycle.defer('listener', () => listener.close());
  } catch (error) {
    log.warn(message, { error });
  }
}
