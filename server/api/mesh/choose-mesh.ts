import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { MeshView } from '../../mesh/mesh-view.ts';
import type { ReportInput } from '../../mesh/report/report-input.ts';

/**
 * Returns the mesh that a request names, after refreshing it. `cluster` may be empty if there is
 * only one.
 */
export async function chooseMesh(meshes: readonly MeshView[], cluster: string): Promise<MeshView> {
  const found = meshNamed(meshes, cluster);
  await found.refresh();
  // A new server reads the observed calls only after the cluster. Most reports also work without
  // the database, and the mesh logs its failure.
  if (!found.observations.isLoaded) await found.observations.sync('all').catch(() => undefined);
  if (found.manifests?.failure !== undefined)
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      `the mesh ignores all changes to its manifests until this is fixed: ${found.manifests.failure}`,
    );
  return found;
}

/** Like `chooseMesh`, but returns the mesh in whatever state it is. */
export function meshNamed(meshes: readonly MeshView[], cluster: string): MeshView {
  if (meshes.length === 0)
    throw new SpiffeError(
      'FAILED_PRECONDITION',
      'this server runs no mesh: no Kubernetes cluster in server.registration has a mesh block (docs/mesh.md)',
    );
  const found = meshes.find(
    ({ name }) => name === cluster || (cluster === '' && meshes.length === 1),
  );
  if (found === undefined)
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      `cluster must be one of: ${meshes.map(({ name }) => name).join(', ')}`,
    );
  return found;
}

export function isUnknownNamespace({ objects }: MeshView, namespace: string): boolean {
  return namespace !== '' && !objects.namespaces.has(namespace);
}

export function checkNamespaceExists({ objects }: ReportInput, namespace: string): void {
  if (namespace === '') throw new SpiffeError('INVALID_ARGUMENT', 'namespace is required');
  if (!objects.namespaces.has(namespace))
    throw new SpiffeError('NOT_FOUND', `namespace: ${JSON.stringify(namespace)} does not exist`);
}
