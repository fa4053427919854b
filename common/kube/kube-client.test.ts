import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { FakeKubeApi } from '../../testkit/kubernetes/kube-api-server.ts';
import { createKubePki, type KubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { systemClock } from '../clock/clock.ts';
import { apiServerOf } from './api-server.ts';
import { inClusterAccess, type FindClusterAccess } from './cluster-access.ts';
import { KubeClient } from './kube-client.ts';
import { messageWithCauses } from '../errors/spiffe-error.ts';
import { kubeConfigAccess } from './kube-config.ts';

const signal = new AbortController().signal;
let folder: string;
let pki: KubePki;
let api: FakeKubeApi;

before(async () => {
  // On a busy machine, loading the library takes longer than a call's timeout.
  await import('@kubernetes/client-node');
  folder = mkdtempSync(join(tmpdir(), 'sigil-kube-'));
  pki = await createKubePki();
  api = await FakeKubeApi.start(await pki.issue(['127.0.0.1']));
});
after(async () => {
  await api.stop();
  rmSync(folder, { recursive: true });
});
beforeEach(() => {
  api.requests.length = 0;
  api.faults.length = 0;
  api.bearerToken = 'first';
  api.objects.set('nodes/n1', { metadata: { uid: 'u' } });
  writeFileSync(join(folder, 'ca.crt'), pki.caPem);
  writeFileSync(join(folder, 'token'), 'first\n');
});

const client = (access: FindClusterAccess, options: { maxBodyBytes?: number } = {}) =>
  new KubeClient({ access, clock: systemClock, timeoutMs: 60_000, ...options });
const environment = () => ({
  KUBERNETES_SERVICE_HOST: '127.0.0.1',
  KUBERNETES_SERVICE_PORT: String(api.port),
});
const inCluster = () => inClusterAccess(environment(), folder);

test('inClusterAccess reads and trims the service account token on every call', async () => {
  const kube = client(inCluster());
  await kube.get('/api/v1/nodes/n1', signal);
  api.bearerToken = 'second';
  writeFileSync(join(folder, 'token'), 'second');
  await kube.get('/api/v1/nodes/n1', signal);
  assert.deepEqual(
    api.requests.map(({ authorization }) => authorization),
    ['Bearer first', 'Bearer second'],
  );
});

test('KubeClient retries a 401 with a rotated token', async () => {
  let reads = 0;
  const access = inCluster();
  api.bearerToken = 'second';
  const kube = client(async () => {
    if (reads++ === 1) writeFileSync(join(folder, 'token'), 'second');
    return access();
  });
  assert.deepEqual(await kube.get('/api/v1/nodes/n1', signal), { metadata: { uid: 'u' } });
});

test('KubeClient rejects a server certificate from another CA and gives the reason', async () => {
  writeFileSync(join(folder, 'ca.crt'), (await createKubePki()).caPem);
  await assert.rejects(client(inCluster()).get('/api/v1/nodes/n1', signal), {
    code: 'UNAVAILABLE',
    message: /certificate/,
  });
});

test('inClusterAccess names the missing environment variables outside a pod', async () => {
  await assert.rejects(client(inClusterAccess({}, folder)).get('/', signal), {
    code: 'INTERNAL',
    message: /^unable to get clientset: unable to create client config: .*KUBERNETES_SERVICE_HOST/,
  });
});

test('kubeConfigAccess reads the file on every call and uses a new token immediately', async () => {
  const path = join(folder, 'kubeconfig');
  const write = (token: string) =>
    writeFileSync(
      path,
      JSON.stringify({
        'current-context': 'c',
        contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
        clusters: [
          {
            name: 'k',
            cluster: {
              server: `https://127.0.0.1:${api.port}`,
              'certificate-authority': 'ca.crt',
            },
          },
        ],
        users: [{ name: 'u', user: { token } }],
      }),
    );
  write('first');
  const kube = client(kubeConfigAccess(path));
  await kube.get('/api/v1/nodes/n1', signal);
  api.bearerToken = 'second';
  write('second');
  await kube.get('/api/v1/nodes/n1', signal);
  assert.equal(api.requests.length, 2);
});

/** Writes a kubeconfig with the given cluster fields. */
function kubeConfigWith(cluster: Readonly<Record<string, unknown>>): string {
  const path = join(folder, 'trust-config');
  const text = {
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    clusters: [{ name: 'k', cluster: { server: `https://127.0.0.1:${api.port}/`, ...cluster } }],
    users: [{ name: 'u', user: { token: 'first' } }],
  };
  writeFileSync(path, JSON.stringify(text));
  return path;
}

test('apiServerOf is equal for in-cluster access and a kubeconfig with the same CA', async () => {
  const own = apiServerOf(await inCluster()());
  assert.equal(own.url, `https://127.0.0.1:${api.port}`);
  assert.match(own.authorities.join(), /^sha256:[0-9a-f]{64}$/);
  writeFileSync(join(folder, 'ca.crt'), pki.caPem);
  const path = kubeConfigWith({ 'certificate-authority': 'ca.crt' });
  assert.deepEqual(apiServerOf(await kubeConfigAccess(path)()), own);
});

test('apiServerOf lists every CA once, regardless of order', async () => {
  const other = (await createKubePki()).caPem;
  const serve = (text: string) => {
    writeFileSync(join(folder, 'ca.crt'), text);
    return inCluster()();
  };
  const both = apiServerOf(await serve(`${pki.caPem}\n${other}`));
  assert.equal(both.authorities.length, 2);
  assert.deepEqual(apiServerOf(await serve([other, pki.caPem, other].join('\n'))), both);
  const broken = await serve('nothing');
  assert.throws(() => apiServerOf(broken), { code: 'CERTIFICATE_INVALID' });
});

const trusts: readonly (readonly [string, Readonly<Record<string, unknown>>, string])[] = [
  ['names no CA', {}, 'system'],
  ['verifies nothing', { 'insecure-skip-tls-verify': true }, 'none'],
];
for (const [what, cluster, authority] of trusts) {
  test(`apiServerOf reports the authority ${authority} for a kubeconfig that ${what}`, async () => {
    const access = await kubeConfigAccess(kubeConfigWith(cluster))();
    assert.deepEqual(apiServerOf(access).authorities, [authority]);
  });
}

const badFiles: readonly (readonly [string, string | undefined])[] = [
  ['absent', undefined],
  ['not YAML', 'users: [token: "secret-token'],
  ['badly indented', 'users:\n- name: u\n  user:\n     token: secret-token\n    x: y'],
  ['truncated JSON', '{"users":[{"user":{"token":"secret-token"}}'],
  ['using a YAML alias as its token', 'users: [{user: {token: *secret-token}}]'],
  ['missing a context', '{}'],
  [
    'using a plugin that does not print JSON',
    JSON.stringify({
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
      clusters: [{ name: 'k', cluster: { server: 'https://127.0.0.1:1' } }],
      users: [
        {
          name: 'u',
          user: {
            exec: {
              apiVersion: 'client.authentication.k8s.io/v1',
              command: 'echo',
              args: ['secret-token'],
            },
          },
        },
      ],
    }),
  ],
];
for (const [name, content] of badFiles) {
  test(`kubeConfigAccess rejects a kubeconfig that is ${name} without quoting it`, async () => {
    const path = join(folder, `bad ${name}`);
    if (content !== undefined) writeFileSync(path, content);
    await assert.rejects(client(kubeConfigAccess(path)).get('/', signal), (error: Error) => {
      assert.match(error.message, /unable to create client config/);
      // Check the text as it would be logged. Parsers truncate what they quote, so match a
      // fragment.
      assert.doesNotMatch(messageWithCauses(error), /secret/);
      return true;
    });
  });
}

test('KubeClient retries transient errors and reports permanent ones immediately', async () => {
  const kube = client(inCluster());
  api.faults.push({ status: 503 }, 'reset');
  await kube.get('/api/v1/nodes/n1', signal);
  assert.equal(api.requests.length, 3);
  await assert.rejects(kube.get('/api/v1/nodes/absent', signal), {
    code: 'INTERNAL',
    status: 404,
    message: 'nodes "absent" not found',
  });
  assert.equal(api.requests.length, 4);
});

test('KubeClient honors Retry-After without counting it as an attempt', async () => {
  const clock = new FakeClock();
  const kube = new KubeClient({ access: inCluster(), clock, timeoutMs: 8_000 });
  const throttled = { status: 429, headers: { 'retry-after': '1' } };
  api.faults.push(throttled, { ...throttled, status: 503 }, throttled, throttled, throttled);
  const response = kube.get('/api/v1/nodes/n1', signal);
  for (let requests = 1; requests <= 5; requests++) {
    // One timer is the sleep and the other is the deadline.
    while (clock.pending < 2) await systemClock.sleep(1);
    assert.equal(api.requests.length, requests);
    await clock.advance(999);
    assert.equal(clock.pending, 2);
    await clock.advance(1);
  }
  assert.deepEqual(await response, { metadata: { uid: 'u' } });
});

test('KubeClient does not wait for a Retry-After beyond its deadline', async () => {
  const kube = client(inCluster());
  const until = new Date(systemClock.now() + 3_600_000).toUTCString();
  api.faults.push({ status: 429, body: 'too many requests', headers: { 'retry-after': until } });
  await assert.rejects(kube.get('/api/v1/nodes/n1', signal), {
    code: 'UNAVAILABLE',
    message: 'status 429: too many requests',
  });
  assert.equal(api.requests.length, 1);
});

test('KubeClient.watch waits out a short Retry-After, and fails once that has taken 6 s', async () => {
  const clock = new FakeClock();
  const kube = new KubeClient({ access: inCluster(), clock, timeoutMs: 8_000 });
  const throttled = { status: 429, headers: { 'retry-after': '2' } };
  api.faults.push(throttled, throttled, throttled, throttled);
  const failure = assert.rejects(kube.watch('/api/v1/pods?watch=true', signal).next(), {
    status: 429,
  });
  for (let requests = 1; requests <= 3; requests++) {
    while (clock.pending < 1) await systemClock.sleep(1);
    await clock.advance(1_999);
    assert.equal(api.requests.length, requests);
    await clock.advance(1);
  }
  await failure;
  assert.equal(api.requests.length, 4);
});

test('KubeClient rejects a response over the size limit', async () => {
  await assert.rejects(client(inCluster(), { maxBodyBytes: 10 }).get('/api/v1/nodes/n1', signal), {
    code: 'RESOURCE_EXHAUSTED',
  });
});

test("KubeClient rejects with the signal's reason when the caller aborts", async () => {
  const caller = new AbortController();
  api.faults.push('hang');
  const call = client(inCluster()).get('/api/v1/nodes/n1', caller.signal);
  caller.abort(new Error('gone home'));
  await assert.rejects(call, { message: 'gone home' });
});

test('KubeClient.watch yields events until the server closes the stream', async () => {
  const events: unknown[] = [];
  const watching = (async () => {
    for await (const event of client(inCluster()).watch('/api/v1/pods?watch=true', signal)) {
      events.push(event);
      api.endWatches();
    }
  })();
  while (api.watchers === 0) await systemClock.sleep(5);
  api.sendEvent({ type: 'BOOKMARK' });
  await watching;
  assert.deepEqual(events, [{ type: 'BOOKMARK' }]);
});
