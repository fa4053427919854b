import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test, type TestContext } from 'node:test';
import { startCompanyProxy } from '../../testkit/network/company-proxy.ts';
import { startCompanyServer } from '../../testkit/network/company-server.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { FakeKubeApi } from '../../testkit/kubernetes/kube-api-server.ts';
import { createKubePki, type KubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { systemClock } from '../clock/clock.ts';
import { KubeClient } from './kube-client.ts';
import { kubeConfigAccess } from './kube-config.ts';
import { UserCluster } from './user-cluster.ts';

type Fields = Readonly<Record<string, unknown>>;

const signal = new AbortController().signal;
let pki: KubePki;
let api: FakeKubeApi;

before(async () => {
  // On a busy machine, loading the library takes longer than a call's timeout.
  await import('@kubernetes/client-node');
  pki = await createKubePki();
  api = await FakeKubeApi.start(await pki.issue(['127.0.0.1']));
  api.objects.set('nodes/n1', { metadata: { uid: 'u' } });
});
after(() => api.stop());

/** Creates a folder with a kubeconfig whose user and cluster have the given fields. */
function setUp(t: TestContext, user: Fields, cluster: Fields = {}) {
  const folder = temporaryFolder();
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  write('ca.crt', pki.caPem);
  const config = {
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k', user: 'u' } }],
    clusters: [
      {
        name: 'k',
        cluster: {
          server: `https://127.0.0.1:${api.port}`,
          'certificate-authority': 'ca.crt',
          ...cluster,
        },
      },
    ],
    users: [{ name: 'u', user }],
  };
  write('kubeconfig', JSON.stringify(config));
  api.requests.length = 0;
  api.bearerToken = undefined;
  t.after(() => (api.bearerToken = undefined));
  const clock = new FakeClock();
  const access = kubeConfigAccess(join(folder, 'kubeconfig'), clock);
  const kube = new KubeClient({ access, clock: systemClock });
  const get = () => kube.get('/api/v1/nodes/n1', signal);
  const tokens = () => api.requests.map(({ authorization }) => authorization?.slice(7));
  return { folder, write, clock, access, get, tokens };
}

test('kubeConfigAccess resolves tokenFile relative to the kubeconfig, prefers it to token and rereads it', async (t) => {
  const { write, get, tokens } = setUp(t, { token: 'static', tokenFile: './token' });
  write('token', 'first\n');
  await get();
  write('token', 'second');
  await get();
  assert.deepEqual(tokens(), ['first', 'second']);
});

test('kubeConfigAccess names a missing or empty token file and sends no request', async (t) => {
  const { write, get, tokens } = setUp(t, { tokenFile: 'token' });
  await assert.rejects(get(), { code: 'INTERNAL', message: /kubeconfig": .*token/ });
  write('token', '\n');
  await assert.rejects(get(), { message: /the token file "token" is empty/ });
  assert.deepEqual(tokens(), []);
});

const dangling: readonly (readonly [name: string, config: Fields, message: RegExp])[] = [
  [
    'user',
    { clusters: [{ name: 'k', cluster: { server: 'https://127.0.0.1:1' } }] },
    /: user "zoë" was not found for context "prod-zürich"$/,
  ],
  ['cluster', { clusters: [] }, /: cluster "k" was not found for context "prod-zürich"$/],
  ['context', { contexts: [] }, /: context was not found for specified context: prod-zürich$/],
  ['current context', { 'current-context': '' }, /: current-context is not set$/],
];
for (const [name, changes, message] of dangling) {
  test(`kubeConfigAccess rejects a kubeconfig whose ${name} is missing and names it`, async (t) => {
    const { write, access } = setUp(t, {});
    const config = {
      'current-context': 'prod-zürich',
      contexts: [{ name: 'prod-zürich', context: { cluster: 'k', user: 'zoë' } }],
      users: [{ name: 'sigil', user: { token: 'secret' } }],
      ...changes,
    };
    write('kubeconfig', JSON.stringify(config));
    await assert.rejects(access(), { code: 'INTERNAL', message });
  });
}

/** Sets up a credential plugin that records its input and prints `answer.json`. */
function setUpPlugin(t: TestContext, exec: Fields = {}, cluster: Fields = {}) {
  const base = setUp(t, { exec: { command: './plugin', ...exec } }, cluster);
  const path = (name: string) => join(base.folder, name);
  base.write(
    'plugin',
    `#!/bin/sh\nprintf '%s %s\\n' "$KUBERNETES_EXEC_INFO" "$1$EXTRA" >>'${path('invocations')}'\ncat '${path('answer.json')}'\n`,
  );
  chmodSync(path('plugin'), 0o755);
  const setOutput = (status: Fields) =>
    base.write('answer.json', JSON.stringify({ kind: 'ExecCredential', status }));
  const invocations = () => readFileSync(path('invocations'), 'utf8').trimEnd().split('\n');
  return { ...base, setOutput, invocations };
}

test('ExecPlugin caches a credential without expiry until the API server rejects it', async (t) => {
  const { setOutput, get, tokens, invocations } = setUpPlugin(t);
  setOutput({ token: 'first' });
  await get();
  setOutput({ token: 'second' });
  await get();
  api.bearerToken = 'second';
  await get();
  assert.deepEqual(tokens(), ['first', 'first', 'first', 'second']);
  assert.equal(invocations().length, 2);
});

test('ExecPlugin runs the plugin again when the credential has expired', async (t) => {
  const { setOutput, clock, get, tokens } = setUpPlugin(t);
  const end = new Date(clock.now() + 60_000).toISOString();
  setOutput({ token: 'first', expirationTimestamp: end });
  await get();
  setOutput({ token: 'second', expirationTimestamp: end });
  await clock.advance(59_999);
  await get();
  await clock.advance(1);
  await get();
  assert.deepEqual(tokens(), ['first', 'first', 'second']);
});

test('ExecPlugin passes arguments, variables and, with provideClusterInfo, the cluster', async (t) => {
  const config = { audience: 'a' };
  const apiVersion = 'client.authentication.k8s.io/v1';
  const exec = { apiVersion, args: ['one'], env: [{ name: 'EXTRA', value: 'two' }] };
  const plain = setUpPlugin(t, exec);
  plain.setOutput({ token: 'x' });
  await plain.get();
  const head = { kind: 'ExecCredential', apiVersion };
  assert.deepEqual(plain.invocations(), [
    `${JSON.stringify({ ...head, spec: { interactive: false } })} onetwo`,
  ]);
  const extensions = [{ name: 'client.authentication.k8s.io/exec', extension: config }];
  const withClusterInfo = setUpPlugin(t, { ...exec, provideClusterInfo: true }, { extensions });
  withClusterInfo.setOutput({ token: 'x' });
  await withClusterInfo.get();
  const [text = ''] = withClusterInfo.invocations();
  const { spec } = JSON.parse(text.slice(0, text.lastIndexOf(' '))) as {
    spec: { cluster: Fields };
  };
  assert.deepEqual(spec.cluster, {
    server: `https://127.0.0.1:${api.port}`,
    'certificate-authority-data': Buffer.from(pki.caPem).toString('base64'),
    config,
  });
});

test("kubeConfigAccess uses a plugin's client certificate and replaces it after a rejection", async (t) => {
  const { setOutput, access } = setUpPlugin(t);
  const [first, second] = [await pki.issue(['a']), await pki.issue(['b'])];
  const presented = async () => (await access()).agent.options.cert?.toString();
  setOutput({ clientCertificateData: first.certPem, clientKeyData: first.keyPem });
  assert.equal(await presented(), first.certPem);
  const { agent, refused } = await access();
  assert.equal((await access()).agent, agent);
  refused?.();
  setOutput({ clientCertificateData: second.certPem, clientKeyData: second.keyPem });
  assert.equal(await presented(), second.certPem);
});

const badPlugins: readonly (readonly [name: string, exec: Fields, status: Fields, RegExp])[] = [
  [
    'is not installed',
    {
      command: 'no-such-plugin',
      installHint: 'get it\nsomewhere',
      // An unreadable folder in the user's own PATH would make the error "permission denied".
      env: [{ name: 'PATH', value: '/usr/bin' }],
    },
    {},
    /exec plugin no-such-plugin cannot be run: no such file or directory \(get it\)$/,
  ],
  ['fails', { command: 'ls', args: ['/absent'] }, {}, /exec plugin ls failed with 2: ls: .*absent/],
  ['returns no credential', {}, {}, /gave neither a token nor a certificate$/],
  [
    'returns a key without a certificate',
    {},
    { clientKeyData: 'secret' },
    /a certificate without a key, or a key alone$/,
  ],
];
for (const [name, exec, status, message] of badPlugins) {
  test(`kubeConfigAccess reports an exec plugin that ${name}`, async (t) => {
    const { setOutput, access } = setUpPlugin(t, exec);
    setOutput(status);
    await assert.rejects(access(), { code: 'INTERNAL', message });
  });
}

test("kubeConfigAccess verifies the API server with the host's CAs when the kubeconfig has no CA", async (t) => {
  const server = await startCompanyServer(t, (_, response) => response.end('{"kind":"Node"}'));
  const cluster = { server: server.url, 'certificate-authority': undefined };
  await assert.rejects(setUp(t, {}, cluster).get(), { code: 'UNAVAILABLE' });
  server.trust();
  assert.deepEqual(await setUp(t, {}, cluster).get(), { kind: 'Node' });
});

test('kubeConfigAccess keeps one connection for successive requests', async (t) => {
  const { access, get } = setUp(t, { token: 'static' });
  const { mock } = t.mock.method((await access()).agent, 'createConnection');
  for (let count = 0; count < 3; count++) await get();
  assert.equal(mock.callCount(), 1);
});

test("the server's kubeconfigs and sigil reach a cluster through HTTPS_PROXY, with the CA in SSL_CERT_FILE", async (t) => {
  const service = await startCompanyServer(t, ({ headers }, response) =>
    response.writeHead(headers.upgrade ? 403 : 200).end('{"items":[]}'),
  );
  const proxy = await startCompanyProxy(t);
  const { folder } = setUp(
    t,
    { token: 'a' },
    { server: service.outerUrl, 'certificate-authority': undefined },
  );
  const path = join(folder, 'kubeconfig');
  const user = () => new UserCluster(path, '', process.env);
  await assert.rejects(user().listPods('a', 'b'), /certificate/);
  service.trust();
  assert.deepEqual(await user().listPods('a', 'b'), []);
  await assert.rejects(
    user().exec({ namespace: 'a', name: 'b' }, 'c', ['true'], {
      stdout: process.stdout,
      stderr: process.stderr,
    }),
    /right to get and create pods.exec/,
  );
  const client = new KubeClient({ access: kubeConfigAccess(path), clock: systemClock });
  assert.deepEqual(await client.get('/api', signal), { items: [] });
  assert.deepEqual(new Set(proxy.targets), new Set([new URL(service.outerUrl).host]));
});
