// Puts the same loads on a TCP port, an HTTP port and pools. What succeeds over the first must succeed over the others.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test, type TestContext } from 'node:test';
import { markedKey, policyKey } from '../../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../../testkit/mesh/mesh.ts';
import { findPythonWithGrpcio } from '../../clients/python/python-grpcio.ts';
import { eventually, when } from '../../harness/poll.ts';
import type { LabPod } from '../lab-network.ts';
import { Lab, type LabSidecar } from '../lab.ts';
import { curl } from '../traffic.ts';

const lab = new Lab();
const ports = [8080, 9000, 9001, 9002, 9003, 9004, 9005];
const found = findPythonWithGrpcio();
const node = [process.execPath, join(import.meta.dirname, 'load-peer.ts')];
const python = [
  'python' in found ? found.python : assert.fail(found.missing),
  join(import.meta.dirname, 'load_peer.py'),
];
const timeout = 120_000;

before(async () => {
  const policies = [{ name: 'web', selector: [], rules: [{ callers: [idOf('web')], ports }] }];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    { key: policyKey('shop'), enforced: { policies } },
  ]);
  await lab.startAgent();
});
after(() => lab.stop());

/** Returns the first line that the program prints. The program runs until the test ends. */
async function run(t: TestContext, pod: LabPod, ...command: (string | number)[]): Promise<unknown> {
  const child = pod.spawn('env', '-i', ...command.map(String));
  t.after(() => child.kill('SIGKILL'));
  child.stderr.pipe(process.stderr);
  for await (const line of createInterface(child.stdout)) return JSON.parse(line);
  return assert.fail(`${command.join(' ')} printed nothing`);
}

async function startPod(t: TestContext, account: string, annotations = {}) {
  const pod = await lab.addPod();
  const sidecar = await lab.inject(pod, account, 'strict', { annotations });
  t.after(() => sidecar.stop());
  await sidecar.started();
  return { pod, sidecar };
}

async function startPair(t: TestContext, way: string) {
  const api = await startPod(
    t,
    'api',
    way.includes('HTTP') ? { 'sigil/http-ports': ports.join() } : {},
  );
  await Promise.all([node, python].map((program) => run(t, api.pod, ...program, 'serve')));
  const { service } = api.pod;
  const is_pooled = way.includes('pool');
  lab.table.change(ports.map((port) => rowOf(service, port, ['api'], 'shop', { is_pooled })));
  const web = await startPod(t, 'web');
  if (is_pooled)
    await eventually('the pools are in use', async () => {
      await curl(web.pod, `http://${service}:8080`);
      return when((await web.sidecar.metric('http_downstream_cx_total', '"out_http"')) > 0);
    });
  return { api, web, service };
}

function memoryMib({ pid }: LabSidecar, field = 'RssAnon'): number {
  return (
    Number(
      new RegExp(`${field}:\\s*(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1],
    ) / 1024
  );
}

const loads = [
  ['200 slow uploads', node, 'slowWriter', [200], { 200: 200 }],
  ['3,000 open streams', node, 'watches', [3_000], { 200: 3_000 }],
  ['500 calls of grpc-js to grpc-js with 10 streams', node, 'grpc', [9002, 500], { OK: 500 }],
  ['500 calls of the C core to grpc-js with 10 streams', python, 'grpc', [9002, 500], { OK: 500 }],
  // With a lower limit it resets streams without REFUSED_STREAM, so they cannot be repeated; see docs/mesh-http.md.
  [
    '500 calls of the C core to the C core with 100 streams',
    python,
    'grpc',
    [9003, 500],
    { OK: 500 },
  ],
  ['gRPC calls while the server sends GOAWAY', node, 'grpc', [9004, 20, 50], { OK: 20 }],
  [
    'gRPC calls while the server closes idle connections',
    node,
    'grpc',
    [9005, 1, 3, 900],
    { OK: 1 },
  ],
] as const;

for (const way of ['a TCP port', 'an HTTP port', 'a pool to a TCP port', 'a pool to an HTTP port'])
  test(`${way} carries`, async (t) => {
    for (const [what, load] of [
      ['downloads', 'slowReader'],
      ['uploads', 'slowServer'],
    ] as const)
      await t.test(`calls beside 16 paused ${what}, in under 50 MiB`, { timeout }, async (t) => {
        const { api, web, service } = await startPair(t, way);
        assert.equal(await run(t, web.pod, ...node, load, service, 16), 'answered');
        const used = Math.max(memoryMib(api.sidecar), memoryMib(web.sidecar));
        t.diagnostic(`${used.toFixed()} MiB`);
        assert.ok(used < 50);
      });
    const { web, service } = await startPair(t, way);
    await t.test(
      'a first burst of 500 calls to a server with 100 streams, on few connections',
      { timeout },
      async (t) => {
        const connections = () => web.sidecar.metric('cluster_upstream_cx_total', '"mesh"');
        const earlier = await connections();
        assert.deepEqual(await run(t, web.pod, ...node, 'burst', service, 500), { 200: 500 });
        assert.ok((await connections()) - earlier <= 25);
      },
    );
    for (const [what, program, load, numbers, expected] of loads)
      await t.test(what, { timeout }, async (t) => {
        assert.deepEqual(await run(t, web.pod, ...program, load, service, ...numbers), expected);
      });
  });

for (const [what, load, callers, each] of [
  ['10,000 requests whose answers it does not read', 'unreadAnswers', 10, 1_000],
  ['3,000 connections', 'keptConnections', 50, 60],
  ['1,500 uploads open', 'endlessUploads', 50, 30],
] as const)
  test(
    `a sidecar serves allowed callers and frees its memory while a denied caller keeps ${what}`,
    { timeout },
    async (t) => {
      const { api, web, service } = await startPair(t, 'an HTTP port');
      const { pod: denied } = await startPod(t, 'stranger');
      const outcomes = await Promise.all([
        run(t, denied, ...node, load, service, callers, each),
        run(t, web.pod, ...node, 'grpc', service, 9002, 2, 50),
      ]);
      assert.deepEqual(outcomes, [{ 403: callers }, { OK: 2 }]);
      const peak = memoryMib(api.sidecar, 'VmHWM') - memoryMib(api.sidecar, 'RssFile');
      t.diagnostic(`peak ${peak.toFixed()} MiB`);
      assert.ok(peak < 160);
      await eventually('the heap is freed', async () =>
        when((await api.sidecar.metric('server_memory_allocated')) < 16 * 2 ** 20),
      );
    },
  );

test('a denial gives its reason over HTTP/2 and gRPC', async (t) => {
  const { service } = await startPair(t, 'an HTTP port');
  const { pod } = await startPod(t, 'stranger');
  assert.match(
    await curl(pod, '-i', '--http2-prior-knowledge', `http://${service}:9000`),
    /403.*sigil-denied: sigil: no policy lets .*stranger/s,
  );
  assert.match(
    JSON.stringify(await run(t, pod, ...node, 'grpc', service, 9002, 1)),
    /PERMISSION_DENIED: sigil: no policy lets .*stranger/,
  );
});
