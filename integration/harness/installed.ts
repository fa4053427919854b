import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { childEnvironment } from './project.ts';
import { fromFolder, runCliOrFail, type Programs } from './programs.ts';
import type { Workspace } from './workspace.ts';

/** Programs that were installed with npm, as a user of the package has them. */
export interface Installed {
  /** They run in an empty folder, not in the checkout. */
  readonly programs: Programs;
  /** The folder with the commands. */
  readonly bin: string;
  /** The folder of the package itself. */
  readonly root: string;
}

interface InstallOptions {
  /** A folder in the workspace. Defaults to `home`. */
  readonly folder?: string;
  /** As with `npm install -g`. */
  readonly isGlobal?: boolean;
  /** The folder of the `node` that runs the programs. Defaults to the one that runs this test. */
  readonly nodeFolder?: string;
}

const quickFlags = ['--no-audit', '--no-fund'];
const npmTimeoutMs = 900_000;

/** Runs `npm pack` on the checkout and returns the tarball's path. */
export async function packTarball(workspace: Workspace): Promise<string> {
  const pack = ['npm', 'pack', '--silent', '--pack-destination', workspace.folder];
  return workspace.path((await runCliOrFail(pack, npmTimeoutMs)).trim());
}

/** Installs what npm finds under `spec` into an empty folder of the workspace. */
export async function installPackage(
  workspace: Workspace,
  spec: string,
  {
    folder = 'home',
    isGlobal = false,
    nodeFolder = dirname(process.execPath),
  }: InstallOptions = {},
): Promise<Installed> {
  const prefix = workspace.path(folder);
  const home = workspace.path(`${folder}-empty`);
  for (const path of [prefix, home]) mkdirSync(path);
  const where = ['--prefix', prefix, ...(isGlobal ? ['-g'] : [])];
  await runCliOrFail(['npm', 'install', ...where, ...quickFlags, spec], npmTimeoutMs);
  const modules = join(prefix, ...(isGlobal ? ['lib'] : []), 'node_modules');
  const bin = isGlobal ? join(prefix, 'bin') : join(modules, '.bin');
  // The programs find node through `/usr/bin/env`.
  const path = `PATH=${nodeFolder}:${childEnvironment()['PATH'] ?? ''}`;
  const start = (command: readonly string[]) => ['env', '-C', home, path, ...command];
  const { server, agent } = fromFolder(bin, 'sigil');
  return {
    programs: { server: start(server), agent: start(agent) },
    bin,
    root: join(modules, 'sigil'),
  };
}

/** Packs the project and installs the tarball into the workspace. */
export async function installTarball(workspace: Workspace): Promise<Installed> {
  return installPackage(workspace, await packTarball(workspace));
}
