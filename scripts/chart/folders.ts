// Defines the chart values from which each folder of manifests/ is rendered.
import { join } from 'node:path';
import { isMap, type Document } from 'yaml';
import { chartFolder, render, type Rendered } from './render.ts';

/** Each has a file of values, and a folder below overlays/. */
export const overlays = ['dev', 'ha', 'hardened', 'existing-spire'];

/** Where manifests/base differs from the chart's defaults. */
const baseValues = {
  namespace: { create: true },
  agent: { socketAliases: [] },
  csiDriver: { enabled: false },
  mesh: { enabled: false },
  hardened: { jobTTLSeconds: 86_400 },
};

export const renderBase = () => withoutHelm(render(baseValues));

export const renderOverlay = (name: string) =>
  withoutHelm(render(baseValues, '-f', join(chartFolder, `values/${name}.yaml`)));

export const renderDriver = () =>
  render({ mesh: baseValues.mesh }, '-n', 'kube-system').filter(
    ({ template }) => template === 'driver.yaml',
  );

/** Removes a key from a map, and removes the map if it is then empty. */
export function removeKey(document: Document, path: readonly string[], key: string): void {
  const map = document.getIn(path);
  if (isMap(map) && map.delete(key) && map.items.length === 0) document.deleteIn(path);
}

/**
 * Drops Helm-only objects and annotations. kustomize has no releases or tests, and puts a
 * ConfigMap's checksum into its name.
 */
function withoutHelm(objects: readonly Rendered[]): Rendered[] {
  for (const { document } of objects) {
    removeKey(document, ['metadata', 'annotations'], 'helm.sh/resource-policy');
    removeKey(document, ['spec', 'template', 'metadata', 'annotations'], 'checksum/config');
  }
  return objects.filter(({ template }) => !template.startsWith('helm/'));
}
