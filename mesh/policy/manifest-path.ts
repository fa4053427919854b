/**
 * Returns true if the server reads this path of a folder of manifests. It skips hidden files and
 * folders, such as those of editors and of a mounted ConfigMap.
 */
export function isManifestPath(relativePath: string): boolean {
  return /\.(ya?ml|json)$/i.test(relativePath) && !/(^|\/)\./.test(relativePath);
}
