import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { Rendered } from '../../../scripts/chart/render.ts';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';

const page = readFileSync(new URL('../../../docs/helm.md', import.meta.url), 'utf8');

/** The values of the page's section "Several clusters". */
export const [agentsCluster = {}, serversCluster = {}] = [
  ...page.matchAll(/^```yaml\n([^]*?)^```$/gm),
]
  .slice(0, 2)
  .map(([, text = '']) => parse(text) as object);

/** Returns the namespaces, service accounts and RBAC objects as YAML. */
export const rightsOf = (objects: readonly Rendered[]) =>
  objects
    .filter(({ kind }) => /Namespace|ServiceAccount|Role/.test(kind))
    .map(({ document }) => document.toString());

/** Writes the configurations into a folder that also replaces the mounted secrets. */
export function configsOf(rendered: readonly Rendered[]) {
  const dataOf = (name: string) => {
    const found = rendered.find((one) => one.kind === 'ConfigMap' && one.name === name);
    return (found?.document.toJS() as { data: Record<string, string> }).data;
  };
  const folder = temporaryFolder();
  for (const key of ['k1', 'k2']) writeFileSync(join(folder, key), key.repeat(16));
  const env = {
    ...dataOf('sigil-settings'),
    DATABASE: 'host=db dbname=a user=a',
  };
  return (program: string) => {
    const text = dataOf(`sigil-${program}`)[`${program}.conf`] ?? '';
    const path = join(folder, `${program}.conf`);
    writeFileSync(path, text.replaceAll(/\/run\/sigil\/(pepper|clusters\/paris)/g, folder));
    return { path, env, expandEnv: true };
  };
}
