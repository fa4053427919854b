import type { PluginRuntime } from '../common/catalog/plugin-runtime.ts';
import type { Clock } from '../common/clock/clock.ts';
import type { Environment } from '../common/config/expand-env.ts';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { makeFolder } from '../common/files/make-folder.ts';
import type { KubeClient } from '../common/kube/kube-client.ts';
import type { Lifecycle } from '../common/lifecycle/lifecycle.ts';
import { silentLogger, type LogLevel, type Logger } from '../common/log/logger.ts';
import type { TrustDomain } from '../common/spiffe/trust-domain.ts';
import type { Metrics } from '../common/telemetry/metrics.ts';
import { AuditLog } from './authorization/audit.ts';
import type { PreparedPlugins } from './catalog/catalog.ts';
import type { HostLinks } from './catalog/host-services.ts';
import { createPluginRuntime } from './catalog/start-runtime.ts';
import type { ServerConfig } from './config.ts';
import type { openEndpoints } from './endpoints/endpoints.ts';
import type { BundleClient } from './federation/bundle-client.ts';

/** The dependencies that the process provides to a server. */
export interface ServerHost {
  readonly plugins: PreparedPlugins;
  readonly log: Logger;
  readonly logControl: { level(): LogLevel; setLevel(level: LogLevel): void };
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly version: string;
  readonly env: Environment;
  /** Aborts when the process is asked to stop, even during startup. */
  readonly ending?: AbortSignal;
  /** Says in the health details why the start takes longer. */
  readonly waitingFor?: (reason: string) => void;
  /** Ends the process with an error. */
  readonly fail?: (error: Error) => void;
  /** Replaces the admin socket and the port in a simulation. */
  readonly openEndpoints?: typeof openEndpoints;
  /** Replaces the requests to federated bundle endpoints in a simulation. */
  readonly bundleClient?: Pick<BundleClient, 'fetch'>;
  /** Replaces the requests of registration and the mesh to an API server in a simulation. */
  readonly kubeClient?: Pick<KubeClient, 'get' | 'watch' | 'post' | 'mergePatch'>;
}

/**
 * The dependencies that all features share. A feature that needs another feature takes it as an
 * argument.
 */
export interface ServerContext extends ServerHost {
  readonly config: ServerConfig;
  readonly lifecycle: Lifecycle;
  readonly audit: AuditLog;
  /** Passed to every plugin. A feature adds what its own plugins need. */
  readonly pluginHost: {
    readonly trustDomain: TrustDomain;
    readonly clock: Clock;
    readonly version: string;
    readonly runtime: PluginRuntime;
  };
  /**
   * External plugins start before the features they may call, so those features register here
   * later.
   */
  readonly hostLinks: HostLinks;
}

/** Creates the data directory and the runtime for external plugins. Throws STORAGE_FAILED. */
export function openContext(
  config: ServerConfig,
  host: ServerHost,
  lifecycle: Lifecycle,
): ServerContext {
  const { clock, log, version } = host;
  makeDataDir(config.dataDir);
  const hostLinks: HostLinks = {};
  const runtime = createPluginRuntime(config, host, hostLinks);
  lifecycle.defer('plugins', () => runtime.stop());
  const pluginHost = { trustDomain: config.trustDomain, clock, version, runtime };
  const audit = new AuditLog(config.auditLog ? log.child({ subsystem_name: 'api' }) : silentLogger);
  return { ...host, config, lifecycle, audit, pluginHost, hostLinks };
}

function makeDataDir(path: string): void {
  try {
    makeFolder(path, 0o755);
  } catch (cause) {
    throw new SpiffeError('STORAGE_FAILED', `unable to create data_dir ${JSON.stringify(path)}`, {
      cause,
    });
  }
}
