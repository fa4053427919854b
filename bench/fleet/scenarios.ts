import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import { meshService } from '../../common/rpc/services/server-mesh.ts';
import { podKey } from '../../mesh/destinations/table.ts';
import type { ClusterApi } from './cluster-api.ts';
import type { LimitedServer } from './programs.ts';
import { totalOf, type SimulatedAgent } from './simulated-agent.ts';
import { SimulatedApi } from './simulated-api.ts';
import type { TableProgress } from './table-progress.ts';
import { cyclic, type Workload, type Workloads } from './workloads.ts';

export interface Fleet {
  readonly api: ClusterApi;
  readonly workloads: Workloads;
  /** The workload that gets the pods whose arrival is timed. */
  readonly probes: Workload;
  readonly server: LimitedServer;
  readonly agents: readonly SimulatedAgent[];
  readonly progress: TableProgress;
  readonly seconds: number;
  /** Prints a row for `work`, which returns the milliseconds that each of its changes took to the last agent. */
  readonly measure: (name: string, work: () => Promise<readonly number[]>) => Promise<void>;
}

export const monitoring = { namespace: 'monitoring', serviceAccount: 'prometheus' };

const everyReplica = Array.from({ length: 10 }, (_, at) => at);

export const scenarios: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  quiet: ({ measure, seconds }) => measure('quiet', () => sleep(seconds * 1000, [])),

  /** In each second, one pod in 3,000 is replaced. */
  churn(fleet) {
    const { workloads } = fleet;
    return rollOut(fleet, 'churn', workloads.all.length / 300, (turn) =>
      workloads.replacePod(cyclic(workloads.all, turn * 37), turn),
    );
  },

  /** One MeshPolicy changes. */
  policy: (fleet) => fleet.measure('policy', () => untilEnforced(fleet, changePolicy(fleet))),

  /** The ClusterMeshPolicy is changed to allow a namespace of 100 accounts. Then that gets one more. */
  async account(fleet) {
    const { workloads, progress, measure } = fleet;
    const step = (name: string, text: string, change: () => void) =>
      measure(name, () => {
        change();
        return untilEnforced(fleet, progress.expect(text));
      });
    await step('baseline', '/tool-99', () => workloads.putBaseline({ namespace: 'platform' }));
    await step('account', '/newcomer', () => workloads.addAccount('platform', 'newcomer'));
    await step('(undo)', '/prometheus', () => workloads.putBaseline(monitoring));
  },

  /** A headless Service with a pod on each node replaces two in each second. */
  async headless(fleet) {
    const { workloads } = fleet;
    const collector = workloads.add('logging', 'collector', workloads.nodes.length, true);
    for (const node of workloads.nodes) node.onChange?.();
    await fleet.measure('(deploy)', () => untilEnforced(fleet, addPod(fleet)));
    await rollOut(fleet, 'headless', 2, (turn) => workloads.replacePod(collector, turn));
  },

  /** While the server lists all pods again, a policy changes, and then a pod is created. */
  relist: (fleet) =>
    fleet.measure('relist', async () => {
      const waitForEnd = await fleet.api.forceRelist();
      const delays = [await changePolicy(fleet), await addPod(fleet)];
      await waitForEnd();
      await untilEnforced(fleet, addPod(fleet));
      return delays;
    }),

  /**
   * Each pod gets a connection from every replica of its three callers. Then it gets one from each
   * caller in every 5 s, each time from another replica. The minute after the first reports is
   * measured apart.
   */
  async traffic(fleet) {
    const { agents, measure } = fleet;
    const run = async (seconds: number, replicasIn: (round: number) => readonly number[]) => {
      const [delayMs] = await Promise.all([
        sleep(3_000).then(() => changePolicy(fleet)),
        paced(agents.length / 5, seconds, (turn) =>
          cyclic(agents, turn).logConnections(replicasIn(Math.floor(turn / agents.length))),
        ),
      ]);
      return [delayMs];
    };
    await measure('(new pairs)', () => run(15, (round) => (round === 0 ? everyReplica : [round])));
    await measure('traffic', () => run(60, (round) => [round]));
  },

  /** All agents report each replica of each caller apart and at once, as those before 0.6 do to a new server. */
  released: (fleet) =>
    fleet.measure('released', () =>
      whilePoliciesChange(
        fleet,
        Promise.all(fleet.agents.map((agent) => agent.report(agent.totalsFrom(everyReplica)))),
      ),
    ),

  /** Each workload gets 17 more callers, which last called at some time in the month. */
  pairs: (fleet) =>
    fleet.measure('pairs', () => {
      const { all } = fleet.workloads;
      const below = (limit: number) => Math.floor(Math.random() * limit);
      const calls = all.flatMap(({ pods }, at) =>
        Array.from({ length: 17 }, (_, step) => {
          const caller = cyclic(all, at + 18 + step + 17 * below(all.length / 17 - 2));
          const called = cyclic(pods, below(10));
          const seen = {
            count: Math.ceil(10 ** (6 * Math.random())),
            last_seen_ms: Date.now() - below(29 * 86_400_000),
          };
          return {
            node: called.node,
            total: { ...totalOf(cyclic(caller.pods, below(10)), called), ...seen },
          };
        }),
      );
      const byNode = Map.groupBy(calls, ({ node }) => node);
      const reports = fleet.agents.map((agent) =>
        agent.report((byNode.get(agent.node) ?? []).map(({ total }) => total)),
      );
      return whilePoliciesChange(fleet, Promise.all(reports));
    }),

  /** An administrator asks for the largest reports, one after the other, and blocks an identity during the first. */
  async reports(fleet) {
    const { running } = fleet.server;
    const file = `${running.dataDir}-policy.json`;
    const rules = [{ from: [monitoring], ports: [9090] }];
    const spec = { mode: 'Enforce', namespaceSelector: {}, podSelector: {}, rules };
    const kind = { apiVersion: 'sigil.dev/v1alpha1', kind: 'ClusterMeshPolicy' };
    writeFileSync(file, JSON.stringify({ ...kind, metadata: { name: 'baseline' }, spec }));
    // The server may still be storing the calls of the previous scenario.
    await untilEnforced(fleet, changePolicy(fleet));
    await fleet.measure('block', async () => {
      const report = outputOf(fleet, ['mesh', 'connections']);
      const [delayMs] = await Promise.all([sleep(1_000).then(() => blockOnce(fleet)), report]);
      return [delayMs];
    });
    for (const [name, command] of Object.entries({
      suggest: ['mesh', 'policy', 'suggest', '-namespace', 'team-0'],
      check: ['mesh', 'policy', 'check', '-f', file],
      status: ['mesh', 'status'],
      connections: ['mesh', 'connections'],
      console: ['show', 'traffic'],
    }))
      await fleet.measure(name, () => whilePoliciesChange(fleet, outputOf(fleet, command)));
  },

  /** The watch of one kind is answered with 429 for three seconds. */
  async throttle(fleet) {
    const { api } = fleet;
    if (!(api instanceof SimulatedApi)) return;
    await fleet.measure('throttle', async () => {
      api.throttle('clusterfederatedtrustdomains', 3_000);
      await sleep(500);
      return untilEnforced(fleet, addPod(fleet));
    });
  },

  /** The server's pod is replaced in good order. Fails if a pair of workloads is lost. */
  async replace(fleet) {
    const { api, server } = fleet;
    const readPairs = async () => {
      const lines = await outputOf(fleet, ['mesh', 'connections', '-workloads']);
      return new Set(lines.match(/^\S+ -> \S+\/Deployment\/\S+/gm));
    };
    if (!server.hasVolume) await fleet.measure('(pruning)', () => untilRunsArePruned(fleet));
    // Servers store what was reported every two seconds.
    await untilEnforced(fleet, changePolicy(fleet));
    const before = await readPairs();
    await fleet.measure('replace', async () => {
      await server.replace();
      return untilEnforced(fleet, addPod(fleet));
    });
    const lost = before.difference(await readPairs()).size;
    const bytes = api instanceof SimulatedApi ? api.bytesOfSecret('sigil-state-traffic') : 0;
    console.log(
      `${before.size} pairs, ${lost} lost, ${Math.round(bytes / 1024)} KiB in the Secret`,
    );
    if (lost > 0) throw new Error('the replacement lost callers');
  },

  /** The server is killed and started, and one pod is created meanwhile. */
  async restart(fleet) {
    await fleet.measure('restart', async () => {
      fleet.server.restart();
      return [await addPod(fleet)];
    });
    await fleet.measure('(after)', () => untilEnforced(fleet, changePolicy(fleet)));
  },

  /** All agents connect at once without a table. */
  cold: (fleet) =>
    fleet.measure('cold', async () => {
      for (const agent of fleet.agents) agent.reconnect();
      fleet.progress.assume('');
      return [await addPod(fleet)];
    }),
};

/** Waits for a change, for the statuses that it causes, and until every policy is enforced. */
export async function untilEnforced({ api }: Fleet, change: Promise<number>): Promise<number[]> {
  const delayMs = await change;
  for (let pauseMs = 5_000; ; pauseMs = 500) {
    await sleep(pauseMs);
    const policies = [
      ...(await api.list('meshpolicies')),
      ...(await api.list('clustermeshpolicies')),
    ];
    const areEnforced = policies.every(({ metadata, status }) => {
      const [first] = (status?.['conditions'] ?? []) as Record<string, unknown>[];
      return first?.['status'] === 'True' && first['observedGeneration'] === metadata.generation;
    });
    if (areEnforced) return [delayMs];
  }
}

export function addPod({ workloads, probes, progress }: Fleet): Promise<number> {
  const { node, address } = workloads.addPod(probes);
  node.onChange?.();
  return progress.expect(podKey(address));
}

/** Replaces one caller of a MeshPolicy. */
function changePolicy({ workloads, progress }: Fleet): Promise<number> {
  const spiffeID = `spiffe://other.test/${Date.now()}`;
  workloads.putPolicy(cyclic(workloads.all, 0), { spiffeID });
  return progress.expect(spiffeID);
}

/**
 * Every five minutes, a server deletes the rows of repeated Jobs and bare pods. The benchmark stores
 * those of a whole month at once, which no server would have kept, and which take 40 % of the Secret.
 */
async function untilRunsArePruned(fleet: Fleet): Promise<number[]> {
  const command = ['mesh', 'connections', '-workloads', '-namespace', 'team-0'];
  const countRuns = async () =>
    (await outputOf(fleet, command)).match(/\/(Job|Pod)\/batch-/g)?.length ?? 0;
  while ((await countRuns()) > maxKeptRuns) await sleep(5_000);
  return [];
}

/** Well above the 16 Jobs and 16 bare pods that stay, and far below a month's. */
const maxKeptRuns = 200;

/** Blocks an identity until every agent has that block. */
async function blockOnce({ server, progress }: Fleet): Promise<number> {
  const channel = dialUnix(server.running.socketPath);
  const request = { spiffe_id: 'spiffe://example.test/leaked' };
  const [delayMs] = await Promise.all([
    progress.expect(request.spiffe_id),
    channel.unary(meshService.BlockIdentity, request),
  ]);
  await channel.unary(meshService.UnblockIdentity, request);
  channel.close();
  return delayMs;
}

/** Changes a policy twice a second until the work is done, and returns the longest delay. */
async function whilePoliciesChange(fleet: Fleet, work: Promise<unknown>): Promise<number[]> {
  const done = work.then(() => true);
  done.catch(() => undefined);
  const delays = [];
  do delays.push(await changePolicy(fleet));
  while (!(await Promise.race([done, sleep(500, false)])));
  return [Math.max(...delays)];
}

async function outputOf({ server }: Fleet, command: readonly string[]): Promise<string> {
  // The output for a large cluster exceeds what the harness's `cli` reads.
  const [program, ...words] = [
    ...server.command,
    ...command,
    '-socketPath',
    server.running.socketPath,
  ];
  const { stdout } = await promisify(execFile)(program, words, { maxBuffer: Infinity });
  return stdout;
}

/** Also times one new pod in each second. */
function rollOut(
  fleet: Fleet,
  name: string,
  perSecond: number,
  replace: (turn: number) => Promise<void>,
) {
  return fleet.measure(name, async () => {
    const [delays] = await Promise.all([
      paced(1, fleet.seconds, () => addPod(fleet)),
      paced(perSecond, fleet.seconds, replace),
    ]);
    return [Math.max(...delays)];
  });
}

function paced<T>(perSecond: number, seconds: number, work: (turn: number) => T) {
  const length = Math.ceil(perSecond * seconds);
  return Promise.all(
    Array.from({ length }, (_, turn) => sleep((turn * 1000) / perSecond, turn).then(work)),
  );
}
