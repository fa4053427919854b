import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { registrarApi } from '../api/registrar/registrar-api.ts';
import { ManifestFolders } from '../cluster/manifest-folders.ts';
import { withoutApiServer } from '../cluster/no-api-server.ts';
import type { ServerContext } from '../context.ts';
import type { ServerCache } from './cache.ts';
import { ClusterRegistrar } from '../registrar/cluster-registrar.ts';
import { StoredEntries } from '../registrar/plan/stored-entries.ts';
import { createRegistrarMetrics } from '../registrar/report/registrar-metrics.ts';
import type { AttestationFeature } from './attestation.ts';
import type { FederationFeature } from './federation.ts';
import type { Feature } from './feature.ts';

export interface RegistrarFeature extends Feature {
  readonly registrars: readonly ClusterRegistrar[];
  /** Starts the registrars early, and waits until each has written its entries or has failed to read its cluster. */
  catchUp(): Promise<void>;
}

/**
 * Creates entries from Kubernetes objects. It neither waits for an API server nor affects
 * readiness. Throws CONFIG_INVALID for a cluster that is not configured in k8s_psat.
 */
export function startRegistrar(
  context: ServerContext,
  cache: ServerCache,
  attestation: AttestationFeature,
  federation: FederationFeature,
): RegistrarFeature {
  const { clock, config, lifecycle } = context;
  const registrars =
    config.registration.length === 0
      ? []
      : createRegistrars(context, cache, attestation, federation);
  let isStarted = false;
  const start = () => {
    if (isStarted) return;
    isStarted = true;
    for (const registrar of registrars) {
      const running = registrar.run(lifecycle.signal);
      lifecycle.defer(
        'registrar',
        () =>
          new Promise<void>((resolve) => {
            const cancel = clock.after(stopWithinMs, resolve);
            void running.then(cancel).then(resolve);
          }),
      );
    }
  };
  return {
    registrars,
    methods: registrarApi({
      registrars,
      entries: cache.entries,
      blocks: cache.blocks,
      agents: attestation.agents,
    }),
    onServing: start,
    async catchUp() {
      start();
      context.waitingFor?.('the registrar reads its clusters');
      const giveUpMs = clock.monotonic() + failingForMs;
      const isAwaited = ({ firstPass }: ClusterRegistrar) =>
        firstPass === 'running' || (firstPass === 'failing' && clock.monotonic() < giveUpMs);
      while (registrars.some(isAwaited)) await clock.sleep(100, context.ending);
    },
  };
}

function createRegistrars(
  context: ServerContext,
  cache: ServerCache,
  { clusterAccess }: AttestationFeature,
  { findFetch }: FederationFeature,
): ClusterRegistrar[] {
  const { clock, config, version } = context;
  const entries = new StoredEntries(cache.entries);
  const metrics = createRegistrarMetrics(context.metrics);
  const accessOf = (name: string) => {
    const access = clusterAccess.get(name);
    if (access !== undefined) return access;
    throw new SpiffeError(
      'CONFIG_INVALID',
      `server.registration.cluster.${JSON.stringify(name)}: must be a cluster of the NodeAttestor "k8s_psat"`,
    );
  };
  const clientOf = (name: string) => {
    if (context.kubeClient !== undefined) return context.kubeClient;
    accessOf(name);
    // Look up the credentials on each call, because the plugin may get new ones while the server
    // runs.
    return new KubeClient({ access: async () => accessOf(name)(), clock, timeoutMs: pageWithinMs });
  };
  return config.registration.map((settings) => {
    const { name: cluster, mesh: { manifests: folders = [] } = {} } = settings;
    const log = context.log.child({ subsystem_name: 'registrar', cluster });
    const client = settings.isKubernetes ? clientOf(cluster) : withoutApiServer(log);
    const manifests =
      folders.length > 0
        ? new ManifestFolders({ ...settings, cluster, folders, version, clock, log })
        : undefined;
    return new ClusterRegistrar({
      ...cache,
      settings,
      entries,
      client,
      manifests,
      findFetch,
      clock,
      log,
      metrics,
    });
  });
}

const pageWithinMs = 30_000;
/** A hung database must not delay shutdown. */
const stopWithinMs = 2_000;
/** One unreachable cluster must not keep the server from the agents of the others. */
const failingForMs = 30_000;
