// This folder renders the Helm chart and derives its values schema and the kustomize folders from
// it. The chart is the only source: `npm run check` fails if a generated file differs.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parseDocument, type Document } from 'yaml';

/** An object of the chart, with its comments. */
export interface Rendered {
  /** The path below templates/. */
  readonly template: string;
  readonly kind: string;
  readonly name: string;
  readonly document: Document;
}

export const manifestsFolder = join(import.meta.dirname, '../../manifests');
export const chartFolder = join(manifestsFolder, 'chart');

/** Returns the path of Helm 4, or of Helm 3. The first call on a machine blocks while it is installed. */
export function helmPath(major: '3' | '4' = '4'): string {
  const setup = join(import.meta.dirname, '../setup-helm.sh');
  return execFileSync('bash', [setup, major], { encoding: 'utf8' }).trim();
}

/** Runs `helm template`, which contacts no cluster. Throws with Helm's error output. */
export function render(values: object, ...flags: readonly string[]): Rendered[] {
  const words = ['template', 'sigil', chartFolder, '-n', 'sigil', '-f', '-', ...flags];
  const options = { input: JSON.stringify(values), encoding: 'utf8', stdio: 'pipe' } as const;
  const [, ...parts] = execFileSync(helmPath(), words, options).split(
    /^---\n# Source: sigil\/templates\//m,
  );
  return parts.map((part) => {
    const end = part.indexOf('\n');
    const document = parseDocument(part.slice(end + 1));
    const name = String(document.getIn(['metadata', 'name']));
    return { template: part.slice(0, end), kind: String(document.get('kind')), name, document };
  });
}
