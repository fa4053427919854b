// Starts real Kubernetes clusters for tests, through the scripts in this folder (up.sh describes
// the tiers). Each cluster has its own state folder and ports or namespaces, so that several can
// run at once, and stopping one ends only its own processes.
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reservePort } from '../../../testkit/network/free-port.ts';
import { eventually, when } from '../../harness/poll.ts';

const run = promisify(execFile);
const script = (name: string) => new URL(name, import.meta.url).pathname;

/** A command is killed after this time, and the error names it. It exceeds the `--timeout 10m` that tests give to `helm`. */
export const commandDeadlineMs = 660_000;

/** Kubelets before 1.37 do not enable the Pods API by default, so the agent polls them. */
export const hasPodsApi =
  Number(/^v1\.(\d+)/.exec(process.env['SIGIL_KUBERNETES_VERSION'] ?? 'v1.37.2')?.[1]) >= 37;

/** A real Kubernetes cluster for one test. */
export interface Cluster {
  readonly apiUrl: string;
  readonly caPath: string;
  /** The administrator's kubeconfig. In tier 1 it works from the host. */
  readonly kubeconfig: string;
  readonly folder: string;
  /** Runs kubectl as administrator and returns what it prints. */
  kubectl(...args: readonly string[]): Promise<string>;
  /** Applies objects, as JSON or YAML. */
  apply(...objects: readonly (object | string)[]): Promise<void>;
  /**
   * Runs `work` while the API server is suspended: its port accepts connections but does not
   * respond.
   */
  withoutApiServer<T>(work: () => Promise<T>): Promise<T>;
  /** The first node; tier 2 only. */
  readonly node: Node;
  /** All nodes so far; tier 2 only. */
  readonly nodes: readonly Node[];
  /** Adds the second node, with the same images. */
  join(): Promise<Node>;
  stop(): Promise<void>;
}

/**
 * Returns why no cluster can run on this machine, or false. Always false in CI and under `npm run
 * test:*`, where a missing peer is a failure.
 */
export function reasonToSkip(
  needs: { readonly spire?: boolean; readonly like?: 'kubeadm' } = {},
): string | false {
  if (process.env['CI'] || process.env['npm_lifecycle_event']?.startsWith('test')) return false;
  const isBuilt = (path: string, ...args: readonly string[]) =>
    spawnSync('bash', [path, ...args, '--cached'], { stdio: 'ignore' }).status === 0;
  if (!isBuilt(script('build.sh'), ...likeOf(needs))) {
    return 'Kubernetes is missing. Run: npm run setup kubernetes';
  }
  const setup = script('../../../scripts/setup-spire.sh');
  if (needs.spire !== true || isBuilt(setup, spireVersion)) return false;
  return 'SPIRE is missing. Run: npm run setup kubernetes';
}

const likeOf = ({ like }: { readonly like?: 'kubeadm' }) =>
  like === undefined ? [] : ['--like', like];

/** The SPIRE version in the image that images.sh builds. */
export const spireVersion = 'v1.15.3';

/** The images that `images.sh` can build, besides the two that every node has. */
export type Image =
  | 'apps'
  | 'sigil'
  | 'envoy'
  | 'kubectl'
  | 'mariadb'
  | 'postgres'
  | 'release-0.2'
  | 'release-0.3'
  | 'release-0.4'
  | 'release-0.5'
  | 'spire';

export interface ClusterOptions {
  /** Imported on every node: Sigil is built from this tree. */
  readonly images?: readonly Image[];
  /** Extra image names, each mapping a name in a manifest to a name from `images`. */
  readonly aliases?: Readonly<Record<string, string>>;
  /** Uses the real add-ons, as kubeadm, kind and minikube do, in place of stand-ins. See up.sh. In tier 1, it only chooses the version. */
  readonly like?: 'kubeadm';
  /** An additional audience of the API server. */
  readonly apiAudience?: string;
  /** The URL of a webhook that authenticates tokens which the API server does not know. */
  readonly tokenWebhook?: string;
}

/** A machine of the cluster. */
export interface Node {
  readonly name: string;
  /** Runs a command there: `nsexec COMMAND ARGUMENT…`. */
  readonly nsexec: string;
  /** Manifests of static pods. */
  readonly manifests: string;
}

/** Starts a cluster of a tier that up.sh describes. The caller must stop it. */
export async function startCluster(tier: 1 | 2, options: ClusterOptions = {}): Promise<Cluster> {
  const parent = mkdtempSync(join(tmpdir(), 'sigil-kubernetes-'));
  const folder = join(parent, 'run');
  const stop = async () => {
    if (existsSync(folder)) await run(script('down.sh'), [folder]);
    rmSync(parent, { recursive: true });
  };
  const addAliases = async (node: Node) => {
    for (const [name, image] of Object.entries(options.aliases ?? {})) {
      await run(node.nsexec, ['ctr', '-n', 'k8s.io', 'images', 'tag', image, name]);
    }
  };
  const node = nodeIn(folder, 'n1');
  const nodes = [node];
  try {
    await bringUp(tier, folder, options);
    await addAliases(node);
  } catch (error) {
    await stop();
    throw error;
  }
  const environment = readEnvironment(join(folder, 'env.sh'));
  const kubectl = async (args: readonly string[], input = '') => {
    const options = {
      env: {
        ...process.env,
        KUBECONFIG: environment.get('KUBECONFIG'),
        KUBECACHEDIR: environment.get('KUBECACHEDIR'),
      },
      maxBuffer: 64 * 1024 * 1024,
      timeout: commandDeadlineMs,
    };
    const command = `${String(environment.get('KUBERNETES_BIN'))}/kubectl`;
    const running =
      tier === 1
        ? run(command, args, options)
        : run(join(folder, 'nsexec'), ['kubectl', ...args], options);
    // A command that reads no input may exit before the write. Its exit code reports the result.
    running.child.stdin?.on('error', () => undefined).end(input);
    return (await running).stdout;
  };
  return {
    apiUrl: String(environment.get('API_URL')),
    caPath: String(environment.get('CA')),
    kubeconfig: String(environment.get('KUBECONFIG')),
    folder,
    kubectl: (...args) => kubectl(args),
    async apply(...objects) {
      const documents = objects.map((object) =>
        typeof object === 'string' ? object : JSON.stringify(object),
      );
      // Parsing the OpenAPI schema for a patch takes half a second of CPU. Built-in types suffice.
      await kubectl(['apply', '--openapi-patch=false', '-f', '-'], documents.join('\n---\n'));
    },
    async withoutApiServer(work) {
      // up.sh starts it second, after etcd.
      const [, started = ''] = readFileSync(join(folder, 'pids'), 'utf8').split('\n');
      const pid = Number.parseInt(started, 10);
      process.kill(pid, 'SIGSTOP');
      try {
        // On a busy machine it keeps running until one of its threads handles the signal.
        await eventually('the API server stands still', () => when(isStopped(pid)));
        return await work();
      } finally {
        process.kill(pid, 'SIGCONT');
      }
    },
    node,
    nodes,
    async join() {
      const { stdout } = await run(script('join.sh'), [folder]);
      const second = nodeIn(stdout.trim(), 'n2');
      await addAliases(second);
      nodes.push(second);
      return second;
    },
    stop,
  };
}

async function bringUp(
  tier: 1 | 2,
  folder: string,
  { apiAudience, tokenWebhook, ...options }: ClusterOptions,
): Promise<void> {
  const more = [
    ...likeOf(options),
    ...(await buildImages(options)).flatMap((archive) => ['--image', archive]),
    ...(apiAudience === undefined ? [] : ['--api-audience', apiAudience]),
    ...(tokenWebhook === undefined ? [] : ['--token-webhook', tokenWebhook]),
  ];
  const port = String(await threeFreePorts());
  await run(script('up.sh'), ['--tier', String(tier), '--run', folder, '--port', port, ...more]);
}

/** Builds the images, or reuses those that any run built from the same files. */
async function buildImages(options: ClusterOptions): Promise<readonly string[]> {
  const names = options.images ?? [];
  if (names.length === 0) return [];
  const { stdout: bin } = await run(script('build.sh'), likeOf(options));
  const cache = join(bin.trim(), '..', '..', 'images');
  const { stdout } = await run(script('images.sh'), [bin.trim(), cache, ...names]);
  return stdout.trim().split('\n');
}

function nodeIn(folder: string, name: string): Node {
  return { name, nsexec: join(folder, 'nsexec'), manifests: join(folder, 'manifests') };
}

function readEnvironment(path: string): ReadonlyMap<string, string> {
  const pairs = readFileSync(path, 'utf8').matchAll(/(\w+)=(\S+)/g);
  return new Map([...pairs].map(([, name = '', value = '']) => [name, value]));
}

/** Returns the first of three consecutive ports that are free, and reserves all three. */
async function threeFreePorts(): Promise<number> {
  for (;;) {
    const first = 20_000 + Math.floor(Math.random() * 10_000);
    const free = await Promise.all([0, 1, 2].map((at) => reservePort(first + at, '127.0.0.1')));
    if (free.every(Boolean)) return first;
  }
}

/** Whether each thread of a process was stopped by a signal. */
function isStopped(pid: number): boolean {
  return readdirSync(`/proc/${pid}/task`).every((id) =>
    readFileSync(`/proc/${pid}/task/${id}/stat`, 'utf8').includes(') T '),
  );
}
