import {
  findingsAbout,
  type ClusterReader,
  type Finding,
  type NeededRight,
} from '../../../common/catalog/finding.ts';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { policyApiVersion, policyGroup } from '../../../mesh/policy/resource.ts';

/** The RBAC permissions that the server needs in a cluster with a mesh, for `k8s check`. */
export const policyRights: readonly NeededRight[] = [
  ...['list', 'watch'].map((verb) => ({
    verb,
    group: policyGroup,
    resource: 'meshpolicies',
    why: 'without it sidecars get no updates once the MeshPolicy CRD is installed',
  })),
  {
    verb: 'patch',
    group: policyGroup,
    resource: 'meshpolicies/status',
    why: 'without it policies have no status',
  },
];

/** Warns if the cluster lacks the MeshPolicy CRD; the mesh works without it. */
export function checkPolicyCrd(
  cluster: string,
  api: ClusterReader,
  signal: AbortSignal,
): Promise<Finding> {
  const { ok, warning } = findingsAbout(`The mesh of cluster ${JSON.stringify(cluster)}`);
  const what = 'the MeshPolicy CRD';
  const fix = 'to use policies, apply the files in manifests/chart/files/crds/mesh';
  return api.get(`/apis/${policyApiVersion}`, signal).then(
    () => ok(what),
    (error: unknown) => warning(what, messageOf(error), fix),
  );
}
