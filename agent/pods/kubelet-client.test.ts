import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test, type TestContext } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { inspect } from 'node:util';
import { silentLogger, type Logger } from '../../common/log/logger.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { FakeKubelet } from '../../testkit/kubernetes/kube-kubelet.ts';
import {
  createKubePki,
  type KubeCertificate,
  type KubePki,
} from '../../testkit/kubernetes/kube-pki.ts';
import { KubeletClient } from './kubelet-client.ts';
import type { KubeletAuth, SecureKubelet } from './kubelet-credentials.ts';

const signal = new AbortController().signal;
let folder: string;
let pki: KubePki;
let foreignCaPem: string;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'sigil-kubelet-'));
  pki = await createKubePki();
  foreignCaPem = (await createKubePki()).caPem;
});
after(() => rmSync(folder, { recursive: true }));

let files = 0;
function file(content: string): string {
  const path = join(folder, `file-${files++}`);
  writeFileSync(path, content);
  return path;
}

const local = {
  host: '127.0.0.1',
  names: [] as readonly string[],
  certificatePath: undefined,
  auth: { kind: 'anonymous' } as const,
};

interface Fixture {
  readonly kubelet: FakeKubelet;
  readonly clock: FakeClock;
  readonly client: (changes?: Partial<SecureKubelet>, log?: Logger) => KubeletClient;
}

async function setUp(t: TestContext, names = ['node-1'], notBefore?: Date): Promise<Fixture> {
  const server = await pki.issue(names, { ...(notBefore !== undefined && { notBefore }) });
  const kubelet = await FakeKubelet.start({ server, clientCaPem: pki.caPem });
  t.after(() => kubelet.stop());
  const clock = new FakeClock();
  return {
    kubelet,
    clock,
    client(changes = {}, log = silentLogger) {
      const endpoint = {
        kind: 'secure' as const,
        ...local,
        port: kubelet.port,
        caPath: file(pki.caPem),
        ...changes,
      };
      const client = new KubeletClient({ endpoint, reloadIntervalMs: 60_000, clock, log });
      t.after(() => client.close());
      return client;
    },
  };
}

test('KubeletClient ignores the certificate’s names when no names are configured', async (t) => {
  const { client } = await setUp(t, ['some-node']);
  assert.match((await client().fetchPods(signal)).toString(), /PodList/);
});

test('KubeletClient requires a CA-signed certificate to name the dialled address or the node', async (t) => {
  for (const has of ['node-1', '127.0.0.1']) {
    const { client } = await setUp(t, [has]);
    await client({ names: ['127.0.0.1', 'node-1'] }).fetchPods(signal);
  }
  const other = await setUp(t, ['node-2', '10.0.0.2']);
  await assert.rejects(other.client({ names: ['127.0.0.1', 'node-1'] }).fetchPods(signal), {
    code: 'UNAVAILABLE',
    message:
      /^unable to perform request: the kubelet's certificate is refused: it names DNS:node-2, IP Address:10.0.0.2, not 127.0.0.1 or node-1$/,
  });
});

for (const names of [[], ['localhost']]) {
  test(`KubeletClient rejects an expired or untrusted certificate with the names [${names.join()}]`, async (t) => {
    const expired = await setUp(t, ['localhost'], new Date('2020-01-01'));
    await assert.rejects(expired.client({ names }).fetchPods(signal), {
      message: /certificate has expired/,
    });
    const foreign = await setUp(t, ['localhost']);
    await assert.rejects(foreign.client({ names, caPath: file(foreignCaPem) }).fetchPods(signal), {
      message: /certificate signature failure/,
    });
  });
}

/**
 * Creates a certificate as a kubelet does for itself: signed by a private CA, for the host name
 * only.
 */
async function ownCertificate(notBefore?: Date): Promise<KubeCertificate> {
  const issuer = await createKubePki();
  const issued = await issuer.issue(['node-1'], { ...(notBefore !== undefined && { notBefore }) });
  return { certPem: `${issued.certPem}\n${issuer.caPem}`, keyPem: issued.keyPem };
}

/** Starts a TLS server that records everything a client sends until it disconnects. */
async function listener(t: TestContext, { certPem, keyPem }: KubeCertificate) {
  const { promise: received, resolve } = Promise.withResolvers<string>();
  const server = createTlsServer({ cert: certPem, key: keyPem }, (socket) => {
    let text = '';
    socket.on('data', (chunk: Buffer) => (text += chunk.toString()));
    socket.on('close', () => resolve(text));
    socket.on('error', () => undefined);
  });
  // The client disconnected during the handshake.
  server.on('tlsClientError', () => resolve(''));
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  t.after(() => server.close());
  return { port: (server.address() as AddressInfo).port, received };
}

async function setUpWithOwnCertificate(t: TestContext, own: KubeCertificate) {
  const made = await setUp(t);
  made.kubelet.replaceCertificate(own);
  return made;
}

for (const key of ['certificatePath', 'caPath'] as const) {
  test(`KubeletClient accepts the certificate pinned in ${key}, whatever its names or expiry`, async (t) => {
    const own = await ownCertificate(new Date('2020-01-01'));
    const { kubelet, client } = await setUpWithOwnCertificate(t, own);
    await client({ names: ['127.0.0.1'], [key]: file(own.certPem) }).fetchPods(signal);
    assert.equal(kubelet.requests.length, 1);
  });
}

test('KubeletClient never sends the token to an unverified kubelet, and reports the state of the pinned file', async (t) => {
  const other = await ownCertificate();
  const files: readonly (readonly [path: string | undefined, words: RegExp])[] = [
    [undefined, /is refused: certificate signature failure$/],
    [file(other.certPem), /, and "\/.*" holds another one$/],
    [file('garbage'), /is unusable: no certificate in it$/],
    ['/absent', /, and "\/absent" is unusable: no such file or directory$/],
  ];
  const { client } = await setUp(t);
  for (const [certificatePath, message] of files) {
    const { port, received } = await listener(t, await ownCertificate());
    const auth = { kind: 'token', tokenPath: file('secret') } as const;
    await assert.rejects(client({ port, certificatePath, auth }).fetchPods(signal), { message });
    assert.equal(await received, '');
  }
});

test('KubeletClient falls back to the CA when the pinned certificate does not match', async (t) => {
  const { client } = await setUp(t, ['node-1']);
  const certificatePath = file((await ownCertificate()).certPem);
  await client({ names: ['node-1'], certificatePath }).fetchPods(signal);
  await client({ names: ['node-1'], certificatePath: '/absent' }).fetchPods(signal);
});

test('KubeletClient accepts a regenerated certificate as soon as the file has it', async (t) => {
  const [first, second] = [await ownCertificate(), await ownCertificate()];
  const { kubelet, client } = await setUpWithOwnCertificate(t, first);
  const certificatePath = file(first.certPem);
  const kubeletClient = client({ certificatePath });
  await kubeletClient.fetchPods(signal);
  kubelet.replaceCertificate(second);
  await assert.rejects(kubeletClient.fetchPods(signal), { code: 'UNAVAILABLE' });
  writeFileSync(certificatePath, second.certPem);
  await kubeletClient.fetchPods(signal);
  assert.equal(kubelet.requests.length, 2);
});

test('KubeletClient skips verification when no CA is configured', async (t) => {
  const { client } = await setUp(t, ['x'], new Date('2020-01-01'));
  await client({ caPath: undefined }).fetchPods(signal);
});

test('KubeletClient uses plaintext HTTP without credentials on the read-only port', async (t) => {
  const kubelet = await FakeKubelet.start();
  t.after(() => kubelet.stop());
  const client = new KubeletClient({
    endpoint: { kind: 'read_only', port: kubelet.port },
    reloadIntervalMs: 1,
    clock: new FakeClock(),
    log: silentLogger,
  });
  t.after(() => client.close());
  await client.fetchPods(signal);
  assert.deepEqual(
    kubelet.requests.map(({ path, authorization }) => [path, authorization]),
    [['/pods', undefined]],
  );
});

test('KubeletClient names the setting when the read-only port takes TLS', async (t) => {
  const { kubelet, clock } = await setUp(t);
  const client = new KubeletClient({
    endpoint: { kind: 'read_only', port: kubelet.port },
    reloadIntervalMs: 1,
    clock,
    log: silentLogger,
  });
  t.after(() => client.close());
  await assert.rejects(client.fetchPods(signal), /takes TLS, set it as kubelet_secure_port/);
});

test('KubeletClient trims the token, and rereads it immediately after a 401', async (t) => {
  const { kubelet, client } = await setUp(t);
  const tokenPath = file('  first\n');
  const kubeletClient = client({ auth: { kind: 'token', tokenPath } });
  kubelet.token = 'first';
  await kubeletClient.fetchPods(signal);
  kubelet.token = 'second';
  writeFileSync(tokenPath, 'second');
  await kubeletClient.fetchPods(signal);
  kubelet.token = 'third';
  await assert.rejects(kubeletClient.fetchPods(signal), {
    code: 'UNAVAILABLE',
    message: 'unexpected status code on pods response: 401 Unauthorized',
  });
});

test('KubeletClient presents a client certificate and reloads it after the reload interval', async (t) => {
  const { kubelet, client, clock } = await setUp(t);
  const first = await pki.issue(['a'], { commonName: 'agent-1' });
  const second = await pki.issue(['a'], { commonName: 'agent-2' });
  const certificatePath = file(first.certPem);
  const keyPath = file(first.keyPem);
  const kubeletClient = client({ auth: { kind: 'certificate', certificatePath, keyPath } });
  await kubeletClient.fetchPods(signal);
  writeFileSync(certificatePath, second.certPem);
  writeFileSync(keyPath, second.keyPem);
  await kubeletClient.fetchPods(signal);
  await clock.advance(60_000);
  await kubeletClient.fetchPods(signal);
  assert.deepEqual(
    kubelet.requests.map(({ clientName }) => clientName),
    ['agent-1', 'agent-1', 'agent-2'],
  );
});

test('KubeletClient reloads the CA immediately when the kubelet presents a new certificate', async (t) => {
  const { kubelet, client } = await setUp(t);
  const caPath = file(pki.caPem);
  const kubeletClient = client({ caPath });
  await kubeletClient.fetchPods(signal);
  const renewed = await createKubePki();
  kubelet.replaceCertificate(await renewed.issue(['node-1']));
  writeFileSync(caPath, renewed.caPem);
  await kubeletClient.fetchPods(signal);
  assert.equal(kubelet.requests.length, 2);
});

test('KubeletClient logs a corrupted CA file and keeps the working credentials', async (t) => {
  const { client, clock } = await setUp(t);
  const errors: unknown[] = [];
  const log = { ...silentLogger, error: (_text: string, fields: unknown) => errors.push(fields) };
  const caPath = file(pki.caPem);
  const kubeletClient = client({ caPath }, log);
  await kubeletClient.fetchPods(signal);
  writeFileSync(caPath, 'garbage');
  await clock.advance(60_000);
  await kubeletClient.fetchPods(signal);
  assert.match(inspect(errors), /unable to parse kubelet CA/);
});

test('KubeletClient includes the status and at most 1 KiB of the body in an HTTP error', async (t) => {
  const { kubelet, client } = await setUp(t);
  const text = 'Forbidden (user=system:anonymous, verb=get, resource=nodes, subresource=proxy)';
  kubelet.faults.push({ status: 403, body: text + ' '.repeat(1000) + 'x'.repeat(1_000_000) });
  await assert.rejects(client().fetchPods(signal), (error: Error) => {
    assert.ok(error.message.startsWith(`unexpected status code on pods response: 403 ${text}`));
    assert.ok(error.message.length < 1100);
    return true;
  });
});

test('KubeletClient throws UNAVAILABLE when the kubelet resets, truncates or hangs', async (t) => {
  const { kubelet, client, clock } = await setUp(t);
  const kubeletClient = client();
  kubelet.faults.push('reset', 'truncated', 'hang');
  await assert.rejects(kubeletClient.fetchPods(signal), { code: 'UNAVAILABLE' });
  await assert.rejects(kubeletClient.fetchPods(signal), { code: 'UNAVAILABLE' });
  const hung = assert.rejects(kubeletClient.fetchPods(signal), {
    code: 'UNAVAILABLE',
    message: 'unable to perform request: no answer within 10000 ms',
  });
  while (kubelet.requests.length < 3) await new Promise((resolve) => setImmediate(resolve));
  await clock.advance(10_000);
  await hung;
});

test('KubeletClient ignores proxy environment variables', async (t) => {
  let connections = 0;
  const proxy = createServer((socket) => {
    connections++;
    socket.destroy();
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  t.after(() => proxy.close());
  const { port } = proxy.address() as { port: number };
  const names = ['HTTPS_PROXY', 'https_proxy', 'ALL_PROXY', 'HTTP_PROXY', 'NODE_USE_ENV_PROXY'];
  for (const name of names) process.env[name] = `http://127.0.0.1:${port}`;
  t.after(() => {
    for (const name of names) Reflect.deleteProperty(process.env, name);
  });
  const { client } = await setUp(t);
  await client().fetchPods(signal);
  assert.equal(connections, 0);
});

test('KubeletClient requests no path other than /pods', () => {
  const source = readFileSync(new URL('kubelet-client.ts', import.meta.url), 'utf8');
  assert.deepEqual(
    [...source.matchAll(/\}(\/\w+)`/g)].map(([, path]) => path),
    ['/pods', '/pods'],
  );
});

const badFiles: readonly (readonly [string, () => Partial<SecureKubelet>, RegExp])[] = [
  ['an absent CA', () => ({ caPath: '/absent' }), /^unable to load kubelet CA: "\/absent"$/],
  ['a CA without certificate', () => ({ caPath: file('x') }), /^unable to parse kubelet CA/],
  [
    'an absent token',
    () => ({ auth: { kind: 'token', tokenPath: '/absent' } }),
    /^unable to load token: "\/absent"$/,
  ],
  [
    'an empty token',
    () => ({ auth: { kind: 'token', tokenPath: file(' \n') } }),
    /^unable to load token/,
  ],
  [
    'an absent certificate',
    () => ({ auth: pair('/absent', file('')) }),
    /^unable to load certificate: "\/absent"$/,
  ],
  [
    'an absent key',
    () => ({ auth: pair(file(''), '/absent') }),
    /^unable to load private key: "\/absent"$/,
  ],
  ['an invalid key pair', () => ({ auth: pair(file('a'), file('b')) }), /^unable to load keypair/],
];
for (const [name, changes, message] of badFiles) {
  test(`KubeletClient rejects ${name} at construction`, async (t) => {
    const { client } = await setUp(t);
    assert.throws(() => client(changes()), { code: 'INVALID_ARGUMENT', message });
  });
}

test('KubeletClient rejects a private key that belongs to another certificate', async (t) => {
  const { client } = await setUp(t);
  const [one, other] = [await pki.issue(['a']), await pki.issue(['a'])];
  assert.throws(() => client({ auth: pair(file(one.certPem), file(other.keyPem)) }), {
    message: /^unable to load keypair/,
  });
});

function pair(certificatePath: string, keyPath: string): KubeletAuth {
  return { kind: 'certificate', certificatePath, keyPath };
}
