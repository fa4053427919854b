import { setTimeout as sleep } from 'node:timers/promises';
import { socketAddress } from '../../envoy/messages.ts';
import { eventually } from '../../integration/harness/poll.ts';
import type { LabPod } from '../../integration/mesh/lab-network.ts';
import { speaksHttp2, staticCluster, tcpProxy } from '../../mesh/sidecar/parts.ts';
import { sidecar } from '../../mesh/sidecar/sidecar.ts';
import { clientTls, serverTls } from '../../mesh/sidecar/tls.ts';
import type { Cluster, FilterChain } from '../../proto/gen/envoy-config.js';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { exactCpuMs } from '../process-use.ts';
import type { MeshBench, Pair } from './mesh-bench.ts';
import { describeRatios, quantile, sum } from './statistics.ts';

/**
 * Prints the CPU of two sidecars, divided by that of two Envoys that do nothing but mTLS. All pairs
 * get their load at the same time, so that a change in the machine's speed affects each alike. A
 * second minimal pair shows the noise.
 */
export async function floor(bench: MeshBench): Promise<void> {
  const minimal = [await minimalPair(bench, 'minimal'), await minimalPair(bench, 'minimal again')];
  const pairs = [...minimal, await bench.pairOf('mesh', {})];
  const load =
    (path: string, ...args: readonly string[]) =>
    async (pair: Pair) =>
      (await bench.runLoad(pair, path, args)).cpuUsOfEach;
  const measurements = {
    'a second at rest': atRest,
    'a request on a kept connection': load('/', '-c', '8', '-n', '4000'),
    'a request on a new connection': load('/', '-c', '8', '-n', '200', '-H', 'connection: close'),
    'a download of 16 MiB': load('/bulk', '-n', '8'),
  };
  for (const [title, measure] of Object.entries(measurements)) {
    const rounds: number[][][] = [];
    for (let round = 0; round <= bench.sizes.rounds; round++)
      rounds.push(await Promise.all(pairs.map(measure)));
    console.log(`CPU for ${title}: medians, and the geometric mean ± two standard errors`);
    // The first round warms up.
    console.table(pairs.map(({ name }, at) => ({ name, ...columnsOf(rounds.slice(1), at) })));
  }
  for (const envoy of minimal.flatMap(({ sidecars }) => sidecars)) envoy.stop();
}

/** `rounds` has the CPU by round, pair and sidecar. */
function columnsOf(rounds: readonly number[][][], pair: number) {
  const median = (side: number) =>
    quantile(
      rounds.map((used) => used[pair]?.[side] ?? NaN),
      0.5,
    );
  const ratios = rounds.map((used) => sum(used[pair] ?? []) / sum(used[0] ?? []));
  return { 'caller, µs': median(0), 'called, µs': median(1), ratio: describeRatios(ratios) };
}

async function atRest({ sidecars }: Pair): Promise<number[]> {
  // The interval at which Envoy flushes its statistics by default.
  const seconds = 5;
  const before = sidecars.map(({ pid }) => exactCpuMs(pid));
  await sleep(seconds * 1000);
  return sidecars.map(({ pid }, at) => ((exactCpuMs(pid) - Number(before[at])) * 1000) / seconds);
}

/** Each Envoy has one TCP proxy, the sidecar's TLS settings, and otherwise Envoy's defaults. The pods have no rules. */
async function minimalPair(bench: MeshBench, name: string): Promise<Pair> {
  const { client, server } = await bench.pairOf(name);
  const own = { identity: 'default', trustDomain: 'example.test', fetchTimeout: '0s' } as const;
  const start = (pod: LabPod, port: number, chain: FilterChain, next: Cluster) => {
    const listener = {
      address: socketAddress('0.0.0.0', port),
      filter_chains: [{ ...chain, filters: [tcpProxy('next', 'next')] }],
    };
    const bootstrap = (path: string) => {
      const agent = staticCluster(sidecar.clusters.agent, { pipe: { path } }, speaksHttp2());
      return JSON.stringify({
        node: { id: name, cluster: name },
        static_resources: { listeners: [listener], clusters: [agent, next] },
      });
    };
    return bench.lab.startOwnEnvoy(pod, 'bench', bootstrap, ['--concurrency', '1']);
  };
  const toServer = staticCluster('next', socketAddress(server.service, 8443), {
    transport_socket: clientTls(own, [idOf('bench')]),
  });
  const toApplication = staticCluster('next', socketAddress('127.0.0.1', 8080));
  const sidecars = [
    await start(client, 8080, {}, toServer),
    await start(server, 8443, { transport_socket: serverTls(own) }, toApplication),
  ];
  const pair = { name, client, server, address: '127.0.0.1', sidecars };
  await eventually('the minimal pair answers', () => bench.runLoad(pair, '/', []));
  return pair;
}
