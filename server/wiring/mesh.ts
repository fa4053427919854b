import { KubeClient } from '../../common/kube/kube-client.ts';
import type { Call } from '../../common/rpc/contract.ts';
import { meshAgentMethods } from '../api/mesh/agent-methods.ts';
import { meshBlockMethods } from '../api/mesh/block-methods.ts';
import { answerNamespace } from '../api/mesh/namespace-answers.ts';
import { meshOperatorMethods } from '../api/mesh/operator-methods.ts';
import { meshPolicyMethods } from '../api/mesh/policy-methods.ts';
import { callerIdOf } from '../authorization/caller.ts';
import type { ServerCache } from './cache.ts';
import type { ServerContext } from '../context.ts';
import { ClusterMesh, createMeshMetrics } from '../mesh/cluster-mesh.ts';
import { QueryResponder } from '../mesh/query/query-responder.ts';
import type { AttestationFeature } from './attestation.ts';
import { dependenciesOf } from './dependencies.ts';
import { defaultPruningMs } from './pruning.ts';
import type { RegistrarFeature } from './registrar.ts';
import type { Feature } from './feature.ts';

/**
 * Builds the mesh destination table for each cluster that has a `mesh` block, and serves the Mesh
 * API.
 */
export function startMesh(
  context: ServerContext,
  cache: ServerCache,
  { agents }: AttestationFeature,
  { registrars }: RegistrarFeature,
): Feature & { readonly meshes: readonly ClusterMesh[] } {
  const { audit, clock, config, lifecycle, version } = context;
  const { blocks, entries } = cache;
  const store = cache.store.observations;
  const metrics = createMeshMetrics(context.metrics);
  const dependencies = dependenciesOf(config.plugins, context.env);
  const settingsOf = (cluster: { name: string }) =>
    config.registration.find(({ name }) => name === cluster.name)?.mesh;
  const logOf = ({ name }: { name: string }) =>
    context.log.child({ subsystem_name: 'mesh', cluster: name });
  const meshes = registrars.flatMap((registrar) => {
    const [settings, log] = [settingsOf(registrar), logOf(registrar)];
    return settings === undefined
      ? []
      : new ClusterMesh({
          registrar,
          settings,
          store,
          dependencies,
          refusesAgents: config.refusesAgentCallers,
          version,
          clock,
          log,
          metrics,
        });
  });
  for (const mesh of meshes) blocks.follow((ids) => mesh.setBlocked(ids));
  const selectorsOf = (call: Call) => agents.selectorsOf(callerIdOf(call));
  const entriesOf = (call: Call) => entries.walk(callerIdOf(call), selectorsOf(call)).entries;
  return {
    meshes,
    methods: [
      ...meshAgentMethods(meshes, selectorsOf, clock, entriesOf),
      ...meshOperatorMethods(meshes),
      ...meshPolicyMethods(meshes),
      ...meshBlockMethods({ ...cache, meshes, config, audit, clock, log: context.log }),
    ],
    pruning: meshes.map(({ observations }) => ({
      name: 'mesh observations',
      everyMs: defaultPruningMs,
      run: () => observations.prune(),
    })),
    onServing() {
      for (const mesh of meshes) {
        void mesh.run(lifecycle.signal);
        if (!settingsOf(mesh)?.answersQueries || !(mesh.client instanceof KubeClient)) continue;
        const answer = answerNamespace.bind(undefined, mesh);
        void new QueryResponder({ client: mesh.client, answer, clock, log: logOf(mesh) }).run(
          lifecycle.signal,
        );
      }
    },
  };
}
