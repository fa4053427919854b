import { z } from 'zod';
import { messageOf, SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { policyApiVersion, readPolicy, type MeshPolicy } from '../../../mesh/policy/resource.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import { namespaceGaps, watchedSinceMs, type Gap } from '../../mesh/observations/coverage.ts';
import { checkDrafts } from '../../mesh/policy/check-drafts.ts';
import { enforcementReport } from '../../mesh/policy/enforcement-report.ts';
import { suggestPolicies, type SuggestOptions } from '../../mesh/policy/suggest.ts';
import { checkNamespaceExists, chooseMesh, meshNamed } from './choose-mesh.ts';

/**
 * Serves the methods of `sigil.server.v1.Mesh` that suggest and check policies. They read the
 * database first, so that every server gives the same result.
 */
export function meshPolicyMethods(meshes: readonly MeshView[]): readonly ServedMethod[] {
  return [
    serveUnary(meshService.GetPolicyStatus, ({ cluster, namespace }) =>
      enforcementReport(meshNamed(meshes, cluster), namespace),
    ),
    serveUnary(meshService.SuggestPolicies, async (request, { signal }) => {
      const { namespace, keep_published_ports: keepsPublishedPorts } = request;
      return suggest(await chooseMesh(meshes, request.cluster), request.window_ms, {
        namespace,
        keepsPublishedPorts,
        signal,
      });
    }),
    serveUnary(meshService.CheckPolicies, async ({ cluster, namespace, policies, window_ms }) =>
      check(
        await chooseMesh(meshes, cluster),
        window_ms,
        policies.map((json, index) => parseDraft(json, index, namespace)),
      ),
    ),
  ];
}

export async function suggest(
  mesh: MeshView,
  windowMs: number,
  options: Omit<SuggestOptions, 'sinceMs'>,
) {
  const sinceMs = await readWindow(mesh, windowMs);
  checkNamespaceExists(mesh, options.namespace);
  return {
    documents: await suggestPolicies(mesh, { ...options, sinceMs }),
    coverage: coverageOf(mesh, options.namespace, sinceMs),
  };
}

export async function check(
  mesh: MeshView,
  windowMs: number,
  drafts: readonly MeshPolicy[],
  judge = checkDrafts,
) {
  const sinceMs = await readWindow(mesh, windowMs);
  for (const { namespace } of drafts) if (namespace !== '') checkNamespaceExists(mesh, namespace);
  const { namespaces, cutOff, warnings } = judge(mesh, drafts, sinceMs);
  return {
    cut_off: cutOff.slice(0, maxListed),
    cut_off_total: cutOff.length,
    warnings: warnings.slice(0, maxListed),
    coverage: namespaces.map(({ namespace, gaps }) =>
      coverageOf(mesh, namespace, sinceMs, gaps.slice(0, Math.ceil(maxListed / namespaces.length))),
    ),
  };
}

/** Reads the stored observations, and returns the start of the window. A `windowMs` of 0 stands for all. */
async function readWindow(mesh: MeshView, windowMs: number): Promise<number> {
  await mesh.observations.sync('all');
  return mesh.clock.now() - Math.min(windowMs || Infinity, mesh.retentionMs);
}

function coverageOf(mesh: MeshView, namespace: string, sinceMs: number, more: readonly Gap[] = []) {
  const nowMs = mesh.clock.now();
  return {
    namespace,
    watched_ms: Math.floor(nowMs - Math.max(sinceMs, watchedSinceMs(mesh, namespace, nowMs))),
    gaps: [...namespaceGaps(mesh, namespace, nowMs), ...more].filter(
      ({ until_ms: untilMs }) => untilMs >= sinceMs,
    ),
  };
}

/** Parses a draft policy. Throws INVALID_ARGUMENT if it has any error. */
export function parseDraft(json: string, index: number, defaultNamespace: string): MeshPolicy {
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
    return policy;
  } catch (cause) {
    throw new SpiffeError('INVALID_ARGUMENT', `policy ${index + 1}: ${messageOf(cause)}`);
  }
}

const draftSchema = z.object({
  apiVersion: z.literal(policyApiVersion),
  kind: z.string().optional(),
  metadata: z.object({ name: z.string().min(1), namespace: z.string().optional() }),
  spec: z.record(z.string(), z.unknown()),
});

const maxListed = 1_000;
