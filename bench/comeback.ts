// `npm run bench:comeback [-- --spire]`: a killed server restarts, and 500 agents and 5,000 Envoys
// reconnect at once under the default limits. No client retries, so the run fails if Sigil refuses
// any.
//
// `serverload` simulates the 500 agents, each with its own address and ten X509-SVIDs to fetch.
// `sdsload` simulates the Envoys, with two streams each. They share five real agents that restart
// at the same moment.
//
// Those clients come back when told to. `redial` measures how soon 500 channels of the agent's own
// client find a restarted server, and how they spread.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { dialTls } from '../common/rpc/client/rpc-channel.ts';
import { agentCalls } from '../common/rpc/services/agent-calls.ts';
import { startAgent, type RunningAgent } from '../integration/harness/agent.ts';
import { eventually, when } from '../integration/harness/poll.ts';
import { accepts, type Programs } from '../integration/harness/programs.ts';
import { startServer, type RunningServer } from '../integration/harness/server.ts';
import { inWorkspace, type Workspace } from '../integration/harness/workspace.ts';
import { buildPrograms } from './built.ts';
import { buildLoad, HeldStreams } from './load.ts';
import { cpuMs, peakMib } from './process-use.ts';
import { holdAgents, serverLoad, timeStart } from './serverload.ts';

const { values: options } = parseArgs({ options: { spire: { type: 'boolean', default: false } } });
const [simulatedAgents, realAgents, envoys] = [500, 5, 5000];
const load = buildLoad();

const built = buildPrograms();
const sigil = await inWorkspace((workspace) => storm(workspace, built));
console.log('sigil', sigil);
console.log('redial', await inWorkspace((workspace) => redial(workspace, built)));
if (sigil.refused.length > 0) process.exitCode = 1;
if (options.spire) {
  const { spire } = await import('../integration/spire/peers.ts');
  console.log('spire', await inWorkspace((workspace) => storm(workspace, spire)));
}

async function storm(workspace: Workspace, programs: Programs) {
  // Needed only before the outage, when all agents attest from one address.
  const settings = ['ratelimit { attestation = false }'];
  const server = await startServer(workspace, { programs, settings, logLevel: 'WARN' });
  const hosts = ['-parents', String(simulatedAgents)];
  await serverLoad(load, server, 'create', '-n', String(envoys / 100), '-batch', '100', ...hosts);
  const fleet = await holdAgents(load, server, '-n', String(simulatedAgents), '-c', '8', ...hosts);
  workspace.defer(fleet.release);
  const agents = await startAgents(workspace, server, programs);
  for (const one of [server, ...agents]) await one.process.stop('SIGKILL');

  const serverStartS = await timeStart(load, server, () => server.launch());
  const fromMs = performance.now();
  const timed = async <T>(work: Promise<T>) =>
    [await work, Math.round(performance.now() - fromMs) / 1000] as const;
  const [[back, agentsS], [nodes, envoysS]] = await Promise.all([
    timed(fleet.comeBack()),
    timed(Promise.all(agents.map((agent) => bringBack(workspace, agent)))),
  ]);
  const ofAgents = (figure: (pid: number) => number) =>
    Math.max(...agents.map((agent) => figure(agent.process.pid)));
  return {
    server_start_s: serverStartS,
    agents_served: back.ok,
    agents_served_s: agentsS,
    streams_served: nodes.reduce((sum, { live }) => sum + live, 0),
    streams_served_s: envoysS,
    server_cpu_ms: cpuMs(server.process.pid),
    server_peak_mib: peakMib(server.process.pid),
    agent_cpu_ms: ofAgents(cpuMs),
    agent_peak_mib: ofAgents(peakMib),
    refused: [back, ...nodes].flatMap(({ errors, error_text: text }) =>
      Object.entries(errors).map(([code, count]) => `${count} ${code}: ${text ?? ''}`),
    ),
  };
}

async function redial(workspace: Workspace, programs: Programs) {
  const server = await startServer(workspace, { programs, logLevel: 'WARN' });
  const connectedMs: number[] = [];
  const options = {
    ...{ host: '127.0.0.1', port: server.port, verifyServer: () => undefined },
    onConnected: () => connectedMs.push(performance.now()),
  };
  const channels = Array.from({ length: simulatedAgents }, () => dialTls(options));
  workspace.defer(() => channels.forEach((channel) => channel.close()));
  for (const channel of channels) await channel.unary(agentCalls.GetBundle, {});
  await server.process.stop('SIGKILL');
  // The pause between two attempts reaches its maximum.
  await sleep(10_000);
  connectedMs.length = 0;
  await timeStart(load, server, () => server.launch());
  const healthyMs = performance.now();
  await eventually('all channels are back', () => when(connectedMs.length === channels.length));
  const bySecond = Map.groupBy(connectedMs, (ms) => Math.floor((ms - healthyMs) / 1000));
  return {
    all_back_s: Math.round(Math.max(...connectedMs) - healthyMs) / 1000,
    most_in_a_second: Math.max(...bySecond.values().map(({ length }) => length)),
  };
}

async function startAgents(workspace: Workspace, server: RunningServer, programs: Programs) {
  const agents: RunningAgent[] = [];
  const shared = { programs, logLevel: 'WARN', discoverPath: false, syncInterval: '0s' };
  const selectors = [`unix:uid:${process.getuid?.() ?? 0}`];
  const spiffeId = `spiffe://${server.trustDomain}/envoy`;
  while (agents.length < realAgents) {
    const agent = await startAgent(workspace, server, { ...shared, name: `agent${agents.length}` });
    await server.createEntry({ spiffeId, parentId: agent.nodeId, selectors });
    agents.push(agent);
  }
  return agents;
}

/** Starts an agent, and opens the streams of all its Envoys as soon as it has a socket. */
async function bringBack(workspace: Workspace, agent: RunningAgent) {
  agent.launch();
  await eventually('the agent has a socket', async () => when(await accepts(agent.socketPath)), {
    deadlineMs: 120_000,
    everyMs: 20,
  });
  const connections = envoys / realAgents;
  const streams = String(2 * connections);
  const { held, opened } = await HeldStreams.open(load, [
    ...['-socket', agent.socketPath, '-node', '61000', '-timeout', '2m'],
    ...['-n', streams, '-c', streams, '-conns', String(connections)],
  ]);
  workspace.defer(() => held.close());
  return opened;
}
