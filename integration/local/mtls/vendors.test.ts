// Runs the recipes of docs/outside-apis.md against strict mocks, and calls vendors that limit and close connections.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { apiHostFields } from '../../../envoy/outside-api-options.ts';
import { tokenBlocks } from '../../../mesh/compose/outside-apis.ts';
import { apisSchema } from '../../../mesh/webhook/outside-apis.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { startAgent } from '../../harness/agent.ts';
import { envoyUnderOwnName, startEnvoy } from '../../harness/envoy.ts';
import { claimsOf, listen, startApi, type Received } from '../../harness/outside-api.ts';
import { eventually, when } from '../../harness/poll.ts';
import { defaultPrograms, runCli } from '../../harness/programs.ts';
import { startServer } from '../../harness/server.ts';
import { startVendor, vendors } from '../../harness/vendors.ts';
import { createWebPki } from '../../harness/web-pki.ts';
import { Workspace } from '../../harness/workspace.ts';

const workspace = new Workspace();
const web = 'spiffe://demo.test/web';
const manual = readFileSync(new URL('../../../docs/outside-apis.md', import.meta.url), 'utf8');
const recipes = apisSchema.parse(
  (parse(/## Recipes.*?```yaml(.*?)```/s.exec(manual)![1]!) as { mesh: { apis: object } }).mesh
    .apis,
);
/** The paths that the vendors have seen. */
const seen: string[] = [];
let lab: Awaited<ReturnType<typeof startLab>>;
before(async () => {
  lab = await startLab();
});
after(() => workspace.dispose());

async function startLab() {
  const [issuer, discoveryPort] = ['https://demo.test', await freePort()];
  const pki = createWebPki(workspace, 'web');
  const local = { host: 'localhost', spiffe_ids: [web], ca: readFileSync(pki.rootPath, 'utf8') };
  const given: Record<string, object> = {};
  const tokens: Record<string, Set<unknown>> = {};
  for (const [name, vendor] of Object.entries(vendors)) {
    assert.deepEqual([recipes[name]?.host, recipes[name]?.url], [vendor.host, vendor.tokenUrl]);
    const mock = await startVendor(vendor, pki, issuer, `http://127.0.0.1:${discoveryPort}`);
    const url = `https://localhost:${mock.port}${new URL(vendor.tokenUrl).pathname}`;
    given[name] = { ...recipes[name], ...local, remote_port: mock.port, url };
    tokens[name] = mock.tokens;
  }
  const busy = await listen(
    pki,
    ({ stream, url }, response) => {
      seen.push(url);
      if ((stream.id ?? 0) > 60) stream.session?.close();
      stream.resume().on('end', () => response.end());
    },
    { settings: { maxConcurrentStreams: 100 } },
  );
  const closing = await listen(
    pki,
    ({ socket, url }, response) => {
      if (seen.includes(url)) response.end();
      else socket.destroy();
      seen.push(url);
    },
    { ALPNCallback: () => 'http/1.1' },
  );
  const linking = await listen(pki, ({ authority, headers }, response) => {
    const location = String(headers['x-link']).replace('OWN', authority.toUpperCase());
    response
      .writeHead(200, { location, link: [`<${location}>; rel="next"`, `<${location}>`] })
      .end();
  });
  const echo = await startApi(pki);
  for (const [name, { port }] of Object.entries({ busy, closing, linking, echo }))
    given[name] = {
      ...local,
      audience: name,
      remote_port: port,
      rewrite_links: name === 'linking',
      request_headers: { 'x-share': '100% %PROTOCOL%' },
    };
  const apis = apisSchema.parse(given);

  const server = await startServer(workspace, {
    settings: [
      `jwt_issuer = "${issuer}"`,
      `federation { oidc_discovery { port = ${discoveryPort} } }`,
    ],
  });
  const agent = await startAgent(workspace, server, { settings: [tokenBlocks(apis)] });
  const binary = envoyUnderOwnName(workspace, 'web');
  await server.createEntry({
    spiffeId: web,
    parentId: agent.nodeId,
    selectors: [`unix:path:${binary}`],
  });
  const ports: Record<string, number> = {};
  for (const name of Object.keys(apis)) ports[name] = await freePort();
  const listeners = Object.entries(apis).map(([name, api]) => ({
    ...{ name, port: ports[name]!, host: api.host },
    ...Object.fromEntries(Object.entries(api).filter(([key]) => key in apiHostFields)),
  }));
  await startEnvoy(workspace, binary, {
    node_id: 'web',
    socket_path: agent.socketPath,
    apis: listeners,
  });
  return { server, agent, ports, tokens, echo };
}

const originOf = (name: string) => `http://127.0.0.1:${lab.ports[name]}`;
async function call(name: string, path = '/', init: RequestInit = {}) {
  const response = await fetch(originOf(name) + path, {
    headers: { authorization: 'Bearer unused' },
    ...init,
  });
  return { status: response.status, headers: response.headers, body: await response.text() };
}
const untilStatus = (name: string, status = 200) =>
  eventually(`${name} answers ${status}`, async () => when((await call(name)).status === status));
const echoed = async () => (JSON.parse((await call('echo')).body) as Received).headers;
const sdsList = async () =>
  (
    await runCli([
      ...defaultPrograms().agent,
      'sds',
      'list',
      '-socketPath',
      lab.agent.adminSocketPath,
    ])
  ).stdout;

async function restart(program: typeof lab.agent | typeof lab.server, from: string, to: string) {
  writeFileSync(program.configPath, readFileSync(program.configPath, 'utf8').replace(from, to));
  await program.process.stop();
  await program.start();
}

/** Returns the ID of the earlier key. */
async function activateNewJwtKey(): Promise<string> {
  type Keys = Record<string, { authority_id: string }>;
  const idAfter = async (verb: string, field: string) =>
    ((await lab.server.json('localauthority', 'jwt', verb)) as Keys)[field]!.authority_id;
  const earlier = await idAfter('show', 'active');
  await lab.server.json(
    'localauthority',
    'jwt',
    'activate',
    '-authorityID',
    await idAfter('prepare', 'prepared_authority'),
  );
  return earlier;
}

for (const name of ['openai', 'anthropic'])
  test(`the recipe for ${name} gets a token, and a redirect keeps it`, async () => {
    await untilStatus(name);
    assert.equal((await call(name, '/moved')).body, '{"url":"/here"}');
  });

test('the recipe for Entra shows the refusal of an EC key, and works with an activated RSA key', async () => {
  await eventually('the refusal is shown', async () =>
    when(/token:graph .*ES256 is not supported/.test(await sdsList())),
  );
  await restart(
    lab.server,
    'jwt_issuer',
    `${/jwt_key_type = "[-\w]+"/.exec(manual)![0]}\njwt_issuer`,
  );
  const earlier = await activateNewJwtKey();
  await untilStatus('graph');
  assert.equal((await call('graph', '/moved')).body, '{"url":"/here"}');

  await test('and the taint of the earlier key replaces its JWT-SVIDs at once', async () => {
    const keyId = async () =>
      claimsOf((await echoed())['authorization']?.replace('Bearer ', '.'))['kid'];
    assert.equal(await keyId(), earlier);
    await lab.server.json('localauthority', 'jwt', 'taint', '-authorityID', earlier);
    await eventually('the JWT-SVID has another key', async () => when((await keyId()) !== earlier));
  });
});

test("rewrite_links changes the API's own origin, and no other", async () => {
  await untilStatus('linking');
  const linksFor = async (link: string) =>
    (await call('linking', '/', { headers: { 'x-link': link } })).headers;
  for (const rest of ['', '/page/2?a=%20', '?page=2', '#top']) {
    const [headers, own] = [await linksFor(`https://OWN${rest}`), originOf('linking') + rest];
    assert.deepEqual(
      [headers.get('location'), headers.get('link')],
      [own, `<${own}>; rel="next",<${own}>`],
    );
  }
  for (const other of [
    'https://OWN0/',
    'https://OWN@a.test/',
    'https://localhost/',
    'http://OWN/',
    'https://a.test/?to=https://OWN/',
    '/relative',
  ])
    assert.doesNotMatch([...(await linksFor(other)).values()].join(), /127\.0\.0\.1/, other);
});

test('request_headers arrive as they are written', async () => {
  assert.equal((await echoed())['x-share'], '100% %PROTOCOL%');
});

test('a burst of POSTs passes a vendor with GOAWAY and a stream limit, and none arrives twice', async () => {
  await untilStatus('busy');
  seen.length = 0;
  const paths = Array.from({ length: 250 }, (_, at) => `/${at}`);
  const answers = await Promise.all(
    paths.map((path) => call('busy', path, { method: 'POST', body: 'x' })),
  );
  assert.deepEqual(
    answers.filter(({ status }) => status !== 200).map(({ body }) => body),
    [],
  );
  assert.deepEqual(seen.toSorted(), paths.toSorted());
});

test('after a close without an answer, a GET is repeated and a POST is not', async () => {
  await untilStatus('closing');
  seen.length = 0;
  assert.equal((await call('closing', '/get')).status, 200);
  assert.equal((await call('closing', '/post', { method: 'POST' })).status, 503);
  assert.deepEqual(seen, ['/get', '/get', '/post']);
});

test('HTTP/1.0 and an offer of TLS pass', async () => {
  for (const rest of [
    '1.0',
    '1.1\r\nhost: localhost\r\nconnection: upgrade, close\r\nupgrade: TLS/1.2',
  ]) {
    const socket = connect(lab.ports['echo']!, '127.0.0.1');
    socket.write(`GET / HTTP/${rest}\r\n\r\n`);
    assert.match(await text(socket), /^HTTP\/1.. 200/);
  }
});

test('a token that the vendor has revoked is replaced once, however many calls get 401', async () => {
  await eventually('the taint has renewed the token', () => when(lab.tokens['openai']!.size === 2));
  lab.tokens['openai']!.clear();
  assert.equal((await call('openai')).status, 401);
  await untilStatus('openai');
  assert.equal(lab.tokens['openai']!.size, 1);
});

test('after a change of the host, a running Envoy gets no token, closes its websocket, and sds list says why', async () => {
  const socket = connect(lab.ports['echo']!, '127.0.0.1');
  socket.write(
    'GET / HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n',
  );
  assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 101/);
  const port = `", "remote_port" = ${lab.echo.port}`;
  await restart(lab.agent, port, `.test${port}`);
  await eventually('the websocket is closed', () => when(socket.closed));
  await untilStatus('echo', 503);
  assert.match(
    await sdsList(),
    /token:echo .*no token: it is for localhost.test:\d+, and this Envoy/,
  );
  await untilStatus('openai');
});
