import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import type { Programs } from '../integration/harness/programs.ts';
import { projectRoot } from '../integration/harness/workspace.ts';
import { prepareSources, releases } from '../integration/spire/previous-release.ts';

/**
 * Returns the programs as users run them: freshly built, or another commit's build if
 * SIGIL_BENCH_DIST=FOLDER is set.
 */
export function buildPrograms(): Programs {
  const other = process.env['SIGIL_BENCH_DIST'];
  if (other === undefined)
    execFileSync('bash', ['scripts/build.sh'], { cwd: projectRoot, stdio: 'inherit' });
  return programsIn(other ?? 'dist');
}

/** Returns the built programs of a release. Throws if the version is unknown. */
export function buildRelease(version: string): Programs {
  const { commit } = releases.find((one) => one.version === version) ?? {};
  if (commit === undefined)
    throw new Error(`--release: must be one of ${releases.map((one) => one.version).join(', ')}`);
  const cache = process.env['XDG_CACHE_HOME'] ?? resolve(homedir(), '.cache');
  const folder = resolve(cache, 'sigil', 'built', commit);
  prepareSources(commit, folder);
  if (!existsSync(resolve(folder, 'dist')))
    execFileSync('bash', ['scripts/build.sh'], { cwd: folder, stdio: 'inherit' });
  return programsIn(resolve(folder, 'dist'));
}

function programsIn(dist: string): Programs {
  const program = (name: string) => [process.execPath, resolve(projectRoot, dist, name, 'main.js')];
  return { server: program('server'), agent: program('agent') };
}
