// Finds the files that `docker compose` would read, and calls Compose with them. Compose has no command that prints them.
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { delimiter, dirname, join, relative, resolve } from 'node:path';
import { docker, type DockerCall, type Environment } from './docker.ts';

/** What a command line says about its project. */
interface ProjectChoice {
  /** The values of `--file`. */
  readonly files: readonly string[];
  /** Compose's other options that stand before its command, such as `--env-file=FILE`. */
  readonly options: readonly string[];
  /** The value of `--project-directory`, which `options` has too. */
  readonly directory?: string | undefined;
  /** The text of the file `-`. */
  readonly input?: string | undefined;
  readonly env: Environment;
}

export interface ProjectFiles extends ProjectChoice {
  /** The folder from which Compose resolves relative paths. */
  readonly folder: string;
  /** True if the command line named the files. */
  readonly areNamed: boolean;
  /** The files that Sigil generated earlier. They are not among `files`. */
  readonly generated: readonly string[];
}

export const overrideHeader = '# Written by "sigil-agent compose generate".';

/** Returns undefined if there is no project. `output` counts as generated even if it does not exist yet. */
export async function findProjectFiles(
  choice: ProjectChoice,
  output?: string,
): Promise<ProjectFiles | undefined> {
  const here = workingFolder(choice.env);
  const areNamed = choice.files.length > 0;
  const all = areNamed
    ? choice.files
    : ((await findFilesOfVariable(choice)) ?? defaultFiles(resolve(here, choice.directory ?? '')));
  const isOurs = (file: string) =>
    isGenerated(file) || (output !== undefined && resolve(file) === resolve(output));
  const files = all.filter((file) => !isOurs(file));
  if (files[0] === undefined) return undefined;
  const folder = resolve(here, choice.directory ?? (isFile(files[0]) ? dirname(files[0]) : ''));
  return { ...choice, files, folder, areNamed, generated: all.filter(isOurs) };
}

/** Returns the call of a Compose command on the project, with more files on top. */
export function composeCall(
  project: ProjectFiles,
  command: readonly string[],
  moreFiles: readonly string[] = [],
): DockerCall {
  const { areNamed, env, input, options } = project;
  const files = [...project.files, ...moreFiles];
  const fileOptions = areNamed ? files.map((file) => `--file=${file}`) : [];
  // With `--file`, Compose would no longer read the .env of the working folder.
  const variables = { COMPOSE_FILE: files.join('|:|'), COMPOSE_PATH_SEPARATOR: '|:|' };
  return {
    words: ['compose', ...options, ...fileOptions, ...command],
    env: areNamed ? env : { ...env, ...variables },
    input,
  };
}

/** Returns the `--file` and `--env-file` values with which Compose reads the same project, for a command that a user types. */
export function namedFilesOf(project: ProjectFiles, envFiles: readonly string[]) {
  const { areNamed, env, files, folder } = project;
  if (areNamed) return { files, envFiles };
  const here = workingFolder(env);
  const shorten = (file: string) => relative(here, resolve(here, file));
  // With `--file`, Compose by itself reads only the .env of the project's folder.
  const needsBoth = envFiles.length === 0 && folder !== here && existsSync('.env');
  const both = [join(folder, '.env'), '.env'].filter(isFile).map(shorten);
  return { files: files.map(shorten), envFiles: needsBoth ? both : envFiles };
}

/** Returns the files that Compose reads by default: those of the nearest folder, from `folder` upwards, that has any. */
export function defaultFiles(folder: string): string[] {
  const firstOf = (names: readonly string[]) =>
    names
      .map((name) => join(folder, name))
      .filter((file) => existsSync(file))
      .slice(0, 1);
  const main = firstOf(mainNames);
  if (main.length > 0) return [...main, ...firstOf(overrideNames)];
  return dirname(folder) === folder ? [] : defaultFiles(dirname(folder));
}

export function isGenerated(file: string): boolean {
  return isFile(file) && readFileSync(file, 'utf8').trimStart().startsWith(overrideHeader);
}

/** Returns false for `-`, for a remote project, and for a pipe, which only Compose may read. */
export function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/** Lets Compose resolve COMPOSE_FILE, which may also be set in .env or in an `--env-file`. */
async function findFilesOfVariable({ options, env }: ProjectChoice) {
  const { stdout } = await docker({
    words: ['compose', ...options, '--file=-', 'config', '--format=json'],
    input: `{ name: a, services: { a: { image: a, command: ["\${COMPOSE_FILE:-}", "\${COMPOSE_PATH_SEPARATOR:-}"] } } }`,
    env,
  });
  const { services } = JSON.parse(stdout) as { services: { a: { command: string[] } } };
  const [files, separator] = services.a.command.map((text) => text.replaceAll('$$', '$'));
  return files ? files.split(separator || delimiter) : undefined;
}

/** Compose names a project after the path that the shell shows, which may be a symbolic link. */
function workingFolder({ PWD: shown = '' }: Environment): string {
  const real = resolve();
  return existsSync(shown) && realpathSync(shown) === real ? resolve(shown) : real;
}

// Both in Compose's order of preference.
const mainNames = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const overrideNames = ['compose', 'docker-compose'].flatMap((name) => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
]);
