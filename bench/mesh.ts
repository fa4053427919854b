/**
 * Measures the cost of the mesh: a meshed call against a direct one, bulk transfers against the same sidecars without TLS, the
 * time of `connect()`, the rules against those of 0.4, and a large destination table on a full node.
 *
 * usage: mesh.ts [--part calls,bulk,windows,connect,rules,table] [--rounds 5] [--services 5000] [--pods 50000] [--sidecars 30]
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { markedKey, policyKey, type Row } from '../mesh/destinations/table.ts';
import { eventually, when } from '../integration/harness/poll.ts';
import { Lab, type LabSidecar } from '../integration/mesh/lab.ts';
import { idOf, podRowOf, rowOf } from '../testkit/mesh/mesh.ts';
import { cpuMs, exactCpuMs } from './process-use.ts';

const flag = (initial: string) => ({ type: 'string', default: initial }) as const;
const { values } = parseArgs({
  options: {
    part: flag('calls,bulk,windows,connect,rules,table'),
    rounds: flag('5'),
    services: flag('5000'),
    pods: flag('50000'),
    sidecars: flag('30'),
  },
});
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
const quantile = (numbers: readonly number[], share: number) =>
  Math.round(numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length * share)] ?? NaN);

const h2load = execFileSync('bash', [join(import.meta.dirname, '../scripts/setup-h2load.sh')], {
  encoding: 'utf8',
})
  .trim()
  .split('\n');
const lab = new Lab();
const folder = mkdtempSync(join(tmpdir(), 'sigil-bench-'));
try {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  addPolicy();
  await lab.startAgent();
  if (values.part.includes('calls')) await calls();
  if (values.part.includes('bulk')) await bulk();
  if (values.part.includes('windows')) await windows();
  if (values.part.includes('connect')) await connects();
  if (values.part.includes('rules')) await rules();
  if (values.part.includes('table')) await table();
} finally {
  await lab.stop();
  rmSync(folder, { recursive: true });
}

type Pair = Awaited<ReturnType<typeof pairOf>>;

/** `account` is `plaintext` for sidecars that use no TLS. */
async function pairOf(
  name: string,
  options?: Parameters<Lab['inject']>[3],
  account = 'bench',
  mode = 'strict',
  isPooled = false,
) {
  const [client, server] = [await lab.addPod(), await lab.addPod('application')];
  if (options === undefined) return { name, client, server, sidecars: [] };
  if (account !== 'plaintext')
    lab.table.change(
      [8080, 9000].map((port) =>
        rowOf(server.service, port, [account], 'shop', { is_pooled: isPooled }),
      ),
    );
  const sidecars = [
    await lab.inject(client, account, mode, options),
    await lab.inject(server, account, mode, options),
  ];
  for (const one of sidecars) await one.started();
  return { name, client, server, sidecars };
}

/** Runs h2load once. Returns the requests a second, each request's µs, and the sidecars' CPU µs for a request. */
async function runLoad(
  { name, client, server, sidecars }: Pair,
  path: string,
  args: readonly string[],
  isHttp2 = false,
) {
  const log = join(folder, 'requests');
  const cpu = () => sum(sidecars.map(({ pid }) => exactCpuMs(pid)));
  const before = cpu();
  const url = `http://${server.service}:${isHttp2 ? 9000 : 8080}${path}`;
  const output = await text(
    client.spawn(...h2load, ...(isHttp2 ? [] : ['--h1']), ...args, '--log-file', log, url).stdout,
  );
  assert.match(output, / 0 failed, 0 errored/, `${name}: ${output.slice(-700)}`);
  const times = readFileSync(log, 'utf8')
    .trim()
    .split('\n')
    .map((line) => Number(line.split('\t')[2]));
  rmSync(log);
  lab.seen.length = 0;
  const rate = Number(/([\d.]+) req\/s/.exec(output)?.[1]);
  return { rate, times, cpuUs: ((cpu() - before) * 1000) / times.length };
}

/** Measures the pairs in turn, round after round, and prints the medians. */
async function compare(
  title: string,
  pairs: readonly Pair[],
  measure: (pair: Pair) => Promise<Record<string, number>>,
): Promise<void> {
  const runs = new Map(pairs.map((pair) => [pair, [] as Record<string, number>[]]));
  for (let round = 0; round < Number(values.rounds); round++)
    for (const [pair, own] of runs) own.push(await measure(pair));
  console.log(`${title}, medians of ${values.rounds} rounds`);
  const medians = (own: readonly Record<string, number>[]) =>
    Object.keys(own[0] ?? {}).map(
      (column) =>
        [
          column,
          quantile(
            own.map((run) => run[column] ?? NaN),
            0.5,
          ),
        ] as const,
    );
  console.table(
    [...runs].map(([{ name }, own]) => ({ name, ...Object.fromEntries(medians(own)) })),
  );
}

/** Adds a policy with 100 callers for the pods that have the label `policy`. */
function addPolicy(): void {
  const callers = [idOf('bench'), ...Array.from({ length: 100 }, (_, at) => idOf(`caller-${at}`))];
  const selector = [{ key: 'policy', operator: 'Exists', values: [] }];
  lab.table.change([
    {
      key: policyKey('shop'),
      enforced: { policies: [{ name: 'bench', selector, rules: [{ callers, ports: [8080] }] }] },
    },
  ]);
}

async function calls(): Promise<void> {
  const pairs = [
    await pairOf('direct'),
    await pairOf('mesh', {}),
    await pairOf('a policy with 100 callers', { labels: { policy: '' } }),
    await pairOf('the policy on an HTTP port', {
      labels: { policy: '' },
      annotations: { 'sigil/http-ports': '8080' },
    }),
    await pairOf('pooled', {}, 'bench', 'strict', true),
    await pairOf('two workers', { annotations: { 'sigil/proxy-workers': '2' } }),
  ];
  const loads = {
    '8 kept connections': ['-n', '15000'],
    'a new connection each': ['-n', '1000', '-H', 'connection: close'],
  };
  for (const [title, args] of Object.entries(loads)) {
    await compare(title, pairs, async (pair) => {
      const { rate, times, cpuUs } = await runLoad(pair, '/', ['-c', '8', ...args]);
      return {
        'requests/s': rate,
        'p50 µs': quantile(times, 0.5),
        'p99 µs': quantile(times, 0.99),
        'CPU of both sidecars, µs': cpuUs,
      };
    });
  }
  for (const one of pairs.flatMap(({ sidecars }) => sidecars)) one.stop();
}

async function bulk(): Promise<void> {
  const answerMib = 16;
  const pairs = [
    await pairOf('direct'),
    await pairOf('sidecars without TLS', {}, 'plaintext', 'permissive'),
    await pairOf('mesh', {}),
  ];
  for (const streams of ['1', '8']) {
    await compare(`512 MiB over ${streams} connection(s)`, pairs, async (pair) => {
      const { rate, cpuUs } = await runLoad(pair, '/bulk', ['-c', streams, '-n', '32']);
      return { 'MiB/s': rate * answerMib, 'CPU of both sidecars, µs for a MiB': cpuUs / answerMib };
    });
  }
  for (const one of pairs.flatMap(({ sidecars }) => sidecars)) one.stop();
}

/** Prints what the small HTTP/2 window of a stream costs a download through an HTTP port. */
async function windows(): Promise<void> {
  const annotations = { 'sigil/http-ports': '9000' };
  const edit = (argument: string) => argument.replaceAll(/"initial_\w+_window_size":\d+,/g, '');
  const pairs = [
    await pairOf("Envoy's windows", { annotations, edit }),
    await pairOf("Sigil's windows", { annotations }),
  ];
  await compare('512 MiB over HTTP/2', pairs, async (pair) => {
    const { rate, cpuUs } = await runLoad(pair, '/bulk', ['-n', '32'], true);
    return { 'MiB/s': rate * 16, 'CPU of both sidecars, µs for a MiB': cpuUs / 16 };
  });
  for (const one of pairs.flatMap(({ sidecars }) => sidecars)) one.stop();
}

/** Prints how long `connect()` takes: for a destination that was not called for over a second, and for the next 50 calls. */
async function connects(): Promise<void> {
  const pairs = [
    await pairOf('direct'),
    await pairOf('mesh', {}),
    await pairOf('mesh, without the check', { annotations: { 'sigil/connect-check': 'false' } }),
  ];
  const program = `import socket, sys, time
time.sleep(1.2)
for _ in range(51):
    start = time.perf_counter()
    with socket.socket() as call:
        call.connect((sys.argv[1], 8080))
        print(round((time.perf_counter() - start) * 1e6))
        call.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
        call.recv(99)`;
  await compare('connect()', pairs, async ({ client, server }) => {
    const output = await text(client.spawn('python3', '-c', program, server.service).stdout);
    const [cold = NaN, ...steady] = output.trim().split('\n').map(Number);
    return { 'cold, µs': cold, 'in steady use, µs': quantile(steady, 0.5) };
  });
  for (const one of pairs.flatMap(({ sidecars }) => sidecars)) one.stop();
}

/**
 * Prints the CPU of the whole machine, the kernel's included, as a ratio to that of the same sidecars with the rules of 0.4.
 * A second pair with those rules shows the noise. One run varies by more than the rules cost, so a round has ten short ones.
 */
async function rules(): Promise<void> {
  const pairs = [
    await pairOf('rules of 0.4', { rules: '0.4' }),
    await pairOf("today's rules", {}),
    await pairOf('with plaintext networks', {
      annotations: { 'sigil/plaintext-networks': 'none' },
    }),
    await pairOf('rules of 0.4 again', { rules: '0.4' }),
  ];
  const busyMs = () => sum(cpus().map(({ times }) => performance.now() - times.idle));
  const ratios: Record<string, Record<string, string>> = {};
  for (const [title, path, ...args] of [
    ['kept connections', '/', '-n', '3000'],
    ['new connections', '/', '-n', '160', '-H', 'connection: close'],
    ['bulk', '/bulk', '-n', '8'],
  ] as const) {
    const runs: number[][] = [];
    // The first run warms up. The order alternates, so that no pair gains from its place.
    for (let run = 0; run <= 10 * Number(values.rounds); run++) {
      const used = [];
      for (const pair of run % 2 ? pairs : pairs.toReversed()) {
        const before = busyMs();
        await runLoad(pair, path, ['-c', '8', ...args]);
        used[pairs.indexOf(pair)] = busyMs() - before;
      }
      if (run > 0) runs.push(used);
    }
    for (const [at, { name }] of pairs.entries()) {
      const logs = runs.map((used) => Math.log(Number(used[at]) / Number(used[0])));
      const mean = sum(logs) / logs.length;
      const error = Math.hypot(...logs.map((one) => one - mean)) / logs.length;
      (ratios[name] ??= {})[title] =
        `${(100 * Math.exp(mean)).toFixed(1)} ± ${(200 * error).toFixed(1)}`;
    }
  }
  console.log('CPU of the machine in % of the first row: geometric means ± two standard errors');
  console.table(ratios);
  for (const one of pairs.flatMap(({ sidecars }) => sidecars)) one.stop();
}

async function table(): Promise<void> {
  const bare = heapMib();
  const rowAt = (at: number, namespace = `team-${at % 50}`) =>
    rowOf(`10.96.${at >> 8}.${at & 255}`, 80, [`service-${at}`], namespace);
  const services = Number(values.services);
  lab.table.change([
    ...Array.from({ length: services }, (_, at) => rowAt(at)),
    ...Array.from({ length: Number(values.pods) }, (_, at) =>
      podRowOf(
        `10.${128 + Math.floor(at / 25_600)}.${Math.floor(at / 100) & 255}.${at % 100}`,
        `service-${at % services}`,
        '',
        `team-${at % 50}`,
      ),
    ),
  ]);
  const sidecars: LabSidecar[] = [];
  for (let at = 0; at < Number(values.sidecars); at++) {
    sidecars.push(
      await lab.inject(await lab.addPod(), `pod-${at}`, 'strict', { namespace: 'team-0' }),
    );
    await sidecars[at]?.started();
  }
  const mean = (read: (pid: number) => number) =>
    sum(sidecars.map(({ pid }) => read(pid))) / sidecars.length;
  const memoryMib = (field: string) =>
    mean(
      (pid) =>
        Number(
          new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(
            readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'),
          )?.[1],
        ) / 1024,
    ).toFixed(1);
  const figures = {
    'private MiB of a sidecar': memoryMib('Anonymous'),
    'PSS MiB of a sidecar': memoryMib('Pss'),
    'CPU ms for its start': Math.round(mean(cpuMs)),
    'more heap MiB of the agent': Math.round(heapMib() - bare),
  };
  const untilAllHave = async (row: Row, metric: string) => {
    const counts = await Promise.all(sidecars.map((one) => one.metric(metric)));
    const changedMs = performance.now();
    lab.table.change([row]);
    for (const [at, one] of sidecars.entries())
      await eventually(
        'Envoy has the change',
        async () => when((await one.metric(metric)) !== counts[at]),
        { everyMs: 10 },
      );
    return Math.round(performance.now() - changedMs);
  };
  const policy = { name: 'all', selector: [], rules: [{ callers: [idOf('web')], ports: [] }] };
  console.log(
    `${services} Services and ${values.pods} pods in 50 namespaces, ${values.sidecars} sidecars`,
  );
  console.table({
    ...figures,
    'ms until all have a changed Service': await untilAllHave(
      rowOf('10.96.0.0', 80, ['changed'], 'team-0'),
      'cluster_manager_cluster_modified',
    ),
    'ms until all have a new policy': await untilAllHave(
      { key: policyKey('team-0'), enforced: { policies: [policy] } },
      'listener_manager_listener_modified',
    ),
  });
}

/** Returns the heap size of this process, which acts as the agent. */
function heapMib(): number {
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 2 ** 20;
}
