import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveStream, serveUnary } from '../../../common/rpc/serve.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import type { Pod, Service } from '../../mesh/model/facts.ts';
import { knownConnections, workloadConnections } from '../../mesh/observations/connections.ts';
import { isReporting } from '../../mesh/observations/coverage.ts';
import { blockHint, blocksAround } from '../../mesh/policy/blocks.ts';
import { explainWithPolicies } from '../../mesh/policy/explain-policies.ts';
import { judgeConnection } from '../../mesh/policy/verdict.ts';
import type { Connection } from '../../mesh/report/connection-log.ts';
import { checkNamespace } from '../../mesh/report/namespace-check.ts';
import { dependencyFindings } from '../../mesh/report/namespace-findings.ts';
import { podMessages } from '../../mesh/report/pod-messages.ts';
import { seenBetween } from '../../mesh/report/seen-between.ts';
import { pagesOf } from '../pages-of.ts';
import { checkNamespaceExists, chooseMesh, isUnknownNamespace, meshNamed } from './choose-mesh.ts';

/** Serves the operator methods of `sigil.server.v1.Mesh`. */
export function meshOperatorMethods(meshes: readonly MeshView[]): readonly ServedMethod[] {
  return [
    serveStream(meshService.ListPods, async (stream) => {
      for await (const { cluster, namespace } of stream.messages) {
        const mesh = await chooseMesh(meshes, cluster);
        const blocked = blocksAround(mesh, namespace);
        for (const pods of pagesOf(await podMessages(mesh, namespace)))
          await stream.send({
            pods,
            is_unknown_namespace: isUnknownNamespace(mesh, namespace),
            blocked_ids: blocked.splice(0),
          });
      }
    }),
    serveStream(meshService.ListConnections, async (stream) => {
      for await (const { cluster, namespace, workloads } of stream.messages) {
        const mesh = await chooseMesh(meshes, cluster);
        for (const connections of pagesOf(listConnections(mesh, namespace, workloads)))
          await stream.send({
            connections,
            is_unknown_namespace: isUnknownNamespace(mesh, namespace),
          });
      }
    }),
    serveUnary(meshService.ExplainCall, async ({ cluster, from, to }) =>
      explain(await chooseMesh(meshes, cluster), from, to),
    ),
    serveUnary(meshService.CheckNamespace, async ({ cluster, namespace }, { signal }) => {
      const mesh = await chooseMesh(meshes, cluster);
      checkNamespaceExists(mesh, namespace);
      return { findings: await checkNamespace(mesh, namespace, signal) };
    }),
    serveUnary(meshService.CheckCluster, async ({ cluster }) => {
      const mesh = meshNamed(meshes, cluster);
      const { state, error } = await mesh.updater.update();
      if (state !== 'current' && error !== undefined) throw error;
      const nodes = new Set(mesh.objects.pods.values().map(({ node }) => node));
      return {
        connected_nodes: [...nodes].filter((node) => isReporting(mesh, node, mesh.clock.now())),
        findings: dependencyFindings(mesh, ({ sidecar }) => sidecar !== undefined),
      };
    }),
  ];
}

export function listConnections(mesh: MeshView, namespace: string, workloads: boolean) {
  const prefix = namespace && `${namespace}/`;
  const all = (workloads ? workloadConnections : knownConnections)(
    mesh,
    ({ from, to }) => from.name.startsWith(prefix) || to.name.startsWith(prefix),
  );
  return withVerdicts(mesh, all);
}

export function explain(mesh: MeshView, from: string, to: string) {
  const { objects } = mesh;
  const callers = podsNamed(mesh, 'from', from);
  const service = objects.services.get(to);
  const called: readonly [Pod | Service, ...Pod[]] =
    service === undefined
      ? podsNamed(mesh, 'to', to)
      : [service, ...objects.podsOf(service), ...mesh.builder.workloadsOf(service)];
  const { seen, ...caveats } = seenBetween(mesh, callers, called, mesh.clock.now());
  return {
    verdicts: explainWithPolicies(mesh, callers[0], withSeenPorts(mesh, called[0], seen)),
    seen: withVerdicts(mesh, seen),
    ...caveats,
  };
}

/** A MeshWorkload need not declare its ports, so those that anybody has called count too. */
function withSeenPorts(
  mesh: MeshView,
  to: Pod | Service,
  seen: readonly Connection[],
): Pod | Service {
  if (to.kind === 'service' || !to.isExternal) return to;
  const accepted = workloadConnections(
    mesh,
    (one) => one.to.workload === to.workload && one.outcome === 'mtls',
  );
  const ports = new Set([...to.ports, ...seen, ...accepted].map(({ port }) => port));
  return { ...to, ports: [...ports].map((port) => ({ name: '', port })) };
}

function withVerdicts(mesh: MeshView, connections: readonly Connection[]) {
  return connections.map((one) => ({ ...one, policy: judgeConnection(mesh, one) ?? null }));
}

/**
 * Returns the pod with this name, or else the pods of the workload with this name, newest first.
 */
function podsNamed(mesh: MeshView, field: string, key: string): [Pod, ...Pod[]] {
  const [, namespace, name = ''] = /^([^/]{1,63})\/([^/]{1,253})$/.exec(key) ?? [];
  if (namespace === undefined)
    throw new SpiffeError('INVALID_ARGUMENT', `${field} must be NAMESPACE/NAME`);
  const { pods } = mesh.objects;
  const named = pods.get(key);
  if (named !== undefined) return [named];
  const owned = pods
    .values()
    .filter(
      (pod) =>
        pod.namespace === namespace && !pod.isTerminating && pod.workload.endsWith(`/${name}`),
    );
  const [first, ...others] = [...owned].sort((a, b) => b.createdMs - a.createdMs);
  if (first === undefined)
    throw new SpiffeError(
      'NOT_FOUND',
      `${field}: no running pod or workload is named ${JSON.stringify(key)}${blockHint(mesh, key)}`,
    );
  return [first, ...others];
}
