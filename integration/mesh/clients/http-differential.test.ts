// Sends the same requests without sidecars and through each way, and compares what both ends see.
// docs/mesh-http.md and docs/sds.md list each difference that is allowed here, and what a sidecar
// rejects. http-transfers.test.ts varies the bodies.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { buildClient, javaCommand } from '../../clients/foreign-clients.ts';
import { eventually } from '../../harness/poll.ts';
import { connect } from '../lab-network.ts';
import { Lab } from '../lab.ts';
import { curl } from '../traffic.ts';
import { startWays, ways, type AllEnds, type Ends, type Way } from './ways.ts';

const lab = new Lab();
const here = (name: string) => join(import.meta.dirname, name);
let ends: AllEnds;

before(async () => {
  ends = await startWays(lab, [8080, 9000, 9001], (pod) =>
    once(pod.spawn(process.execPath, here('http-server.ts')).stdout, 'data'),
  );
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

async function runProgram({ client, host }: Ends, command: string[], lines: readonly string[]) {
  const child = client.spawn('env', '-i', `PATH=${process.env['PATH']}`, ...command);
  child.stdin.end(lines.map((line) => line.replace(' ', ` http://${host}:8080`)).join('\n'));
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
  assert.equal(output.trim().split('\n').length, lines.length, errors);
  return output;
}

const http2 = '--http2-prior-knowledge';
const curlCases = [
  ['/'],
  // The version of the answer differs.
  ['/', '--http1.0', '-w', ' %{http_code} %header{x-answer}'],
  ['/', '-X', 'PUBLISH'],
  ['/', '--http2'],
  ['/', '-H', 'Transfer-Encoding: chunked', '-d', 'chunked body'],
  ['/', '-H', 'Expect: 100-continue', '-d', 'expected body'],
  ['/', '-H', 'Empty;', '-H', 'Twice: 1', '-H', 'Twice: 2', '-b', 'a=1; b=2'],
  ['/', '-H', 'Content-Type: application/grpc', '-d', 'over HTTP/1.1'],
  ['/a%2Fb', http2, '-H', 'Content-Type: application/grpc'],
  ['/?chunks=9&status=500', http2, '-H', 'Content-Type: application/grpc+proto', '-d', 'body'],
];

async function runCurl({ client, host }: Ends, cases: readonly string[][]): Promise<string> {
  const outputs = cases.map(([path, ...flags]) => {
    const url = `http://${host}:${flags.includes(http2) ? 9000 : 8080}${path}`;
    return curl(client, '-w', ' %{http_code} %{http_version} %header{x-answer}', ...flags, url);
  });
  return (await Promise.all(outputs)).join('\n');
}

const clients: Record<string, (ends: Ends) => Promise<string>> = {
  curl: (way) => runCurl(way, curlCases),
  'curl with an offer of TLS': (way) =>
    runCurl(way, [['/', '-H', 'Upgrade: TLS/1.2', '-H', 'Connection: Upgrade']]),
  'curl with HTTP/2': (way) =>
    runCurl(way, [
      ['/a%2Fb', http2],
      ['/?chunks=9&status=500', http2, '-d', 'body'],
    ]),
  Node: (way) => runProgram(way, [process.execPath, here('http-calls.ts')], requests),
  Python: (way) => runProgram(way, ['python3', here('http_calls.py')], withLargeHeader),
  Go: (way) => runProgram(way, [join(buildClient('go'), 'httpcalls')], withLargeHeader),
  Java: (way) => runProgram(way, javaCommand('HttpCalls'), withLargeHeader),
  'grpc-js': (way) => runStreams(way, 'grpc'),
  "Node's websocket": (way) => runStreams(way, 'websocket'),
  'a client with trailers': (way) => runStreams(way, 'trailers'),
};

async function runStreams({ client, host }: Ends, kind: string): Promise<string> {
  const child = client.spawn('env', '-i', process.execPath, here('stream-calls.ts'), kind, host);
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
  assert.match(output, /done\n$/, errors);
  return output;
}

/** Takes out of the client's output, and of the expected one, what docs/sds.md lists for a generated pair. */
function withoutPairDifferences(output: string, client: string): string {
  const added = ['x-request-id=[0-9a-f-]{36}', 'x-forwarded-client-cert=By=[^"]*'];
  if (client.includes('offer of TLS')) added.push('content-length=0');
  return output
    .replaceAll(new RegExp(`,"(${added.join('|')})"`, 'g'), '')
    .replaceAll(/"from":"[^"]*"/g, '');
}

for (const [name, run] of Object.entries(clients)) {
  const observe = async (way: 'direct' | Way) =>
    (await run(ends[way]))
      .replaceAll(`${ends[way].client.address}"`, 'CLIENT"')
      .replaceAll(`=${ends[way].host}:`, '=SERVER:')
      .replaceAll(/k{60000}/g, 'LONG');
  test(`${name} and its server see the same as without sidecars`, async (t) => {
    const expected = await observe('direct');
    assert.match(expected, /"method":"GET".*CLIENT|done\n$/);
    for (const way of ways) {
      const isPair = way === 'a generated pair';
      // This server speaks only HTTP/2, which a test below covers.
      if (isPair && name === 'curl with HTTP/2') continue;
      const linesOf = (output: string) =>
        (isPair ? withoutPairDifferences(output, name) : output).split('\n');
      await t.test(`through ${way}`, async () => {
        assert.deepEqual(linesOf(await observe(way)), linesOf(expected));
      });
    }
  });
}

test('a generated pair passes HTTP/2 that is not gRPC on as HTTP/1.1', async () => {
  const { client, host } = ends['a generated pair'];
  const statusAt = async (port: number) =>
    (await curl(client, '-w', '%{http_code}', http2, `http://${host}:${port}`)).slice(-3);
  assert.equal(await statusAt(8080), '200');
  assert.match(await statusAt(9000), /50[23]/);
});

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
    const { client, host } = ends['an HTTP port'];
    const status = await connect(client, host, 8080)(`${request}\r\nhost: api\r\n\r`);
    assert.ok(status?.includes(detail.slice(0, 3)), status);
    const logged = await eventually('it is reported', () =>
      lab.seen.find((one) => one.outcome === 'http_rejected'),
    );
    lab.seen.length = 0;
    assert.equal(logged.detail, detail);
  });
