// `sigil compose` runs `docker compose` with the project's own files and one more, which it writes for this call alone.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { exitCodes, type CliIo } from '../../common/cli/command.ts';
import { readInput } from '../../common/cli/files.ts';
import { messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { onSignal } from '../../common/lifecycle/lifecycle.ts';
import {
  checkComposeExists,
  docker,
  dockerError,
  type DockerCall,
} from '../../mesh/compose/docker.ts';
import { composePath, imageSource, meshOptionsOf } from '../../mesh/compose/generate.ts';
import { createOverride, type Override } from '../../mesh/compose/override.ts';
import {
  listPolicyFiles,
  makePolicyFolder,
  policyFolderOf,
} from '../../mesh/compose/policy-files.ts';
import {
  composeCall,
  findProjectFiles,
  type ProjectFiles,
} from '../../mesh/compose/project-files.ts';
import { readProject, readProjectName } from '../../mesh/compose/project.ts';
import {
  engineWarnings,
  findKernelWarnings,
  findOtherSocket,
  proxyWarnings,
  sharedNetworkWarnings,
} from '../../mesh/compose/warnings.ts';
import { parseComposeLine, rewriteCommand, splitProjectOptions } from './compose-line.ts';
import { allContainersOf } from './compose-server.ts';
import {
  checkPolicies,
  checkRestart,
  checkServerCanRead,
  folderStampOf,
  policyFolderLabel,
} from './policy-folder.ts';

/** Resolves with Compose's exit code. Sigil's own messages go to stderr. */
export async function runCompose(words: readonly string[], version: string, io: CliIo) {
  const { env } = io;
  const line = parseComposeLine(words);
  const [command = 'help'] = line.command;
  const input = line.files.includes('-') ? await readInput('-', io) : undefined;
  const needsProject = !/^(help|ls|version)$/.test(command) && line.command[1] !== '--help';
  const unchanged = { words: ['compose', ...words], env, input };
  if (!needsProject) return attach(unchanged);
  const warn = (warnings: readonly string[]) =>
    io.stderr.write(warnings.map((warning) => `Warning: ${warning}.\n`).join(''));
  if (createsContainers(command)) warn(await engineWarnings(env));

  let source: ProjectFiles | undefined, planned;
  try {
    source = await findProjectFiles({ ...line, input, env });
    planned = source && (await planCommand(line.command, source, version));
  } catch (error) {
    await checkComposeExists(env);
    if (!/^(down|events|images|kill|logs|pause|ps|rm|stop|top|unpause)$/.test(command)) throw error;
    // Given only a name, Compose finds the containers by their labels, the mesh's included.
    const { name: given, others } = splitProjectOptions(line.options);
    const name = given ?? (source && (await readProjectName(source).catch(() => undefined)));
    if (name === undefined) {
      warn(['cannot find the name of the project; pass it with --project-name']);
      throw error;
    }
    warn([messageOf(error), `using the containers of the project ${name}, without its files`]);
    const options = [...others, `--project-name=${name}`, `--env-file=${devNull}`];
    return attach({ words: ['compose', ...options, ...line.command], env });
  }
  if (source === undefined || planned === undefined) return attach(unchanged);

  const { project, mesh, plan, override, policies } = planned;
  checkRestart(line.command, policies);
  if (
    planned.isFolderNew &&
    (await allContainersOf('sigil-server', env)).some((one) => one.project === project.name)
  )
    warn(['the folder of policies is gone, so the project will run without its earlier policies']);
  if (command === 'up') {
    const networkWarnings = await sharedNetworkWarnings(project, env);
    warn([...startWarnings(override, source), ...proxyWarnings(project), ...networkWarnings]);
  }
  if (createsContainers(command) && mesh.hasLocalImages) await buildImages(mesh.images, io);
  if (createsContainers(command)) await checkServerCanRead(policies, mesh.images.server, env);
  if ((command === 'up' || planned.isFolderNew) && listPolicyFiles(policies).length === 0)
    io.stderr.write(`Note: no policy applies, because ${policies} has none.\n`);
  if (command === 'up') warn((await findKernelWarnings(mesh.images.agent, env)) ?? []);
  if (
    command === 'scale' ||
    (command === 'up' && line.command.some((one) => /^--scale\b/.test(one)))
  )
    warn([
      'scaled containers share one network namespace and its ports; set deploy.replicas instead',
    ]);

  // Only this user may read the folder: the file can hold the variables of a replicated service.
  const folder = mkdtempSync(join(tmpdir(), 'sigil-compose-'));
  const file = join(folder, 'compose.sigil.yaml');
  const call = (...more: readonly string[]) => composeCall(source, more, [file]);
  try {
    writeFileSync(file, override.text);
    if (plan.startFirst.length > 0) {
      const code = await attach(call('up', '--wait', ...plan.startFirst), 'stderr');
      if (code !== exitCodes.ok) return code;
    }
    return await attach(call(...plan.words));
  } finally {
    if (plan.removeLast.length > 0)
      await docker(call('rm', '--stop', '--force', ...plan.removeLast)).catch(() =>
        warn([`${plan.removeLast.join(' and ')} remain; remove them with "down --remove-orphans"`]),
      );
    rmSync(folder, { recursive: true, force: true });
  }
}

function createsContainers(command: string): boolean {
  return /^(create|run|up|watch)$/.test(command);
}

/** Reads the project, and creates its folder of policies if the command needs one. Throws INVALID_ARGUMENT for a mistake in either. */
async function planCommand(words: readonly string[], source: ProjectFiles, version: string) {
  const { env } = source;
  const [command = ''] = words;
  const project = await readProject(source);
  const images = {
    server: env['SIGIL_SERVER_IMAGE'] ?? '',
    agent: env['SIGIL_AGENT_IMAGE'] ?? '',
    envoy: env['SIGIL_ENVOY_IMAGE'] ?? '',
  };
  const mesh = meshOptionsOf(project, { namespace: '', trustDomain: '', images, version });
  const policies = policyFolderOf(source, project);
  const isFolderNew = createsContainers(command) && !existsSync(policies);
  if (createsContainers(command)) {
    makePolicyFolder(policies);
    await checkPolicies(policies, mesh);
  }
  const plan = rewriteCommand(words, project, randomBytes(3).toString('hex'));
  const override = createOverride(project, {
    ...mesh,
    policies: composePath(source.folder, policies),
    serverLabels: { [policyFolderLabel]: folderStampOf(policies).replaceAll('$', () => '$$') },
    publishesConsole: true,
    isForTeardown: command === 'down',
    oneOff: plan.oneOff,
  });
  return { project, mesh, plan, override, policies, isFolderNew };
}

function startWarnings({ services }: Override, { env, generated }: ProjectFiles): string[] {
  const socket = findOtherSocket(env);
  const socketWarning = `the agent needs Docker's socket; set SIGIL_DOCKER_SOCKET to ${socket}, unless Docker runs in a virtual machine`;
  return [
    ...(socket === undefined ? [] : [socketWarning]),
    ...generated.map((file) => `${file} is not used, because "sigil compose" writes its own file`),
    ...services.flatMap((one) =>
      'exclusion' in one && !one.exclusion.includes('=disabled')
        ? `service ${one.name} has no sidecar of its own: ${one.exclusion}`
        : [],
    ),
  ];
}

/** Builds the images that the engine lacks. They stay out of the generated file, so that `up --build` leaves them alone. */
async function buildImages(images: Readonly<Record<'server' | 'agent', string>>, io: CliIo) {
  const { env } = io;
  const { context, dockerfile } = imageSource();
  const { stdout } = await docker({
    words: ['image', 'ls', '--format={{.Repository}}:{{.Tag}}'],
    env,
  });
  const present = stdout.split(/\r?\n/);
  const missing = (['server', 'agent'] as const).filter((one) => !present.includes(images[one]));
  if (missing.length > 0)
    io.stderr.write(
      `Building ${missing.map((one) => images[one]).join(' and ')}. This happens once, and takes a minute or two.\n`,
    );
  for (const target of missing) {
    const options = [
      `--target=${target}`,
      `--tag=${images[target]}`,
      `--file=${join(context, dockerfile)}`,
    ];
    const code = await attach({ words: ['build', ...options, context], env }, 'stderr');
    if (code !== exitCodes.ok)
      throw new SpiffeError('FAILED_PRECONDITION', `the build of ${images[target]} failed`);
  }
}

/** Runs Docker on this process's terminal, and resolves with its exit code. With `stderr`, it uses no other stream. */
async function attach({ words, env, input }: DockerCall, only?: 'stderr'): Promise<number> {
  const stdin = input === undefined ? (only ? 'ignore' : 0) : 'pipe';
  const child = spawn('docker', words, { env, stdio: [stdin, only ? 2 : 1, 2] });
  child.stdin?.on('error', () => undefined).end(input);
  // The terminal sends Ctrl-C to Docker too, and a second one would kill the containers.
  const handlers = [onSignal('SIGINT', () => undefined), onSignal('SIGTERM', () => child.kill())];
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    return code ?? exitCodes.failed;
  } catch (error) {
    throw dockerError(error as Error);
  } finally {
    for (const remove of handlers) remove();
  }
}
