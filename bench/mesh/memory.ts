import { shell } from '../../integration/mesh/lab-network.ts';
import { holdConnections } from '../../integration/mesh/sizing.ts';
import { podRowOf } from '../../testkit/mesh/mesh.ts';
import { mibByKind } from '../process-use.ts';
import type { MeshBench, Pair } from './mesh-bench.ts';

/** Prints the private memory of idle sidecars, and what each open connection adds. */
export async function connections(bench: MeshBench): Promise<void> {
  const count = 1_000;
  const rows: Record<string, object> = {};
  for (const pair of [
    await bench.pairOf('a TCP port', {}),
    await bench.pairOf('an HTTP port', { annotations: { 'sigil/http-ports': '8080' } }),
  ]) {
    const before = privateMib(pair);
    const held = await holdConnections(pair.client, Array<string>(count).fill(pair.address));
    const after = privateMib(pair);
    await held.close();
    const scrape = async () => (await fetch(`http://${pair.server.address}:15021/metrics`)).text();
    // Histograms appear from the second scrape on.
    const metrics = await scrape().then(scrape);
    rows[pair.name] = {
      'idle, MiB': Math.round(before.called),
      'KiB for an inbound connection': Math.round(((after.called - before.called) * 1024) / count),
      'KiB for an outbound one': Math.round(((after.caller - before.caller) * 1024) / count),
      'series of metrics': metrics.match(/^envoy_/gm)?.length,
    };
  }
  console.log(`${count} idle connections, after one request on each`);
  console.table(rows);
}

/** Prints what each further pod costs a sidecar that calls all pods, as that of Prometheus does, and its agent. */
export async function destinations(bench: MeshBench): Promise<void> {
  const [steps, stepSize] = [4, 1_000];
  const addresses = Array.from(
    { length: steps * stepSize },
    (_, at) => `10.127.${Math.floor(at / 200)}.${1 + (at % 200)}`,
  );
  bench.lab.table.change(addresses.map((address) => podRowOf(address, 'bench')));
  const pair = await bench.pairOf('scraper', { annotations: { 'sigil/connect-check': 'false' } });
  shell(`nft add rule inet proxy pre ip daddr 10.127.0.0/16 dnat ip to ${pair.server.address}`);
  const rows: Record<number, object> = {};
  for (let end = stepSize; end <= addresses.length; end += stepSize) {
    const [before, agentBefore] = [privateMib(pair).caller, process.threadCpuUsage()];
    const held = await holdConnections(pair.client, addresses.slice(end - stepSize, end));
    await held.close();
    const { user, system } = process.threadCpuUsage(agentBefore);
    const after = privateMib(pair).caller;
    rows[end] = {
      'MiB of the sidecar': Math.round(after),
      'KiB for a destination': Math.round(((after - before) * 1024) / stepSize),
      "the agent's CPU µs for one": Math.round((user + system) / stepSize),
    };
  }
  console.log(
    `By the number of destinations. The first step also pays for ${stepSize} connections`,
  );
  console.table(rows);
}

function privateMib({ sidecars }: Pair) {
  const [caller = NaN, called = NaN] = sidecars.map(({ pid }) => mibByKind(pid).anonymous);
  return { caller, called };
}
