import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  symlinkSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Programs } from '../harness/programs.ts';
import { projectRoot } from '../harness/workspace.ts';

export interface Release {
  readonly version: string;
  readonly commit: string;
  readonly schemaVersion: number;
}

/** The first release. The upgrade tests of Compose and Kubernetes run it from its sources. */
export const previous: Release = {
  version: '0.1.0',
  commit: '30b4b1d02564e94814d92d44513b0e411ecbec9e',
  schemaVersion: 5,
};

/** Every release. Add each new one. */
export const releases: readonly Release[] = [
  previous,
  { version: '0.2.0', commit: 'eadfc6f32e7fad8a8f0f23007fa63b21e98de835', schemaVersion: 7 },
  { version: '0.3.0', commit: '129df0ccd9b8e823a0779a6157852c5e4acc7664', schemaVersion: 8 },
  { version: '0.4.0', commit: 'a317bd2a6c548419788bc5ffab88fde70fd87f19', schemaVersion: 9 },
  { version: '0.5.0', commit: 'cf6133050bb2bedbc68e73988141d2c7bc696d97', schemaVersion: 9 },
];

/** Returns why the previous release is unavailable, or undefined. In CI a missing release is a failure, not a reason to skip. */
export function whyNoPrevious(commit = previous.commit): string | undefined {
  if (process.env['CI']) return undefined;
  try {
    git('cat-file', '-e', `${commit}^{commit}`);
    return undefined;
  } catch {
    return `the previous release, commit ${commit}, is not in this clone; if it is a shallow one: git fetch --unshallow`;
  }
}

/**
 * Returns the programs of a release, run from its sources with today's dependencies. The sources
 * are kept in the per-user cache with the other peers, because Node's compile cache is keyed by
 * path.
 */
export function previousPrograms({ commit }: Release): Programs {
  const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
  const folder = join(cache, 'sigil', 'previous', commit);
  prepareSources(commit, folder);
  const program = (name: string) => [process.execPath, join(folder, name, 'main.ts')];
  return { server: program('server'), agent: program('agent') };
}

/** Makes `folder` hold the sources of a commit, with today's dependencies. */
export function prepareSources(commit: string, folder: string): void {
  if (!existsSync(folder)) extract(commit, folder);
  assertSameDependencies(commit, folder);
  // Relink each time, because another checkout may run the tests.
  linkModules(folder);
}

/** Copies the libraries that a release's sources need to run in today's image, which has most of them only in its bundles. */
export function addDroppedLibraries(folder: string): void {
  type Needs = Partial<Record<'dependencies' | 'optionalDependencies', object>>;
  const read = (path: string) =>
    JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')) as Needs;
  const paths = new Set<string>();
  const addNeedsOf = ({ dependencies, optionalDependencies }: Needs, from: string) => {
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const path = createRequire(join(from, 'package.json'))
        .resolve.paths(`${name}/`)
        ?.map((modules) => join(modules, name))
        .find((one) => one.startsWith(projectRoot) && existsSync(one));
      if (path === undefined || paths.has(path)) continue;
      paths.add(path);
      addNeedsOf(read(path), path);
    }
  };
  // The release's own optional dependency is Node, which the image has.
  addNeedsOf({ dependencies: read(folder).dependencies ?? {} }, projectRoot);
  const filter = (path: string) => !/\.(map|d\.ts)$/.test(path);
  for (const path of paths)
    cpSync(path, join(folder, relative(projectRoot, path)), { recursive: true, filter });
}

function extract(commit: string, folder: string): void {
  mkdirSync(dirname(folder), { recursive: true });
  const temporary = mkdtempSync(`${folder}-`);
  execFileSync('tar', ['-x', '-C', temporary], { input: git('archive', commit) });
  renameSync(temporary, folder);
}

function linkModules(folder: string): void {
  const link = `${folder}/node_modules-${process.pid}`;
  symlinkSync(join(projectRoot, 'node_modules'), link);
  renameSync(link, join(folder, 'node_modules'));
}

/**
 * Asserts that each of the release's dependencies is still installed in the same version.
 * Additional libraries do no harm.
 */
function assertSameDependencies(commit: string, folder: string): void {
  const read = (root: string) =>
    JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Record<string, object>;
  const { dependencies, devDependencies } = read(projectRoot);
  const today = { ...dependencies, ...devDependencies };
  if (isDeepStrictEqual({ ...today, ...read(folder)['dependencies'] }, today)) return;
  throw new Error(
    `the previous release, commit ${commit}, has other dependencies: keep them as devDependencies, or install its own`,
  );
}

function git(...args: readonly string[]): Buffer {
  const limits = { maxBuffer: 256 * 1024 * 1024 };
  return execFileSync('git', args, {
    ...{ cwd: projectRoot, stdio: ['ignore', 'pipe', 'pipe'] },
    ...limits,
  });
}
