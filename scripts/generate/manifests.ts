// Writes the chart's schema and the CRD of MeshPolicy, and renders the kustomize folders from the chart. With --check it
// writes nothing and fails on a difference.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { stringify } from 'yaml';
import { overlays, renderBase, renderDriver, renderOverlay } from '../chart/folders.ts';
import { baseFolder, overlayFolder, type Folder } from '../chart/kustomization.ts';
import { policyCrd, policyKinds } from '../chart/policy-crd.ts';
import { manifestsFolder } from '../chart/render.ts';
import { valuesJsonSchema } from '../chart/values-schema.ts';

const notice = '# Generated from manifests/chart by `npm run generate:manifests`.\n';

await write('chart/values.schema.json', JSON.stringify(valuesJsonSchema()));
for (const kind of policyKinds)
  await write(`chart/files/crds/mesh/${kind.plural}.yaml`, policyCrd(kind));
// The component manifests/registry reads that setting.
await writeFolder('base', baseFolder(renderBase(), 'sigil', { REGISTRY: 'sigil.invalid' }));
await writeFolder('csi-driver', baseFolder(renderDriver(), 'kube-system'));
for (const name of overlays) {
  await writeFolder(`overlays/${name}`, overlayFolder(renderBase(), renderOverlay(name)));
}

/** Writes one folder. Keeps the hand-written comment above the notice in its kustomization.yaml. */
async function writeFolder(folder: string, { files, kustomization }: Folder): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await write(`${folder}/${name}`, notice + text);
  }
  const path = `${folder}/kustomization.yaml`;
  const header = /^(#.*\n)*/.exec(read(path))?.[0].replace(notice, '') ?? '';
  const body = stringify(
    {
      apiVersion: 'kustomize.config.k8s.io/v1beta1',
      kind: 'Kustomization',
      ...Object.fromEntries(Object.entries(kustomization).filter(([, { length }]) => length > 0)),
    },
    { lineWidth: 0 },
  );
  await write(path, `${header}\n${notice}${body}`);
}

function read(name: string): string {
  const path = join(manifestsFolder, name);
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

async function write(name: string, raw: string): Promise<void> {
  const filepath = join(manifestsFolder, name);
  const options = { ...(await resolveConfig(filepath)), filepath };
  const text = name.endsWith('.conf') ? raw : await format(raw, options);
  if (text === read(name)) return;
  if (process.argv.includes('--check')) {
    process.stderr.write(`manifests/${name} differs from its source: npm run generate:manifests\n`);
    process.exitCode = 1;
    return;
  }
  mkdirSync(dirname(filepath), { recursive: true });
  writeFileSync(filepath, text);
}
