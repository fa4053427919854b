// An installation of the chart on a real API server and controller manager, without nodes. It remembers
// what its servers have acknowledged, and checks that the present one still has all of that.
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { withRpcClient, type RpcClient } from '../../common/cli/rpc-client.ts';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { entryService } from '../../common/rpc/services/entry.ts';
import { localAuthorityService } from '../../common/rpc/services/local-authority.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { helmPath } from '../../scripts/chart/render.ts';
import { eventually, when } from '../harness/poll.ts';
import { projectRoot } from '../harness/project.ts';
import { startCluster, type Cluster } from '../kubernetes/cluster/cluster.ts';
import { extract } from '../kubernetes/helm/previous-installation.ts';
import { releases } from '../spire/previous-release.ts';
import { Kubelet, type ServerPod } from './kubelet.ts';

const run = promisify(execFile);
const never = new AbortController().signal;
const controllers = [
  ...['deployment', 'replicaset', 'statefulset', 'daemonset', 'job'],
  ...['garbagecollector', 'pvc-protection', 'serviceaccount-token', 'resourcequota'],
];

export class Installation {
  readonly cluster: Cluster;
  readonly kubelet: Kubelet;
  /** The chart of 0.5. */
  readonly releasedChart: string;
  readonly #controllerManager: ChildProcess;
  readonly #path: string;
  readonly #functions = `helm() { '${helmPath()}' "$@"; }; helm3() { '${helmPath('3')}' "$@"; }`;
  #acknowledged: { authorities?: string; names: string[] } = { names: [] };

  private constructor(cluster: Cluster) {
    const { folder, kubeconfig } = cluster;
    const bin = /KUBERNETES_BIN=(\S+)/.exec(readFileSync(join(folder, 'env.sh'), 'utf8'))?.[1];
    this.cluster = cluster;
    this.#path = `${bin}:${process.env['PATH']}`;
    this.#controllerManager = spawn(
      `${bin}/kube-controller-manager`,
      [
        ...[`--kubeconfig=${join(folder, 'pki/kcm.conf')}`, `--controllers=${controllers.join()}`],
        ...['--leader-elect=false', '--secure-port=0', '--use-service-account-credentials=true'],
        `--service-account-private-key-file=${join(folder, 'pki/sa.key')}`,
      ],
      { stdio: 'ignore', env: { KUBECONFIG: kubeconfig } },
    );
    this.kubelet = new Kubelet(cluster);
    const { commit } = releases.find(({ version }) => version === '0.5.0') ?? assert.fail();
    extract(commit, join(folder, 'release'), 'manifests/chart');
    this.releasedChart = join(folder, 'release/manifests/chart');
  }

  static async start(): Promise<Installation> {
    const cluster = await startCluster(1, { like: 'kubeadm' });
    await cluster.kubectl('create', 'namespace', 'sigil');
    return new Installation(cluster);
  }

  async stop(): Promise<void> {
    await this.kubelet.stop();
    this.#controllerManager.kill();
    await once(this.#controllerManager, 'exit');
    await this.cluster.stop();
  }

  /** Runs shell commands, which have `helm`, `helm3` and `kubectl`. */
  async sh(commands: string): Promise<string> {
    const { folder, kubeconfig } = this.cluster;
    const script = `${this.#functions}\n${commands}`;
    const env = { PATH: this.#path, HOME: folder, KUBECONFIG: kubeconfig, GOGC: '400' };
    const options = { cwd: projectRoot, env, maxBuffer: 2 ** 26 };
    return (await run('bash', ['-e', '-o', 'pipefail', '-c', script], options)).stdout;
  }

  /** Writes values into a file, and returns its path. */
  valuesFile(values: object): string {
    const path = join(this.cluster.folder, 'values.json');
    writeFileSync(path, JSON.stringify(values));
    return path;
  }

  /** Returns an object of the namespace by its path, such as `secrets/NAME` or `deployments/NAME`. */
  async find(path: string): Promise<KubeObject | undefined> {
    const prefix = /^(deployments|statefulsets)/.test(path) ? '/apis/apps/v1' : '/api/v1';
    try {
      return (await this.kubelet.api.get(
        `${prefix}/namespaces/sigil/${path}`,
        never,
      )) as KubeObject;
    } catch (error) {
      if (error instanceof KubeApiError && error.status === 404) return undefined;
      throw error;
    }
  }

  /** Waits until the rollout has ended, and returns its only pod. */
  untilRolledOut(): Promise<ServerPod> {
    const check = async () => {
      const workload =
        (await this.find('deployments/sigil-server')) ??
        (await this.find('statefulsets/sigil-server'));
      const status = workload?.status ?? {};
      const isCurrent =
        status['observedGeneration'] === workload?.metadata.generation &&
        [status['replicas'], status['updatedReplicas'], status['readyReplicas']].join() === '1,1,1';
      const [pod, ...others] = this.kubelet.servers.values();
      return isCurrent && pod?.isReady === true && others.length === 0 ? pod : undefined;
    };
    return eventually('one server is ready', check, { everyMs: 300 });
  }

  /** Waits until a server has logged this since the step began. */
  async untilLogged(pattern: RegExp): Promise<void> {
    await eventually(`a server logs ${pattern}`, () => when(pattern.test(this.kubelet.log)));
  }

  /** Creates an entry and a block, and repeats each until a server acknowledges it. */
  async addEntryAndBlock(): Promise<void> {
    const name = `step-${this.#acknowledged.names.length}`;
    const idOf = (path: string) => ({ trust_domain: 'example.org', path });
    const entry = {
      id: name,
      spiffe_id: idOf(`/${name}`),
      parent_id: idOf('/by-hand'),
      selectors: [{ type: 'unix', value: 'uid:7' }],
    };
    await this.#ask(async (client) => {
      const { results } = await client.call(entryService.BatchCreateEntry, { entries: [entry] });
      // ALREADY_EXISTS follows an attempt whose answer was lost.
      assert.ok([0, 6].includes(results[0]?.status?.code ?? 0), results[0]?.status?.message);
      await client.call(meshService.BlockIdentity, { spiffe_id: `spiffe://example.org/${name}` });
    });
    this.#acknowledged.names.push(name);
  }

  /** Asserts that the server signs with the first root and JWT key, publishes that root, and has each entry and block. */
  async assertNothingLost(): Promise<void> {
    const { root, authorities, entries, blocks } = await this.#readState();
    this.#acknowledged.authorities ??= authorities;
    assert.equal(authorities, this.#acknowledged.authorities);
    const names = this.#acknowledged.names.toSorted();
    assert.deepEqual({ entries, blocks }, { entries: names, blocks: names });
    const isPublished = async () => {
      const data = (await this.find('configmaps/sigil-bundle'))?.['data'] ?? {};
      return when(JSON.stringify(data).replaceAll('\\n', '').includes(root));
    };
    // The server compares every ten seconds. Before 0.6 it took five minutes.
    await eventually('the root is published', isPublished, { everyMs: 300, deadlineMs: 120_000 });
  }

  /** Removes the release and everything that it keeps. */
  async clear(): Promise<void> {
    await this.sh(`helm uninstall sigil -n sigil --ignore-not-found --no-hooks
      helm template sigil manifests/chart -n sigil --skip-tests --set crds.install=false,server.persistence.secret=true |
        kubectl delete --ignore-not-found --wait=false -f -
      kubectl -n sigil delete deployments,statefulsets,jobs,pods --all --wait=false`);
    await eventually('no server runs', () => when(this.kubelet.servers.size === 0));
    await this.sh(`kubectl -n sigil delete secrets,pvc --all; kubectl delete crds --all`);
    this.#acknowledged = { names: [] };
    this.kubelet.log = '';
  }

  #readState() {
    return this.#ask(async (client) => {
      const bundle = await client.call(bundleService.GetBundle, {});
      const x509 = await client.call(localAuthorityService.GetX509AuthorityState, {});
      const jwt = await client.call(localAuthorityService.GetJWTAuthorityState, {});
      const filter = { by_parent_id: { trust_domain: 'example.org', path: '/by-hand' } };
      const { entries } = await client.call(entryService.ListEntries, { filter });
      const { spiffe_ids: blocks } = await client.call(meshService.ListBlocks, {});
      const roots = bundle.x509_authorities.map(({ asn1 }) => Buffer.from(asn1).toString('base64'));
      const jwtKeys = bundle.jwt_authorities.map(({ key_id: id }) => id);
      return {
        root: roots[0] ?? '',
        authorities: [x509.active?.authority_id, jwt.active?.authority_id, roots, jwtKeys].join(),
        entries: entries.map(({ id }) => id).sort(),
        blocks: blocks.map((id) => id.replace(/.*\//, '')).sort(),
      };
    });
  }

  /** Calls a ready server, as a Service would, until that works. */
  async #ask<T>(work: (client: RpcClient) => Promise<T>): Promise<T> {
    const attempt = async () => {
      const pod = this.kubelet.servers.values().find((server) => server.isReady && server.process);
      const socketPath = join(pod?.folder ?? assert.fail('no server is ready'), 'api.sock');
      return { result: await withRpcClient({ socketPath, peer: 'server' }, work) };
    };
    return (await eventually('a server answers', attempt, { everyMs: 300 })).result;
  }
}
