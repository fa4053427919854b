import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { inspect } from 'node:util';
import type { IdentityView } from '../../common/spiffe/identity-view.ts';
import { tokenSourceSchema } from '../../common/spiffe/token-source.ts';
import { noMetrics } from '../../common/telemetry/metrics.ts';
import { resolveToken } from '../../sds/token-names.ts';
import { RecordedLog } from '../../testkit/envoy/envoy-service.ts';
import { FakeIdentitySource } from '../../testkit/envoy/envoy-source.ts';
import { anIdentity, aView } from '../../testkit/envoy/envoy-views.ts';
import { FakeClock, settle } from '../../testkit/fake-clock.ts';
import { readAnswer, TokenRefusal, type Token } from './token-endpoint.ts';
import { Tokens } from './tokens.ts';

const [web, report] = ['spiffe://domain.test/shop/web', 'spiffe://domain.test/shop/report'];
const billing = {
  spiffe_ids: ['spiffe://domain.test/shop/*'],
  audience: 'a',
  url: 'https://a.test',
};
const sources = { billing };
const viewOf = (...ids: string[]) => aView({ identities: ids.map((id) => anIdentity(id)) });

function fixture(t: TestContext) {
  const clock = new FakeClock();
  const ending = new AbortController();
  t.after(() => ending.abort());
  const endpoint = { requests: 0, fails: undefined as (() => Promise<Token>) | undefined };
  const tokens = new Tokens({
    sources,
    fetchJwtSvid: (token) => Promise.resolve({ token, expiresAtMs: Infinity, keyId: 'first' }),
    exchange: (_, svid) => {
      const token = `${svid} ${++endpoint.requests}`;
      return endpoint.fails?.() ?? Promise.resolve({ token, expiresAtMs: clock.now() + 100_000 });
    },
    clock,
    log: new RecordedLog(),
    metrics: noMetrics,
    signal: ending.signal,
  });
  /** Connects an Envoy with these identities, which asks for the token. */
  async function connect(...ids: string[]) {
    const caller = new FakeIdentitySource();
    caller.publish(viewOf(...ids));
    let view = aView();
    const source = tokens.serveTo(caller);
    const stop = source.follow({ view: (next) => (view = next), ended: () => undefined });
    source.want('token:billing');
    await settle();
    const target = () => resolveToken('token:billing', view, sources);
    const token = () => {
      const found = target();
      return 'content' in found && 'value' in found.content ? found.content.value.reveal() : '';
    };
    return {
      caller,
      stop,
      token,
      kind: () => target().kind,
      reason: () => target().reason,
      view: () => view,
    };
  }
  return { clock, endpoint, connect, tokens };
}

test('Tokens makes one request for each identity, however many Envoys ask or reconnect', async (t) => {
  const { connect, endpoint } = fixture(t);
  (await connect(web)).stop();
  const envoys = [await connect(web), await connect(web), await connect(report)];
  assert.deepEqual(
    envoys.map((one) => one.token()),
    [`${web} 1`, `${web} 1`, `${report} 2`],
  );
  assert.equal(endpoint.requests, 2);
  assert.doesNotMatch(inspect(envoys[0]!.view().tokens, { depth: 9 }), /web 1/);
});

test('Tokens renews a token at half its lifetime, and stops when nobody uses it', async (t) => {
  const { clock, connect, endpoint } = fixture(t);
  const envoy = await connect(web);
  await clock.advance(49_000);
  assert.equal(envoy.token(), `${web} 1`);
  await clock.advance(2_000);
  assert.equal(envoy.token(), `${web} 2`);
  envoy.stop();
  await clock.advance(1_000_000);
  assert.equal(endpoint.requests, 2);
});

test('Tokens keeps a token while renewals fail, backs off, withdraws it when it expires, and recovers', async (t) => {
  const { clock, connect, endpoint } = fixture(t);
  const envoy = await connect(web);
  endpoint.fails = () => Promise.reject(new Error('down'));
  await clock.advance(99_000);
  assert.equal(envoy.token(), `${web} 1`);
  assert.match(envoy.reason(), /^valid until .*renewal failed: down/);
  assert.ok(endpoint.requests > 4 && endpoint.requests < 12, String(endpoint.requests));
  await clock.advance(1_000);
  assert.deepEqual([envoy.token(), envoy.reason()], ['', 'no token: down']);
  endpoint.fails = undefined;
  await clock.advance(70_000);
  assert.notEqual(envoy.token(), '');
});

test('Tokens lets an Envoy keep its token for a minute if the first attempts fail, as after a restart', async (t) => {
  const { clock, connect, endpoint } = fixture(t);
  endpoint.fails = () => Promise.reject(new TokenRefusal('http_error', 'answered 429', 600_000));
  const envoy = await connect(web);
  await clock.advance(59_000);
  assert.deepEqual(
    [envoy.kind(), envoy.reason()],
    ['coming', 'no token: the token endpoint answered 429'],
  );
  await clock.advance(1_000);
  assert.deepEqual([envoy.kind(), envoy.token()], ['token', '']);
});

test('Tokens withdraws a token that expires while its renewal hangs', async (t) => {
  const { clock, connect, endpoint } = fixture(t);
  const envoy = await connect(web);
  endpoint.fails = () => new Promise(() => {});
  await clock.advance(100_000);
  assert.deepEqual([envoy.token(), endpoint.requests], ['', 2]);
});

test('Tokens waits as long as Retry-After asks, also for an Envoy that connects meanwhile', async (t) => {
  const { clock, connect, endpoint } = fixture(t);
  endpoint.fails = () => Promise.reject(new TokenRefusal('http_error', 'is busy', 120_000));
  await connect(web);
  await clock.advance(119_000);
  await connect(web);
  assert.equal(endpoint.requests, 1);
  await clock.advance(1_500);
  assert.equal(endpoint.requests, 2);
});

test('a token is withdrawn with its identity, and returns with it', async (t) => {
  const { connect } = fixture(t);
  const envoy = await connect(web);
  envoy.caller.publish(viewOf('spiffe://domain.test/shopping'));
  assert.deepEqual(
    [envoy.token(), envoy.reason()],
    ['', 'no token: spiffe_ids of the API lists none of: spiffe://domain.test/shopping'],
  );
  envoy.caller.publish(viewOf(web));
  assert.equal(envoy.token(), `${web} 1`);
});

test("a workload gets no token for another's identity, or of an unknown API, even if its view had it", async (t) => {
  const { connect } = fixture(t);
  const view: IdentityView = { ...(await connect(web)).view(), identities: [anIdentity(report)] };
  for (const name of [
    `token:billing:${web}`,
    'token:billing:',
    'token:other',
    'token:constructor',
    'token:',
  ])
    assert.deepEqual(Object.keys(resolveToken(name, view, sources)), ['kind', 'reason'], name);
});

const answer = (status: number, body: unknown, retryAfter?: string) =>
  readAnswer(
    {
      status,
      header: () => retryAfter,
      body: Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)),
    },
    1_000,
  );

test('readAnswer accepts the forms of expires_in and token_type that endpoints send', () => {
  for (const [fields, expiresAtMs] of [
    [{ token_type: 'Bearer', expires_in: 60 }, 61_000],
    [{ token_type: 'bearer', expires_in: '60' }, 61_000],
    [{}, 301_000],
  ] as const)
    assert.deepEqual(answer(200, { access_token: 'a.b', ...fields }), {
      token: 'a.b',
      expiresAtMs,
    });
});

test('readAnswer refuses an answer without a usable token, and quotes none', () => {
  for (const [body, message] of [
    ['<html>secret', /not a JSON object$/],
    [{ access_token: 'secret\r\nx: y' }, /usable access_token$/],
    [{ access_token: 'secret', token_type: 'N_A' }, /usable token_type$/],
    [{ access_token: 'secret', expires_in: 0 }, /usable expires_in$/],
  ] as const)
    assert.throws(() => answer(200, body), { result: 'bad_answer', message });
});

test("readAnswer reports an error's code and Retry-After, without a token that it quotes", () => {
  const jwt = [
    'eyJhbGciOiJFUzI1NiIsImtpZCI6',
    'eyJzdWIiOiJzcGlmZmU6Ly9hL2Ii',
    'c2ln_'.repeat(9),
  ].join('.');
  assert.throws(() => answer(400, { error: 'invalid_grant', error_description: `bad\n${jwt}` }), {
    result: 'invalid_grant',
    message: 'the token endpoint answered 400, invalid_grant, bad?….….…',
  });
  assert.throws(() => answer(429, { error: 'slow' }, '7'), {
    result: 'http_error',
    retryAfterMs: 7_000,
  });
  assert.throws(() => answer(302, ''), { message: 'the token endpoint answered 302' });
});

test('readAnswer takes a field that is null for an absent one', () => {
  const read = (status: number, json: object) =>
    readAnswer({ status, header: () => undefined, body: Buffer.from(JSON.stringify(json)) }, 0);
  assert.equal(read(200, { access_token: 'a', expires_in: null }).expiresAtMs, 300_000);
  assert.throws(() => read(400, { error: 'invalid_client', error_description: null }), {
    result: 'invalid_client',
  });
});

test('a token source refuses a client secret among its parameters', () => {
  const { error } = tokenSourceSchema().safeParse({
    ...billing,
    parameters: { client_secret: 'a' },
  });
  assert.match(String(error?.issues[0]?.message), /must not hold client_secret/);
});

test('Tokens renews a rejected token at most every 20 seconds, and only for its own identity', async (t) => {
  const { clock, connect, endpoint, tokens } = fixture(t);
  await connect(web);
  for (const [id, requests] of [
    [report, 1],
    [web, 4],
  ] as const) {
    for (let second = 0; second < 45; second++) {
      tokens.rejected(`token:billing:${web}`, viewOf(id));
      await clock.advance(1_000);
    }
    assert.equal(endpoint.requests, requests);
  }
});

test('Tokens renews a token at once when its JWT key is tainted or revoked', async (t) => {
  const { connect, endpoint, tokens } = fixture(t);
  await connect(web);
  for (const [keyId, tainted, requests] of [
    ['first', false, 1],
    ['first', true, 2],
    ['next', false, 3],
  ] as const) {
    tokens.bundleChanged({ jwtAuthorities: [{ keyId, tainted } as never] });
    await settle();
    assert.equal(endpoint.requests, requests);
  }
});

test('resolveToken withholds a token only if the agent and Envoy name different destinations', () => {
  const isServed = (more: object, destination?: string) =>
    'content' in
    resolveToken(
      'token:a',
      viewOf(web),
      { a: { spiffe_ids: [web], key_file: '/key', ...more } },
      destination,
    );
  const bound = { host: 'a.test' };
  assert.ok(isServed(bound, 'a.test') && isServed(bound) && isServed({}, 'b.test'));
  assert.ok(!isServed(bound, 'b.test') && !isServed(bound, 'a.test:8443'));
});
