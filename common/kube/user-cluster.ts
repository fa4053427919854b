// Reaches pods as kubectl does: with the user's kubeconfig files, by exec and by port forwarding.
import { Exec } from '@kubernetes/client-node/dist/exec.js';
import { WebSocketHandler } from '@kubernetes/client-node/dist/web-socket-handler.js';
import { existsSync } from 'node:fs';
import type { Agent, RequestOptions } from 'node:https';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { Duplex, Readable, Writable } from 'node:stream';
import { systemClock } from '../clock/clock.ts';
import type { Environment } from '../config/expand-env.ts';
import { messageOf, SpiffeError } from '../errors/spiffe-error.ts';
import { Secret } from '../secret/secret.ts';
import { systemAndNodeRoots } from '../x509/system-roots.ts';
import { KubeConfig } from './client-library.ts';
import { KubeApiError, KubeClient } from './kube-client.ts';
import type { KubeObject } from './kube-object.ts';

export interface PodName {
  readonly namespace: string;
  readonly name: string;
}

interface ExecStreams {
  readonly stdin?: Readable | undefined;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** The library's own type for this comes from a package that it does not install. */
interface WebSocket {
  on(event: 'close', listener: () => void): void;
  send(data: Buffer): void;
  ping(): void;
  close(): void;
}

/** One context of a kubeconfig. Each error is one sentence for the user. */
export class UserCluster {
  readonly context: string;
  readonly hasOtherContexts: boolean;
  /** The context's namespace. */
  readonly namespace: string;
  readonly #config = new KubeConfig();
  readonly #server: string;

  /** An empty `kubeconfig` or `context` selects kubectl's default. Throws INVALID_ARGUMENT. */
  constructor(kubeconfig: string, context: string, env: Environment) {
    const paths = kubeconfig
      ? [kubeconfig]
      : (env['KUBECONFIG'] || join(homedir(), '.kube', 'config')).split(delimiter);
    const files = paths.filter((path) => existsSync(path)).map(loadFile);
    if (files.length === 0) refuse(`there is no kubeconfig at ${paths.join(' or ')}`);
    this.context = context || (files.find((file) => file.currentContext)?.currentContext ?? '');
    // As in kubectl, the first entry of a name counts. The library's own merge refuses a second.
    this.#config.loadFromOptions({
      clusters: files.flatMap((file) => file.clusters),
      users: files.flatMap((file) => file.users),
      contexts: files.flatMap((file) => file.contexts),
      currentContext: this.context,
    });
    const names = [...new Set(this.#config.contexts.map(({ name }) => name))];
    if (!names.includes(this.context)) {
      const lack = this.context === '' ? 'current context' : `context ${this.context}`;
      refuse(`the kubeconfig has no ${lack}; --context takes ${names.join(', ') || 'none'}`);
    }
    this.hasOtherContexts = names.length > 1;
    this.namespace = this.#config.getContextObject(this.context)?.namespace || 'default';
    const cluster =
      this.#config.getCurrentCluster() ??
      refuse(`the kubeconfig lacks the cluster of context ${this.context}`);
    this.#server = cluster.server;
    if (!cluster.caData && !cluster.caFile)
      Object.assign(cluster, { caData: btoa(systemAndNodeRoots(env).join('\n')) });
  }

  /** Lists the pods with a label, in all namespaces for the empty string. Throws PERMISSION_DENIED, UNAUTHENTICATED or UNAVAILABLE. */
  async listPods(namespace: string, label: string): Promise<readonly KubeObject[]> {
    const path = `/api/v1${namespace && `/namespaces/${encodeURIComponent(namespace)}`}/pods?labelSelector=${encodeURIComponent(label)}`;
    const list = await this.#send(path, undefined, 'list pods', namespace);
    return (list as { items: KubeObject[] }).items;
  }

  /** Throws NOT_FOUND, or as `listPods` does. */
  async getPod({ namespace, name }: PodName): Promise<KubeObject> {
    const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(name)}`;
    const pod = await this.find(path, 'get pods', namespace);
    if (pod !== undefined) return pod as KubeObject;
    throw new SpiffeError('NOT_FOUND', `context ${this.context} has no pod ${namespace}/${name}`);
  }

  /** Returns undefined for what does not exist. Throws as `listPods` does, and names `right` if it is missing. */
  find(path: string, right: string, namespace: string): Promise<unknown> {
    return this.#send(path, undefined, right, namespace, 404);
  }

  /** Returns undefined if the name is taken. Throws as `find` does. */
  async create(path: string, object: object, right: string, namespace: string) {
    return (await this.#send(path, object, right, namespace, 409)) as KubeObject | undefined;
  }

  async #send(
    path: string,
    body: object | undefined,
    right: string,
    namespace: string,
    ignoredStatus = 0,
  ): Promise<unknown> {
    const options: RequestOptions = {};
    await this.#config.applyToHTTPSOptions(options).catch((error: unknown) => {
      const reason = `the credentials of context ${this.context} are not usable: ${firstLine(error)}`;
      throw new SpiffeError('UNAUTHENTICATED', reason);
    });
    const access = {
      server: new URL(this.#server),
      agent: options.agent as Agent,
      trust: 'system',
      headers: new Secret((options.headers ?? {}) as Record<string, string>),
    } as const;
    const client = new KubeClient({ access: () => Promise.resolve(access), clock: systemClock });
    const { signal } = new AbortController();
    return (body ? client.post(path, body, signal) : client.get(path, signal)).catch(
      (error: unknown) => {
        const status = error instanceof KubeApiError ? error.status : undefined;
        if (status === ignoredStatus) return;
        // Admission, a quota or a missing namespace can refuse an object, whatever the user's rights.
        if (
          body &&
          [400, 403, 404, 422].includes(status ?? 0) &&
          !/cannot create resource/.test(messageOf(error))
        )
          throw new SpiffeError('FAILED_PRECONDITION', firstLine(error));
        throw this.#errorOf(error, right, namespace);
      },
    );
  }

  /** Runs a command in a container, and resolves with its exit code. Throws as `listPods` does. */
  async exec(pod: PodName, container: string, command: readonly string[], streams: ExecStreams) {
    const { stdin = null, stdout, stderr } = streams;
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    const fail = (reason: string) =>
      reject(new SpiffeError('UNAVAILABLE', `pod ${pod.namespace}/${pod.name}: ${reason}`));
    const socket = (await new Exec(this.#config)
      .exec(
        pod.namespace,
        pod.name,
        container,
        [...command],
        stdout,
        stderr,
        stdin,
        false,
        (end) => {
          const code = end.details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
          if (end.status === 'Success' || code !== undefined) resolve(Number(code ?? 0));
          else fail(end.message ?? 'the command did not run');
        },
      )
      .catch((error: unknown) => {
        throw this.#errorOf(error, 'get and create pods/exec', pod.namespace);
      })) as WebSocket;
    const closed = new AbortController();
    socket.on('close', () => {
      closed.abort();
      fail('the connection closed before the command ended');
    });
    // Load balancers in front of an API server close a silent connection.
    const keepAlive = async () => {
      for (;;) await systemClock.sleep(30_000, closed.signal).then(() => socket.ping());
    };
    keepAlive().catch(() => undefined);
    return promise;
  }

  /** Joins a local connection to a port on the pod's loopback. Throws as `listPods` does. */
  async forward(pod: PodName, port: number, local: Duplex): Promise<void> {
    // The library's PortForward would add all generated API classes to the bundle.
    const path = `/api/v1/namespaces/${pod.namespace}/pods/${pod.name}/portforward?ports=${port}`;
    let headerBytes = 2;
    const remote = (await new WebSocketHandler(this.#config)
      .connect(path, null, (stream, data) => {
        // Stream 0 has the data, after the port's number. Stream 1 has that number, and then errors.
        if (stream !== 0) return data.length <= 2;
        local.write(data.subarray(headerBytes));
        headerBytes = 0;
        return true;
      })
      .catch((error: unknown) => {
        throw this.#errorOf(error, 'get and create pods/portforward', pod.namespace);
      })) as WebSocket;
    remote.on('close', () => local.end());
    if (local.destroyed) remote.close();
    local.on('data', (data: Buffer) => remote.send(Buffer.concat([Buffer.of(0), data])));
    local.on('close', () => remote.close());
  }

  #errorOf(error: unknown, right: string, namespace: string): SpiffeError {
    const reason = firstLine(error);
    const status =
      error instanceof KubeApiError ? error.status : Number(/response: (\d+)/.exec(reason)?.[1]);
    const where = namespace === '' ? 'all namespaces' : `namespace ${namespace}`;
    if (status === 403)
      return new SpiffeError(
        'PERMISSION_DENIED',
        `the user of context ${this.context} needs the right to ${right} in ${where}`,
      );
    if (status === 401)
      return new SpiffeError(
        'UNAUTHENTICATED',
        `the cluster refused the credentials of context ${this.context}; log in again`,
      );
    return new SpiffeError(
      'UNAVAILABLE',
      `the cluster of context ${this.context} is unreachable at ${this.#server}: ${reason}`,
    );
  }
}

function loadFile(path: string): KubeConfig {
  const config = new KubeConfig();
  try {
    config.loadFromFile(path, { onInvalidEntry: 'filter' });
  } catch (error) {
    refuse(`${path} is not a valid kubeconfig: ${firstLine(error)}`);
  }
  return config;
}

/** Further lines may quote a file with credentials. The WebSocket library rejects with an event instead of an Error. */
function firstLine(error: unknown): string {
  const cause = (error as { error?: unknown } | undefined)?.error ?? error;
  return messageOf(cause).split('\n', 1)[0] ?? '';
}

function refuse(reason: string): never {
  throw new SpiffeError('INVALID_ARGUMENT', reason);
}
