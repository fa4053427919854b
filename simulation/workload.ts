import { delegatedIdentityService } from '../common/rpc/services/delegated-identity.ts';
import { workloadService } from '../common/rpc/services/workload.ts';
import type { Selector } from '../common/spiffe/selector.ts';
import type { PodFacts } from './kubernetes.ts';
import { LocalConnection } from './local-connection.ts';
import { userOf, type SimAgent } from './sim-agent.ts';
import type { Scheduler } from './scheduler.ts';
import { bundlesOf, clients, type Credentials } from './workload-clients.ts';

/** Observes every response that a workload receives. */
export interface WorkloadObserver {
  received(workload: Workload, credentials: Credentials): void;
  token(workload: Workload, spiffeId: string, token: string, audience: readonly string[]): void;
  refused(workload: Workload, error: unknown): void;
}

/** What workloads ask tokens for. A careless key of a cache confuses some of these. */
export const audiences = [['peer'], ['db'], ['peer', 'db'], ['db,peer'], ['Peer']] as const;

/** A pod that watches its identity over one stream, and reopens the stream when it ends. */
export class Workload {
  readonly name: string;
  readonly node: SimAgent;
  readonly selectors: readonly Selector[];
  credentials: Credentials | undefined;
  /** Why its stream ended; undefined once it is served again. */
  lastError: unknown;
  #pod: PodFacts;
  readonly #pid: number;
  readonly #scheduler: Scheduler;
  readonly #observer: WorkloadObserver;
  #incarnation = 0;
  readonly #open = new Set<LocalConnection>();

  constructor(
    name: string,
    pid: number,
    node: SimAgent,
    scheduler: Scheduler,
    observer: WorkloadObserver,
  ) {
    this.name = name;
    this.node = node;
    // All workloads share the namespace, and web1 has every selector of web2: only the parents of their entries differ.
    this.#pod = { namespace: 'apps', account: name.replace(/\d+$/, ''), container: 'app' };
    this.selectors = [
      { type: 'k8s', value: 'ns:apps' },
      { type: 'k8s', value: `sa:${this.#pod.account}` },
      userOf(pid),
    ];
    this.#pid = pid;
    this.#scheduler = scheduler;
    this.#observer = observer;
    node.onDisconnect.add(() => this.#closeAll());
    node.kubelet.run(pid, this.#pod);
  }

  /** True if its current stream has had a response. */
  get isServed(): boolean {
    return this.credentials !== undefined && this.lastError === undefined;
  }

  /** Watches the identity forever. */
  follow(client: keyof typeof clients): Promise<never> {
    return this.keepConnected(async (connection) => {
      for await (const credentials of clients[client](connection)) {
        this.#observer.received(this, credentials);
        this.credentials = credentials;
        this.lastError = undefined;
      }
    });
  }

  /** Runs `work` on a connection to the agent, and again whenever it ends. */
  async keepConnected(work: (connection: LocalConnection) => Promise<void>): Promise<never> {
    for (;;) {
      this.lastError = await this.#connected(work);
      await this.#scheduler.waitAtLeast(5_000);
    }
  }

  /** Fetches a JWT-SVID. Never rejects. */
  async fetchToken(
    audience: readonly string[] = audiences[0],
  ): Promise<{ readonly token: string | undefined; readonly error: unknown }> {
    let token: string | undefined;
    const error = await this.#connected(async (connection) => {
      const { svids } = await connection.call(workloadService.FetchJWTSVID, { audience });
      for (const { spiffe_id: id, svid } of svids) this.#observer.token(this, id, svid, audience);
      token = svids[0]?.svid;
    });
    return { token, error };
  }

  /**
   * Returns the roots, by trust domain, of the first Delegated Identity API response. Throws if
   * there is none.
   */
  async fetchAllRoots(): Promise<Credentials['bundles']> {
    const connection = new LocalConnection(this.node.adminSocket, this.#scheduler, this.#pid);
    const { ca_certificates: roots } = await connection
      .call(delegatedIdentityService.SubscribeToX509Bundles, {})
      .finally(() => connection.close());
    return bundlesOf(roots);
  }

  /** Replaces the pod. The new process gets the same PID. */
  replacePod(pod = this.#pod): void {
    this.#pod = pod;
    this.#incarnation++;
    this.credentials = undefined;
    this.#closeAll();
    this.node.kubelet.run(this.#pid, pod);
  }

  relabel(app: string): void {
    this.node.kubelet.relabel(this.#pid, app);
  }

  #closeAll(): void {
    for (const connection of this.#open) connection.close();
  }

  async #connected(work: (connection: LocalConnection) => Promise<void>): Promise<unknown> {
    const incarnation = this.#incarnation;
    const isAlive = () => this.#incarnation === incarnation;
    try {
      const connection = new LocalConnection(this.node.socket, this.#scheduler, this.#pid, isAlive);
      this.#open.add(connection);
      await work(connection).finally(() => {
        this.#open.delete(connection);
        connection.close();
      });
      return undefined;
    } catch (error) {
      this.#observer.refused(this, error);
      return error;
    }
  }
}
