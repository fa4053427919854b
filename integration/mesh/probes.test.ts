// Tests the probes of a strict pod against servers that the kubelet accepts without the mesh.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { json, text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { eventually, when } from '../harness/poll.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
const folder = mkdtempSync(join(tmpdir(), 'sigil-probes-'));
lab.table.change([]);
await lab.startAgent();
after(async () => {
  await lab.stop();
  rmSync(folder, { recursive: true });
});

/** Returns the URL of the liveness probe of a new strict pod that runs this command. */
async function probeOf(httpGet: object, ...command: string[]) {
  const pod = await lab.addPod();
  pod.spawn(...command);
  const sidecar = await lab.inject(pod, 'probed', 'strict', {
    container: { livenessProbe: { httpGet: { port: 8443, ...httpGet } } },
  });
  await sidecar.started();
  await eventually('the server listens', () => when(pod.shell('ss -Hltn sport 8443') !== ''));
  return {
    pod,
    sidecar,
    url: (host = pod.address) => `http://${host}:15021/probe/app/livenessProbe`,
  };
}

function keyFiles(...newKey: string[]): [string, string] {
  const [key, certificate] = [join(folder, 'key'), join(folder, 'certificate')];
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      ...newKey,
      '-nodes',
      '-subj',
      '/CN=app',
      '-keyout',
      key,
      '-out',
      certificate,
    ],
    { stdio: 'ignore' },
  );
  return [key, certificate];
}

const curve = (name: string) => ['ec', '-pkeyopt', `ec_paramgen_curve:${name}`];
for (const [name, newKey, ...flags] of [
  ['a P-384 key and TLS 1.2', curve('P-384'), '-tls1_2'],
  ['a P-521 key and TLS 1.2', curve('P-521'), '-tls1_2'],
  ['a P-521 key and TLS 1.3', curve('P-521'), '-tls1_3'],
  ['an Ed25519 key', ['ed25519']],
  ['only a CBC cipher', ['rsa:2048'], '-tls1_2', '-cipher', 'ECDHE-RSA-AES128-SHA'],
  ['only the P-384 group', curve('P-256'), '-groups', 'P-384'],
] as const) {
  test(`an HTTPS probe passes for OpenSSL's server with ${name}`, async () => {
    const [key, certificate] = keyFiles(...newKey);
    const { sidecar, url } = await probeOf(
      { scheme: 'HTTPS' },
      'openssl',
      's_server',
      '-www',
      '-key',
      key,
      '-cert',
      certificate,
      '-accept',
      '8443',
      ...flags,
    );
    const answer = await fetch(url());
    assert.equal(answer.status, 200, await answer.text().catch(String));
    sidecar.stop();
  });
}

test('an HTTPS probe passes for a server that speaks only HTTP/2', async () => {
  const [key, certificate] = keyFiles(...curve('P-256'));
  const server = `http2.createSecureServer({ key: fs.readFileSync('${key}'), cert: fs.readFileSync('${certificate}') }, (_, answer) => answer.end()).listen(8443)`;
  const { url } = await probeOf({ scheme: 'HTTPS' }, process.execPath, '-e', server);
  assert.equal((await fetch(url())).status, 200);
});

test('a probe passes when the response is chunked and also has a length', async () => {
  const answer =
    'HTTP/1.1 200 OK\\r\\ntransfer-encoding: chunked\\r\\ncontent-length: 2\\r\\n\\r\\n2\\r\\nok\\r\\n0\\r\\n\\r\\n';
  const { url } = await probeOf(
    {},
    process.execPath,
    '-e',
    `net.createServer((socket) => socket.on('data', () => socket.end('${answer}'))).listen(8443)`,
  );
  assert.equal(await (await fetch(url())).text(), 'ok');
});

test("the application gets the kubelet's headers and no others, with its own port in Host", async () => {
  const server = [
    process.execPath,
    '-e',
    'http.createServer(({ headers }, answer) => answer.end(JSON.stringify(headers))).listen(8443)',
  ];
  const headersAt = async (url: string, headers = {}) =>
    json(
      ((await once(get(url, { headers, agent: false }), 'response')) as [NodeJS.ReadableStream])[0],
    );
  const { pod, url } = await probeOf({}, ...server);
  for (const host of [pod.address, `[${pod.address6}]`])
    assert.deepEqual(await headersAt(url(host)), { host: `${host}:8443` });
  const own = { host: 'shop.example', 'x-forwarded-proto': 'https' };
  const httpHeaders = [
    { name: 'Host', value: own.host },
    { name: 'X-Forwarded-Proto', value: 'https' },
  ];
  assert.deepEqual(await headersAt((await probeOf({ httpHeaders }, ...server)).url(), own), own);
});

/** Answers from `routes`, a JSON object of `PATH: [STATUS, LOCATION]`, and prints each request. `HOST` in a location is the pod's address. */
const redirecting = `const [routes, port] = process.argv.slice(1);
  http.createServer(({ url, headers, socket }, answer) => {
    const [status = 404, location] = JSON.parse(routes)[url] ?? [];
    fs.writeSync(1, JSON.stringify({ url, headers }) + '\\n');
    const host = /^\\[.*]/.exec(headers.host)?.[0] ?? socket.localAddress.replace('::ffff:', '');
    answer.writeHead(status, location !== undefined ? { location: location.replace('HOST', host) } : {}).end('body of ' + url);
  }).listen(port, () => console.log('listening'))`;

type Routes = Record<string, [status: number, location?: string]>;

/** Starts a strict pod with one readiness probe for each path. `ask` returns what a probe got, and the requests that it caused. */
async function podWithRedirects(routes: Routes, paths: string[], more: object = {}, port = 8080) {
  const pod = await lab.addPod();
  const server = pod.spawn(process.execPath, '-e', redirecting, JSON.stringify(routes), `${port}`);
  const lines = createInterface({ input: server.stdout })[Symbol.asyncIterator]();
  await lines.next();
  const sidecar = await lab.inject(pod, 'redirected', 'strict', {
    moreContainers: paths.map((path, at) => ({
      name: `c${at}`,
      readinessProbe: { httpGet: { port, path, ...more } },
    })),
  });
  await sidecar.started();
  return async (path: string, headers = {}, host = pod.address) => {
    const url = `http://${host}:15021/probe/c${paths.indexOf(path)}/readinessProbe`;
    const [answer] = (await once(get(url, { headers, agent: false }), 'response')) as [
      IncomingMessage,
    ];
    const body = await text(answer);
    assert.deepEqual([body, answer.headers.location], [`body of ${path}`, undefined]);
    pod.shell(`curl -s http://127.0.0.1:${port}/end`);
    const requests: { url: string; headers: Record<string, string> }[] = [];
    for (;;) {
      const request = JSON.parse(String((await lines.next()).value)) as (typeof requests)[0];
      if (request.url === '/end') return { status: answer.statusCode, requests, pod };
      requests.push(request);
    }
  };
}

test('a probe follows redirects within its port, and its caller learns only the last status', async () => {
  const chain = (name: string, redirects: number): Routes => ({
    ...Object.fromEntries(
      Array.from({ length: redirects }, (_, at) => [`/${name}${at}`, [302, `/${name}${at + 1}`]]),
    ),
    [`/${name}${redirects}`]: [200],
  });
  /** The redirect that a probe of `/N/a/b?q` gets, the path that the kubelet asks for next, and the probe's status. */
  const cases: [status: number, location: string, next: string | undefined, result: number][] = [
    [301, '/up', '/up', 200],
    [302, '/down', '/down', 500],
    [303, '/empty', '/empty', 200],
    [307, 'c?r=/..#part', '/N/a/c?r=/..', 404],
    [308, '.././c/..', '/N/', 404],
    [302, '?r', '/N/a/b?r', 404],
    [302, '/a b/"%41|;=', '/a%20b/%22%41%7C;=', 404],
    [302, 'c//d', '/N/a/c//d', 404],
    [302, '', undefined, 302],
    [302, 'com.example.app:login', undefined, 302],
    [302, 'http://HOST:8080/down', '/down', 500],
    [302, '//HOST:8080', '/', 404],
    [302, 'http://elsewhere.test:8080/down', undefined, 302],
    [302, 'http://HOST:8081/down', undefined, 302],
    [302, 'https://HOST:8080/down', undefined, 302],
    [302, '/away', '/away', 302],
    [300, '/down', undefined, 300],
    [201, '/down', undefined, 201],
  ];
  const starts = cases.map((_, at) => `/${at}/a/b?q`);
  const ask = await podWithRedirects(
    {
      ...Object.fromEntries(cases.map(([status, to], at) => [`/${at}/a/b?q`, [status, to]])),
      ...{
        '/up': [200],
        '/down': [500],
        '/empty': [204],
        '/away': [302, 'http://elsewhere.test/'],
      },
      ...chain('nine', 9),
      ...chain('ten', 10),
    },
    [...starts, '/nine0', '/ten0'],
  );
  for (const [at, [, location, next, result]] of cases.entries()) {
    const { status, requests } = await ask(String(starts[at]));
    assert.deepEqual(
      [status, requests.slice(1).map(({ url }) => url)],
      [result, next === undefined ? [] : [next.replace('N', String(at))]],
      location,
    );
  }
  const [nine, ten] = [await ask('/nine0'), await ask('/ten0')];
  assert.deepEqual([nine.status, nine.requests.length], [200, 10]);
  assert.deepEqual([ten.status, ten.requests.length], [508, 10]);
  const absolute = String(starts[cases.findIndex(([, to]) => to === 'http://HOST:8080/down')]);
  assert.equal((await ask(absolute, {}, `[${ten.pod.address6}]`)).status, 500);
});

test("a redirected probe keeps its own headers, and a caller's other headers never reach the application", async () => {
  const ask = await podWithRedirects(
    { '/': [302, '/next'], '/next': [302, 'http://HOST/last'], '/last': [200] },
    ['/'],
    { httpHeaders: ['Host', 'X-Token'].map((name) => ({ name, value: 'own' })) },
    80,
  );
  const sent = { host: 'own', 'x-token': 'own', 'user-agent': 'kube-probe/1.37' };
  const { status, requests, pod } = await ask('/', { ...sent, referer: '/admin' });
  assert.equal(status, 200);
  const followed = { ...sent, 'x-envoy-internal': 'true' };
  assert.deepEqual(
    requests.map(({ headers }) => headers),
    [sent, followed, { ...followed, host: pod.address }],
  );
  const changed = await ask('/', { ...sent, 'x-token': '/admin' });
  assert.deepEqual([changed.status, changed.requests.length], [302, 1]);
});

test('an HTTP/2 server sees the scheme https in a probe and in its redirect', async () => {
  const [key, certificate] = keyFiles(...curve('P-256'));
  const server = `http2.createSecureServer({ key: fs.readFileSync('${key}'), cert: fs.readFileSync('${certificate}') }, ({ scheme, authority, url }, answer) =>
    answer.writeHead(scheme !== 'https' ? 500 : url === '/' ? 302 : 418, { location: 'https://' + authority + '/next' }).end()).listen(8443)`;
  const { url } = await probeOf({ scheme: 'HTTPS' }, process.execPath, '-e', server);
  assert.equal((await fetch(url())).status, 418);
});

test("a redirect's target may answer with 31 MiB, and fails the probe with 33 MiB", async () => {
  const server = `const sizes = [31, 33];
    http.createServer(({ url }, answer) =>
      url === '/' ? answer.writeHead(302, { location: '/page' }).end() : answer.end(Buffer.alloc(sizes.shift() * 2 ** 20))).listen(8443)`;
  const { url } = await probeOf({}, process.execPath, '-e', server);
  assert.equal((await fetch(url())).status, 200);
  assert.equal((await fetch(url())).status, 503);
});

test('an HTTP hook fails only if the application does not answer, or redirects forever', async () => {
  const pod = await lab.addPod();
  const routes = JSON.stringify({ '/down': [503], '/loop': [302, '/loop'] });
  await once(pod.spawn(process.execPath, '-e', redirecting, routes, '8080').stdout, 'data');
  // Envoy refuses this answer, and Go's client accepts it.
  const malformed = `net.createServer((socket) => socket.on('data', () => socket.end('HTTP/1.1 204 No Content\\r\\ncontent-length: 2\\r\\n\\r\\n'))).listen(8082, console.log)`;
  await once(pod.spawn(process.execPath, '-e', malformed).stdout, 'data');
  const hooks = [
    { port: 8080, path: '/down' },
    { port: 8082 },
    { port: 8081 },
    { port: 8080, path: '/loop' },
  ];
  const moreContainers = hooks.map((httpGet, at) => ({
    name: `c${at}`,
    lifecycle: { postStart: { httpGet } },
  }));
  await (await lab.inject(pod, 'hooked', 'strict', { moreContainers })).started();
  const answers = await Promise.all(
    moreContainers.map(({ name }) =>
      fetch(`http://${pod.address}:15021/probe/${name}/postStart`, { redirect: 'manual' }),
    ),
  );
  // cluster.test.ts shows that a kubelet takes a malformed redirect for a failure.
  assert.deepEqual(
    answers.map(({ status, headers }) => [
      status,
      headers.get('location'),
      headers.get('sigil-flags'),
    ]),
    [
      [503, null, null],
      [502, null, null],
      [302, '%the sidecar got no answer from the application', null],
      [302, '%too many redirects', null],
    ],
  );
});
