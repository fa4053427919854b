import type { AgentPlugins } from '../catalog/catalog.ts';
import { ServerWatch } from '../client/server-watch.ts';
import type { AgentContext } from '../context.ts';
import type { AgentStorage } from '../edges.ts';
import { createHeartbeat } from '../heartbeat/create-heartbeat.ts';
import { createKeeper } from '../svid/create-keeper.ts';
import type { Identities } from './identities.ts';
import type { ServerConnection } from './server-connection.ts';
import type { Workloads } from './workloads.ts';

/** Keeps the agent's own X509-SVID, watches the server for changes, and sends heartbeats. */
export function startNode(
  context: AgentContext,
  storage: AgentStorage,
  plugins: AgentPlugins,
  server: ServerConnection,
  { changes, manager }: Identities,
  { serving, streams }: Workloads,
): void {
  const { clock, config, edges, log, run, spire, version } = context;
  const { client } = server;
  const serverWatch = new ServerWatch({
    watch: (onNotice, signal) => client.watchChanges(onNotice, signal),
    onChange: () => void manager.requestSync(),
    clock,
    log: log.child({ subsystem_name: 'manager' }),
  });
  server.on('answered', () => serverWatch.serverAnswered());
  server.on('failed', (error) => serverWatch.serverFailed(error));

  const shared = { client, clock, log, manager, plugins, version };
  const heartbeat = createHeartbeat(config, { ...shared, streams });

  const keeper = createKeeper(config, {
    ...shared,
    dialServer: edges.dialServer,
    heartbeat,
    serverWatch,
    serving,
    spire,
    startManager: () => server.emit('connected'),
    storage,
  });
  server.on('answered', () => keeper.serverAnswered());
  server.on('refused', (error) => keeper.serverFailed(error));
  server.on('failed', (error) => keeper.serverFailed(error));
  changes.on('bundle', (bundle) => keeper.bundleChanged(bundle));

  run(keeper);
  run(serverWatch);
  run(heartbeat);
}
