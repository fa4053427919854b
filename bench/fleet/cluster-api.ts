import type { KubeObject } from '../../common/kube/kube-object.ts';

/** The plural of each kind that the benchmark writes, with its API version and name. */
export const kinds = {
  namespaces: ['v1', 'Namespace'],
  serviceaccounts: ['v1', 'ServiceAccount'],
  nodes: ['v1', 'Node'],
  pods: ['v1', 'Pod'],
  services: ['v1', 'Service'],
  endpointslices: ['discovery.k8s.io/v1', 'EndpointSlice'],
  meshpolicies: ['sigil.dev/v1alpha1', 'MeshPolicy'],
  clustermeshpolicies: ['sigil.dev/v1alpha1', 'ClusterMeshPolicy'],
  clusterspiffeids: ['spire.spiffe.io/v1alpha1', 'ClusterSPIFFEID'],
} as const;

export type Plural = keyof typeof kinds;

/** An object without the fields that an API server adds. */
export interface Draft extends Pick<KubeObject, 'spec' | 'status'> {
  readonly metadata: Omit<KubeObject['metadata'], 'uid'>;
  /** Further members of `spec`, as JSON without the braces. The pods of a workload share them. */
  readonly template?: Buffer;
  readonly [member: string]: unknown;
}

/** An API server, real or simulated. Writes take effect in their order. */
export interface ClusterApi {
  readonly access: { readonly port: number; readonly caPem: string; readonly token: string };
  put(plural: Plural, object: Draft): void;
  remove(plural: Plural, object: Draft): void;
  /** Resolves when all writes have taken effect. */
  flush(): Promise<void>;
  /** Returns the token of the pod `sigil/agent-NODE`. */
  tokenOf(node: string): Promise<string>;
  /** Makes the server list all pods again. Resolves once that has begun, with a function that waits for its end. */
  forceRelist(): Promise<() => Promise<unknown>>;
  /** Returns the number of statuses and events that the server has written. */
  countWrites(): Promise<number>;
  list(plural: Plural): Promise<readonly Draft[]>;
}
