import { setTimeout as sleep } from 'node:timers/promises';
import { podKey } from '../../mesh/destinations/table.ts';
import type { ClusterApi } from './cluster-api.ts';
import type { LimitedServer } from './programs.ts';
import type { SimulatedAgent } from './simulated-agent.ts';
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

  /** Each pod gets a connection from three callers in every 5 s. The minute after the first reports is measured apart. */
  async traffic(fleet) {
    const { agents, measure } = fleet;
    const run = async (seconds: number) => {
      const [delayMs] = await Promise.all([
        sleep(3_000).then(() => changePolicy(fleet)),
        paced(agents.length / 5, seconds, (turn) => cyclic(agents, turn).logConnections()),
      ]);
      return [delayMs];
    };
    await measure('(new pairs)', () => run(15));
    await measure('traffic', () => run(60));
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
