import assert from 'node:assert/strict';
import { request, type IncomingMessage, type RequestOptions } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { entryService } from '../../common/rpc/services/entry.ts';
import { rawCodec, unary } from '../../common/rpc/services/method.ts';
import { consoleService, holdingsService } from '../../common/rpc/services/server-console.ts';
import { consoleSettings, startTestConsole } from '../../testkit/server/console.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { bundledIds } from '../../testkit/server/replacement.ts';
import { attestWithToken, startTestServer } from '../../testkit/server/running-server.ts';
import { allowedCallers } from '../authorization/methods.ts';
import { seesAll } from './web/login/login.ts';
import { Sessions } from './web/login/sessions.ts';
import { serveConsole } from './web/serve.ts';

async function get(url: string | URL, options: RequestOptions = {}) {
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    request(url, { agent: false, ...options }, resolve)
      .on('error', reject)
      .end(),
  );
  return {
    status: response.statusCode,
    headers: response.headers,
    body: (await text(response)).replaceAll('<wbr/>', ''),
  };
}

const id = (path: string) => ({ trust_domain: 'zeta.test', path });
const entry = (path: string, more: object = {}) => ({
  spiffe_id: id(path),
  parent_id: id('/node'),
  selectors: [{ type: 'unix', value: 'uid:1' }],
  ...more,
});

test('the console has no broken links and shows no join token, environment value or user-supplied markup', async (t) => {
  const { server, address } = await startTestConsole(t);
  const issue = async () =>
    (await server.admin.unary(agentService.CreateJoinToken, { ttl: 600, agent_id: id('/node') }))
      .value;
  const [used, unused] = [await issue(), await issue()];
  await attestWithToken(server, used);
  await assert.rejects(attestWithToken(server, used));
  const entries = [
    entry('/web', {
      hint: '"><script>alert(1)</script>',
      selectors: [{ type: 'docker', value: 'env:PASSWORD=hunter2' }],
    }),
    entry('/early', { parent_id: id(`/spire/agent/join_token/${unused}`) }),
  ];
  await server.admin.unary(entryService.BatchCreateEntry, { entries });
  const paths = new Set(['/']);
  let all = '';
  for (const path of paths) {
    const { status, body } = await get(address + path);
    assert.equal(status, 200, path);
    all += body;
    for (const [, href = ''] of body.matchAll(/href="(\/[^"]*)"/g)) paths.add(href);
  }
  for (const shown of [
    '&lt;script>',
    'PASSWORD=(hidden)',
    'join_token/hidden-',
    'Refused attestations',
    'Attested by join_token',
    'It reaches 1 agent',
    'on the admin socket',
  ])
    assert.ok(all.includes(shown), shown);
  for (const hidden of [used, unused, 'hunter2', '<script'])
    assert.ok(!all.includes(hidden), hidden);
  for (const guess of [used.slice(0, 13), unused.slice(0, 13), 'hunter'])
    assert.match((await get(`${address}/search?q=${guess}`)).body, /Nothing matches/);
});

test('the console socket serves no other server method', async (t) => {
  const channel = dialUnix((await startTestConsole(t)).socketPath);
  t.after(() => channel.close());
  for (const path of allowedCallers.keys())
    await assert.rejects(
      channel.unary(unary(path.slice(1), rawCodec, rawCodec), new Uint8Array()),
      { code: 'UNIMPLEMENTED' },
      path,
    );
  await assert.rejects(channel.unary(consoleService.GetSheet, { path: '/' }), /viewer is required/);
});

test('the console filters and paginates tables on the server', async (t) => {
  const { server, address } = await startTestConsole(t);
  await server.admin.unary(entryService.BatchCreateEntry, {
    entries: Array.from({ length: 120 }, (_, at) => entry(`/${at % 2 ? 'odd' : 'even'}/${at}`)),
  });
  const { body } = await get(`${address}/identities?q=ODD&identities=99`);
  assert.match(body, /51–60 of 60.*q=ODD&amp;identities=1/);
  assert.equal(body.match(/href="\/identity\?/g)?.length, 10);
  assert.equal((await get(`${address}/constructor`)).status, 404);
});

test('the server rejects an oversized agent report, and without a console requests reports only of an agent that lags', async (t) => {
  const { server } = await startTestConsole(t);
  const report = async (to: typeof server, roots: string[]) => {
    const { value } = await to.admin.unary(agentService.CreateJoinToken, { ttl: 600 });
    return (
      await to.dial(await attestWithToken(to, value)).unary(holdingsService.Report, { roots })
    ).next_in_ms;
  };
  const plain = await startTestServer(t);
  assert.equal(await report(server, await bundledIds(server)), 10_000);
  assert.equal(await report(plain, await bundledIds(plain)), 0);
  assert.equal(await report(plain, []), 1_000);
  await assert.rejects(
    report(server, Array<string>(33).fill('a')),
    /roots: must have at most 32 members/,
  );
});

test('the console reports an unreachable server and recovers when it is back', async (t) => {
  const { server, address } = await startTestConsole(t);
  await server.restart({
    while: async () => assert.match((await get(address)).body, /The server does not answer/),
  });
  assert.match((await get(address)).body, /Everything is well/);
});

test('serveConsole fails on a port in use unless -orFreePort is set', async (t) => {
  const { address, socketPath } = await startTestConsole(t);
  const given = { socketPath, login: 'none', port: Number(new URL(address).port) };
  const start = (orFreePort: boolean) =>
    serveConsole(consoleSettings({ ...given, orFreePort }), new FakeClock(), silentLogger);
  await assert.rejects(start(false), /unable to listen/);
  const other = await start(true);
  t.after(other.close);
  assert.notEqual(other.address, address);
  assert.equal((await get(other.address)).status, 200);
});

test('the console returns 421 for a Host that is not loopback', async (t) => {
  const { address } = await startTestConsole(t);
  for (const [host, status] of Object.entries({
    'rebound.test:8090': 421,
    '127.0.0.1.rebound.test': 421,
    'localhost.rebound.test': 421,
    'localhost:1': 200,
    '[::1]:1': 200,
  }))
    assert.equal((await get(address, { headers: { host } })).status, status, host);
});

test('link login requires the printed key, never redirects off-site and ignores cross-origin logout', async (t) => {
  const { address } = await startTestConsole(t, {});
  const { origin } = new URL(address);
  for (const url of [origin, `${origin}/login`, `${address}x`])
    assert.equal((await get(url)).status, 401);
  const { headers } = await get(`${address}&next=//elsewhere.test`);
  assert.equal(headers.location, '/');
  const cookie = headers['set-cookie']![0]!.replace(/;.*HttpOnly.*/, '');
  for (const [from, status] of [
    ['http://127.0.0.1:1', 200],
    [origin, 401],
  ] as const) {
    await get(`${origin}/logout`, { method: 'POST', headers: { cookie, origin: from } });
    assert.equal((await get(origin, { headers: { cookie } })).status, status);
  }
});

test('Sessions closes a session on expiry or a minute after access is revoked, and throws while the review fails', async () => {
  const clock = new FakeClock();
  const sessions = new Sessions(clock);
  const viewer = seesAll('ada');
  let error = new SpiffeError('UNAVAILABLE', 'unreachable');
  const [short, reviewed] = [
    sessions.open({ viewer, lifetimeMs: 60_000 }),
    sessions.open({ viewer, lifetimeMs: 600_000, review: () => Promise.reject(error) }),
  ];
  for (const one of [short, reviewed]) assert.equal(await sessions.findViewer(one), viewer);
  await clock.advance(60_000);
  await assert.rejects(sessions.findViewer(reviewed), /unreachable/);
  error = new SpiffeError('PERMISSION_DENIED', 'no more');
  for (const one of [short, reviewed]) assert.equal(await sessions.findViewer(one), undefined);
});

test('parseConsoleSettings rejects flags that would expose the console without authentication or TLS', () => {
  const url = 'https://sigil.test';
  const oidc = { login: 'oidc', url, oidcClientID: 'console', oidcIssuer: 'https://id.test' };
  for (const [given, rule] of [
    [{ login: 'none', address: '0.0.0.0', url: 'http://localhost' }, /must be on loopback/],
    [{ login: 'none', url }, /must be on loopback/],
    [{ login: 'non' }, /-login must be/],
    [{ address: '::' }, /-url is required/],
    [{ url: 'http://sigil.test' }, /-url must be an https URL/],
    [oidc, /-oidcAllow must say/],
    [
      { ...oidc, oidcAllow: ['sub=ada'], oidcIssuer: 'http://id.test' },
      /-oidcIssuer must be an https URL/,
    ],
  ] as const)
    assert.throws(() => consoleSettings(given), rule);
});
