// `npm run bench:idle [-- --only sigil] [-- --settle 60] [-- --seconds 120] [-- --starts 15]`:
// compares the idle memory and CPU of agents with one entry and the `unix` attestor, and their time
// to first response (best and median).
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startAgent, type AgentOptions } from '../integration/harness/agent.ts';
import { freePort } from '../testkit/network/free-port.ts';
import type { Programs } from '../integration/harness/programs.ts';
import { startServer } from '../integration/harness/server.ts';
import { inWorkspace, type Workspace } from '../integration/harness/workspace.ts';
import { buildPrograms } from './built.ts';
import { exactCpuMs, mibByKind } from './process-use.ts';
import { timeStarts, type Restartable } from './start-times.ts';

interface Subject {
  readonly title: string;
  readonly pid: number;
  readonly restartable?: Restartable;
}

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    settle: { type: 'string', default: '60' },
    seconds: { type: 'string', default: '120' },
    starts: { type: 'string', default: '15' },
  },
});
/** The baseline: what any agent on Node needs before it runs its own code. */
const floorScript = `require('koffi'); require('node:tls').createSecureContext({ ca: [] });
  require('node:crypto').generateKeyPairSync('ec', { namedCurve: 'P-256' });
  require('node:fs').rmSync(process.argv[1], { force: true });
  require('node:http2').createServer().listen(process.argv[1]);`;
const unusedToken =
  'sds { tokens "api" { spiffe_ids = ["spiffe://demo.test/idle"], audience = "api" } }';
const built = buildPrograms();
// Node would parse and keep these certificates; no default installation sets it.
delete process.env['NODE_EXTRA_CA_CERTS'];

await inWorkspace(async (workspace) => {
  const subjects = await startAgents(workspace, 'sigil', built);
  if (options.only !== 'sigil') {
    const { spire } = await import('../integration/spire/peers.ts');
    subjects.push(...(await startAgents(workspace, 'spire', spire)));
  }
  const bare = workspace.start('bare', [process.execPath, '-e', 'setInterval(() => {}, 1e9)']);
  subjects.push({ title: 'bare Node', pid: bare.pid }, startFloor(workspace));
  await sleep(Number(options.settle) * 1000);
  const rows = await Promise.all(subjects.map(measureIdle));
  const restartables = subjects.flatMap(({ restartable }) => restartable ?? []);
  const starts = await timeStarts(restartables, Number(options.starts));
  const table: Record<string, object> = {};
  for (const [at, { restartable, title }] of subjects.entries()) {
    table[title] = { ...rows[at], ...(restartable && starts.get(restartable)) };
  }
  console.table(table);
});

async function startAgents(
  workspace: Workspace,
  kind: string,
  programs: Programs,
): Promise<Subject[]> {
  const server = await startServer(workspace, { programs, name: `${kind}-server` });
  const sections = [
    `telemetry { Prometheus { host = "127.0.0.1" port = ${await freePort()} } }`,
    `health_checks { listener_enabled = true bind_port = "${await freePort()}" }`,
  ];
  const variants: Record<string, AgentOptions> = {
    [kind]: {},
    ...(programs === built && { [`${kind}, sync_interval 5s`]: { syncInterval: '5s' } }),
    ...(programs === built && { [`${kind}, with sds.tokens`]: { settings: [unusedToken] } }),
    [`${kind}, metrics and health`]: { sections },
  };
  const subjects: Subject[] = [];
  for (const [title, variant] of Object.entries(variants)) {
    const name = `${kind}${subjects.length}`;
    const defaults = { logLevel: 'INFO', discoverPath: false, syncInterval: '0s' };
    const agent = await startAgent(workspace, server, { programs, name, ...defaults, ...variant });
    const selectors = [`unix:uid:${process.getuid?.() ?? 0}`];
    const spiffeId = `spiffe://${server.trustDomain}/idle`;
    await server.createEntry({ spiffeId, parentId: agent.nodeId, selectors });
    subjects.push({ title, restartable: agent, pid: agent.process.pid });
  }
  return subjects;
}

function startFloor(workspace: Workspace): Subject {
  const socketPath = workspace.path('floor.sock');
  const start = () => workspace.start('floor', [process.execPath, '-e', floorScript, socketPath]);
  const floor = {
    socketPath,
    hasNoSvids: true,
    process: start(),
    launch: () => (floor.process = start()),
  };
  return { title: 'Node, TLS, HTTP2, koffi', pid: floor.process.pid, restartable: floor };
}

async function measureIdle({ pid }: Subject) {
  const seconds = Number(options.seconds);
  const { anonymous, files } = mibByKind(pid);
  const beforeMs = exactCpuMs(pid);
  await sleep(seconds * 1000);
  return {
    'anonymous MiB': Number(anonymous.toFixed(1)),
    'at the end': Number(mibByKind(pid).anonymous.toFixed(1)),
    'file MiB': Math.round(files),
    '% of a core': Number(((exactCpuMs(pid) - beforeMs) / seconds / 10).toFixed(3)),
  };
}
