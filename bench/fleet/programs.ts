import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import type { Programs } from '../../integration/harness/programs.ts';
import { RunningServer } from '../../integration/harness/server.ts';
import type { Workspace } from '../../integration/harness/workspace.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { cpuMs, residentMib } from '../process-use.ts';
import type { ClusterApi } from './cluster-api.ts';

export interface ServerSetup {
  readonly name: string;
  readonly port: number;
  readonly limitMib: number;
  readonly storage: 'secret' | 'volume' | { readonly postgres: string };
}

/** The real server, with the heap that Node takes in a container of `limitMib`. Its resident memory must stay below that limit. */
export class LimitedServer {
  /** Sums over all its starts. `starvedMs` is the time for which its main thread waited for a core. */
  readonly use = { cpuMs: 0, starvedMs: 0, peakMib: 0 };
  readonly running: RunningServer;
  /** The program, for its client commands. */
  readonly command: readonly string[];
  readonly hasVolume: boolean;
  readonly #limitMib: number;
  #isStopping = false;
  #last = { cpuMs: 0, starvedMs: 0 };

  constructor(
    workspace: Workspace,
    programs: Programs,
    { access }: ClusterApi,
    { name, port, limitMib, storage }: ServerSetup,
  ) {
    writeFileSync(workspace.path('ca.crt'), access.caPem);
    writeFileSync(workspace.path('token'), access.token);
    writeFileSync(workspace.path('as-pod.cjs'), asPod);
    const flags = [`--max-old-space-size=${limitMib >> 1}`, '--max-semi-space-size=16'];
    const server = programs.server.toSpliced(1, 0, ...flags, '-r', workspace.path('as-pod.cjs'));
    const cluster = '"prod" = { service_account_allow_list = ["sigil:sigil-agent"] }';
    const options = {
      programs: { ...programs, server },
      trustDomain: 'example.test',
      logLevel: 'WARN',
      env: { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(access.port) },
      name,
      settings: [
        'registration { cluster "prod" { mesh {} } }',
        `console_socket_path = "${workspace.path(`${name}-console.sock`)}"`,
        storage === 'secret' ? 'state_secret { namespace = "sigil" }' : '',
      ],
      ...(typeof storage === 'object' && {
        datastore: ['database_type = "postgres"', `connection_string = "${storage.postgres}"`],
      }),
      nodeAttestors: [`"k8s_psat" { plugin_data { clusters = { ${cluster} } } }`],
    };
    this.running = new RunningServer(workspace, options, port);
    this.command = programs.server;
    this.#limitMib = limitMib;
    this.hasVolume = storage !== 'secret';
    this.running.launch();
  }

  /** Kills the server, and starts another without waiting for it. */
  restart(): void {
    this.sample();
    this.running.process.kill('SIGKILL');
    this.#last = { cpuMs: 0, starvedMs: 0 };
    this.running.launch();
  }

  /** Stops the server in good order and starts another, as a rollout does. With the Secret, its folder is empty. */
  async replace(): Promise<void> {
    this.sample();
    this.#isStopping = true;
    const { process } = this.running;
    const startMs = performance.now();
    process.kill('SIGTERM');
    await process.exited;
    console.log(`the server took ${Math.round(performance.now() - startMs)} ms to stop`);
    if (process.output.includes('Exiting without waiting'))
      throw new Error('the server exited before it had stored everything');
    if (!this.hasVolume) rmSync(this.running.dataDir, { recursive: true });
    mkdirSync(this.running.dataDir, { recursive: true });
    this.#last = { cpuMs: 0, starvedMs: 0 };
    this.running.launch();
    this.#isStopping = false;
  }

  /** Updates `use`. Throws if the server has exited, or has exceeded its limit. */
  sample(): void {
    const { process } = this.running;
    if (process.output.includes('heap out of memory')) throw new Error('heap out of memory');
    if (this.#isStopping) return;
    process.assertRunning();
    const [, starvedNs] = readFileSync(`/proc/${process.pid}/schedstat`, 'utf8').split(' ');
    const now = { cpuMs: cpuMs(process.pid), starvedMs: Number(starvedNs) / 1e6 };
    for (const key of ['cpuMs', 'starvedMs'] as const) this.use[key] += now[key] - this.#last[key];
    this.#last = now;
    this.use.peakMib = Math.max(this.use.peakMib, residentMib(process.pid) || 0);
    if (this.use.peakMib > this.#limitMib) throw new Error(`more than ${this.#limitMib} MiB`);
  }
}

/** Starts a real agent without sidecars. `bytes` counts all that it gets from the server, with TLS. */
export async function startRealAgent(
  workspace: Workspace,
  { agent }: Programs,
  name: string,
  token: string,
  serverPort: number,
) {
  const port = await freePort();
  const received = { bytes: 0 };
  const relay = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: serverPort, noDelay: true });
    far.on('data', ({ length }) => (received.bytes += length));
    pipeline(near, far, near, () => near.destroy());
  });
  await once(relay.listen(port, '127.0.0.1'), 'listening');
  const path = workspace.path(name);
  writeFileSync(`${path}.token`, token);
  const config = `agent {
  trust_domain = "example.test"
  server_address = "127.0.0.1"
  server_port = "${port}"
  data_dir = "${path}"
  socket_path = "${path}-api/agent.sock"
  insecure_bootstrap = true
  serve_mesh = true
}
plugins {
  NodeAttestor "k8s_psat" { plugin_data { cluster = "prod", token_path = "${path}.token" } }
  KeyManager "memory" { plugin_data {} }
  WorkloadAttestor "unix" { plugin_data {} }
}`;
  writeFileSync(`${path}.conf`, config);
  return { received, process: workspace.start(name, [...agent, 'run', '-config', `${path}.conf`]) };
}

/** Makes the server find a pod's credentials in the workspace. A kubeconfig would load a library that the chart's server does not. */
const asPod = `const fs = require('node:fs');
const read = fs.readFileSync;
const mount = '/var/run/secrets/kubernetes.io/serviceaccount';
fs.readFileSync = (path, options) => read(path.replace?.(mount, __dirname) ?? path, options);
require('node:module').syncBuiltinESMExports();
`;
