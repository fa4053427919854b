import type { WorkloadAttestor } from '../agent/callers/workload-attestation.ts';
import { K8sAttestor } from '../agent/plugins/WorkloadAttestor/k8s/attestor.ts';
import { ApiWatchSource, type PodReader } from '../agent/pods/api-watch-source.ts';
import { KubeletPoll } from '../agent/pods/kubelet-poll.ts';
import { PodDirectory } from '../agent/pods/pod-directory.ts';
import { PodIndex } from '../agent/pods/pod-index.ts';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import { noMetrics } from '../common/telemetry/metrics.ts';
import { folder, putFile } from './files.ts';
import type { ProgramRun } from './machine.ts';
import { Queue } from './queue.ts';

const refused = () => new SpiffeError('UNAVAILABLE', 'connect ECONNREFUSED');

/**
 * The cluster's API server. Agents watch their pods on it, and servers need it to attest a node.
 */
export class ApiServer {
  #isDown = false;
  readonly #watches = new Map<Kubelet, Queue<unknown>>();

  setDown(isDown: boolean): void {
    this.#isDown = isDown;
    if (isDown) for (const watch of this.#watches.values()) watch.end(refused());
  }

  answer<T>(value: T): Promise<T> {
    return this.#isDown ? Promise.reject(refused()) : Promise.resolve(value);
  }

  announce(kubelet: Kubelet, type: 'ADDED' | 'MODIFIED' | 'DELETED', object: unknown): void {
    this.#watches.get(kubelet)?.push({ type, object });
  }

  readerOf(kubelet: Kubelet): PodReader {
    return {
      get: () => this.answer(kubelet.podList),
      watch: () => {
        const events = new Queue<unknown>();
        this.#watches.set(kubelet, events);
        return events;
      },
    };
  }
}

/** What the k8s attestor reads of a pod. */
export interface PodFacts {
  readonly namespace: string;
  readonly account: string;
  readonly container: string;
  /** The value of its label `app`. */
  readonly app?: string;
}

/** The kubelet of one node. */
export class Kubelet {
  isDown = false;
  readonly #api: ApiServer;
  readonly #pods = new Map<number, { readonly metadata: { labels: object } }>();
  #started = 0;

  constructor(api: ApiServer) {
    this.#api = api;
  }

  get podList(): object {
    return { kind: 'PodList', items: [...this.#pods.values()] };
  }

  /** Starts a pod whose process has this PID, replacing the pod that had it. */
  run(pid: number, { account, app, container: name, namespace }: PodFacts): void {
    const serial = String(++this.#started).padStart(12, '0');
    const [uid, container] = [`00000000-0000-4000-a000-${serial}`, serial.padStart(64, 'c')];
    putFile(`${pid}/stat`, `${pid} (app) S ${'0 '.repeat(18)}${this.#started} 0\n`);
    putFile(`${pid}/cgroup`, `0::/kubepods/pod${uid}/${container}\n`);
    const pod = {
      metadata: { uid, name: account, namespace, labels: app === undefined ? {} : { app } },
      spec: { serviceAccountName: account },
      status: { containerStatuses: [{ name, containerID: `containerd://${container}` }] },
    };
    if (this.#pods.has(pid)) this.#api.announce(this, 'DELETED', this.#pods.get(pid));
    this.#pods.set(pid, pod);
    this.#api.announce(this, 'ADDED', pod);
  }

  relabel(pid: number, app: string): void {
    const pod = this.#pods.get(pid);
    if (pod === undefined) return;
    pod.metadata.labels = { app };
    this.#api.announce(this, 'MODIFIED', pod);
  }

  /**
   * Creates the real k8s attestor. It watches the API server, and polls this kubelet while the API
   * server is down.
   */
  createAttestor(nodeName: string, { clock, log }: ProgramRun): WorkloadAttestor {
    const kubelet = {
      fetchPods: () =>
        this.isDown
          ? Promise.reject(refused())
          : Promise.resolve(Buffer.from(JSON.stringify(this.podList))),
      close: () => undefined,
    };
    const requests = noMetrics.counter('requests', '', ['result']);
    const reader = this.#api.readerOf(this);
    const directory = new PodDirectory({
      index: new PodIndex(),
      push: [new ApiWatchSource({ reader, nodeName, ownPodUid: undefined, log })],
      poll: (sink) => new KubeletPoll({ kubelet, sink, clock, log, requests, intervalMs: 500 }),
      active: noMetrics.gauge('source', '', ['source']),
      watchIntervalMs: 5_000,
      clock,
      log,
    });
    directory.start();
    return new K8sAttestor({
      directory,
      procPath: folder,
      rules: { podsRoots: [], disableContainerSelectors: false, attestEphemeralContainers: false },
      maxPollAttempts: 5,
      pollIntervalMs: 500,
      knownProcessStaleMs: 5_000,
      findNamespaceLabels: undefined,
      imageDigests: false,
      logLocation: false,
      clock,
      log,
    });
  }
}
