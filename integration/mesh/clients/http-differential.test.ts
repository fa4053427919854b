// Sends the same requests with and without the mesh, and compares what both ends see. docs/mesh-http.md lists each difference
// that is allowed here, and what a sidecar rejects.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { markedKey } from '../../../mesh/destinations/table.ts';
import { rowOf } from '../../../testkit/mesh/mesh.ts';
import { buildClient, javaCommand } from '../../clients/foreign-clients.ts';
import { eventually, when } from '../../harness/poll.ts';
import { connect, type LabPod } from '../lab-network.ts';
import { Lab } from '../lab.ts';
import { curl } from '../traffic.ts';

const lab = new Lab();
const ways = ['an HTTP port', 'a pool to a TCP port', 'a pool to an HTTP port'] as const;
const pairs = {} as Record<'direct' | (typeof ways)[number], { client: LabPod; server: LabPod }>;
const here = (name: string) => join(import.meta.dirname, name);

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
  const [unmeshed, web] = [await lab.addPod(), await lab.addPod()];
  const webSidecar = await lab.inject(web, 'web', 'strict');
  for (const way of ['direct', ...ways] as const) {
    const server = await lab.addPod();
    pairs[way] = { client: way === 'direct' ? unmeshed : web, server };
    await once(server.spawn(process.execPath, here('http-server.ts')).stdout, 'data');
    if (way === 'direct') continue;
    const more = { is_pooled: way.includes('pool') };
    lab.table.change(
      [8080, 9000].map((port) => rowOf(server.service, port, ['api'], 'shop', more)),
    );
    const annotations = way.includes('HTTP') ? { 'sigil/http-ports': '8080,9000' } : {};
    await (await lab.inject(server, 'api', 'strict', { annotations })).started();
  }
  await webSidecar.started();
  await eventually('the last pool is in use', async () => {
    await curl(
      web,
      '--http2-prior-knowledge',
      `http://${pairs['a pool to an HTTP port'].server.service}:9000`,
    );
    return when((await webSidecar.metric('http_downstream_cx_total', '"out_http"')) > 0);
  });
});
after(() => lab.stop());

/** Each is `METHOD PATH BODY_BYTES HEADER=VALUE…`. The query tells the server how to answer. */
const requests = [
  'GET / 0',
  'GET /api/v4/projects/group%2Fname 0',
  'GET /@scope%2fpackage?a=%2F..%2F&b=c+d&e 0',
  'GET /caf%C3%A9;v=1/a%20b 0',
  'GET / 0 MiXed-Case=Value under_score=1 X-Forwarded-For=192.0.2.1 X-Request-Id=mine',
  `GET / 0 Authorization=${'k'.repeat(60_000)}`,
  'HEAD / 0',
  'POST / 1 Content-Type=text/plain',
  'PUT / 5000000',
  'PATCH / 100',
  'DELETE /item 2',
  'OPTIONS / 2',
  'PROPFIND / 2',
  'GET /?status=204 0',
  'GET /?status=302 0',
  'GET /?status=404 0',
  'GET /?status=503 0',
  'GET /?header=8000 0',
  'GET /?chunks=3000000 0',
  'GET /?close&chunks=300000 0',
  'GET /after-close 0',
];
/** Node's fetch has a limit of 16 KiB for headers. */
const withLargeHeader = [...requests, 'GET /?header=131072 0'];

type Pair = (typeof pairs)['direct'];

async function runProgram({ client, server }: Pair, command: string[], lines: readonly string[]) {
  const child = client.spawn('env', '-i', `PATH=${process.env['PATH']}`, ...command);
  child.stdin.end(
    lines.map((line) => line.replace(' ', ` http://${server.service}:8080`)).join('\n'),
  );
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
  assert.equal(output.trim().split('\n').length, lines.length, errors);
  return output;
}

async function runCurl({ client, server }: Pair): Promise<string> {
  const http2 = '--http2-prior-knowledge';
  const cases = [
    ['/'],
    ['/', '-H', 'Upgrade: TLS/1.2', '-H', 'Connection: Upgrade'],
    ['/', '--http2'],
    ['/', '-H', 'Transfer-Encoding: chunked', '-d', 'chunked body'],
    ['/', '-H', 'Expect: 100-continue', '-d', 'expected body'],
    ['/', '-H', 'Empty;', '-H', 'Twice: 1', '-H', 'Twice: 2', '-b', 'a=1; b=2'],
    ['/a%2Fb', http2],
    ['/?chunks=9&status=500', http2, '-d', 'body'],
  ];
  const outputs = cases.map(([path, ...flags]) => {
    const url = `http://${server.service}:${flags.includes(http2) ? 9000 : 8080}${path}`;
    return curl(client, '-w', ' %{http_code} %{http_version} %header{x-answer}', ...flags, url);
  });
  return (await Promise.all(outputs)).join('\n');
}

const clients: Record<string, (pair: Pair) => Promise<string>> = {
  curl: runCurl,
  Node: (pair) => runProgram(pair, [process.execPath, here('http-calls.ts')], requests),
  Python: (pair) => runProgram(pair, ['python3', here('http_calls.py')], withLargeHeader),
  Go: (pair) => runProgram(pair, [join(buildClient('go'), 'httpcalls')], withLargeHeader),
  Java: (pair) => runProgram(pair, javaCommand('HttpCalls'), withLargeHeader),
};

for (const [name, run] of Object.entries(clients)) {
  const observe = async (pair: Pair) =>
    (await run(pair))
      .replaceAll(pair.server.service, 'SERVER')
      .replaceAll(`${pair.client.address}"`, 'CLIENT"')
      .replaceAll(/k{60000}/g, 'LONG')
      .split('\n');
  test(`${name} and its server see the same as without the mesh`, async (t) => {
    const expected = await observe(pairs.direct);
    assert.match(expected[0] ?? '', /"method":"GET".*CLIENT/);
    for (const way of ways)
      await t.test(`through ${way}`, async () => {
        assert.deepEqual(await observe(pairs[way]), expected);
      });
  });
}

test('nothing that passed was reported as rejected', () => {
  assert.deepEqual(new Set(lab.seen.map(({ outcome }) => outcome)), new Set(['mtls']));
});

for (const [what, request, detail] of [
  ['OPTIONS *', 'OPTIONS * HTTP/1.1', '404 absolute_path_rejected'],
  [
    'another upgrade',
    'GET / HTTP/1.1\r\nconnection: upgrade\r\nupgrade: SPDY/3.1',
    '403 upgrade_failed',
  ],
  ['disguised dots', 'GET /a/..%2Fb HTTP/1.1', '400 direct_response'],
  ['a malformed request', 'GET / HTTP/1.1\r\nno colon', '400 http1.codec_error'],
  [
    'over 1 MiB of response headers',
    'GET /?header=1100000 HTTP/1.1',
    '502 upstream_reset_before_response_started{protocol_error}',
  ],
] as const)
  test(`an HTTP port rejects ${what}, and reports it`, async () => {
    const { client, server } = pairs['an HTTP port'];
    const status = await connect(client, server.service, 8080)(`${request}\r\nhost: api\r\n\r`);
    assert.ok(status?.includes(detail.slice(0, 3)), status);
    const logged = await eventually('it is reported', () =>
      lab.seen.find((one) => one.outcome === 'http_rejected'),
    );
    lab.seen.length = 0;
    assert.equal(logged.detail, detail);
  });
