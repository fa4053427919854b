import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { HttpRequest } from '../../../../common/http/http-server.ts';
import { silentLogger } from '../../../../common/log/logger.ts';
import { FakeClock } from '../../../../testkit/fake-clock.ts';
import { Authenticator } from './authenticator.ts';
import { kubernetesLogin } from './kubernetes.ts';
import { hourMs, seesAll, type Login } from './login.ts';
import { Sessions } from './sessions.ts';

/** The review of the token `slow` never ends. */
function startAuthenticator() {
  const clock = new FakeClock();
  const [reviewed, answered]: [string[], string[]] = [[], []];
  const login = kubernetesLogin((token) => {
    reviewed.push(token);
    return token === 'slow' ? new Promise(() => undefined) : Promise.resolve(seesAll(token));
  });
  const authenticator = new Authenticator({ login, url: undefined, clock, log: silentLogger });
  const request = {
    method: 'POST',
    path: '/login',
    query: '',
    host: 'localhost',
    authorization: '',
  };
  const signIn = (address: string, token: string, times = 1) => {
    for (let at = 0; at < times; at++)
      void authenticator
        .admit({ ...request, address, body: Buffer.from(`token=${token}`) })
        .then((answer) => answered.push(`${token} ${'status' in answer ? answer.status : ''}`));
    return nextTurn();
  };
  return { clock, reviewed, answered, signIn };
}

test('Authenticator delays a login by only a second behind slow attempts from the same address', async () => {
  const { clock, answered, signIn } = startAuthenticator();
  await signIn('192.0.2.1', 'slow', 4);
  await signIn('192.0.2.1', 'ada');
  await clock.advance(1_000);
  assert.deepEqual(answered, ['ada 303']);
});

test('Authenticator rate-limits a flood from one address and serves another address next', async () => {
  const { clock, reviewed, answered, signIn } = startAuthenticator();
  await signIn('192.0.2.1', 'slow', 69);
  await signIn('192.0.2.2', 'ada');
  assert.equal(reviewed.length, 4);
  await clock.advance(1_000);
  assert.deepEqual([answered, reviewed.length], [['slow 429', 'ada 303'], 9]);
});

test("Sessions evicts a viewer's oldest session beyond 100 per viewer, and the oldest of all beyond 1,000", async () => {
  const sessions = new Sessions(new FakeClock());
  const open = (name: string) => sessions.open({ viewer: seesAll(name), lifetimeMs: 1 });
  const first = ['ada', 'bob', 'bob'].map(open);
  const left = () => Promise.all(first.map(async (id) => (await sessions.findViewer(id))?.name));
  for (let at = 0; at < 99; at++) open('bob');
  for (let at = 0; at < 899; at++) open(`viewer ${at}`);
  assert.deepEqual(await left(), ['ada', undefined, 'bob']);
  open('one more');
  assert.deepEqual(await left(), [undefined, undefined, 'bob']);
});

const ada = { viewer: seesAll('ada'), lifetimeMs: hourMs };

/** Returns a function that sends a request to an authenticator, whose login accepts everybody by default. */
function consoleWith(overrides: Partial<Login> = {}, url?: URL) {
  const login = { prompt: () => '', finish: () => Promise.resolve(ada), ...overrides };
  const authenticator = new Authenticator({
    login,
    url,
    clock: new FakeClock(),
    log: silentLogger,
  });
  const defaults = {
    method: 'GET',
    query: '',
    host: 'localhost',
    address: '192.0.2.1',
    authorization: '',
    body: Buffer.of(),
  };
  return async (path: string, request: Partial<HttpRequest> = {}) => {
    const answer = await authenticator.admit({ ...defaults, path, ...request });
    const response = 'status' in answer ? answer : undefined;
    const setCookie = response?.headers?.['set-cookie'] ?? '';
    const [cookie] = setCookie.split(';');
    return { isAdmitted: response === undefined, location: response?.location, setCookie, cookie };
  };
}

for (const [method, path, keeps] of [
  ['POST', '/logout', false],
  ['GET', '/logout', true],
  ['POST', '/logouts', true],
] as const)
  test(`Authenticator ${keeps ? 'keeps' : 'closes'} the session on ${method} ${path}`, async () => {
    const send = consoleWith();
    const { cookie } = await send('/login');
    await send(path, { method, cookie });
    assert.equal((await send('/', { cookie })).isAdmitted, keeps);
  });

test('Authenticator redirects after a login only to a path within the console', async () => {
  const send = consoleWith();
  const locationFor = async (next: string) =>
    (await send('/login', { body: Buffer.from(`next=${next}`) })).location;
  assert.equal(await locationFor('/pods'), '/pods');
  assert.equal(await locationFor('//pods'), '/');
});

test('Authenticator keeps the memo and the requested page during a login at a provider', async () => {
  const memos: string[] = [];
  const send = consoleWith({
    begin: () => Promise.resolve({ url: 'https://provider.test/', memo: 'nonce' }),
    finish: ({ memo }) => {
      memos.push(memo);
      return Promise.resolve(ada);
    },
  });
  const { location, cookie } = await send('/login/begin', { query: 'next=/pods' });
  assert.equal(location, 'https://provider.test/');
  assert.equal((await send('/login', { cookie })).location, '/pods');
  assert.deepEqual(memos, ['nonce']);
});

test('Authenticator treats /login/begin as /login if the login has no provider', async () => {
  assert.match((await consoleWith()('/login/begin')).setCookie, /^sigil-session=/);
});

test("Authenticator does not show the visitor a login's error that is not a refusal", async () => {
  const send = consoleWith({ finish: () => Promise.reject(new Error('internal detail')) });
  await assert.rejects(send('/login'), /internal detail/);
});

test('Authenticator sets a secure cookie only for the host and port of an HTTPS URL', async () => {
  for (const [url, host, expected] of [
    ['https://console.test', 'console.test', /^__Host-sigil-session=.*; Secure$/],
    ['http://console.test', 'console.test', /^sigil-session=.*; SameSite=Lax$/],
    ['https://console.test', 'console.test:8080', /^sigil-session8080=.*; SameSite=Lax$/],
  ] as const)
    assert.match((await consoleWith({}, new URL(url))('/login', { host })).setCookie, expected);
});

test('Sessions keeps a session that needs no review until its last millisecond', async () => {
  const clock = new FakeClock();
  const sessions = new Sessions(clock);
  const id = sessions.open(ada);
  await clock.advance(hourMs - 1);
  assert.equal(await sessions.findViewer(id), ada.viewer);
  await clock.advance(1);
  assert.equal(await sessions.findViewer(id), undefined);
});
