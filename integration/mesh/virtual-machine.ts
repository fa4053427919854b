import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { envoyBinary } from '../../testkit/envoy/envoy-binary.ts';
import { eventually } from '../harness/poll.ts';
import { sigilPrograms, runCli, runCliOrFail, type CliResult } from '../harness/programs.ts';
import type { Workspace } from '../harness/workspace.ts';

const pathOf = (relative: string) => new URL(relative, import.meta.url).pathname;

interface AgentSettings {
  readonly trustDomain: string;
  readonly server: readonly [address: string, port: number];
  readonly bundlePem: string;
  readonly joinToken: string;
}

/** Returns the MeshWorkload of a machine whose agent has the alias `/vm/NAME`. */
export function machineWorkload(
  trustDomain: string,
  key: string,
  spec: object,
  metadata: object = {},
) {
  const [namespace, name = ''] = key.split('/');
  return {
    apiVersion: 'sigil.dev/v1alpha1',
    kind: 'MeshWorkload',
    metadata: { name, namespace, labels: { app: name }, ...metadata },
    spec: {
      serviceAccount: name,
      agent: `spiffe://${trustDomain}/vm/${name}`,
      selectors: ['unix:uid:1337'],
      ...spec,
    },
  };
}

/** A machine that runs the real systemd, in namespaces and a cgroup of its own. It ends with its workspace. */
export class VirtualMachine {
  /** Of its systemd. */
  readonly pid: string;
  readonly #folder: string;

  private constructor(pid: string, folder: string) {
    this.pid = pid;
    this.#folder = folder;
  }

  /** Without `netns`, the machine gets an empty network namespace. */
  static async start(workspace: Workspace, name: string, netns?: string): Promise<VirtualMachine> {
    const folder = workspace.path(`vm-${name}`);
    const cgroups = /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
    const own = /^0::(.*)/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '';
    const cgroup = join(
      cgroups ?? assert.fail('cgroup2 is not mounted'),
      own,
      `sigil-vm-${process.pid}-${name}`,
    );
    for (const path of [folder, cgroup]) mkdirSync(path);
    const init = workspace.start(name, [
      ...['sh', '-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', cgroup],
      ...(netns === undefined ? ['unshare', '--net'] : ['nsenter', `--net=${netns}`]),
      ...['unshare', '--mount', '--pid', '--cgroup', '--uts', '--ipc', '--kill-child'],
      ...['bash', pathOf('virtual-machine.sh'), folder, envoyBinary()],
    ]);
    workspace.defer(async () => {
      await init.stop('SIGKILL');
      await eventually('the cgroup is removed', () =>
        execFileSync('find', [cgroup, '-depth', '-type', 'd', '-delete'], { stdio: 'pipe' }),
      );
    });
    const machine = new VirtualMachine(await init.printed(/(?<=pid )\d+(?=\n)/), folder);
    await eventually('systemd runs', () => machine.shell('systemctl is-system-running'));
    return machine;
  }

  /** What its units have printed. */
  get log(): string {
    return readFileSync(join(this.#folder, 'log'), { encoding: 'utf8', flag: 'a+' });
  }

  /** Returns a command that runs `command` on the machine. */
  command(...command: readonly string[]): string[] {
    return [
      'nsenter',
      '-t',
      this.pid,
      '-m',
      '-n',
      '-p',
      '-C',
      `--wdns=${pathOf('../..')}`,
      ...command,
    ];
  }

  shell(script: string): Promise<string> {
    return runCliOrFail(this.command('sh', '-ec', script));
  }

  /** Returns the body of the answer, or `failed`. */
  async get(address: string, port: number): Promise<string> {
    const { code, stdout } = await runCli(
      this.command('curl', '-sm', '20', '--noproxy', '*', `http://${address}:${port}/`),
    );
    return code === 0 ? stdout : 'failed';
  }

  async waitForAnswer(address: string, port: number, pattern: RegExp): Promise<void> {
    await eventually(
      `${address}:${port} answers ${String(pattern)}`,
      async () => {
        assert.match(await this.get(address, port), pattern);
        return true;
      },
      { everyMs: 200 },
    );
  }

  /** Returns a page of the sidecar's admin interface. */
  admin(path: string): Promise<string> {
    return this.shell(
      `curl -sSf --noproxy '*' --abstract-unix-socket sigil-proxy 'http://admin${path}'`,
    );
  }

  configureAgent({ trustDomain, server, bundlePem, joinToken }: AgentSettings): void {
    writeFileSync(join(this.#folder, 'bundle.pem'), bundlePem);
    writeFileSync(
      join(this.#folder, 'agent.conf'),
      `agent {
        trust_domain = "${trustDomain}"
        server_address = "${server[0]}"
        server_port = ${server[1]}
        data_dir = "/var/lib/sigil-agent"
        socket_path = "/run/sigil-agent/api.sock"
        trust_bundle_path = "${this.#folder}/bundle.pem"
        join_token = "${joinToken}"
        serve_mesh = true
      }
      plugins {
        NodeAttestor "join_token" { plugin_data {} }
        KeyManager "disk" { plugin_data { directory = "/var/lib/sigil-agent" } }
        WorkloadAttestor "unix" { plugin_data {} }
      }`,
    );
  }

  /** Runs `mesh install`. Later flags replace earlier ones. */
  install(workload: object, ...flags: readonly string[]): Promise<CliResult> {
    const file = join(this.#folder, 'workload.json');
    writeFileSync(file, JSON.stringify(workload));
    const input = [
      '-workload',
      file,
      '-config',
      join(this.#folder, 'agent.conf'),
      '-envoy',
      '/run/envoy',
    ];
    return runCli(this.command(...sigilPrograms.agent, 'mesh', 'install', ...input, ...flags));
  }

  async join(workload: object): Promise<void> {
    const { code, stderr } = await this.install(workload);
    assert.equal(code, 0, stderr + this.log.slice(-4000));
  }

  uninstall(): Promise<string> {
    return runCliOrFail(this.command(...sigilPrograms.agent, 'mesh', 'uninstall'));
  }

  /** Requests a URL on new connections until the returned function is called, which asserts that no request failed. */
  async startLoad(url: string): Promise<() => Promise<number>> {
    const [program = '', ...args] = this.command(
      process.execPath,
      pathOf('../kubernetes/load.ts'),
      url,
      '20',
      '100',
    );
    const load = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    await once(load.stdout, 'readable');
    const output = text(load.stdout);
    return async () => {
      load.stdin.end();
      const report = JSON.parse((await output).trim().split('\n').at(-1) ?? '') as {
        requests: number;
        failures: string[];
      };
      assert.deepEqual(report.failures, []);
      return report.requests;
    };
  }
}
