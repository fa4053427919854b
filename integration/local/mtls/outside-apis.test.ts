// Tests tokens over SDS with a real server, agent and Envoy, against a strict token endpoint.
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { adminPages } from '../../../mesh/sidecar/admin-pages.ts';
import { lintEnvoyConfig } from '../../../envoy/lint.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { startAgent } from '../../harness/agent.ts';
import { envoyUnderOwnName, startEnvoy } from '../../harness/envoy.ts';
import {
  claimsOf,
  startApi,
  startTokenEndpoint,
  type Received,
} from '../../harness/outside-api.ts';
import { eventually, when } from '../../harness/poll.ts';
import { defaultPrograms, runCli } from '../../harness/programs.ts';
import { startServer } from '../../harness/server.ts';
import { createWebPki } from '../../harness/web-pki.ts';
import { Workspace } from '../../harness/workspace.ts';

const workspace = new Workspace();
const web = 'spiffe://demo.test/web';
const grants = ['token_exchange', 'jwt_bearer', 'client_assertion'];
let lab: Awaited<ReturnType<typeof startLab>>;
before(async () => {
  lab = await startLab();
});
after(() => workspace.dispose());

function replaceKey(key: string): void {
  writeFileSync(workspace.path('keys', 'next'), `${key}\n`);
  renameSync(workspace.path('keys', 'next'), workspace.path('keys', 'key'));
}

async function startLab() {
  const [issuer, discoveryPort, metricsPort] = [
    'https://demo.test',
    await freePort(),
    await freePort(),
  ];
  const pki = createWebPki(workspace, 'web');
  const ca = readFileSync(pki.rootPath, 'utf8');
  const api = await startApi(pki);
  const startEndpoint = () => startTokenEndpoint(pki, issuer, `http://127.0.0.1:${discoveryPort}`);
  const [endpoint, brief] = [await startEndpoint(), await startEndpoint()];
  brief.lifetimeSeconds = 6;
  mkdirSync(workspace.path('keys'));
  replaceKey('first key');
  const at = (url: string, audience = url) =>
    `url = "${url}", audience = "${audience}", ca = ${JSON.stringify(ca)}`;
  const sources: Record<string, string> = {
    ...Object.fromEntries(
      grants.map((grant) => [
        grant.replace('_', '-'),
        `${at(endpoint.url)}, grant = "${grant}", parameters = { scope = "a&b" }`,
      ]),
    ),
    svid: 'audience = "api"',
    brief: at(brief.url),
    static: `key_file = "${workspace.path('keys', 'key')}"`,
    refused: at(endpoint.url, 'another'),
    untrusted: `url = "${endpoint.url}", audience = "${endpoint.url}"`,
    misnamed: 'audience = "api"',
  };
  const settings = [
    ...Object.entries(sources).map(
      ([name, keys]) => `sds { tokens "${name}" { spiffe_ids = ["${web}"], ${keys} } }`,
    ),
    'sds { tokens "unlisted" { spiffe_ids = ["spiffe://demo.test/other"], audience = "api" } }',
  ];
  const server = await startServer(workspace, {
    settings: [
      `jwt_issuer = "${issuer}"`,
      `federation { oidc_discovery { port = ${discoveryPort} } }`,
    ],
  });
  const sections = [`telemetry { Prometheus { host = "127.0.0.1" port = ${metricsPort} } }`];
  const agent = await startAgent(workspace, server, { settings, sections });
  const binary = envoyUnderOwnName(workspace, 'web');
  const entryId = await server.createEntry({
    spiffeId: web,
    parentId: agent.nodeId,
    selectors: [`unix:path:${binary}`],
  });

  async function startProxy(apiType: 'GRPC' | 'DELTA_GRPC') {
    const ports: Record<string, number> = {};
    for (const name of [...Object.keys(sources), 'unlisted', 'unknown'])
      ports[name] = await freePort();
    const apis = Object.entries(ports).map(([name, port]) => ({
      ...{ name, port, ca, remote_port: api.port },
      // This name leads to the API too, whose certificate is not for it.
      host: name === 'misnamed' ? 'other.localhost' : 'localhost',
      ...(name === 'static' && { header: 'x-api-key' }),
    }));
    const options = { node_id: apiType, socket_path: agent.socketPath, api_type: apiType, apis };
    return { ports, ...(await startEnvoy(workspace, binary, options)) };
  }
  const proxies = [await startProxy('GRPC'), await startProxy('DELTA_GRPC')] as const;
  return { server, agent, api, endpoint, brief, entryId, metricsPort, proxies };
}

const call = (name: string, path = '/', init: RequestInit = {}, proxy = lab.proxies[0]) =>
  fetch(`http://127.0.0.1:${proxy.ports[name]}${path}`, { redirect: 'manual', ...init });

function untilStatus(name: string, status: number, proxy = lab.proxies[0]) {
  return eventually(`${name} answers ${status}`, async () => {
    const response = await call(name, '/', { headers: { authorization: 'mine' } }, proxy);
    const body = await response.text();
    assert.equal(response.status, status, body);
    return body;
  });
}

const received = async (name: string, proxy = lab.proxies[0]) =>
  JSON.parse(await untilStatus(name, 200, proxy)) as Received;
const operator = async (...words: string[]) =>
  (await runCli([...defaultPrograms().agent, ...words, '-socketPath', lab.agent.adminSocketPath]))
    .stdout;

/** Sends a request as it is, and returns the first part of the answer. */
async function sendRaw(name: string, request: string): Promise<string> {
  const socket = connect(lab.proxies[0].ports[name]!, '127.0.0.1');
  socket.write(`${request}\r\n\r\n`);
  const [answer] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  return String(answer);
}

async function openWebsocket(name: string) {
  const socket = connect(lab.proxies[0].ports[name]!, '127.0.0.1');
  socket.write(
    'GET / HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n',
  );
  assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 101/);
  return socket.unref();
}

test("the API gets a JWT-SVID for its audience, in place of the application's header", async () => {
  const { headers, version } = await received('svid');
  const { sub, aud } = claimsOf(headers['authorization']?.replace(/^Bearer /, ''));
  assert.deepEqual(
    [sub, aud, version, headers[':authority']],
    [web, ['api'], '2.0', `localhost:${lab.api.port}`],
  );
});

test('each grant gets an access token, with one request for both Envoys', async () => {
  for (const [at, field] of ['subject_token', 'assertion', 'client_assertion'].entries())
    for (const proxy of lab.proxies) {
      const { headers } = await received(grants[at]!.replace('_', '-'), proxy);
      assert.ok(headers['authorization']?.startsWith(`Bearer ${field}|${web}|a&b|`));
    }
  assert.equal(lab.endpoint.issued.length, 3);
});

test('without a token no request leaves, and the commands and metrics say why', async () => {
  const before = lab.api.requests;
  const reasons = {
    refused: 'answered 400, invalid_grant',
    untrusted: 'is not trusted',
    unlisted: `lists none of: ${web}`,
    unknown: 'has no API of this name',
  };
  for (const name of Object.keys(reasons))
    assert.match(await untilStatus(name, 503), /no token for the API .*sigil-agent sds list/);
  assert.equal(lab.api.requests, before);
  const pid = String(lab.proxies[0].process.pid);
  for (const output of [await operator('sds', 'list'), await operator('explain', '-pid', pid)]) {
    for (const [name, reason] of Object.entries(reasons))
      assert.match(output, new RegExp(`token:${name} .*no token: .*${reason}`));
    assert.match(output, /token:svid .*valid until/);
  }
  const metrics = await (await fetch(`http://127.0.0.1:${lab.metricsPort}/metrics`)).text();
  assert.match(metrics, /sds_tokens{api="refused",state="missing".*} 1/);
  assert.match(metrics, /sds_token_attempts_total{api="refused",result="invalid_grant"/);
});

test('no Host header, proxy request, TRACE, redirect or DNS answer sends the token elsewhere', async () => {
  const before = lab.api.requests;
  for (const [request, status] of [
    ['GET / HTTP/1.1\r\nhost: other.test', 404],
    ['GET http://other.test/ HTTP/1.1\r\nhost: localhost', 404],
    ['CONNECT other.test:443 HTTP/1.1\r\nhost: other.test:443', 404],
    ['TRACE / HTTP/1.1\r\nhost: localhost', 405],
  ] as const)
    assert.match(await sendRaw('svid', request), new RegExp(`^HTTP/1.1 ${status}`), request);
  await eventually('Envoy refuses the certificate', async () => {
    assert.equal((await call('misnamed')).status, 503);
    return when((await lab.proxies[0].admin.sum('api_misnamed.ssl.fail_verify_san')) > 0);
  });
  assert.equal(lab.api.requests, before);
  assert.equal((await call('svid', '/redirect')).headers.get('location'), 'https://other.test/');
  assert.equal((await call('svid', '/401')).status, 401);
});

test('streamed answers, large uploads, HTTP/2 and websockets pass', async () => {
  const stream = (await call('svid', '/stream'))
    .body!.pipeThrough(new TextDecoderStream())
    .getReader();
  assert.equal((await stream.read()).value, 'first');
  const body = Buffer.alloc(20_000_000, 'x');
  const uploaded = (await (await call('svid', '/', { method: 'PUT', body })).json()) as Received;
  assert.deepEqual([uploaded.body, (await stream.read()).value], [hash('md5', body), 'last']);
  const session = connectHttp2(`http://localhost:${lab.proxies[0].ports['svid']}`);
  assert.match(await text(session.request()), /"authorization":"Bearer /);
  session.close();
  const upgrade = 'GET / HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket';
  assert.match(await sendRaw('svid', upgrade), /^HTTP\/1.1 101.*x-token: Bearer /s);
});

test('a download with "Connection: close" arrives whole although its reader pauses', async () => {
  async function download(bytes: number): Promise<number> {
    const port = lab.proxies[0].ports['svid'];
    const request = get(`http://127.0.0.1:${port}/bytes/${bytes}`, { agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    await sleep(3_000);
    return (await buffer(response)).length;
  }
  // Whichever size just exceeds the kernel's buffers ends in those of Envoy.
  const sizes = Array.from({ length: 10 }, (_, index) => 1_000_000 + index * 500_000);
  assert.deepEqual(await Promise.all(sizes.map(download)), sizes);
});

test('a static key rotates without a restart', async () => {
  assert.equal((await received('static')).headers['x-api-key'], 'first key');
  replaceKey('second key');
  await eventually('the API gets the new key', async () =>
    when((await received('static')).headers['x-api-key'] === 'second key'),
  );
});

test('tokens renew with no failed request, last through an outage until they expire, and return after it', async () => {
  const seen = new Set<unknown>();
  await received('brief');
  const websocket = await openWebsocket('brief');
  while (seen.size < 3) {
    const response = await call('brief');
    const body = await response.text();
    assert.equal(response.status, 200, body);
    seen.add((JSON.parse(body) as Received).headers['authorization']);
  }
  assert.ok(!websocket.closed, 'a renewal closes nothing');
  lab.brief.isDown = true;
  await lab.agent.process.printed(/answered 503/);
  assert.equal((await call('brief')).status, 200);
  for (const proxy of lab.proxies) await untilStatus('brief', 503, proxy);
  lab.brief.isDown = false;
  await untilStatus('brief', 200);
});

test("no token reaches a log, a command or Envoy's admin interface, and the linter accepts the bootstrap", async () => {
  const [{ admin, bootstrapPath, process }] = lab.proxies;
  const page = (path: string, method = 'GET') =>
    fetch(`http://127.0.0.1:${admin.port}${path}`, { method });
  assert.equal((await page('/logging?level=trace', 'POST')).status, 403);
  const dump = await (await page('/config_dump')).text();
  assert.match(dump, /token:svid/);
  const outputs = [
    dump,
    ...(await Promise.all(
      Object.values(adminPages).map(async (path) => (await page(path)).text()),
    )),
    process.output,
    lab.agent.process.output,
    await operator('sds', 'list', '-output', 'json'),
  ];
  const encoded = lab.endpoint.issued.map((token) => btoa(token).slice(0, 20));
  for (const secret of [...lab.endpoint.issued, ...encoded, 'eyJhbGci', 'ZXlKaGJHY2', 'second key'])
    for (const [at, output] of outputs.entries())
      assert.ok(!output.includes(secret), `${secret} in ${at}`);
  const bootstrap = readFileSync(bootstrapPath, 'utf8');
  assert.deepEqual(lintEnvoyConfig(bootstrap).findings, []);
  const rules = lintEnvoyConfig(bootstrap.replace('prefix: /certs', 'prefix: /')).findings.map(
    ({ rule }) => rule,
  );
  assert.deepEqual(rules, ['admin-reveals-token']);
});

test('a restart of the agent fails no request', async () => {
  const restart = { isOver: false };
  const calls = (async () => {
    while (!restart.isOver) assert.match(await (await call('jwt-bearer')).text(), /Bearer/);
  })();
  const { headers } = await received('jwt-bearer');
  await lab.agent.process.stop();
  await lab.agent.start();
  await eventually('the token is new', async () =>
    when((await received('jwt-bearer')).headers['authorization'] !== headers['authorization']),
  );
  restart.isOver = true;
  await calls;
});

test('deleting the entry withdraws tokens and static keys, and closes their websockets', async () => {
  const websockets = [await openWebsocket('svid'), await openWebsocket('static')];
  await lab.server.json('entry', 'delete', '-entryID', lab.entryId);
  for (const proxy of lab.proxies)
    for (const name of ['svid', 'jwt-bearer', 'static']) await untilStatus(name, 503, proxy);
  await eventually('the websockets are closed', () => when(websockets.every((one) => one.closed)));
});
