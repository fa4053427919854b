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
import { suggestPolicies } from '../../mesh/policy/suggest.ts';
import { checkNamespaceExists, chooseMesh, meshNamed } from './choose-mesh.ts';

/**
 * Serves the methods of `sigil.server.v1.Mesh` that suggest and check policies. They read the
 * database first, so that every server gives the same result.
 */
export function meshPolicyMethods(meshes: readonly MeshView[]): readonly ServedMethod[] {
  const prepare = async (request: { cluster: string; window_ms: number }) => {
    const mesh = await chooseMesh(meshes, request.cluster);
    await mesh.observations.sync('all');
    const windowMs = Math.min(request.window_ms || Infinity, mesh.retentionMs);
    return { mesh, sinceMs: mesh.clock.now() - windowMs };
  };
  return [
    serveUnary(meshService.GetPolicyStatus, ({ cluster, namespace }) =>
      enforcementReport(meshNamed(meshes, cluster), namespace),
    ),
    serveUnary(meshService.SuggestPolicies, async (request, { signal }) => {
      const { mesh, sinceMs } = await prepare(request);
      const { namespace, keep_published_ports: keepsPublishedPorts } = request;
      checkNamespaceExists(mesh, namespace);
      return {
        documents: await suggestPolicies(mesh, { namespace, sinceMs, keepsPublishedPorts, signal }),
        coverage: coverageOf(mesh, namespace, sinceMs),
      };
    }),
    serveUnary(meshService.CheckPolicies, async (request) => {
      const { mesh, sinceMs } = await prepare(request);
      const drafts = request.policies.map((json, index) =>
        parseDraft(json, index, request.namespace),
      );
      for (const { namespace } of drafts)
        if (namespace !== '') checkNamespaceExists(mesh, namespace);
      const { namespaces, cutOff, warnings } = checkDrafts(mesh, drafts, sinceMs);
      return {
        cut_off: cutOff.slice(0, maxListed),
        cut_off_total: cutOff.length,
        warnings: warnings.slice(0, maxListed),
        coverage: namespaces.map(({ namespace, gaps }) =>
          coverageOf(
            mesh,
            namespace,
            sinceMs,
            gaps.slice(0, Math.ceil(maxListed / namespaces.length)),
          ),
        ),
      };
    }),
  ];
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
function parseDraft(json: string, index: number, defaultNamespace: string): MeshPolicy {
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
