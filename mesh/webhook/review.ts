import { z } from 'zod';
import { hasCode, messageOf } from '../../common/errors/spiffe-error.ts';
import type { HttpResponse } from '../../common/http/http-server.ts';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import type { Logger } from '../../common/log/logger.ts';
import { clusterPoliciesPath, isEnforcedOn, meshPoliciesPath } from '../policy/resource.ts';
import { isSystemNamespace, type PodObject } from './pod-spec.ts';
import { inject, type InjectionSettings } from './inject.ts';
import type { OldNode } from './old-nodes.ts';

interface Reviewer {
  readonly settings: InjectionSettings;
  readonly ownNamespace: string;
  /** Called for each pod, because a cache could miss a label that was set just before the pod restarted. */
  readonly getNamespace: (name: string) => Promise<KubeObject>;
  /** Returns the objects of a collection. Rejects with KubeApiError if the API server refuses. */
  readonly list: (path: string) => Promise<readonly KubeObject[]>;
  readonly oldNodes: ReadonlyMap<string, OldNode>;
  readonly log: Logger;
}

const reviewSchema = z.object({
  request: z.object({
    uid: z.string(),
    namespace: z.string().regex(/^[-a-z\d]{1,63}$/),
    object: z.looseObject({ metadata: z.looseObject({}), spec: z.looseObject({}) }),
  }),
});

/** Answers an AdmissionReview of a pod. Any failure refuses the pod. */
export async function answerReview(body: Uint8Array, reviewer: Reviewer): Promise<HttpResponse> {
  let request;
  try {
    ({ request } = reviewSchema.parse(JSON.parse(Buffer.from(body).toString())));
  } catch {
    return {
      status: 400,
      contentType: 'text/plain',
      body: 'the body must be an AdmissionReview of a pod\n',
    };
  }
  const response = { uid: request.uid, ...(await decide(request, reviewer)) };
  const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response };
  return { status: 200, contentType: 'application/json', body: JSON.stringify(review) };
}

async function decide(
  { namespace, object }: z.output<typeof reviewSchema>['request'],
  reviewer: Reviewer,
) {
  const { settings, ownNamespace, log } = reviewer;
  if (namespace === ownNamespace || isSystemNamespace(namespace)) {
    return { allowed: true, warnings: ['sigil: system namespaces are left out of the mesh'] };
  }
  try {
    const { patch, warnings } = inject(
      object,
      await readContext(namespace, object, reviewer),
      settings,
    );
    if (patch.length === 0) return { allowed: true, warnings };
    return {
      allowed: true,
      warnings,
      patchType: 'JSONPatch',
      patch: Buffer.from(JSON.stringify(patch)).toString('base64'),
    };
  } catch (error) {
    const message = messageOf(error);
    log.warn('Refused a pod', { namespace, reason: message });
    return {
      allowed: false,
      status: { code: hasCode(error, 'INVALID_ARGUMENT') ? 400 : 500, message },
    };
  }
}

async function readContext(
  name: string,
  pod: PodObject,
  { getNamespace, list, oldNodes }: Reviewer,
) {
  // Without these the sidecar gets its default resources, which the API server still validates.
  const tryToList = (plural: string) =>
    list(`/api/v1/namespaces/${name}/${plural}`).catch(() => undefined);
  // 404 means that the CRD is not installed. After any other error a policy may exist, so the pod waits for it.
  const listPolicies = (path: string) =>
    list(path).catch((error: unknown) =>
      error instanceof KubeApiError && error.status === 404 ? [] : undefined,
    );
  const [{ metadata: namespace }, limitRanges, quotas, ...policies] = await Promise.all([
    getNamespace(name),
    tryToList('limitranges'),
    tryToList('resourcequotas'),
    listPolicies(meshPoliciesPath(name)),
    listPolicies(clusterPoliciesPath),
  ]);
  const isSelectedByPolicy = policies.some(
    (found) => !found || isEnforcedOn(found, pod.metadata.labels ?? {}, namespace.labels),
  );
  return { namespace, oldNodes, limitRanges, quotas, isSelectedByPolicy };
}
