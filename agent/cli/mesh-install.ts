import { resolve } from 'node:path';
import { defineCommand, exitCodes, type CliIo } from '../../common/cli/command.ts';
import { checkConfig } from '../../common/cli/config-flags.ts';
import { booleanFlag, durationFlag, stringFlag } from '../../common/cli/flags.ts';
import { versionAbove } from '../../common/cli/version.ts';
import { systemClock } from '../../common/clock/clock.ts';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { ownCommand } from '../../common/process/own-process.ts';
import { preparePlugins } from '../catalog/catalog.ts';
import { readAgentConfig } from '../config.ts';

export const meshInstall = defineCommand({
  path: ['mesh', 'install'],
  summary:
    'Puts this virtual machine into the mesh, with systemd units for agent, sidecar and rules',
  flags: {
    workload: stringFlag('The MeshWorkload file that the server has for this machine'),
    config: stringFlag("The agent's configuration file"),
    envoy: stringFlag('The path of Envoy 1.40 or newer'),
    wait: durationFlag('How long to wait for the sidecar', 120_000),
    dryRun: booleanFlag('Checks the input and prints the units, without changing the machine'),
  },
  async run(flags, io) {
    for (const name of ['workload', 'config', 'envoy'] as const)
      if (flags[name] === '') throw new SpiffeError('INVALID_ARGUMENT', `-${name} is required`);
    const { readMachine } = await import('../../mesh/vm/read-machine.ts');
    const { machineFiles, paths } = await import('../../mesh/vm/machine-files.ts');
    const { install } = await import('../../mesh/vm/install.ts');
    const { attestors, socketPath, trustDomain } = await readMeshAgent(flags.config, io);
    const settings = {
      trustDomain,
      socketPath,
      version: versionAbove(import.meta.url),
      agentCommand: [...ownCommand(), 'run', '-config', resolve(flags.config)],
      workingFolder: resolve('.'),
      envoyPath: resolve(flags.envoy),
    };
    const machine = readMachine(flags.workload, settings, attestors);
    if (flags.dryRun) {
      const files = machineFiles(machine);
      for (const name of ['agent', 'sidecar', 'rules'] as const)
        io.stdout.write(`==> ${paths[name]}\n${files[name]}\n`);
      io.stdout.write(
        `Would write these units, ${paths.bootstrap} and ${paths.redirect}, and start the units.\n`,
      );
      return exitCodes.ok;
    }
    await install(machine, flags.wait, io.clock ?? systemClock);
    const { ports, networks = [] } = machine.workload.spec;
    io.stdout.write(`This machine is in the mesh.
  Inbound ports:     ${ports.join(', ') || 'none'}
  Outbound networks: ${networks.join(', ') || 'none'}
Restart the application, so that its open connections use mTLS too.
`);
    return exitCodes.ok;
  },
});

export const meshUninstall = defineCommand({
  path: ['mesh', 'uninstall'],
  summary: 'Removes the rules, units and files of "mesh install"',
  flags: { dryRun: booleanFlag('Prints what would be removed') },
  async run({ dryRun }, { stdout }) {
    const { paths } = await import('../../mesh/vm/machine-files.ts');
    const { uninstall } = await import('../../mesh/vm/install.ts');
    if (!dryRun) uninstall();
    stdout.write(
      dryRun
        ? `Would stop the units, and remove the nftables tables sigil, sigil_zone, sigil_guard and sigil_failures, and:\n  ${Object.values(paths).join('\n  ')}\n`
        : "This machine is not in the mesh. The agent's configuration and data were kept.\n",
    );
    return exitCodes.ok;
  },
});

/** Reads the agent's configuration as `run` would. Throws CONFIG_INVALID, also for an agent that could not serve a sidecar. */
async function readMeshAgent(path: string, { env }: CliIo) {
  const { config } = await checkConfig(
    path,
    (report) => readAgentConfig({ path, expandEnv: false, env, flags: {} }, report),
    preparePlugins,
  );
  const namesOf = (type: string) =>
    config.plugins.filter((one) => one.enabled && one.type === type).map(({ name }) => name);
  const refusal = (rule: string) => new SpiffeError('CONFIG_INVALID', `${path}: ${rule}`);
  if (!config.serveMesh || !config.serveSds)
    throw refusal('agent.serve_mesh must be true, and agent.disable_sds_api false');
  if (config.joinToken !== undefined && namesOf('KeyManager').includes('memory'))
    throw refusal('a join token works once, so the agent needs the KeyManager "disk" to restart');
  return { ...config, attestors: namesOf('WorkloadAttestor') };
}
