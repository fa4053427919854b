import { attestNode } from '../attestor/attest.ts';
import { BootstrapProgress } from '../attestor/bootstrap-progress.ts';
import type { AgentPlugins } from '../catalog/catalog.ts';
import type { dialServer } from '../client/dial.ts';
import type { AgentContext } from '../context.ts';
import type { AgentStorage } from '../edges.ts';
import type { Serving } from '../serving.ts';
import { AgentSvidKeeper, type KeeperOptions } from '../svid/keeper.ts';
import type { ServerConnection } from './server-connection.ts';

/** The dependencies of the agent's own identity, in addition to the shared context. */
export interface NodeContext extends AgentContext {
  readonly dialServer: typeof dialServer;
  readonly storage: AgentStorage;
}

/** Creates the keeper of the agent's X509-SVID, which emits `connected` on the server connection. */
export function createKeeper(
  context: NodeContext,
  plugins: AgentPlugins,
  connection: ServerConnection,
  trust: KeeperOptions['trust'],
  serving: Serving,
): AgentSvidKeeper {
  const { clock, config, dialServer, spire, storage } = context;
  const { client } = connection;
  const { availabilityTargetMs: target, rebootstrap, server, trustBundle, trustDomain } = config;
  const log = context.log.child({ subsystem_name: 'attestor' });
  const progress = new BootstrapProgress({ storage, clock, log, metrics: spire.metrics });
  const address = { ...server, trustDomain, clock, requirePqKem: config.requirePqKem };
  return new AgentSvidKeeper({
    trustDomain,
    storage,
    keys: spire.keys(plugins.keys),
    attest: async (csrDer, bundle, signal) => {
      const channel = dialServer({ ...address, bundle: () => bundle });
      try {
        const again = serving.state.kind !== 'attesting';
        const attestation = await spire.nodeAttestation(plugins.nodeAttestor.type, again, () =>
          attestNode(channel, plugins.nodeAttestor, csrDer, signal),
        );
        if (plugins.forgetsKeys && !attestation.reattestable) {
          log.warn('This agent cannot attest again, and a restart will lose its key', {
            hint: 'use KeyManager "disk" in place of "memory"',
          });
        }
        return attestation;
      } finally {
        channel.close();
      }
    },
    loadBundle: async (signal) => {
      const attempt = { ...progress.attempt(), server };
      const { loadTrustBundle } = await import('../attestor/trust-bundle-source.ts');
      return loadTrustBundle(trustBundle, trustDomain, attempt, signal);
    },
    dial: ({ chainDer, key }, bundle) =>
      dialServer({
        ...address,
        bundle,
        identity: { chainDer, keyPair: key.keyPair() },
        onConnected: () => connection.emit('dialled'),
      }),
    client: {
      use: (channel) => client.use(channel),
      renewAgent: (csrDer, signal) => spire.renewal(() => client.renewAgent(csrDer, signal)),
    },
    attestorType: plugins.nodeAttestor.type,
    rebootstrap,
    ...(target === undefined ? {} : { availabilityTargetMs: target }),
    clock,
    log,
    trust,
    onActive: () => {
      progress.succeeded();
      connection.emit('connected');
    },
    onState: (state) => serving.enter(state),
  });
}
