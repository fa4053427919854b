import { platform } from 'node:os';
import { defineCommand, exitCodes } from '../../common/cli/command.ts';
import { listFlag, stringFlag } from '../../common/cli/flags.ts';
import { versionAbove } from '../../common/cli/version.ts';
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
  async run(flags, { env, stderr, stdout }, given) {
    const { generateCompose } = await import('../../mesh/compose/generate.ts');
    const { findKernelWarnings, findOtherSocket } = await import('../../mesh/compose/warnings.ts');
    const result = await generateCompose({
      ...flags,
      files: flags.f,
      envFiles: flags.envFile,
      env,
      output: flags.o,
      trustDomain: given.has('trustDomain') ? flags.trustDomain : '',
      images: { server: flags.serverImage, agent: flags.agentImage, envoy: flags.envoyImage },
      version: versionAbove(import.meta.url),
      publishesConsole: platform() !== 'linux',
    });
    const { envFiles, files, images, namespace, policies, services, warnings } = result;
    const kernelWarnings = await findKernelWarnings(images.agent, env);
    for (const warning of [...warnings, ...(kernelWarnings ?? [])])
      stderr.write(`Warning: ${warning}.\n`);
    const compose = [
      'docker compose',
      ...envFiles.map((file) => `--env-file ${quoted(file)}`),
      ...[...files, flags.o].map((file) => `-f ${quoted(file)}`),
    ].join(' ');
    const width = Math.max(0, ...services.map(({ name }) => name.length));
    stdout.write(`Wrote ${flags.o}. The namespace is ${namespace}, and policies go into ${policies}.

${services.map((one) => `  ${one.name.padEnd(width)}  ${serviceText(one)}\n`).join('')}
${socketHint(findOtherSocket(env))}Start the project, and print the link to its console:

  ${compose} up --wait
  ${compose} logs sigil-console
${kernelWarnings === undefined ? firstStartHint : ''}`);
    return exitCodes.ok;
  },
});

const firstStartHint = `
The first start builds or pulls the images, which takes a few minutes. Generate again after it to learn whether the
kernel lacks a feature of the mesh.
`;

function socketHint(socket: string | undefined): string {
  if (socket === undefined) return '';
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
