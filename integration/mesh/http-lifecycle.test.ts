// Tests what an HTTP port does when its pod stops, what it lets a denied caller hold, and what it counts.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { apisSchema } from '../../mesh/webhook/outside-apis.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import type { LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';
import { curl, route, serve, startTraffic } from './traffic.ts';

const lab = new Lab();
let web: LabPod, unmeshed: LabPod;

before(async () => {
  const policy = { name: 'orders', selector: [], rules: [{ callers: [idOf('web')], ports: [] }] };
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    { key: policyKey('shop'), enforced: { policies: [policy] } },
  ]);
  await lab.startAgent();
  [web, unmeshed] = [await lab.addPod(), await lab.addPod()];
  await (await lab.inject(web, 'web', 'strict')).started();
});
after(() => lab.stop());

async function addServer(name: string, edit = (argument: string) => argument) {
  const pod = await lab.addPod();
  lab.table.change([podRowOf(pod.address, 'orders')]);
  const annotations = { 'sigil/http-ports': '8080,9000' };
  const sidecar = await lab.inject(pod, 'orders', 'permissive', { annotations, edit });
  const [stop] = await Promise.all([serve(pod, name), sidecar.started()]);
  return { ...pod, sidecar, stop, url: `http://${pod.address}:8080` };
}

/** Returns how many connections curl needs for these requests. */
async function connectionsFor(...urls: string[]): Promise<number> {
  const output = await curl(web, '-w', '<%{num_connects}>', ...urls);
  return output.match(/<1>/g)?.length ?? 0;
}

for (const isPooled of [false, true])
  test(`a rolling update fails no request on new, kept and gRPC connections${isPooled ? ' that are pooled' : ''}`, async (t) => {
    const service = `10.211.2.${isPooled ? 2 : 1}`;
    lab.table.change(
      [8080, 9000].map((port) => rowOf(service, port, ['orders'], 'shop', { is_pooled: isPooled })),
    );
    let old = await addServer('first');
    route(service, [old]);
    const traffic = startTraffic(t, web, service);
    await traffic.continues();
    for (const name of ['second', 'third']) {
      const next = await addServer(name);
      // The kubelet runs the hook before kube-proxy has removed the pod. The sidecar outlives its application.
      await old.sidecar.runPreStopHook();
      await traffic.continues(5);
      route(service, [next]);
      await traffic.continues();
      await old.stop();
      await traffic.continues();
      old.sidecar.stop();
      for (const kind of ['new', 'kept', 'grpc'] as const) await traffic.reaches(kind, name);
      old = next;
    }
    await traffic.continues();
  });

test("only the pod's secret path starts the drain, from outside and inside the pod", async () => {
  const pod = await addServer('a');
  const status = ['-o', '/dev/null', '-w', '%{http_code}'];
  for (const path of ['/drain', '/drain/', `/drain/${'0'.repeat(32)}`, '/healthcheck/fail'])
    assert.equal(await curl(unmeshed, ...status, `http://${pod.address}:15021${path}`), '404');
  const admin = ['-X', 'POST', '--abstract-unix-socket', 'sigil-proxy'];
  for (const path of ['/healthcheck/fail', `/healthcheck/fail?${'0'.repeat(32)}`])
    assert.equal(await curl(pod, ...status, ...admin, `http://admin${path}`), '403');
  assert.equal(await connectionsFor(pod.url, pod.url), 1);
  await pod.sidecar.runPreStopHook();
  assert.equal(await connectionsFor(pod.url, pod.url), 2);
});

test('a client leaves a pod whose application answers Connection: close, or closes without an answer', async () => {
  const { url } = await addServer('a');
  assert.equal(await connectionsFor(`${url}/close`, url, url), 2);
  assert.equal(await connectionsFor(`${url}/crash`, url, url), 2);
  assert.equal(await curl(web, `${url}/crashes`), '1');
});

test("a kept connection keeps the application's socket, as connection-bound authentication needs", async () => {
  const { url } = await addServer('a');
  const ports = await curl(web, '--rate', '30/m', '-w', ' ', `${url}/port`, `${url}/port`);
  assert.equal(new Set(ports.trim().split(' ')).size, 1);
});

test("the metrics count each caller's requests with the HTTP and gRPC status, and their latency", async () => {
  const { url, address, sidecar } = await addServer('a');
  await curl(web, url);
  await curl(unmeshed, url);
  const grpc = ['--http2-prior-knowledge', '-H', 'content-type: application/grpc', '-d', ''];
  await curl(web, ...grpc, `http://${address}:9000/shop.Orders/Unknown`);
  for (const labels of [
    `caller="${idOf('web')}",status="200",grpc_status=""`,
    `caller="${idOf('web')}",status="200",grpc_status="12"`,
    'caller="plaintext",status="403"',
  ])
    assert.equal(await sidecar.metric('sigil_requests', labels), 1, labels);
  await eventually('the histogram has both requests', async () =>
    when((await sidecar.metric('sigil_request_ms_count', idOf('web'))) === 2),
  );
});

test('the metrics of callers stop growing at their limits', async () => {
  const { url, sidecar } = await addServer('a', (argument) =>
    argument.replaceAll(/("max_(counters|histograms)"):\d+/g, '$1:1'),
  );
  const other = await lab.addPod();
  await (await lab.inject(other, 'other', 'strict')).started();
  assert.equal(await curl(web, url), 'a');
  assert.match(await curl(other, url), /no policy lets/);
  await eventually('the histogram is there', async () =>
    when((await sidecar.metric('sigil_request_ms_count')) > 0),
  );
  assert.deepEqual(
    [await sidecar.metric('sigil_requests'), await sidecar.metric('sigil_request_ms_count')],
    [1, 1],
  );
});

/** Opens 50 connections that send these bytes of a request, and resolves with the status lines that end them. */
function hold({ address }: LabPod, request: string): Promise<string> {
  const program = `import socket
def end(call):
    try: return call.makefile('rb').read()[9:12].decode() or 'closed'
    except OSError: return 'closed'
calls = [socket.create_connection(("${address}", 8080), 120) for _ in range(50)]
for call in calls:
    try: call.sendall(${request})
    except OSError: pass
print(*sorted(set(map(end, calls))), end='')`;
  return text(unmeshed.spawn('python3', '-c', program).stdout);
}

suite('a caller that no rule allows', { concurrency: true }, () => {
  const unfinished = (kib: number) => `b'GET / HTTP/1.1\\r\\nx: ' + b'x' * ${kib * 1024}`;

  test('cannot hold large headers, and the rejection is reported', async () => {
    const pod = await addServer('a');
    const peakMib = () =>
      Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pod.sidecar.pid}/status`, 'utf8'))![1]) /
      1024;
    const before = peakMib();
    assert.match(await hold(pod, unfinished(1_000)), /^(431|closed| )+$/);
    assert.ok(peakMib() - before < 25, `${peakMib() - before} MiB`);
    await lab.logged({ outcome: 'http_rejected', detail: '431 http1.headers_too_large' });
  });

  test('cannot hold an unfinished request', async () => {
    assert.equal(await hold(await addServer('a'), unfinished(100)), '408');
  });

  test('cannot hold idle connections while the heap is large', async () => {
    const pod = await addServer('a', (argument) =>
      argument.replace(/("max_heap_size_bytes"):\d+/, '$1:1000000'),
    );
    assert.equal(await hold(pod, "b''"), 'closed');
  });
});

test("the check of an outside API's token passes the pod's rules", async () => {
  const apis = apisSchema.parse({
    mail: { host: 'localhost', audience: 'mail', spiffe_ids: ['spiffe://example.test/*'] },
  });
  const annotations = { 'sigil/apis': 'mail=9001', 'sigil/plaintext-networks': 'none' };
  const sidecar = await lab.inject(await lab.addPod(), 'mailer', 'strict', {
    annotations,
    settings: { apis },
  });
  await eventually('two checks arrive', async () =>
    when((await sidecar.metric('http_downstream_rq_total', '"api_mail"')) >= 2),
  );
  assert.equal(await sidecar.metric('http_downstream_cx_total', '"api_mail"'), 1);
});
