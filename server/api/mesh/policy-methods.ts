import { z } from 'zod';
import { messageOf, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { policyApiVersion, readPolicy, type MeshPolicy } from '../../../mesh/policy/resource.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import { namespaceGaps, watchedSinceMs, type Gap } from '../../mesh/observations/coverage.ts';
import { findApiRefusal } from '../../mesh/policy-report/api-limits.ts';
import { checkDrafts } from '../../mesh/policy-report/check-drafts.ts';
import { enforcementReport } from '../../mesh/policy-report/enforcement-report.ts';
import { suggestPolicies, type SuggestOptions } from '../../mesh/policy-report/suggest.ts';
import type { ReportInput } from '../../mesh/report/report-input.ts';
import { mapSteps, type Steps } from '../../mesh/report/steps.ts';
import { answer } from './answer.ts';
import { checkNamespaceExists, chooseMesh, meshNamed } from './choose-mesh.ts';

/**
 * Serves the methods of `sigil.server.v1.Mesh` that suggest and check policies. They read the
 * database first, so that every server gives the same result.
 */
export function meshPolicyMethods(meshes: readonly MeshView[]): readonly ServedMethod[] {
  return [
    serveUnary(meshService.GetPolicyStatus, ({ cluster, namespace }, { signal }) => {
      const mesh = meshNamed(meshes, cluster);
      return answer(mesh, 'GetPolicyStatus', namespace, signal, enforcementReport(mesh, namespace));
    }),
    serveUnary(meshService.SuggestPolicies, async (request, { signal }) => {
      const { namespace, keep_published_ports: keepsPublishedPorts } = request;
      const mesh = await chooseMesh(meshes, request.cluster);
      await mesh.observations.sync('all');
      const steps = suggest(mesh, request.window_ms, { namespace, keepsPublishedPorts, signal });
      return answer(mesh, 'SuggestPolicies', namespace, signal, steps);
    }),
    serveUnary(meshService.CheckPolicies, async (request, { signal }) => {
      const mesh = await chooseMesh(meshes, request.cluster);
      await mesh.observations.sync('all');
      return answer(mesh, 'CheckPolicies', request.namespace, signal, checkFile(mesh, request));
    }),
  ];
}

function* checkFile(
  mesh: ReportInput,
  request: {
    readonly policies: readonly string[];
    readonly namespace: string;
    readonly window_ms: number;
    readonly complete: boolean;
  },
) {
  return yield* check(
    mesh,
    request.window_ms,
    yield* parseDrafts(request.policies, request.namespace, mesh.isKubernetes),
    request.complete,
  );
}

export function* suggest(
  mesh: ReportInput,
  windowMs: number,
  options: Omit<SuggestOptions, 'sinceMs'>,
) {
  const sinceMs = startOfWindow(mesh, windowMs);
  checkNamespaceExists(mesh, options.namespace);
  return {
    documents: yield* suggestPolicies(mesh, { ...options, sinceMs }),
    coverage: coverageOf(mesh, options.namespace, sinceMs),
  };
}

export function* check(
  mesh: ReportInput,
  windowMs: number,
  drafts: readonly MeshPolicy[],
  isComplete = false,
) {
  const sinceMs = startOfWindow(mesh, windowMs);
  for (const { namespace } of drafts) if (namespace !== '') checkNamespaceExists(mesh, namespace);
  const { namespaces, cutOff, warnings } = yield* checkDrafts(mesh, drafts, sinceMs, isComplete);
  return {
    complete: isComplete,
    cut_off: cutOff.slice(0, maxListed),
    cut_off_total: cutOff.length,
    warnings: warnings.slice(0, maxListed),
    coverage: yield* mapSteps(namespaces, ({ namespace, gaps }) =>
      coverageOf(mesh, namespace, sinceMs, gaps.slice(0, Math.ceil(maxListed / namespaces.length))),
    ),
  };
}

/** A `windowMs` of 0 stands for all. */
function startOfWindow(mesh: ReportInput, windowMs: number): number {
  return mesh.clock.now() - Math.min(windowMs || Infinity, mesh.retentionMs);
}

function coverageOf(
  mesh: ReportInput,
  namespace: string,
  sinceMs: number,
  more: readonly Gap[] = [],
) {
  const nowMs = mesh.clock.now();
  return {
    namespace,
    watched_ms: Math.floor(nowMs - Math.max(sinceMs, watchedSinceMs(mesh, namespace, nowMs))),
    gaps: [...namespaceGaps(mesh, namespace, nowMs), ...more].filter(
      ({ until_ms: untilMs }) => untilMs >= sinceMs,
    ),
  };
}

/** Parses draft policies. Throws INVALID_ARGUMENT if one has any error, or the API server would refuse it. */
export function parseDrafts(
  texts: readonly string[],
  defaultNamespace: string,
  isKubernetes = true,
): Steps<MeshPolicy[]> {
  return mapSteps(texts.entries(), ([index, json]) =>
    parseDraft(json, index, defaultNamespace, isKubernetes),
  );
}

function parseDraft(
  json: string,
  index: number,
  defaultNamespace: string,
  isKubernetes: boolean,
): MeshPolicy {
  try {
    const { data, error } = draftSchema.safeParse(JSON.parse(json));
    if (data === undefined)
      throw new Error(
        error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '),
      );
    const { name, namespace = defaultNamespace } = data.metadata;
    const isClusterWide = data.kind === 'ClusterMeshPolicy';
    if (namespace === '' && !isClusterWide)
      throw new Error('metadata.namespace: must be set, or given by -namespace');
    const policy = readPolicy({
      metadata: { name, ...(!isClusterWide && { namespace }), uid: '' },
      spec: data.spec,
    });
    if (policy.errors.length > 0) throw new Error(policy.errors.join('. '));
    const refusal = isKubernetes ? findApiRefusal(data) : undefined;
    if (refusal !== undefined)
      throw new Error(`${refusal}; the API server would refuse the policy`);
    return policy;
  } catch (cause) {
    throw new SpiffeError('INVALID_ARGUMENT', `policy ${index + 1}: ${messageOf(cause)}`);
  }
}

const draftSchema = z.object({
  apiVersion: z.literal(policyApiVersion),
  kind: z.string().optional(),
  metadata: z.looseObject({ name: z.string().min(1), namespace: z.string().optional() }),
  spec: z.record(z.string(), z.unknown()),
});

const maxListed = 1_000;
