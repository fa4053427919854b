import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join, resolve, sep } from 'node:path';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Environment } from '../../mesh/compose/docker.ts';
import { defaultFiles, isFile } from '../../mesh/compose/project-files.ts';

export interface ProjectChoice {
  /** The value of `--project`. */
  readonly project: string;
  /** True if the command changes something. */
  readonly isChange?: boolean;
}

interface Candidate {
  readonly project: string;
  readonly folder: string;
  /** A stopped project is chosen only by its name, or by its folder if no other runs from there. */
  readonly isStopped?: boolean;
}

/**
 * Returns the meshed project that a command is meant for, or undefined if it is meant for a cluster. So that no command
 * reaches a cluster by mistake, throws NOT_FOUND if the project is no candidate, and INVALID_ARGUMENT if either may be meant.
 */
export async function chooseProject<T extends Candidate>(
  { project: named, isChange = false }: ProjectChoice,
  env: Environment,
  listCandidates: (timeoutMs: number) => Promise<readonly T[]>,
): Promise<T | undefined> {
  const [file] = env['COMPOSE_FILE']?.split(env['COMPOSE_PATH_SEPARATOR'] || delimiter) ?? [];
  const folders = [file ? dirname(resolve(file)) : [], findComposeFolder() ?? []].flat();
  const meshed = folders.find(wasMeshed);
  const isExpected = named !== '' || meshed !== undefined;
  // Docker may be missing or stuck on the machine of somebody who uses only clusters.
  const timeoutMs = isExpected || isChange || folders.length > 0 ? 30_000 : 3000;
  const candidates = await listCandidates(timeoutMs).catch((error: unknown): readonly T[] => {
    if (isExpected) throw error;
    return [];
  });
  const running = candidates.filter(({ isStopped }) => !isStopped);
  const byName = candidates.find(
    ({ project }) => project === (named || env['COMPOSE_PROJECT_NAME']),
  );
  if (byName !== undefined) return byName;
  const namesOf = (some: readonly T[]) => some.map(({ project }) => project).join(', ');
  for (const folder of named === '' ? folders : []) {
    const isInFolder = (one: T) => prefixOf(one.folder) === prefixOf(folder);
    const found = running.filter(isInFolder);
    if (found.length === 1) return found[0];
    if (found.length > 1)
      throw new SpiffeError(
        'INVALID_ARGUMENT',
        `the projects ${namesOf(found)} run from this folder; choose one with --project`,
      );
    const stopped = candidates.find(isInFolder);
    if (stopped !== undefined) return stopped;
    if (folder === meshed) break;
  }
  if (isExpected)
    throw new SpiffeError(
      'NOT_FOUND',
      `the mesh of the Compose project ${named || `in ${meshed}`} is not running; start it with "sigil compose up --wait", or choose a cluster with --context`,
    );
  const here = prefixOf(resolve());
  const possible = running.filter(
    ({ folder }) =>
      isChange || prefixOf(folder).startsWith(here) || here.startsWith(prefixOf(folder)),
  );
  if (possible.length === 0) return undefined;
  throw new SpiffeError(
    'INVALID_ARGUMENT',
    `this command could be meant for a running Compose project (${namesOf(possible)}) or for a cluster; choose with --project or --context`,
  );
}

/** Returns the nearest folder, from `folder` upwards, that has a Compose project or the traces of a meshed one. */
export function findComposeFolder(folder = resolve()): string | undefined {
  if (wasMeshed(folder) || defaultFiles(folder).some((file) => dirname(file) === folder))
    return folder;
  return dirname(folder) === folder ? undefined : findComposeFolder(dirname(folder));
}

function wasMeshed(folder: string): boolean {
  const hasSettings = (file: string) =>
    dirname(file) === folder &&
    isFile(file) &&
    /^[^#\n]*\bx-sigil-mesh["']?\s*:/m.test(readFileSync(file, 'utf8'));
  return (
    ['sigil-policies', 'compose.sigil.yaml'].some((name) => existsSync(join(folder, name))) ||
    defaultFiles(folder).some(hasSettings)
  );
}

/** Returns what the real paths of all files in `folder` start with. */
function prefixOf(folder: string): string {
  return join(existsSync(folder) ? realpathSync(folder) : folder || '.', sep);
}
