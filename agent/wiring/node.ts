import { withDeadline } from '../../common/clock/deadline.ts';
import { holdingsService } from '../../common/rpc/services/server-console.ts';
import type { AgentPlugins } from '../catalog/catalog.ts';
import { ServerWatch } from '../client/server-watch.ts';
import { createHeartbeat } from './create-heartbeat.ts';
import { HoldingsReporter } from '../heartbeat/holdings-reporter.ts';
import { createHoldings } from '../heartbeat/holdings.ts';
import { createKeeper, type NodeContext } from './create-keeper.ts';
import type { Identities } from './identities.ts';
import type { ServerConnection } from './server-connection.ts';
import type { Workloads } from './workloads.ts';

/** Keeps the agent's own X509-SVID, watches the server for changes, and sends heartbeats. */
export function startNode(
  context: NodeContext,
  plugins: AgentPlugins,
  server: ServerConnection,
  { changes, manager }: Identities,
  { callers, serving, streams }: Workloads,
): void {
  const { clock, config, incidents, lifecycle, log, run, version } = context;
  const { client } = server;
  const serverWatch = new ServerWatch({
    watch: (onNotice, signal) => client.watchChanges(onNotice, signal),
    onChange: () => void manager.requestSync(),
    clock,
    log: log.child({ subsystem_name: 'manager' }),
  });
  if (!config.isSyncIntervalSet) manager.relyOn(serverWatch);
  server.on('answered', () => serverWatch.serverAnswered());
  server.on('failed', (error) => serverWatch.serverFailed(error));

  const heartbeat = createHeartbeat(config, {
    client,
    clock,
    incidents,
    log,
    manager,
    plugins,
    streams,
    version,
  });
  incidents.on('happened', () => heartbeat.happened());
  for (const part of [serverWatch, heartbeat]) {
    server.on('connected', () => part.connected());
    server.on('dialled', () => part.reconnected());
  }
  server.on('connected', () => {
    const post = (signal: AbortSignal) => client.postStatus(version, signal);
    withDeadline(clock, 30_000, lifecycle.signal, post).catch((error: unknown) => {
      // Older servers lack the method, and nothing depends on it.
      log.debug('Failed to post the status of the agent', { error });
    });
  });

  const findOwn = () => (serving.state.kind === 'active' ? serving.state.svid : undefined);
  const holdings = createHoldings({ findOwn, manager, streams, callers });
  const reporter = new HoldingsReporter({
    report: async (signal) =>
      (await client.call(holdingsService.Report, holdings(clock.now()), signal)).next_in_ms,
    clock,
    log: log.child({ subsystem_name: 'heartbeat' }),
  });
  server.on('connected', () => reporter.reconnected());
  server.on('dialled', () => reporter.reconnected());
  changes.on('bundle', () => reporter.bundleChanged());
  server.on('answered', () => reporter.serverAnswered());

  const keeper = createKeeper(context, plugins, server, manager, serving);
  server.on('answered', () => keeper.serverAnswered());
  server.on('refused', (error) => keeper.serverFailed(error));
  server.on('failed', (error) => keeper.serverFailed(error));
  changes.on('bundle', (bundle) => keeper.bundleChanged(bundle));

  run(keeper);
  run(serverWatch);
  run(heartbeat);
  run(reporter);
}
