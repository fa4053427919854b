import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { helmPath } from '../../../scripts/chart/render.ts';
import { projectRoot } from '../../harness/project.ts';

export interface ChartSettings {
  /** Lines for the block `server`. */
  readonly server: readonly string[];
  /** Lines for the block `agent`. */
  readonly agent: readonly string[];
}

/** Returns the values that the manual recommends, as YAML. */
export function recommendedValues(): string {
  const page = readFileSync(join(projectRoot, 'docs/ca-rotation.md'), 'utf8');
  const values = /^## Lifetimes\n[^]*?^```yaml\n([^]*?)^```$/m.exec(page)?.[1];
  if (values === undefined) throw new Error('docs/ca-rotation.md has no values under "Lifetimes"');
  return values;
}

/** Renders the chart of a checkout, and returns its keys except those that describe a pod. */
export function chartSettings(checkout: string, values: string): ChartSettings {
  const words = ['template', 'sigil', join(checkout, 'manifests/chart'), '-n', 'sigil', '-f', '-'];
  const output = execFileSync(helmPath(), words, { input: values, encoding: 'utf8' });
  const files = parseAllDocuments(output).map(
    (document) => (document.toJS() as { data?: Record<string, string> } | null)?.data,
  );
  const settingsOf = (program: string) => {
    const text = files.map((data) => data?.[`${program}.conf`]).find(Boolean) ?? '';
    const [block = ''] = text.split('\n}\n');
    return (block.match(/(?<=^ {2})\w+ = .*/gm) ?? []).filter((line) => !podKeys.test(line));
  };
  return { server: settingsOf('server'), agent: settingsOf('agent') };
}

const podKeys = /^(trust_domain|data_dir|\w+_(address|port|path)|log_\w+) /;
