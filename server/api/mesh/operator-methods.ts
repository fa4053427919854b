import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveStream, serveUnary } from '../../../common/rpc/serve.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import type { Pod, Service } from '../../mesh/model/facts.ts';
import { knownConnections, workloadConnections } from '../../mesh/observations/connections.ts';
import { isReporting } from '../../mesh/observations/coverage.ts';
import { namespaceOf } from '../../mesh/observations/fact.ts';
import { blockHint, blocksAround } from '../../mesh/policy/blocks.ts';
import { explainWithPolicies } from '../../mesh/policy/explain-policies.ts';
import { judgeConnection } from '../../mesh/policy/verdict.ts';
import type { Connection } from '../../mesh/report/connection-log.ts';
import { checkNamespace } from '../../mesh/report/namespace-check.ts';
import { dependencyFindings } from '../../mesh/report/namespace-findings.ts';
import { podMessages } from '../../mesh/report/pod-messages.ts';
import type { ReportInput } from '../../mesh/report/report-input.ts';
import { seenBetween } from '../../mesh/report/seen-between.ts';
import { mapSteps, type Steps } from '../../mesh/report/steps.ts';
import { pagesOf } from '../pages-of.ts';
import { answer } from './answer.ts';
import { checkNamespaceExists, chooseMesh, isUnknownNamespace, meshNamed } from './choose-mesh.ts';

/** Serves the operator methods of `sigil.server.v1.Mesh`. */
export function meshOperatorMethods(meshes: readonly MeshView[]): readonly ServedMethod[] {
  return [
    serveStream(meshService.ListPods, async (stream) => {
      for await (const { cluster, namespace } of stream.messages) {
        const mesh = await chooseMesh(meshes, cluster);
        const { pods: all, blocked_ids: blocked } = await answer(
          mesh,
          'ListPods',
          namespace,
          stream.signal,
          listPods(mesh, namespace),
        );
        for (const pods of pagesOf(all))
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
        const steps = listConnections(mesh, namespace, workloads);
        const all = await answer(mesh, 'ListConnections', namespace, stream.signal, steps);
        for (const connections of pagesOf(all))
          await stream.send({
            connections,
            is_unknown_namespace: isUnknownNamespace(mesh, namespace),
          });
      }
    }),
    serveUnary(meshService.ExplainCall, async ({ cluster, from, to }, { signal }) => {
      const mesh = await chooseMesh(meshes, cluster);
      return answer(mesh, 'ExplainCall', namespaceOf(from), signal, explain(mesh, from, to));
    }),
    serveUnary(meshService.CheckNamespace, async ({ cluster, namespace }, { signal }) => {
      const mesh = await chooseMesh(meshes, cluster);
      checkNamespaceExists(mesh, namespace);
      const steps = checkNamespace(mesh, namespace, signal);
      return { findings: await answer(mesh, 'CheckNamespace', namespace, signal, steps) };
    }),
    serveUnary(meshService.CheckCluster, async ({ cluster }, { signal }) => {
      const mesh = meshNamed(meshes, cluster);
      const { state, error } = await mesh.updater.update();
      if (state !== 'current' && error !== undefined) throw error;
      return answer(mesh, 'CheckCluster', '', signal, checkCluster(mesh));
    }),
  ];
}

function* checkCluster(mesh: MeshView) {
  const nodes = new Set(yield* mapSteps(mesh.objects.pods.values(), ({ node }) => node));
  return {
    connected_nodes: [...nodes].filter((node) => isReporting(mesh, node, mesh.clock.now())),
    findings: dependencyFindings(mesh, ({ sidecar }) => sidecar !== undefined),
    observed_rows: mesh.observations.size,
  };
}

export function* listPods(mesh: ReportInput, namespace: string) {
  return { pods: yield* podMessages(mesh, namespace), blocked_ids: blocksAround(mesh, namespace) };
}

export function* listConnections(mesh: ReportInput, namespace: string, workloads: boolean) {
  const all = yield* (workloads ? workloadConnections : knownConnections)(mesh, namespace);
  return yield* withVerdicts(mesh, all);
}

export function* explain(mesh: ReportInput, from: string, to: string) {
  const { objects } = mesh;
  const callers = podsNamed(mesh, 'from', from);
  const service = objects.services.get(to);
  const called: readonly [Pod | Service, ...Pod[]] =
    service === undefined
      ? podsNamed(mesh, 'to', to)
      : [service, ...objects.podsOf(service), ...mesh.builder.workloadsOf(service)];
  const { seen, ...caveats } = yield* seenBetween(mesh, callers, called, mesh.clock.now());
  return {
    verdicts: explainWithPolicies(mesh, callers[0], yield* withSeenPorts(mesh, called[0], seen)),
    seen: yield* withVerdicts(mesh, seen),
    ...caveats,
  };
}

/** A MeshWorkload need not declare its ports, so those that anybody has called count too. */
function* withSeenPorts(
  mesh: ReportInput,
  to: Pod | Service,
  seen: readonly Connection[],
): Steps<Pod | Service> {
  if (to.kind === 'service' || !to.isExternal) return to;
  const accepted = yield* workloadConnections(
    mesh,
    to.namespace,
    (one) => one.to.workload === to.workload && one.outcome === 'mtls',
  );
  const ports = new Set([...to.ports, ...seen, ...accepted].map(({ port }) => port));
  return { ...to, ports: [...ports].map((port) => ({ name: '', port })) };
}

function withVerdicts(mesh: ReportInput, connections: readonly Connection[]) {
  return mapSteps(connections, (one) => ({ policy: judgeConnection(mesh, one) ?? null, ...one }));
}

/** Returns the pod `NAMESPACE/NAME`, or else the pods of the workload with this name, newest first. */
export function findPodsNamed({ objects }: ReportInput, key: string): Pod[] {
  const named = objects.pods.get(key);
  if (named !== undefined) return [named];
  const namespace = namespaceOf(key);
  return [...objects.podsByNamespace.of(namespace)]
    .filter((pod) => !pod.isTerminating && pod.workload.endsWith(key.slice(namespace.length)))
    .sort((a, b) => b.createdMs - a.createdMs || (a.key < b.key ? -1 : 1));
}

function podsNamed(mesh: ReportInput, field: string, key: string): [Pod, ...Pod[]] {
  if (!/^[^/]{1,63}\/[^/]{1,253}$/.test(key))
    throw new SpiffeError('INVALID_ARGUMENT', `${field} must be NAMESPACE/NAME`);
  const [first, ...others] = findPodsNamed(mesh, key);
  if (first === undefined)
    throw new SpiffeError(
      'NOT_FOUND',
      `${field}: no running pod or workload is named ${JSON.stringify(key)}${blockHint(mesh, key)}`,
    );
  return [first, ...others];
}
