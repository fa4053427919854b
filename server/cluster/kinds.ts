/** The custom resources of spire-controller-manager. */
export const resourceKinds = [
  'ClusterSPIFFEID',
  'ClusterStaticEntry',
  'ClusterFederatedTrustDomain',
] as const;
export const resourceApiVersion = 'spire.spiffe.io/v1alpha1';

/** The API path of each kind that the registrar reads. */
export const collections = {
  Namespace: { path: '/api/v1/namespaces', metadataOnly: true },
  ServiceAccount: { path: '/api/v1/serviceaccounts', metadataOnly: true },
  Node: { path: '/api/v1/nodes' },
  Pod: { path: '/api/v1/pods' },
  Service: { path: '/api/v1/services' },
  EndpointSlice: { path: '/apis/discovery.k8s.io/v1/endpointslices' },
  ClusterSPIFFEID: custom('clusterspiffeids'),
  ClusterStaticEntry: custom('clusterstaticentries'),
  ClusterFederatedTrustDomain: custom('clusterfederatedtrustdomains'),
};

export type ResourceKind = (typeof resourceKinds)[number];
export type Kind = keyof typeof collections;
/** Policies reach the view only from manifests, a ClusterMeshPolicy as one without a namespace. Those of an API server have a watch of their own. */
export type ViewKind = Kind | 'MeshPolicy';

function custom(plural: string) {
  return { path: `/apis/${resourceApiVersion}/${plural}`, optional: true };
}
