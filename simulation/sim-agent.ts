import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startAgent, type RunningAgent } from '../agent/agent.ts';
import type { WorkloadAttestor } from '../agent/callers/workload-attestation.ts';
import { noAgentData } from '../agent/storage/agent-data.ts';
import { silentLogger, type Logger } from '../common/log/logger.ts';
import { Secret } from '../common/secret/secret.ts';
import { noMetrics } from '../common/telemetry/metrics.ts';
import { certificatesToPem } from '../common/x509/pem.ts';
import { loadAgentConfig } from '../testkit/load-config.ts';
import type { Endpoint } from './calls.ts';
import { Disk } from './disk.ts';
import type { Cable, Network } from './network.ts';
import { byPath } from './sim-server.ts';
import { MachineClock, type Universe } from './universe.ts';
import type { Workload } from './workload.ts';

const folder = mkdtempSync(join(tmpdir(), 'sigil-simulation-'));
const bundlePath = join(folder, 'bundle.pem');

/** What an operator put onto the nodes: the roots of now. */
export function publishRoots(ders: readonly Uint8Array[]): void {
  writeFileSync(bundlePath, certificatesToPem(ders));
}

function configOf(name: string) {
  const path = join(folder, `${name}.conf`);
  writeFileSync(
    path,
    `agent {
      trust_domain = "sim.test"
      server_address = "server"
      server_port = "8081"
      data_dir = "${folder}"
      socket_path = "${folder}/${name}.sock"
      trust_bundle_path = "${bundlePath}"
      experimental { sync_interval = "1m" }
    }
    plugins {
      NodeAttestor "join_token" { plugin_data {} }
      KeyManager "memory" { plugin_data {} }
      WorkloadAttestor "unix" { plugin_data {} }
    }`,
  );
  return loadAgentConfig({ path });
}

/** A node with an agent on it: the real program, with simulated edges. */
export class SimAgent {
  readonly name: string;
  readonly isReattestable: boolean;
  readonly disk = new Disk(noAgentData);
  readonly cable: Cable = { isUp: true, delayMs: 5 };
  readonly workloads: Workload[] = [];
  /** Attestors that cannot tell at the moment. */
  readonly failing = new Set<string>();
  offsetMs = 0;
  joinToken = '';
  socket: Endpoint | undefined;
  agent: RunningAgent | undefined;
  readonly #universe: Universe;
  readonly #network: Network;
  readonly #log: Logger;
  readonly #config;
  #run = 0;

  constructor(
    name: string,
    isReattestable: boolean,
    universe: Universe,
    network: Network,
    log = silentLogger,
  ) {
    this.name = name;
    this.isReattestable = isReattestable;
    this.#universe = universe;
    this.#network = network;
    this.#log = log;
    this.#config = configOf(name);
  }

  get isRunning(): boolean {
    return this.socket !== undefined;
  }

  /** Called when it ends by itself. */
  onFailure: (error: unknown) => void = () => undefined;

  start(): void {
    const run = ++this.#run;
    const isAlive = () => this.#run === run;
    const clock = new MachineClock(this.#universe, () => this.offsetMs, isAlive);
    const { disk } = this;
    const stored = { data: disk.data };
    startAgent(this.#config, {
      plugins: {
        storesSvids: false,
        validate: () => Promise.resolve([]),
        check: () => Promise.resolve([]),
        create: () =>
          Promise.resolve({
            keys: disk.keyManager(isAlive),
            nodeAttestor: {
              type: this.isReattestable ? 'sim' : 'join_token',
              begin: () => {
                const payload = new Secret(
                  Buffer.from(this.isReattestable ? this.name : this.joinToken),
                );
                return Promise.resolve({
                  payload,
                  answer: () => Promise.reject(new Error('not asked')),
                });
              },
            },
            workloadAttestors: ['unix', 'k8s'].map((name) => this.#attestor(name)),
            svidStores: [],
          }),
      },
      log: this.#log,
      clock,
      metrics: noMetrics,
      env: { HOST_PROC: folder },
      version: 'simulated',
      pid: 1,
      logLevel: { level: () => 'info', setLevel: () => undefined, reset: () => undefined },
      edges: {
        bindUnix: (_at, { interceptors }) =>
          Promise.resolve({
            serve: (methods) => {
              if (isAlive()) this.socket = { methods: byPath(methods), interceptors };
            },
          }),
        lockDirectory: () => Promise.resolve({ release: () => Promise.resolve() }),
        dialServer: this.#network.dialerOf(this.cable, isAlive),
        openStorage: () => ({
          get data() {
            return stored.data;
          },
          update(changes) {
            if (!isAlive()) return;
            const next = { ...stored.data, ...changes };
            disk.write(() => (disk.data = next));
            stored.data = next;
          },
        }),
      },
    }).then(
      (agent) => {
        if (isAlive()) this.agent = agent;
      },
      (error: unknown) => {
        if (isAlive()) this.onFailure(error);
      },
    );
  }

  /** As kill -9 or a power cut. */
  kill(): void {
    this.#run++;
    this.socket = undefined;
    this.agent = undefined;
    for (const workload of this.workloads) workload.cutOff();
  }

  #attestor(name: string): WorkloadAttestor {
    return {
      name,
      attest: (pid) => {
        if (this.failing.has(name)) return Promise.reject(new Error(`${name}: connection refused`));
        const workload = this.workloads.find((one) => one.pid === pid);
        return Promise.resolve(workload?.selectors.filter(({ type }) => type === name) ?? []);
      },
    };
  }
}
