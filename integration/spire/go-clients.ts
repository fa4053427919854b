import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { ManagedProcess } from '../harness/managed-process.ts';
import { projectRoot } from '../harness/project.ts';

type GoClient = 'delegatedclient' | 'hcldump' | 'svidverify' | 'workloadclient';

let folder: string | undefined;

/** Returns the path of a Go-only peer, building it first if necessary. */
export function goClient(name: GoClient): string {
  folder ??= execFileSync('bash', [join(projectRoot, 'scripts/setup-goclients.sh')], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim();
  return join(folder, name);
}

/** Parses the complete JSON lines that a client has printed. */
export function printedLines<T>({ output }: Pick<ManagedProcess, 'output'>): T[] {
  return output
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as T);
}
