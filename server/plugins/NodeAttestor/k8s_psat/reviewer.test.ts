import assert from 'node:assert/strict';
import { Agent } from 'node:https';
import { test, type TestContext } from 'node:test';
import { SpiffeError } from '../../../../common/errors/spiffe-error.ts';
import { KubeApiError } from '../../../../common/kube/kube-client.ts';
import { silentLogger } from '../../../../common/log/logger.ts';
import { Secret } from '../../../../common/secret/secret.ts';
import { noMetrics } from '../../../../common/telemetry/metrics.ts';
import { FakeClock } from '../../../../testkit/fake-clock.ts';
import { memoryDatastore } from '../../../../testkit/database/memory-datastore.ts';
import { Reviewer, type Credential } from './reviewer.ts';

const agent = new Agent();
const hourMs = 3_600_000;
const signal = new AbortController().signal;

/** The API server's error for each credential, keyed by file content. */
type Answers = Record<string, Error | undefined>;

function setUp(t: TestContext) {
  const clock = new FakeClock();
  const store = memoryDatastore(t);
  const files: Record<string, string | undefined> = { '/current': 'new', '/previous': 'old' };
  const answers: Answers = {};
  const sent: string[] = [];
  const fallbacks: string[] = [];
  const ask = (credential: string | undefined, what: string): Promise<unknown> => {
    sent.push(`${credential}: ${what}`);
    const error = answers[credential ?? ''];
    const status = { authenticated: false, error: 'no' };
    const answer = what.startsWith('POST') ? { by: credential, status } : { by: credential };
    return error === undefined ? Promise.resolve(answer) : Promise.reject(error);
  };
  const credentialWith = (credential: () => string | undefined): Credential => ({
    calls: {
      get: (path) => ask(credential(), `GET ${path}`),
      post: (path) => ask(credential(), `POST ${path}`),
    },
    access: () => {
      const text = credential();
      if (text === undefined) return Promise.reject(new Error('ENOENT'));
      const server = new URL(`https://${text}.test`);
      return Promise.resolve({ server, agent, trust: 'system', headers: new Secret({}) });
    },
  });
  const create = () =>
    new Reviewer({
      cluster: 'prod',
      currentPath: '/current',
      previousPath: '/previous',
      graceMs: hourMs,
      namespace: 'spire',
      open(path) {
        let last: string | undefined;
        return {
          live: credentialWith(() => (last = files[path])),
          kept: credentialWith(() => last),
        };
      },
      openPrevious: (path) => credentialWith(() => files[path]),
      store: store.reviewers,
      clock,
      log: silentLogger,
      metrics: {
        ...noMetrics,
        counter: () => ({ inc: (labels?: object) => void fallbacks.push(JSON.stringify(labels)) }),
      },
      readFile(path) {
        const text = files[path];
        if (text === undefined) throw new Error('ENOENT');
        return Buffer.from(text);
      },
    });
  const reviewer = create();
  /** Makes a request and returns the credential that served it. `sent` holds the calls made. */
  const by = async (from = reviewer) => {
    sent.length = 0;
    return ((await from.get('/pod', signal)) as { by: string }).by;
  };
  /** Returns the hosts that the reviewer may call. */
  const hosts = async () => (await reviewer.accesses()).map(({ server }) => server.hostname);
  return {
    ...{ answers, by, clock, create, fallbacks, files, hosts, reviewer, sent },
    store: store.reviewers,
  };
}

const refused = (status: number | undefined) => new KubeApiError(status, `status ${status}`);

test('ENR-28 Reviewer validates a credential once before use and records it as current', async (t) => {
  const { by, sent, store } = setUp(t);
  assert.equal(await by(), 'new');
  assert.deepEqual(sent, [
    'new: POST /apis/authentication.k8s.io/v1/selfsubjectreviews',
    'new: POST /apis/authentication.k8s.io/v1/tokenreviews',
    'new: GET /api/v1/namespaces/spire/pods/sigil-reviewer-probe',
    'new: GET /api/v1/nodes/sigil-reviewer-probe',
    'new: GET /pod',
  ]);
  assert.equal(await by(), 'new');
  assert.deepEqual(sent, ['new: GET /pod']);
  const rows = await store.list();
  assert.equal(rows.filter(({ previousSinceMs }) => previousSinceMs === 0).length, 1);
  assert.match(rows.map(({ version }) => version).join(), /^[0-9a-f]{12},[0-9a-f]{12}$/);
});

const matrix: readonly [
  name: string,
  failure: 'missing' | Error,
  fallsBack: boolean,
  reason: string,
][] = [
  ['a missing file', 'missing', true, 'unreadable'],
  ['401', refused(401), true, 'unauthorized'],
  ['403', refused(403), true, 'forbidden'],
  ['429', refused(429), false, ''],
  ['500', refused(500), false, ''],
  ['503', refused(503), false, ''],
  ['404', refused(404), false, ''],
  ['a time-out', refused(undefined), false, ''],
];
for (const [name, failure, fallsBack, reason] of matrix) {
  test(`ENR-29 Reviewer ${fallsBack ? 'falls back once' : 'does not fall back'} after ${name} with the current credential`, async (t) => {
    const { answers, by, fallbacks, files, sent } = setUp(t);
    await by();
    if (failure === 'missing') files['/current'] = undefined;
    else answers['new'] = failure;
    const outcome = await by().catch(() => 'failed');
    assert.equal(outcome, fallsBack ? 'old' : 'failed');
    assert.equal(sent.filter((line) => line.startsWith('old')).length, fallsBack ? 1 : 0);
    assert.deepEqual(fallbacks, fallsBack ? [JSON.stringify({ cluster: 'prod', reason })] : []);
    answers['old'] = refused(401);
    await assert.rejects(by());
    assert.ok(sent.filter((line) => line.startsWith('old')).length <= 1);
  });
}

test('ENR-29 Reviewer does not fall back when a reviewed token is not authenticated', async (t) => {
  const { by, create, fallbacks, sent } = setUp(t);
  await by();
  const reviewer = create();
  const answer = await reviewer.post('/tokenreviews', {}, signal);
  assert.deepEqual(answer, { by: 'new', status: { authenticated: false, error: 'no' } });
  assert.deepEqual(fallbacks, []);
  assert.ok(sent.every((line) => line.startsWith('new')));
});

test('ENR-28 Reviewer keeps using the last valid credential when its file is replaced with an invalid one', async (t) => {
  const { answers, by, clock, files, sent, store } = setUp(t);
  await by();
  files['/current'] = 'broken';
  answers['broken'] = refused(401);
  assert.equal(await by(), 'new');
  assert.equal(await by(), 'new');
  assert.deepEqual(sent, ['new: GET /pod']);
  const current = (await store.list()).filter(({ previousSinceMs }) => previousSinceMs === 0);
  assert.equal(current.length, 1);
  answers['broken'] = undefined;
  await clock.advance(30_001);
  assert.equal(await by(), 'broken');
});

test('Reviewer does not validate a rejected first credential on every request', async (t) => {
  const { answers, by, clock, sent } = setUp(t);
  answers['new'] = refused(403);
  assert.equal(await by(), 'old');
  assert.equal(await by(), 'old');
  assert.deepEqual(sent, ['old: GET /pod']);
  answers['new'] = undefined;
  await clock.advance(30_001);
  assert.equal(await by(), 'new');
});

test('Reviewer revalidates a credential on time when the wall clock is set back', async (t) => {
  const { answers, by, clock } = setUp(t);
  answers['new'] = refused(403);
  assert.equal(await by(), 'old');
  clock.jump(-hourMs);
  answers['new'] = undefined;
  await clock.advance(30_001);
  assert.equal(await by(), 'new');
});

test('Reviewer retries at once when validating the first credential fails with a 503', async (t) => {
  const { answers, by } = setUp(t);
  answers['new'] = refused(503);
  await assert.rejects(by(), { message: 'status 503' });
  answers['new'] = undefined;
  assert.equal(await by(), 'new');
});

test('ENR-30 Reviewer uses the previous credential only within its grace period, across restarts', async (t) => {
  const { answers, by, clock, create, files } = setUp(t);
  await by();
  files['/previous'] = 'new';
  files['/current'] = 'newer';
  assert.equal(await by(), 'newer');
  answers['newer'] = refused(401);
  assert.equal(await by(), 'new');
  await clock.advance(hourMs - 1);
  assert.equal(await by(create()), 'new');
  await clock.advance(1);
  await assert.rejects(by(), { message: 'status 401' });
  await assert.rejects(by(create()), { message: 'status 401' });
});

test('ENR-30 Reviewer stops using a retired previous credential at once', async (t) => {
  const { answers, by, clock, store } = setUp(t);
  await by();
  answers['new'] = refused(401);
  assert.equal(await by(), 'old');
  assert.equal(await store.retire('prod', clock.now()), 1);
  await assert.rejects(by(), { message: 'status 401' });
});

test('Reviewer does not fall back when both paths hold the same credential', async (t) => {
  const { answers, by, files } = setUp(t);
  files['/previous'] = 'new';
  await by();
  answers['new'] = refused(401);
  await assert.rejects(by(), { message: 'status 401' });
});

test('Reviewer validates a new credential once for concurrent requests', async (t) => {
  const { create, sent } = setUp(t);
  const reviewer = create();
  await Promise.all(Array.from({ length: 5 }, () => reviewer.get('/pod', signal)));
  assert.equal(sent.filter((line) => line.includes('selfsubjectreviews')).length, 1);
});

test('ENR-5 Reviewer.accesses lists the current API server, and the previous one during the grace period', async (t) => {
  const { answers, clock, files, hosts } = setUp(t);
  assert.deepEqual(await hosts(), ['new.test', 'old.test']);
  await clock.advance(hourMs + 1);
  assert.deepEqual(await hosts(), ['new.test']);
  // An invalid credential is never used, so its API server is not listed.
  answers['unfit'] = refused(401);
  files['/current'] = 'unfit';
  assert.deepEqual(await hosts(), ['new.test']);
});

test('ENR-5 Reviewer.accesses lists only the previous API server when the current credential is missing', async (t) => {
  const { clock, files, hosts } = setUp(t);
  files['/current'] = undefined;
  assert.deepEqual(await hosts(), ['old.test']);
  await clock.advance(hourMs + 1);
  await assert.rejects(hosts(), { code: 'UNAVAILABLE' });
});

test('Reviewer.look adopts a new credential without a request and records the old one as previous', async (t) => {
  const { by, files, reviewer, store } = setUp(t);
  await by();
  files['/previous'] = 'new';
  files['/current'] = 'newer';
  assert.equal(await reviewer.look(), undefined);
  const rows = await store.list();
  const paths = rows.filter(({ previousSinceMs }) => previousSinceMs > 0).map(({ path }) => path);
  // The original previous credential, now at neither path, and the one that was current.
  assert.deepEqual(paths.sort(), ['/previous', '/previous']);
  assert.deepEqual(
    rows.filter(({ previousSinceMs }) => previousSinceMs === 0).map(({ path }) => path),
    ['/current'],
  );
});

test('Reviewer.look reports a refused or unreadable credential', async (t) => {
  const { answers, by, clock, files, reviewer, store } = setUp(t);
  await by();
  const [current] = (await store.list()).filter(({ previousSinceMs }) => previousSinceMs === 0);
  files['/current'] = 'broken';
  answers['broken'] = refused(401);
  const unused = await reviewer.look();
  assert.deepEqual(
    [unused?.state, unused?.path, unused?.detail],
    ['refused', '/current', 'status 401'],
  );
  assert.match(unused?.version ?? '', /^[0-9a-f]{12}$/);
  assert.notEqual(unused?.version, current?.version);
  files['/current'] = undefined;
  const missing = await reviewer.look();
  assert.deepEqual([missing?.state, missing?.version], ['unreadable', '']);
  assert.match(missing?.detail ?? '', /^unable to read reviewer credential "\/current"/);
  files['/current'] = 'broken';
  answers['broken'] = undefined;
  await clock.advance(30_001);
  assert.equal(await reviewer.look(), undefined);
});

test('Reviewer.look reports why the first credential is not in use', async (t) => {
  const { answers, reviewer } = setUp(t);
  answers['new'] = refused(403);
  assert.equal((await reviewer.look())?.state, 'refused');
});

test('Reviewer uses the current credential, and not the previous one, while the datastore fails', async (t) => {
  const { by, files, hosts, store } = setUp(t);
  t.mock.method(store, 'find', () =>
    Promise.reject(new SpiffeError('STORAGE_UNAVAILABLE', 'down')),
  );
  assert.equal(await by(), 'new');
  assert.deepEqual(await hosts(), ['new.test']);
  files['/current'] = undefined;
  await assert.rejects(by(), { code: 'STORAGE_UNAVAILABLE' });
});
