import { seededRandom } from '../testkit/random.ts';
import { InvariantChecker } from './invariant-checker.ts';
import { ClusterApi } from './cluster-api.ts';
import { Cluster } from './cluster.ts';
import { Sidecar } from './sidecar.ts';
import { Database } from './database.ts';
import { ApiServer } from './kubernetes.ts';
import { namespaces } from './names.ts';
import { Network } from './network.ts';
import { Operator } from './operator.ts';
import { FederatedDomain } from './federated-domain.ts';
import { delegatePath, SimAgent, type AgentKind } from './sim-agent.ts';
import { SimServer } from './sim-server.ts';
import { Timeline } from './timeline.ts';
import { minuteMs } from './time.ts';
import { Scheduler } from './scheduler.ts';
import { Upstream } from './upstream.ts';
import { Workload } from './workload.ts';

const agentKinds: readonly AgentKind[] = [
  { isReattestable: false, rebootstrap: 'auto' },
  { isReattestable: true, rebootstrap: 'auto' },
  { isReattestable: true, rebootstrap: 'never' },
];

/**
 * All participants of a run. The seed determines how many of each there are. Only one world can run
 * at a time.
 */
export class World {
  readonly scheduler = new Scheduler();
  readonly database = new Database();
  readonly apiServer = new ApiServer();
  readonly federatedDomain = new FederatedDomain();
  readonly operator = new Operator(this.scheduler, () => this.pick(this.servers));
  readonly checker: InvariantChecker;
  readonly seed: number;
  readonly random: (below: number) => number;
  readonly timeline: Timeline;
  readonly network: Network;
  readonly upstream: Upstream | undefined;
  readonly servers: readonly SimServer[];
  readonly agents: readonly SimAgent[];
  readonly workloads: readonly Workload[];
  /** One for each node. Their entries never change. */
  readonly delegates: readonly Workload[];
  readonly cluster: Cluster | undefined;
  /** One for each node of the cluster, each in another namespace. */
  readonly sidecars: readonly Sidecar[];

  constructor(seed: number, hasCluster: boolean, print?: (line: string) => void) {
    this.seed = seed;
    this.random = seededRandom(seed);
    this.timeline = new Timeline(this.scheduler, print);
    this.checker = new InvariantChecker(this);
    this.network = new Network(this.scheduler, seededRandom(~seed));
    this.upstream = this.random(3) === 0 ? new Upstream(this.scheduler) : undefined;
    this.servers = Array.from(
      { length: 1 + this.random(3) },
      (_, at) => new SimServer(`server${at + 1}`, this),
    );
    this.agents = agentKinds
      .slice(0, hasCluster ? 3 : this.pick([2, 2, 3]))
      .map((kind, at) => new SimAgent(`agent${at + 1}`, kind, this));
    this.workloads = this.agents.flatMap((agent, at) =>
      ['web', 'db'].map(
        (name, nth) =>
          new Workload(
            `${name}${at + 1}`,
            100 * (at + 1) + nth,
            agent,
            this.scheduler,
            this.checker,
          ),
      ),
    );
    this.delegates = this.agents.map(
      (agent, at) =>
        new Workload(`delegate${at + 1}`, 10 + at, agent, this.scheduler, this.checker),
    );
    // The agent with a join token is no node of the cluster.
    const nodes = hasCluster ? this.agents.slice(1) : [];
    const podOn = (node: SimAgent, name: string, pid: number) =>
      new Workload(name, pid, node, this.scheduler, this.checker);
    const pods = [...nodes, ...nodes].map((node, at) => podOn(node, `pod${at + 1}`, 20 + at));
    // Its own random numbers keep a change in the servers' requests from changing the disturbances.
    const api = new ClusterApi(this.apiServer, this.scheduler, seededRandom(~seed));
    this.cluster = hasCluster ? new Cluster(this, api, pods) : undefined;
    this.sidecars = nodes.map(
      (node, at) =>
        new Sidecar(podOn(node, `sidecar${at + 2}`, 30 + at), namespaces[at] ?? '', this.scheduler),
    );
    for (const node of nodes) node.servesMesh = true;
    for (const machine of this.machines) machine.log = this.timeline.logOf(machine.name);
  }

  get machines(): readonly (SimServer | SimAgent)[] {
    return [...this.servers, ...this.agents];
  }

  /** The workloads with entries of the operator, and the pods of the cluster. */
  get allWorkloads(): readonly Workload[] {
    return [...this.workloads, ...(this.cluster?.workloads ?? [])];
  }

  pick<const T>(items: readonly T[]): T {
    return items[this.random(items.length)] as T;
  }

  /** Starts everything. The workloads connect before they have entries. */
  async begin(): Promise<void> {
    const { operator, scheduler } = this;
    await this.upstream?.addRoot();
    await this.federatedDomain.publish('a root', scheduler.date);
    for (const server of this.servers) server.start();
    await scheduler.advance(minuteMs);
    for (const agent of this.agents) {
      this.checker.watchDisk(agent);
      await operator.admit(agent);
    }
    for (const [at, workload] of this.workloads.entries()) {
      void workload.follow(at % 2 === 0 ? 'Workload API' : this.pick(['SDS', 'Delta SDS']));
    }
    await scheduler.advance(minuteMs);
    for (const workload of this.workloads) {
      const federates = this.random(2) === 0;
      await operator.grant(workload, { path: `/${workload.name}`, dnsNames: [], federates });
    }
    for (const delegate of this.delegates) {
      await operator.grant(delegate, { path: delegatePath, dnsNames: [], federates: false });
    }
    if (this.cluster !== undefined) this.#beginCluster(this.cluster);
    await scheduler.advance(5 * minuteMs);
  }

  #beginCluster(cluster: Cluster): void {
    for (const workload of cluster.workloads) {
      cluster.startPod(workload);
      void workload.follow('Workload API');
    }
    for (const sidecar of this.sidecars) {
      const report = (violation: string | undefined) => {
        if (violation !== undefined) this.timeline.violate(`${sidecar.pod.name} ${violation}`);
      };
      void sidecar.follow({
        peers: (address, peers) => report(cluster.findPeerViolation(address, peers)),
        inbound: () =>
          report(
            cluster.policies.findWrongAcceptance(sidecar.recentTargets, sidecar.inbound.accepted),
          ),
      });
    }
  }
}
