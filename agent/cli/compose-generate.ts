import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { defineCommand, exitCodes } from '../../common/cli/command.ts';
import { listFlag, stringFlag } from '../../common/cli/flags.ts';
import { versionAbove } from '../../common/cli/version.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { Override } from '../../mesh/compose/override.ts';

export const composeGenerate = defineCommand({
  path: ['compose', 'generate'],
  summary: 'Writes a second Compose file that puts the services of a project into a mesh',
  flags: {
    f: listFlag('A Compose file of the project; repeatable. By default, those that Compose finds'),
    o: stringFlag('The file to write', 'compose.sigil.yaml'),
    envFile: listFlag('A file of variables, as for "docker compose --env-file"; repeatable'),
    policies: stringFlag('The folder of MeshPolicy files. By default, sigil-policies beside -o'),
    namespace: stringFlag(
      "The namespace in the services' identities. By default, the project's name",
    ),
    trustDomain: stringFlag("The trust domain of the services' identities", 'compose.test'),
    serverImage: stringFlag('The image of the server. By default, Compose builds it'),
    agentImage: stringFlag('The image of the agent. By default, Compose builds it'),
    envoyImage: stringFlag('The image of the sidecars: Envoy 1.40 or newer'),
  },
  async run(flags, { env, stdout }) {
    const { generateCompose } = await import('../../mesh/compose/generate.ts');
    const [first, ...others] = flags.f.length > 0 ? flags.f : findComposeFiles();
    if (first === undefined)
      throw new SpiffeError(
        'INVALID_ARGUMENT',
        'this folder has no Compose file; name one with -f',
      );
    const policies = flags.policies || join(dirname(flags.o), 'sigil-policies');
    const { namespace, services } = await generateCompose({
      ...flags,
      files: [first, ...others],
      envFiles: flags.envFile,
      env,
      output: flags.o,
      policies,
      images: { server: flags.serverImage, agent: flags.agentImage, envoy: flags.envoyImage },
      version: versionAbove(import.meta.url),
    });
    const compose = [
      'docker compose',
      ...flags.envFile.map((file) => `--env-file ${quoted(file)}`),
      ...[first, ...others, flags.o].map((file) => `-f ${quoted(file)}`),
    ].join(' ');
    const width = Math.max(0, ...services.map(({ name }) => name.length));
    stdout.write(`Wrote ${flags.o}. The namespace is ${namespace}, and policies go into ${policies}.

${services.map((one) => `  ${one.name.padEnd(width)}  ${serviceText(one)}\n`).join('')}
${socketHint(env)}Start the project, and print the link to its console:

  ${compose} up --wait
  ${compose} logs sigil-console
`);
    return exitCodes.ok;
  },
});

/** Returns the files that Compose reads when it is given none. */
function findComposeFiles(): string[] {
  const find = (suffix: string) =>
    ['compose', 'docker-compose']
      .flatMap((name) => [`${name}${suffix}.yaml`, `${name}${suffix}.yml`])
      .find((file) => existsSync(file));
  const [main, override] = [find(''), find('.override')];
  return main === undefined ? [] : [main, ...(override === undefined ? [] : [override])];
}

/**
 * Returns a hint if DOCKER_HOST differs from the socket that the agent will mount. With
 * Docker in a virtual machine the default is still right, because mounts use the paths in there.
 */
function socketHint(env: Readonly<Record<string, string | undefined>>): string {
  const socket = /^unix:\/\/(.+)/.exec(env['DOCKER_HOST'] ?? '')?.[1];
  if (socket === undefined || env['SIGIL_DOCKER_SOCKET']) return '';
  if (['/var/run/docker.sock', '/run/docker.sock'].includes(socket)) return '';
  return `The agent needs Docker's socket, and DOCKER_HOST is not the default one.
Unless Docker runs in a virtual machine, as Docker Desktop does, run this first:

  export SIGIL_DOCKER_SOCKET=${quoted(socket)}

`;
}

function serviceText(service: Override['services'][number]): string {
  if ('exclusion' in service) return `left out: ${service.exclusion}`;
  const ports =
    { '0': '', '1-65535': 'all ports' }[service.plaintextPorts] ?? service.plaintextPorts;
  return `${service.spiffeId}${ports && ` (also accepts plaintext on ${ports})`}`;
}

function quoted(word: string): string {
  return /^[-\w./]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
