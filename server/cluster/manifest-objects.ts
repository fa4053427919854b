import { hash } from 'node:crypto';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { keyOfObject, type KubeObject } from '../../common/kube/kube-object.ts';
import { isJsonObject } from '../../common/text/json-object.ts';
import { policyApiVersion, policyGroup, readPolicy } from '../../mesh/policy/resource.ts';
import { meshLabel } from '../../mesh/webhook/pod-spec.ts';
import { injectedPodOf } from '../../mesh/workload/workload-sidecar.ts';
import { nameSchema, parseWorkload, type MeshWorkload } from '../../mesh/workload/workload.ts';
import type { ViewKind } from './kinds.ts';

export interface ManifestContext {
  /** Also the namespace of a document that names none. */
  readonly cluster: string;
  /** False when manifests are all that the cluster consists of. */
  readonly isKubernetes: boolean;
  readonly trustDomain: string;
  readonly version: string;
}

/** One YAML or JSON document. */
export interface Manifest {
  /** The file and line, for errors. */
  readonly source: string;
  readonly modifiedMs: number;
  readonly document: unknown;
}

/** What the pod of a MeshWorkload has in its member `external`. No API server sends such a member. */
export type ExternalPod = Pick<MeshWorkload['spec'], 'agent' | 'selectors' | 'networks'>;

export function findExternal(object: KubeObject): ExternalPod | undefined {
  return object['external'] as ExternalPod | undefined;
}

/**
 * Turns manifests into the objects of a cluster, by `KIND KEY`. Documents of other products are skipped, so that a folder of
 * Kubernetes manifests can be used as it is. Throws INVALID_ARGUMENT, which names the source.
 */
export function objectsOfManifests(manifests: readonly Manifest[], context: ManifestContext) {
  const objects = new Map<string, { readonly kind: ViewKind; readonly object: KubeObject }>();
  const sources = new Map<string, string>();
  for (const manifest of manifests) {
    try {
      for (const [kind, object] of objectsOf(manifest.document, manifest.modifiedMs, context)) {
        const key = `${kind} ${keyOfObject(object)}`;
        if (objects.has(key) && (kind === 'Pod' || kind === 'MeshPolicy'))
          refuse(`metadata.name: ${keyOfObject(object)} is also in ${sources.get(key)}`);
        objects.set(key, { kind, object });
        sources.set(key, manifest.source);
      }
    } catch (cause) {
      throw new SpiffeError('INVALID_ARGUMENT', `${manifest.source}: ${messageOf(cause)}`, {
        cause,
      });
    }
  }
  return objects;
}

type Found = readonly [ViewKind, KubeObject];

function objectsOf(document: unknown, modifiedMs: number, context: ManifestContext): Found[] {
  if (document === null) return [];
  if (!isJsonObject(document) || typeof document['kind'] !== 'string')
    return refuse('kind: is required');
  const { apiVersion, kind, items, metadata: given } = document;
  if (kind.endsWith('List') && Array.isArray(items))
    return items.flatMap((item) => objectsOf(item, modifiedMs, context));
  // A mistyped policy must not be skipped: its pods would stay open.
  if (!String(apiVersion).startsWith(policyGroup) && !/^(cluster)?mesh(polic|workload)/i.test(kind))
    return [];
  if (apiVersion !== policyApiVersion) refuse(`apiVersion: must be ${policyApiVersion}`);
  const metadata = { namespace: context.cluster, ...(isJsonObject(given) && given) };
  if (kind === 'MeshWorkload')
    return workloadObjects(parseWorkload({ ...document, metadata }), modifiedMs, context);
  if (kind !== 'MeshPolicy' && kind !== 'ClusterMeshPolicy')
    refuse('kind: must be MeshPolicy, ClusterMeshPolicy or MeshWorkload');
  if (context.isKubernetes) refuse(`kind: apply a ${kind} of this cluster with kubectl`);
  const { name, namespace } = metadata as Record<string, unknown>;
  if (typeof name !== 'string' || !/^[-a-z\d.]{1,253}$/.test(name))
    refuse('metadata.name: must be lower-case letters, digits, dashes and dots');
  if (typeof namespace !== 'string' || !nameSchema.safeParse(namespace).success)
    refuse('metadata.namespace: must be the name of a namespace');
  const { spec } = document;
  if (!isJsonObject(spec)) refuse('spec: is required');
  const policy = { metadata: { name, ...(kind === 'MeshPolicy' && { namespace }), uid: '' }, spec };
  // Refuse it as an API server would. The error ends with what the policy would do if it were applied.
  const [error] = readPolicy(policy).errors;
  if (error !== undefined) refuse(error.slice(0, error.lastIndexOf(';')));
  return [['MeshPolicy', policy]];
}

function workloadObjects(
  workload: MeshWorkload,
  modifiedMs: number,
  { isKubernetes, trustDomain, version }: ManifestContext,
): Found[] {
  const { name, namespace, labels, annotations } = workload.metadata;
  const { addresses, agent, group = name, networks, selectors, serviceAccount } = workload.spec;
  if (!agent.startsWith(`spiffe://${trustDomain}/`))
    refuse(`spec.agent: must be in the trust domain ${trustDomain}`);
  const spec = injectedPodOf(workload, { trustDomain, version, hasIpv6: false });
  // No object of Kubernetes has a colon in its name. The digest hides a join token, with which an agent's ID may end.
  const node = `external:${digestOf(agent)}`;
  const pod = {
    metadata: {
      name: isKubernetes ? `external:${name}` : name,
      namespace,
      uid: digestOf(`${namespace}/${name}`),
      creationTimestamp: new Date(modifiedMs).toISOString(),
      labels,
      annotations,
      ownerReferences: [{ kind: 'MeshWorkload', name: group, controller: true }],
    },
    spec: { ...spec, nodeName: node },
    status: {
      podIPs: addresses.map((ip) => ({ ip })),
      conditions: [{ type: 'Ready', status: 'True' }],
      initContainerStatuses: spec.initContainers.map((one) => ({ name: one.name, started: true })),
    },
    external: { agent, selectors, ...(networks && { networks }) },
  };
  const surroundings: Found[] = [
    ['Namespace', { metadata: { name: namespace, uid: '', labels: { [meshLabel]: 'strict' } } }],
    ['ServiceAccount', { metadata: { name: serviceAccount, namespace, uid: '' } }],
  ];
  return [
    ...(isKubernetes ? [] : surroundings),
    ['Node', { metadata: { name: node, uid: agent }, external: { agent, selectors: [] } }],
    ['Pod', pod],
  ];
}

function digestOf(text: string): string {
  return hash('sha256', text).slice(0, 16);
}

function refuse(reason: string): never {
  throw new SpiffeError('INVALID_ARGUMENT', reason);
}
