/**
 * Measures one real server with the agents and pods of a large cluster. bench/README.md explains the options and columns.
 *
 * usage: main.ts NODES PODS [--part NAME,…] [--seconds 15] [--limit 1024] [--storage secret] [--days 30]
 *   [--release 0.4.0] [--old-agents] [--real]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { accepts } from '../../integration/harness/programs.ts';
import { inWorkspace } from '../../integration/harness/workspace.ts';
import { policyKey, staleKey } from '../../mesh/destinations/table.ts';
import { Connection } from '../../server/datastore/sqlite/connection.ts';
import { SqliteObservations } from '../../server/datastore/sqlite/observations.ts';
import { openPostgres, startPostgres } from '../../testkit/database/postgres.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { buildPrograms, buildRelease } from '../built.ts';
import { selectParts } from '../parts.ts';
import { storeHistory } from './history.ts';
import { createMeter, type RealAgent } from './meter.ts';
import { LimitedServer, startRealAgent, type ServerSetup } from './programs.ts';
import { startRealApi } from './real-api.ts';
import { addPod, monitoring, scenarios, untilEnforced } from './scenarios.ts';
import { SimulatedAgent } from './simulated-agent.ts';
import { SimulatedApi } from './simulated-api.ts';
import { TableProgress } from './table-progress.ts';
import { cyclic, Workloads, type Node } from './workloads.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    part: { type: 'string' },
    seconds: { type: 'string', default: '15' },
    limit: { type: 'string', default: '1024' },
    storage: { type: 'string' },
    days: { type: 'string', default: '30' },
    release: { type: 'string' },
    'old-agents': { type: 'boolean', default: false },
    real: { type: 'boolean', default: false },
  },
});
const nodeCount = parseCount('NODES', positionals[0] ?? '100', 5_000);
const podCount = parseCount('PODS', positionals[1] ?? String(nodeCount * 30), nodeCount * 110);
const seconds = parseCount('--seconds', flags.seconds, 120);
const limitMib = parseCount('--limit', flags.limit, 65_536);
const days = flags.days === '0' ? 0 : parseCount('--days', flags.days, 30);
const storageName = flags.storage ?? (flags.real || flags.release ? 'volume' : 'secret');
if (storageName !== 'secret' && storageName !== 'volume' && storageName !== 'postgres')
  throw new Error('--storage: must be secret, volume or postgres');
if (storageName === 'secret' && flags.real)
  throw new Error('--storage: secret needs the simulated API server');
const parts = selectParts(scenarios, flags.part);
const programs = flags.release === undefined ? buildPrograms() : buildRelease(flags.release);
const agentPrograms = flags['old-agents'] ? buildRelease('0.4.0') : programs;

const postgres = storageName === 'postgres' ? await startPostgres() : undefined;
const storage: ServerSetup['storage'] =
  storageName === 'postgres' ? { postgres: (await postgres?.emptySchema()) ?? '' } : storageName;

await inWorkspace(async (workspace) => {
  const api = await (flags.real ? startRealApi(workspace) : SimulatedApi.start());
  const workloads = new Workloads(api, nodeCount, podCount);
  const { nodes } = workloads;
  const probes = workloads.add('probes', 'probe', 0);
  const realNodes = (flags.real ? [0, 1, 2] : [0]).map((at) => workloads.addNode(nodeCount + at));
  for (let at = 0; at < 100; at++) workloads.addAccount('platform', `tool-${at}`);
  workloads.addAccount(monitoring.namespace, monitoring.serviceAccount);
  workloads.putBaseline(monitoring);
  await api.flush();

  const progress = new TableProgress(nodeCount, flags['old-agents'] || flags.release !== undefined);
  const { table } = progress;
  table.follow((keys) => {
    if (keys.some((key) => key === staleKey || key.startsWith(policyKey(''))))
      for (const node of nodes) node.onChange?.();
  });
  const port = await freePort();
  const server = new LimitedServer(workspace, programs, api, {
    name: 'server',
    port,
    limitMib,
    storage,
  });
  const [servers, ports] = [[server], [port]];
  const [agents, realAgents]: [SimulatedAgent[], RealAgent[]] = [[], []];
  const specBytes = workloads.all.reduce((sum, { template }) => sum + template.length, 0);
  const specKb = Math.round(specBytes / workloads.all.length / 1000);
  console.log(
    `${nodeCount} nodes, ${podCount} pods with a spec of ${specKb} kB, ${limitMib} MiB, ${storageName}`,
  );
  const measure = createMeter({ api, servers, progress, realAgents });
  const fleet = { api, workloads, probes, server, agents, progress, seconds, measure };
  const join = async (node: Node) => {
    const token = await api.tokenOf(node.name);
    const agent = new SimulatedAgent(node, ports, progress);
    await agent.attest(token);
    agents.push(agent);
    void agent.run(node.index / nodeCount);
    await until(() => agent.isWatching);
  };

  await measure('start', async () => {
    await until(() => accepts(port));
    await join(cyclic(nodes, 0));
    return [];
  });
  if (postgres !== undefined) {
    const setup = { name: 'second', port: await freePort(), limitMib, storage };
    servers.push(new LimitedServer(workspace, programs, api, setup));
    await until(() => accepts(setup.port));
    // A server signs only some time after it has published its root.
    const node = cyclic(realNodes, 0);
    const token = await api.tokenOf(node.name);
    await until(() =>
      new SimulatedAgent({ ...node }, [setup.port], progress).attest(token).then(
        () => true,
        () => sleep(1_000, false),
      ),
    );
    ports.push(setup.port);
  }
  // The others join as if they had the table. The scenario `cold` measures the other case.
  await measure('join', async () => {
    for (const { name } of realNodes)
      realAgents.push(
        await startRealAgent(workspace, agentPrograms, name, await api.tokenOf(name), port),
      );
    progress.assume(table.version);
    for (let at = 1; at < nodeCount; at += 50)
      await Promise.all(nodes.slice(at, at + 50).map(join));
    await until(() =>
      realAgents.every(({ process }) => process.output.includes('table is complete')),
    );
    // Each agent repeats its first report after ten seconds.
    await sleep(6_000);
    return untilEnforced(fleet, addPod(fleet));
  });
  await measure('history', async () => {
    const store =
      typeof storage === 'object'
        ? (await openPostgres(storage.postgres)).observations
        : new SqliteObservations(new Connection(`${server.running.dataDir}/datastore.sqlite3`));
    console.log(`${await storeHistory(store, workloads, days)} rows from ${days} days`);
    return untilEnforced(fleet, addPod(fleet));
  });
  for (const part of parts) await part(fleet);
});
// The simulated agents never stop.
process.exit();

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isDone())) await sleep(50);
}

function parseCount(name: string, text: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new Error(`${name}: must be a whole number from 1 to ${max}`);
}
