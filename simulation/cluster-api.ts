import { once } from 'node:events';
import { KubeApiError } from '../common/kube/kube-client.ts';
import type { ServerHost } from '../server/context.ts';
import { FakeCluster } from '../testkit/kubernetes/fake-cluster.ts';
import type { ApiServer } from './kubernetes.ts';
import type { Scheduler } from './scheduler.ts';

/** Makes requests fail. A watch that hangs stays open and delivers nothing. */
interface Fault {
  readonly mode: 'refuses' | 'hangs';
  readonly affects: (server: string, path: string) => boolean;
}

interface Watch {
  readonly server: string;
  readonly path: string;
  readonly ending: AbortController;
}

/** The `timeoutSeconds` of the servers' watches. */
const watchMs = 60_000;

/** The objects of the cluster, as the servers list and watch them. */
export class ClusterApi {
  readonly objects = new FakeCluster();
  readonly #faults = new Set<Fault>();
  readonly #watches = new Set<Watch>();
  readonly #apiServer: ApiServer;
  readonly #scheduler: Scheduler;
  readonly #random: (below: number) => number;

  constructor(apiServer: ApiServer, scheduler: Scheduler, random: (below: number) => number) {
    this.#apiServer = apiServer;
    this.#scheduler = scheduler;
    this.#random = random;
    // The leak check would find the fake's list of requests.
    this.objects.intercept = () => this.objects.requests.pop();
  }

  /** Starts or ends a fault. Open watches that it affects end. */
  setFault(fault: Fault, isOn: boolean): void {
    this.#faults[isOn ? 'add' : 'delete'](fault);
    for (const { ending, path, server } of this.#watches)
      if (fault.affects(server, path)) ending.abort();
  }

  /** Returns the client of one run of a server. Lists take up to two seconds, so they arrive in any order. */
  clientOf(server: string, isAlive: () => boolean): NonNullable<ServerHost['kubeClient']> {
    const modeOf = (path: string) =>
      this.#faults.values().find(({ affects }) => affects(server, path))?.mode;
    const admit = async (path: string) => {
      if (!isAlive()) await new Promise(() => undefined);
      await this.#apiServer.answer(undefined);
      if (modeOf(path) !== undefined) throw new KubeApiError(503, 'service unavailable');
    };
    const [objects, scheduler, watches] = [this.objects, this.#scheduler, this.#watches];
    return {
      get: async (path, signal) => {
        await admit(path);
        await scheduler.wait(this.#random(2_000));
        await admit(path);
        return objects.get(path, signal);
      },
      async *watch(path, signal, options) {
        await admit(path);
        const watch = { server, path, ending: new AbortController() };
        const end = () => watch.ending.abort();
        const cancel = scheduler.afterAtLeast(watchMs, end);
        signal.addEventListener('abort', end);
        watches.add(watch);
        try {
          for await (const event of objects.watch(path, watch.ending.signal, options))
            if (isAlive()) yield event;
        } catch (error) {
          if (!watch.ending.signal.aborted) throw error;
          if (modeOf(path) === 'hangs' && !signal.aborted) await once(signal, 'abort');
        } finally {
          cancel();
          watches.delete(watch);
        }
      },
      post: (path) => admit(path),
      mergePatch: (path, ...rest) => admit(path).then(() => objects.mergePatch(path, ...rest)),
    };
  }
}
