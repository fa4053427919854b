// This folder puts a virtual machine into the mesh. systemd runs an agent, the sidecar that a pod would get, and the rules. The rules
// have a unit of their own, so that they outlast the sidecar. While the sidecar is down, the workload's ports are therefore closed.
import { parse } from 'yaml';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { sidecar } from '../sidecar/sidecar.ts';
import { socketFolder } from '../webhook/containers.ts';
import { sidecarOf } from '../workload/workload-sidecar.ts';
import type { MeshWorkload } from '../workload/workload.ts';

export interface Machine {
  readonly workload: MeshWorkload;
  readonly trustDomain: string;
  readonly version: string;
  readonly hasIpv6: boolean;
  readonly agentCommand: readonly string[];
  /** The base of relative paths in the agent's configuration. */
  readonly workingFolder: string;
  readonly socketPath: string;
  readonly envoyPath: string;
  /** The text of `mesh/cni/sigil-redirect`. */
  readonly redirectScript: string;
}

export const units = {
  agent: 'sigil-mesh-agent.service',
  sidecar: 'sigil-mesh-sidecar.service',
  rules: 'sigil-mesh-rules.service',
} as const;

export const ownFolder = '/etc/sigil-mesh';
export const paths = {
  agent: `/etc/systemd/system/${units.agent}`,
  sidecar: `/etc/systemd/system/${units.sidecar}`,
  rules: `/etc/systemd/system/${units.rules}`,
  bootstrap: `${ownFolder}/envoy.json`,
  redirect: `${ownFolder}/sigil-redirect`,
} as const;

/** Runs a command as the sidecar's user; systemd's `User=` would need an account. The group is `nogroup`, because group 1337 owns the agent's files. */
export const asSidecar = ['setpriv', `--reuid=${sidecar.uid}`, '--regid=65534', '--clear-groups'];

/** Succeeds whether or not the tables exist. */
export const removeRules = [
  'nft',
  ['sigil', 'sigil_zone', 'sigil_guard', 'sigil_failures']
    .map((name) => `table inet ${name}; delete table inet ${name}`)
    .join('; '),
];

/** Returns the text of each file of `paths`. Throws INVALID_ARGUMENT for a workload that is not a virtual machine. */
export function machineFiles(machine: Machine): Record<keyof typeof paths, string> {
  const { envoyArguments } = sidecarOf(machine.workload, machine);
  const at = envoyArguments.indexOf('--config-yaml');
  const envoy = envoyArguments.toSpliced(at, 2, '--config-path', paths.bootstrap);
  const bootstrap = JSON.stringify(parse(envoyArguments[at + 1] ?? '', { maxAliasCount: -1 }));
  const setRules = commandLine(redirectCommand(machine, ['/bin/sh', paths.redirect]));
  return {
    agent: `${header}[Unit]
Description=Sigil agent
Wants=network-online.target
After=network-online.target

[Service]
WorkingDirectory=-${escaped(machine.workingFolder)}
# The rules let this group pass, so the agent reaches the server without the sidecar.
ExecStart=${commandLine(['setpriv', `--regid=${sidecar.uid}`, '--clear-groups', ...machine.agentCommand])}
${alwaysRunning}`,
    sidecar: `${header}[Unit]
Description=Sigil mesh sidecar
Wants=${units.agent}
After=${units.agent}

[Service]
ExecStart=${commandLine([...asSidecar, machine.envoyPath, ...envoy])}
CapabilityBoundingSet=CAP_SETUID CAP_SETGID
NoNewPrivileges=yes
ProtectSystem=strict
LimitNOFILE=524288
${alwaysRunning}`,
    rules: `${header}[Unit]
Description=Sigil mesh redirect rules
# The rules come before the network, and stay during a shutdown.
DefaultDependencies=no
Wants=network-pre.target
Before=network-pre.target
# That service flushes all rules.
After=nftables.service
PartOf=nftables.service
ReloadPropagatedFrom=nftables.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${setRules}
ExecReload=${setRules}
ExecStop=${commandLine(removeRules)}

[Install]
WantedBy=multi-user.target nftables.service
`,
    bootstrap: `${bootstrap.replace(`"${socketFolder}/api.sock"`, () => JSON.stringify(machine.socketPath))}\n`,
    redirect: machine.redirectScript,
  };
}

/** Returns the command that sets the rules. `script` runs `sigil-redirect`. */
export function redirectCommand(machine: Machine, script: readonly string[]): string[] {
  const { addresses, networks } = machine.workload.spec;
  if (networks === undefined)
    throw new SpiffeError(
      'INVALID_ARGUMENT',
      'spec.networks: is required on a virtual machine; list the networks that it calls through the mesh, or write []',
    );
  const { redirect } = sidecarOf(machine.workload, machine);
  return [
    'env',
    `SIGIL_NETWORKS=${networks.join()}`,
    ...Object.entries(redirect.variables).map((pair) => pair.join('=')),
    `SIGIL_POD_IPS=${redirect.keepsClientAddress ? addresses.join() : ''}`,
    ...script,
    ...redirect.arguments,
  ];
}

/** Quotes a command as systemd.service(5) describes. */
function commandLine(words: readonly string[]): string {
  return words
    .map((word) => escaped(word).replaceAll('$', () => '$$'))
    .map((word) => (/^[-\w./=,:]+$/.test(word) ? word : JSON.stringify(word)))
    .join(' ');
}

function escaped(text: string): string {
  if (!/\p{Cc}/u.test(text)) return text.replaceAll('%', '%%');
  throw new SpiffeError(
    'INVALID_ARGUMENT',
    `${JSON.stringify(text)} must have no control character`,
  );
}

const header = '# Written by "sigil-agent mesh install". Change it with "systemctl edit".\n';
const alwaysRunning = `Restart=always
RestartSec=3

[Install]
WantedBy=multi-user.target
`;
