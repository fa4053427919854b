// The agent attests its node, syncs entries and SVIDs from the server, and serves them to local
// workloads. Once started, no outside failure makes it exit.
import type { CheckState } from '../common/http/health.ts';
import type { OwnIdentity } from '../common/http/prometheus-listener.ts';
import { startParts } from '../common/lifecycle/lifecycle.ts';
import { startPlugins } from './wiring/start-plugins.ts';
import type { AgentConfig } from './config.ts';
import { createContext, type AgentContext, type AgentHost } from './context.ts';
import type { AgentStorage } from './edges.ts';
import { agentHealth } from './endpoints/agent-health.ts';
import { publicMethods } from './wiring/public-methods.ts';
import type { Manager } from './manager/manager.ts';
import { startIdentities } from './wiring/identities.ts';
import { ownIdentity } from './wiring/own-identity.ts';
import { createServerConnection } from './wiring/server-connection.ts';
import { bindSockets } from './wiring/sockets.ts';
import { startWorkloads } from './wiring/workloads.ts';
import type { Serving } from './serving.ts';

export interface RunningAgent {
  readonly serving: Serving;
  readonly manager: Manager;
  /** Present if the metrics listener has TLS. */
  readonly identity: OwnIdentity | undefined;
  /** Returns the state that the health listener reports. */
  health(): CheckState;
  /** Stops the plugins, releases the data directory and ends every connection. */
  stop(): Promise<void>;
  /** Makes plugins read their configuration files again (SIGUSR1). */
  reconfigure(): Promise<void>;
}

/**
 * Starts an agent. Throws when a socket, the data directory or a plugin fails to open; after that, no
 * outside failure ends the agent.
 */
export function startAgent(config: AgentConfig, host: AgentHost): Promise<RunningAgent> {
  return startParts(host.log, (lifecycle) => start(createContext(config, host, lifecycle)));
}

/** Builds each component from the ones before it, and subscribes it to their events. */
async function start(context: AgentContext): Promise<RunningAgent> {
  // Bind the sockets first, because an Envoy that finds no socket backs off. Calls wait until the
  // sockets are served.
  const sockets = await bindSockets(context);
  const storage = await openDataDirectory(context);
  const plugins = await startPlugins(context);
  const mesh = context.config.serveMesh ? await import('./wiring/mesh.ts') : undefined;
  const hasTokens = Object.keys(context.config.sds.tokens).length > 0;
  const tokenWiring = hasTokens ? await import('./wiring/tokens.ts') : undefined;

  // Workload identities are synced from the server, then matched to callers.
  const server = createServerConnection(context);
  const identities = startIdentities(context, server, plugins);
  const workloads = startWorkloads(context, server, identities, plugins);
  const sidecarMethods = mesh?.startMesh(context, server, workloads) ?? [];
  const tokens = tokenWiring?.startTokens(context, identities);
  sockets.public?.serve([
    ...publicMethods(context, identities, workloads, tokens),
    ...sidecarMethods,
    ...(tokenWiring && tokens ? [tokenWiring.rejectionMethod(tokens, workloads)] : []),
  ]);

  // Obtain the agent's own identity: attest the node, and reconnect to the server with each new
  // X509-SVID.
  const dialServer = await context.edges.loadDialer();
  const { startNode } = await import('./wiring/node.ts');
  startNode({ ...context, dialServer, storage }, plugins, server, identities, workloads);

  if (sockets.admin !== undefined) {
    const { adminMethods } = await import('./wiring/admin-methods.ts');
    sockets.admin.serve(adminMethods(context, identities, workloads, server.client, tokens));
  }
  if (context.config.broker !== undefined) {
    const { startBroker } = await import('./wiring/broker.ts');
    await startBroker(context, context.config.broker, plugins, identities, workloads);
  }
  context.run(context.spire);

  const { manager } = identities;
  const { serving } = workloads;
  return {
    serving,
    manager,
    identity: context.config.telemetry.Prometheus?.tls && ownIdentity(context, manager, serving),
    health: () => agentHealth(serving, manager.status, sockets.visibleCallers),
    stop: () => context.lifecycle.stop(),
    reconfigure: () => plugins.runtime.reconfigure(),
  };
}

async function openDataDirectory({
  config,
  edges,
  lifecycle,
}: AgentContext): Promise<AgentStorage> {
  const storage = edges.openStorage(config.dataDir);
  const lock = await edges.lockDirectory(config.dataDir);
  lifecycle.defer('data directory', () => lock.release());
  return storage;
}
