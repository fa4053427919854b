import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { exitCodes, type CliIo } from '../../common/cli/command.ts';
import { systemClock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { docker, type Environment } from '../../mesh/compose/docker.ts';
import { namespaceLabel } from '../../mesh/compose/override.ts';
import { isFile, isGenerated } from '../../mesh/compose/project-files.ts';
import { kubernetesName } from '../../mesh/compose/service-workload.ts';
import { findConsoleLink, type Server } from '../server.ts';
import { chooseProject, type ProjectChoice } from './choose-project.ts';
import { pathInStamp, policyFolderLabel, replacedFolderWarnings } from './policy-folder.ts';

/** Returns the server of the project that `chooseProject` finds, and throws as that does. */
export async function findComposeServer(
  choice: ProjectChoice,
  io: CliIo,
): Promise<(Server & { readonly project: string }) | undefined> {
  const { env } = io;
  const server = await chooseProject(choice, env, (timeoutMs) => listServers(env, timeoutMs));
  if (server === undefined) return undefined;
  if (server.isStopped)
    throw new SpiffeError(
      'NOT_FOUND',
      `the server of the Compose project ${server.project} is not running, and its folder of policies ${pathInStamp(server.policyFolder)} is missing; restore the folder before "sigil compose up --wait", which would otherwise start without policies, or choose a cluster with --context`,
    );
  if (choice.project === '' || choice.isChange)
    io.stderr.write(`Using the Compose project ${server.project}.\n`);
  const staleFiles = staleFileWarnings(server.files.split(','));
  for (const warning of [...staleFiles, ...replacedFolderWarnings(server.policyFolder)])
    io.stderr.write(`Warning: ${warning}.\n`);
  return {
    project: server.project,
    namespace: server.namespace || kubernetesName(server.project),
    async run(words, { input, stdout, stderr }) {
      const child = spawn('docker', ['exec', '-i', server.id, 'sigil-server', ...words], { env });
      child.stdout.setEncoding('utf8').on('data', stdout);
      child.stderr.setEncoding('utf8').on('data', stderr);
      child.stdin.on('error', () => undefined).end(input);
      const [code] = (await once(child, 'close')) as [number | null];
      return code ?? exitCodes.failed;
    },
    async openConsole(localPort) {
      if (localPort !== 0)
        throw new SpiffeError('USAGE', 'in Compose, the variable SIGIL_CONSOLE_PORT sets the port');
      io.stdout.write(`The console is at ${await consoleLink(server.project, env)}\n`);
      return exitCodes.ok;
    },
  };
}

/**
 * Lists the running servers, and the stopped ones whose policies are missing. Without that folder,
 * nothing else may show that their project has a mesh.
 */
async function listServers(env: Environment, timeoutMs: number) {
  const servers = await allContainersOf('sigil-server', env, timeoutMs);
  const isMissing = (stamp: string) => stamp !== '' && !existsSync(pathInStamp(stamp));
  return servers
    .map((server) => ({ ...server, isStopped: isStopped(server) }))
    .filter((server) => !server.isStopped || isMissing(server.policyFolder));
}

function isStopped({ state }: { readonly state: string }): boolean {
  return ['created', 'exited', 'removing', 'dead'].includes(state);
}

async function consoleLink(project: string, env: Environment): Promise<string> {
  for (;;) {
    const web = (await containersOf('sigil-console', env)).find((one) => one.project === project);
    if (web === undefined)
      throw new SpiffeError(
        'NOT_FOUND',
        'the console is not running; start it with "sigil compose up --wait sigil-console"',
      );
    const output = async (...words: string[]) => (await docker({ words, env })).stdout;
    const startedAt = await output('inspect', '--format={{.State.StartedAt}}', web.id);
    const link = findConsoleLink(await output('logs', `--since=${startedAt.trim()}`, web.id));
    if (link !== undefined) {
      link.port = /:(\d+)->/.exec(web.ports)?.[1] ?? link.port;
      return link.href;
    }
    // The container has only just started.
    await systemClock.sleep(250);
  }
}

/** Lists the running containers of a service, in all projects. */
export async function containersOf(service: string, env: Environment) {
  return (await allContainersOf(service, env)).filter((container) => !isStopped(container));
}

/** Like `containersOf`, but includes stopped containers. */
export async function allContainersOf(service: string, env: Environment, timeoutMs = 30_000) {
  const label = (name: string) => `(.Label "${name}")`;
  const fields = {
    id: '.ID',
    state: '.State',
    ports: '.Ports',
    namespace: label(namespaceLabel),
    policyFolder: label(policyFolderLabel),
    project: label('com.docker.compose.project'),
    folder: label('com.docker.compose.project.working_dir'),
    files: label('com.docker.compose.project.config_files'),
  };
  const members = Object.entries(fields).map(([key, value]) => `"${key}":{{json ${value}}}`);
  const filter = `--filter=label=com.docker.compose.service=${service}`;
  const words = ['ps', '--all', filter, `--format={ ${members.join()} }`];
  const { stdout } = await docker({ words, env, timeoutMs });
  return (stdout.match(/.+/g) ?? []).map(
    (line) => JSON.parse(line) as Record<keyof typeof fields, string>,
  );
}

/** Concerns a project that was started with a file of `compose generate`. */
function staleFileWarnings(files: readonly string[]): string[] {
  const generated = files.find(isGenerated);
  if (generated === undefined) return [];
  return files
    .filter((file) => isFile(file) && statSync(file).mtimeMs > statSync(generated).mtimeMs)
    .map(
      (file) =>
        `${basename(file)} is newer than ${basename(generated)}, so a new service or port may be missing from the mesh; generate again, or use "sigil compose"`,
    );
}
