import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually, hangDeadlineMs } from '../harness/poll.ts';
import {
  commandDeadlineMs,
  startCluster,
  type Cluster,
  type Image,
  type Node,
} from './cluster/cluster.ts';
import { imagesOfManifests } from './images-of-manifests.ts';

const run = promisify(execFile);
const file = (name: string) => new URL(name, import.meta.url).pathname;

/** The part of `sigil-agent sds list` that tests look at. */
interface SdsStream {
  readonly pid: number;
  readonly node_id: string;
  readonly names: readonly {
    readonly name: string;
    readonly standing: string;
    readonly since: string;
    readonly sent_at?: string;
  }[];
}

/** A cluster with Sigil and the example, both from `manifests/`. */
export class Deployment {
  readonly cluster: Cluster;

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  /** Starts a cluster with the images and volumes for servers, but with nothing deployed. */
  static async start(more: readonly Image[] = [], volumes = 1): Promise<Deployment> {
    const cluster = await startCluster(2, { images: ['sigil', 'envoy', ...more] });
    const deployment = new Deployment(cluster);
    await spawnOn(cluster.node, 'cluster/services.ts');
    await deployment.#makeVolumes(volumes);
    return deployment;
  }

  /**
   * Starts a kubeadm-like cluster with what the manual assumes: a default storage class, and the
   * images that the manifests name.
   */
  static async startLikeKubeadm(
    more: readonly Image[] = ['postgres'],
    nodes: 1 | 2 = 2,
  ): Promise<Deployment> {
    const cluster = await startCluster(2, {
      like: 'kubeadm',
      images: ['sigil', 'envoy', 'kubectl', ...more],
      aliases: imagesOfManifests(),
    });
    const deployment = new Deployment(cluster);
    try {
      if (nodes === 2) await cluster.join();
      await cluster.apply({
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: {
          name: 'standard',
          annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
        },
        provisioner: 'kubernetes.io/no-provisioner',
        volumeBindingMode: 'WaitForFirstConsumer',
      });
      await deployment.#makeVolumes(5, 'standard');
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return deployment;
  }

  /** Adds the second node. */
  async join(): Promise<Node> {
    const node = await this.cluster.join();
    await spawnOn(node, 'cluster/services.ts');
    return node;
  }

  stop(): Promise<void> {
    return this.cluster.stop();
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.cluster.kubectl(...args);
  }

  apply(folder: string): Promise<string> {
    return this.kubectl('apply', '-k', file(folder));
  }

  /** Runs commands from the manual on the node, and returns their output. */
  follow(commands: string): Promise<string> {
    return this.onNode('bash', '-euc', commands);
  }

  /** Creates a namespace and waits for its default service account, which admission requires of pods. */
  async createNamespace(name: string, labels: Readonly<Record<string, string>>): Promise<void> {
    await this.cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
    await eventually(`${name} has its default service account`, () =>
      this.kubectl('-n', name, 'get', 'serviceaccount', 'default'),
    );
  }

  /** Runs a command on the node, in the repository root, and returns what it prints. */
  async onNode(...command: readonly string[]): Promise<string> {
    const options = { cwd: file('../..'), timeout: commandDeadlineMs };
    return (await run(this.cluster.node.nsexec, command, options)).stdout;
  }

  /** Gives all agents the alias that manually created entries use as their parent. */
  registerNodes(): Promise<string> {
    return this.server(
      'entry',
      'create',
      '-node',
      '-spiffeID',
      'spiffe://example.org/cluster/main',
      '-selector',
      'k8s_psat:cluster:main',
    );
  }

  /** Runs a command of the server in its pod. */
  server(...args: readonly string[]): Promise<string> {
    return this.kubectl(
      '-n',
      'sigil',
      'exec',
      'service/sigil-server',
      '--',
      'sigil-server',
      ...args,
    );
  }

  /** Registers `spiffe://example.org/NAME` for pods with a label. */
  registerLabel(key: string, value: string, name: string): Promise<string> {
    const selector = ['-selector', `k8s:pod-label:${key}:${value}`];
    const names = ['-parentID', 'spiffe://example.org/cluster/main', '-spiffeID'];
    return this.server('entry', 'create', ...names, `spiffe://example.org/${name}`, ...selector);
  }

  /** Runs an agent command in its pod. With several agents, any one is used. */
  agent(...args: readonly string[]): Promise<string> {
    return this.kubectl(
      ...['-n', 'sigil', 'exec', 'daemonset/sigil-agent', '--', 'sigil-agent'],
      ...args,
    );
  }

  /** The SDS streams of the Envoys with this node ID. */
  async streams(nodeId: string): Promise<readonly SdsStream[]> {
    const answer = await this.agent('sds', 'list', '-output', 'json');
    const { streams } = JSON.parse(answer) as { streams: readonly SdsStream[] };
    return streams.filter((stream) => stream.node_id === nodeId);
  }

  /** The PIDs of the Envoys with this node ID that are connected to the agent. */
  async connected(nodeId: string): Promise<readonly number[]> {
    return [...new Set((await this.streams(nodeId)).map(({ pid }) => pid))];
  }

  /** Waits until the Envoy of an example application has its secrets from the current agent of its node. */
  async untilServed(app: string): Promise<void> {
    const node = await this.podOf('sigil-example', `app=${app}`, '.spec.nodeName');
    const agents = ['get', 'pod', '-o', 'name', '-l', 'app.kubernetes.io/name=sigil-agent'];
    const there = ['--field-selector', `spec.nodeName=${node}`];
    const list = ['--', 'sigil-agent', 'sds', 'list', '-output', 'json'];
    await eventually(`the agent of ${node} serves ${app}`, async () => {
      const agent = (await this.kubectl('-n', 'sigil', ...agents, ...there)).trim();
      const answer = await this.kubectl('-n', 'sigil', 'exec', agent, ...list);
      const { streams } = JSON.parse(answer) as { streams: readonly SdsStream[] };
      const names = streams.flatMap((stream) => (stream.node_id === app ? stream.names : []));
      assert.ok(names.length >= 2, JSON.stringify(streams));
      assert.deepEqual([...new Set(names.map(({ standing }) => standing))], ['served']);
      return true;
    });
  }

  async signalApiServer(signal: 'STOP' | 'CONT'): Promise<void> {
    await this.onNode('bash', '-c', `kill -${signal} $(pgrep -x kube-apiserver)`);
  }

  /** Returns the agents' logs, the newest pod's last. */
  agentLog(): Promise<string> {
    return this.kubectl(
      '-n',
      'sigil',
      'logs',
      '-l',
      'app.kubernetes.io/name=sigil-agent',
      '--tail=-1',
    );
  }

  async rolledOut(namespace: string, what: string): Promise<void> {
    const timeout = `--timeout=${hangDeadlineMs}ms`;
    await this.kubectl('-n', namespace, 'rollout', 'status', what, timeout);
  }

  async podOf(namespace: string, label: string, path = '.metadata.name'): Promise<string> {
    const args = [
      '-n',
      namespace,
      'get',
      'pod',
      '-l',
      label,
      '--sort-by=.metadata.creationTimestamp',
    ];
    const all = await this.kubectl(
      ...args,
      '-o',
      `jsonpath={range .items[*]}{${path}}{"\\n"}{end}`,
    );
    return all.trim().split('\n').at(-1) ?? '';
  }

  /** The address of the application `web`. */
  async webUrl(): Promise<string> {
    const args = [
      '-n',
      'sigil-example',
      'get',
      'service',
      'web',
      '-o',
      'jsonpath={.spec.clusterIP}',
    ];
    return `http://${await this.kubectl(...args)}:8080/`;
  }

  /** Waits until a request passes both sidecars, and returns the verified identities. */
  async ask(url?: string): Promise<unknown> {
    const from = url ?? (await this.webUrl());
    return eventually('a request passes both sidecars', () => this.#askOnce(from), {
      everyMs: 200,
    });
  }

  async #askOnce(url: string): Promise<unknown> {
    return JSON.parse(await this.onNode('curl', '-sSf', '--max-time', '5', url)) as unknown;
  }

  /** Kills a container's main process, as the OOM killer does. */
  async killContainer(podUid: string, program: string): Promise<void> {
    const script = `for pid in $(pgrep -x ${program}); do
      if grep -q ${podUid} /proc/$pid/cgroup; then kill -9 $pid; fi; done`;
    await this.onNode('bash', '-c', script);
  }

  async #makeVolumes(count: number, storageClassName = ''): Promise<void> {
    const volumes = Array.from({ length: count }, (_, at) => this.#volume(at, storageClassName));
    if (count > 0) await this.cluster.apply(...volumes);
  }

  #volume(index: number, storageClassName: string): object {
    const path = join(this.cluster.folder, `volume-${index}`);
    mkdirSync(path);
    const node = { key: 'kubernetes.io/hostname', operator: 'In', values: ['n1'] };
    return {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: `sigil-data-${index}` },
      spec: {
        storageClassName,
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [node] }] } },
      },
    };
  }
}

/** Starts a program of this folder on a node; it ends with the node. */
export async function spawnOn({ nsexec }: Node, program: string, ...args: readonly string[]) {
  const command = [process.execPath, file(program), ...args];
  const started = spawn(nsexec, command, { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(started.stdout, 'readable');
  return started;
}

/** Waits until the agents' log matches `line`. */
export async function waitForAgentLog(deployment: Deployment, line: RegExp) {
  return eventually(
    `the agent logs ${String(line)}`,
    async () => {
      const found = line.exec(await deployment.agentLog());
      return found === null ? undefined : found[0];
    },
    { everyMs: 300 },
  );
}
