// npm's own SBOM would not do: npm counts the bundled libraries as development tools, and cannot know which of their
// dependencies the bundler left out.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: unknown;
  readonly dependencies?: object;
  readonly optionalDependencies?: object;
  readonly peerDependencies?: object;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/**
 * Returns a CycloneDX 1.5 document of the package in `root`: the packages in the folders `bundled`, and those that npm installs
 * with it. It has no time and no serial number, so equal builds give equal bytes. Throws if a required package is missing.
 */
export function createSbom(root: string, bundled: readonly string[]) {
  const uses = Object.entries({ bundled, installed: installedWith(root) }).flatMap(
    ([delivery, folders]) =>
      folders.map((folder) => ({ delivery, component: componentOf(folder) })),
  );
  const components = [...Map.groupBy(uses, ({ component }) => component.purl)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, group]) => {
      const deliveries = [...new Set(group.map(({ delivery }) => delivery))];
      const properties = deliveries.map((value) => ({ name: 'sigil:delivery', value }));
      return { ...group[0]?.component, properties };
    });
  const metadata = { component: { ...componentOf(root), type: 'application' } };
  return { bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, metadata, components };
}

function componentOf(folder: string) {
  const { name, version, license } = readManifest(folder);
  const purl = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
  const licenses = typeof license === 'string' ? [{ expression: license }] : [];
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses };
}

function installedWith(root: string): string[] {
  const folders = new Set([root]);
  for (const folder of folders) {
    const manifest = readManifest(folder);
    const { dependencies, optionalDependencies = {}, peerDependencies = {} } = manifest;
    const peers = Object.keys(peerDependencies).filter(
      (name) => !manifest.peerDependenciesMeta?.[name]?.optional,
    );
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]) {
      const found = findPackage(name, folder);
      if (found !== undefined) folders.add(found);
      else if (!(name in optionalDependencies))
        throw new Error(`${manifest.name} needs ${name}, which is not installed; run npm ci`);
    }
  }
  return [...folders].slice(1);
}

function findPackage(name: string, from: string): string | undefined {
  const folder = join(from, 'node_modules', name);
  if (existsSync(join(folder, 'package.json'))) return folder;
  return dirname(from) === from ? undefined : findPackage(name, dirname(from));
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}
