// Stands in for the kubelet beside a real API server and controller manager. It runs the real server
// for each server pod, with that pod's configuration, token and folder. Other pods only turn ready.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '../../common/clock/clock.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { kubeConfigAccess } from '../../common/kube/kube-config.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { sigilPrograms } from '../harness/programs.ts';
import { childEnvironment, projectRoot } from '../harness/project.ts';
import type { Cluster } from '../kubernetes/cluster/cluster.ts';
import { previousPrograms, releases } from '../spire/previous-release.ts';

interface PodSpec {
  readonly containers: readonly { readonly image: string; readonly command: readonly string[] }[];
  readonly volumes: readonly { readonly persistentVolumeClaim?: { readonly claimName: string } }[];
}

/** A server pod. */
export interface ServerPod {
  readonly name: string;
  /** The tag of its image. */
  readonly tag: string;
  readonly isMaintenance: boolean;
  /** Has its admin socket, its configuration and its token. */
  readonly folder: string;
  isReady: boolean;
  process?: ChildProcess | undefined;
  /** Returns the command line that runs `sigil-server` with these words in the pod. */
  commandOf(...words: readonly string[]): Promise<string[]>;
}

const namespace = '/api/v1/namespaces/sigil';
const tokenFolder = '/var/run/secrets/kubernetes.io/serviceaccount';
const never = new AbortController().signal;

export class Kubelet {
  readonly api: KubeClient;
  /** By UID, until the pod's server has exited. */
  readonly servers = new Map<string, ServerPod>();
  /** What all servers have logged since this was last emptied. */
  log = '';
  readonly #cluster: Cluster;
  readonly #deletions = new Map<string, AbortController>();
  /** A volume has one pod at a time. Each promise settles when the last one has left. */
  readonly #volumeUsers = new Map<string, Promise<unknown>>();
  readonly #ending = new AbortController();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    const access = kubeConfigAccess(cluster.kubeconfig, systemClock);
    this.api = new KubeClient({ access, clock: systemClock, timeoutMs: 60_000 });
    void this.#watch().catch((error: unknown) => {
      if (!this.#ending.signal.aborted) throw error;
    });
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    for (const deletion of this.#deletions.values()) deletion.abort();
    await Promise.all(this.#volumeUsers.values());
  }

  async #watch(): Promise<void> {
    const path = `${namespace}/pods?watch=true&resourceVersion=0&timeoutSeconds=7200`;
    for await (const event of this.api.watch(path, this.#ending.signal)) {
      const { type, object: pod } = event as { type: string; object: KubeObject };
      if (type === 'DELETED') this.#deletions.get(pod.metadata.uid)?.abort();
      if (type !== 'ADDED') continue;
      const deletion = new AbortController();
      this.#deletions.set(pod.metadata.uid, deletion);
      if (pod.metadata.labels?.['app.kubernetes.io/name'] === 'sigil-server')
        await this.#startServer(pod, deletion.signal);
      else await this.#report(pod, true);
    }
    throw new Error('the watch of pods has ended');
  }

  async #startServer(pod: KubeObject, deleted: AbortSignal): Promise<void> {
    const { name, uid } = pod.metadata;
    const { containers, volumes } = pod.spec as unknown as PodSpec;
    const tag = containers[0]?.image.split(':').at(-1) ?? '';
    const [claim] = volumes.flatMap((volume) => volume.persistentVolumeClaim ?? []);
    const claimPath = `${namespace}/persistentvolumeclaims/${claim?.claimName}`;
    const volume = claim ? ((await this.api.get(claimPath, never)) as KubeObject) : pod;
    const data = join(this.#cluster.folder, 'volumes', volume.metadata.uid);
    const folder = join(this.#cluster.folder, 'pods', uid.slice(0, 8));
    for (const path of [data, folder]) mkdirSync(path, { recursive: true });
    const healthPort = await freePort();
    const server: ServerPod = {
      name,
      tag,
      folder,
      isMaintenance: containers[0]?.command[0] === 'sh',
      isReady: false,
      commandOf: (...words) => this.#commandOf(pod, server, { data, healthPort }, words),
    };
    this.servers.set(uid, server);
    const run = async () => {
      if (server.isMaintenance) await this.#report(pod, (server.isReady = true));
      if (server.isMaintenance || tag === 'missing') {
        if (!deleted.aborted) await once(deleted, 'abort');
        return;
      }
      // A kubelet restarts a container in the same folder, after a growing pause.
      for (let pauseMs = 500; !deleted.aborted; pauseMs = Math.min(2 * pauseMs, 4_000)) {
        await this.#runContainer(pod, server, healthPort, deleted).catch((error: unknown) => {
          this.log += `${name}: ${String(error)}\n`;
        });
        await sleep(pauseMs, undefined, { signal: deleted }).catch(() => undefined);
      }
    };
    const ended = Promise.resolve(this.#volumeUsers.get(data))
      .then(run)
      .then(() => this.servers.delete(uid));
    this.#volumeUsers.set(data, ended);
  }

  async #runContainer(pod: KubeObject, server: ServerPod, port: number, deleted: AbortSignal) {
    const [program = '', ...words] = await server.commandOf('run');
    if (deleted.aborted) return;
    const child = spawn(program, words, { cwd: projectRoot, env: childEnvironment() });
    server.process = child;
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text: Buffer) => {
        this.log += text.toString().replaceAll(/^(?=.)/gm, `${server.name}: `);
        appendFileSync(join(server.folder, 'log'), text);
      });
    const terminate = () => child.kill('SIGTERM');
    deleted.addEventListener('abort', terminate);
    const exited = once(child, 'exit');
    while (child.exitCode === null && child.signalCode === null) {
      const answer = await fetch(`http://127.0.0.1:${port}/serving`).catch(() => undefined);
      await answer?.body?.cancel();
      const isReady = answer?.ok === true;
      if (isReady !== server.isReady) await this.#report(pod, (server.isReady = isReady));
      await Promise.race([exited, sleep(isReady ? 1_000 : 250)]);
    }
    deleted.removeEventListener('abort', terminate);
    server.process = undefined;
    await this.#report(pod, (server.isReady = false));
  }

  /** Like a kubelet, reads the ConfigMaps again for each start. Only paths and ports differ from a pod's. */
  async #commandOf(
    { metadata }: KubeObject,
    { folder, tag }: ServerPod,
    { data, healthPort }: { readonly data: string; readonly healthPort: number },
    words: readonly string[],
  ): Promise<string[]> {
    const read = async (name: string) =>
      ((await this.api.get(`${namespace}/configmaps/${name}`, never)) as KubeObject)[
        'data'
      ] as Record<string, string>;
    const local = (text = '') => text.replaceAll('/var/lib/sigil', data);
    const config = local((await read('sigil-server'))['server.conf'])
      .replace('"8081"', `"${await freePort()}"\n  socket_path = "${folder}/api.sock"`)
      .replace('"8080"', `"${healthPort}"`)
      .replaceAll('"0.0.0.0"', '"127.0.0.1"')
      .replace('/run/sigil/vault/token', `${folder}/token`);
    writeFileSync(join(folder, 'server.conf'), config);
    const request = { spec: { expirationSeconds: 3600 } };
    const tokenPath = `${namespace}/serviceaccounts/sigil-server/token`;
    const { status } = (await this.api.post(tokenPath, request, never)) as KubeObject;
    writeFileSync(join(folder, 'token'), String(status?.['token']));
    writeFileSync(join(folder, 'namespace'), 'sigil');
    copyFileSync(this.#cluster.caPath, join(folder, 'ca.crt'));
    const env = {
      ...(await read('sigil-settings')),
      POD_NAME: metadata.name,
      POD_UID: metadata.uid,
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: new URL(this.#cluster.apiUrl).port,
    };
    const release = releases.find(({ version }) => version === tag);
    const mountToken = `mount -n -t tmpfs none /var/run && mkdir -p ${tokenFolder} && mount -n --bind "$0" ${tokenFolder} && exec "$@"`;
    return [
      ...['unshare', '--mount', 'sh', '-c', mountToken, folder],
      ...['env', ...Object.entries(env).map(([key, value]) => `${key}=${local(value)}`)],
      ...(release === undefined ? sigilPrograms : previousPrograms(release)).server,
      ...[...words, '-config', join(folder, 'server.conf'), '-expandEnv'],
    ];
  }

  /** The pod may be gone by now. */
  async #report({ metadata: { name, uid } }: KubeObject, isReady: boolean): Promise<void> {
    const lastTransitionTime = new Date().toISOString();
    const ready = { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime };
    const patch = { metadata: { uid }, status: { phase: 'Running', conditions: [ready] } };
    await this.api.mergePatch(`${namespace}/pods/${name}/status`, patch, never).catch(() => {});
  }
}
