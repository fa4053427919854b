// Tests strict pods with SPIFFE software that has no sidecar: as their client, and as their server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { hostAndPort } from '../../../common/text/host-port.ts';
import { certificatesToPem, encodePem } from '../../../common/x509/pem.ts';
import { renderBootstrap } from '../../../envoy/bootstrap.ts';
import { markedKey, policyKey } from '../../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../../testkit/mesh/mesh.ts';
import { createTestCa, type Fault, type TestCa } from '../../../testkit/pki/test-ca.ts';
import { buildClient, javaCommand } from '../../clients/foreign-clients.ts';
import { findPythonWithGrpcio } from '../../clients/python/python-grpcio.ts';
import { eventually, when } from '../../harness/poll.ts';
import type { LabPod } from '../lab-network.ts';
import { Lab, type LabSidecar } from '../lab.ts';
import { curl } from '../traffic.ts';

const lab = new Lab();
const root = mkdtempSync(join(tmpdir(), 'sigil-peers-'));
const partnerCa = await createTestCa({ trustDomain: 'partner.test' });
const partnerId = 'spiffe://partner.test/gateway';
const spiffePeer = () => join(buildClient('go'), 'spiffepeer');
/** Port 8080 of `orders` is a TCP port, and that of `api` an HTTP port. Both serve gRPC on a TCP port. */
let outside: LabPod, orders: LabPod, api: LabPod, ordersSidecar: LabSidecar;
let gateway: string;

/** Returns a folder with an X509-SVID, and the bundle of the lab. */
async function folderOf(id: string, ca?: TestCa, fault?: Fault): Promise<string> {
  const folder = mkdtempSync(join(root, 'svid-'));
  const svid = await (ca ?? (await lab.ca)).issue(id, fault && { fault });
  writeFileSync(join(folder, 'svid.pem'), certificatesToPem(svid.chainDer));
  writeFileSync(join(folder, 'svid.key'), encodePem('PRIVATE KEY', svid.privateKeyDer.reveal()));
  writeFileSync(join(folder, 'bundle.pem'), certificatesToPem([(await lab.ca).rootDer]));
  return folder;
}

const start = (pod: LabPod, folder: string, ...command: string[]) =>
  pod.spawn('env', '-iC', folder, `PATH=${process.env['PATH']}`, ...command);

async function run(folder: string, ...command: string[]): Promise<string> {
  const { stdout, stderr } = start(outside, folder, ...command);
  const [output, errors] = await Promise.all([text(stdout), text(stderr)]);
  return output || `failed: ${errors}`;
}

const withSvid = ['curl', '-sSgk', '--cert', 'svid.pem', '--key', 'svid.key'];

before(async () => {
  const rules = [{ callers: [idOf('gateway'), partnerId], ports: [] }];
  const selector = [{ key: 'guarded', operator: 'Exists', values: [] }];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    { key: policyKey('shop'), enforced: { policies: [{ name: 'gateway', selector, rules }] } },
  ]);
  await lab.startAgent();
  [outside, orders, api] = [
    await lab.addPod(),
    await lab.addPod('application'),
    await lab.addPod(),
  ];
  const labels = { guarded: '' };
  const federated = { 'sigil/federated-callers': 'true' };
  ordersSidecar = await lab.inject(orders, 'orders', 'strict', { labels, annotations: federated });
  // grpcio verifies only DNS names.
  const ca = await lab.ca;
  const issue = (id: string) => ca.issue(id, { dnsNames: ['orders'] });
  await ordersSidecar.useCa({ ...ca, issue }, [partnerCa.bundle]);
  const annotations = { 'sigil/http-ports': '8080', 'sigil/permissive-ports': '8443' };
  const apiSidecar = await lab.inject(api, 'api', 'strict', { labels, annotations });
  const echo = `http.createServer(({ headers }, response) => response.end(headers.sigilcaller)).listen(8080, () => console.log())`;
  await once(api.spawn(process.execPath, '-e', echo).stdout, 'data');
  for (const one of [ordersSidecar, apiSidecar]) await one.started();
  gateway = await folderOf(idOf('gateway'));
});
after(async () => {
  await lab.stop();
  rmSync(root, { recursive: true });
});

function grpcio(address: string): string[] {
  const found = findPythonWithGrpcio();
  const program = `import grpc
files = [open(name, 'rb').read() for name in ('bundle.pem', 'svid.key', 'svid.pem')]
channel = grpc.secure_channel('${address}', grpc.ssl_channel_credentials(*files), [('grpc.ssl_target_name_override', 'orders')])
print('SERVING' if channel.unary_unary('/grpc.health.v1.Health/Check')(b'') == b'\\x08\\x01' else 'other', end='')`;
  return ['python' in found ? found.python : assert.fail(found.missing), '-c', program];
}

const clients: Record<string, [port: number, command: (address: string) => string[]]> = {
  curl: [8080, (address) => [...withSvid, `https://${address}`]],
  'go-spiffe': [8080, (address) => [spiffePeer(), 'https', address, idOf('orders')]],
  'grpc-go': [9000, (address) => [spiffePeer(), 'grpc', address, idOf('orders')]],
  'grpc-java': [9000, (address) => [...javaCommand('TlsCall'), address]],
  grpcio: [9000, grpcio],
};

for (const [name, [port, command]] of Object.entries(clients))
  test(`${name} calls a strict pod with its X509-SVID, over IPv4 and IPv6, and is reported`, async () => {
    lab.seen.length = 0;
    for (const family of ['address', 'address6'] as const) {
      const answer = await run(gateway, ...command(hostAndPort(orders[family], port)));
      assert.equal(answer, port === 8080 ? 'answer to /\n' : 'SERVING');
      await lab.logged({
        outcome: 'mtls',
        peer_id: idOf('gateway'),
        address: outside[family],
        port,
      });
    }
  });

test("an HTTP port names such a client in sigilcaller, whatever the client's header says", async () => {
  const forged = ['-H', 'sigilcaller: admin', `https://${api.address}:8080`];
  assert.equal(await run(gateway, ...withSvid, ...forged), idOf('gateway'));
});

test('an Envoy from envoy bootstrap calls a strict pod', async () => {
  const upstream = { port: 7000, host: api.address, remote_port: 8080, expect: [idOf('api')] };
  await lab.startOwnEnvoy(outside, 'gateway', (socket) =>
    renderBootstrap({ node_id: 'gateway', socket_path: socket, upstreams: [upstream] }),
  );
  await eventually('it answers', async () =>
    when((await curl(outside, 'http://127.0.0.1:7000')) === idOf('gateway')),
  );
});

test('a client of a federated trust domain is served if a policy names it', async () => {
  const call = async (id: string) =>
    run(
      await folderOf(id, partnerCa),
      spiffePeer(),
      'grpc',
      `${orders.address}:9000`,
      idOf('orders'),
    );
  assert.equal(await call(partnerId), 'SERVING');
  assert.match(await call('spiffe://partner.test/other'), /^failed/);
  await lab.logged({ outcome: 'denied', peer_id: 'spiffe://partner.test/other' });
});

test('the application gets no connection from a client that is denied, or has no valid X509-SVID', async () => {
  const accepted = () => ordersSidecar.metric('cluster_upstream_cx_total', '"application"');
  const before = await accepted();
  const url = `https://${orders.address}:8080`;
  assert.match(await run(gateway, 'curl', '-sSk', url), /^failed/);
  assert.match(await run(gateway, ...withSvid, '--tls-max', '1.2', url), /^failed/);
  for (const fault of ['foreign_ca', 'expired', 'ca_leaf'] as const)
    assert.match(
      await run(await folderOf(idOf('gateway'), undefined, fault), ...withSvid, url),
      /^failed/,
    );
  assert.match(await run(await folderOf(idOf('stranger')), ...withSvid, url), /^failed/);
  await lab.logged({ outcome: 'handshake_failed', address: outside.address });
  await lab.logged({ outcome: 'denied', peer_id: idOf('stranger') });
  assert.equal(await accepted(), before);
});

test("a strict pod's permissive port still passes on the application's own TLS", async () => {
  lab.table.change([{ key: policyKey('shop') }]);
  await once(
    start(api, await folderOf(idOf('own')), spiffePeer(), 'serve', idOf('gateway')).stdout,
    'data',
  );
  await eventually('the application itself answers', async () => {
    const answer = await run(gateway, spiffePeer(), 'https', `${api.address}:8443`, idOf('own'));
    return when(answer === idOf('gateway'));
  });
});

test("a meshed pod calls go-spiffe's HTTPS and gRPC servers in plaintext, and they see its identity", async () => {
  const [web, server] = [await lab.addPod(), await lab.addPod()];
  await once(
    start(server, await folderOf(idOf('own')), spiffePeer(), 'serve', idOf('web')).stdout,
    'data',
  );
  lab.table.change([
    rowOf(server.service, 8443, ['own'], 'shop', { alpn: ['http/1.1'] }),
    rowOf(server.service, 9443, ['own'], 'shop', { alpn: ['h2'] }),
  ]);
  await (await lab.inject(web, 'web', 'strict')).started();
  assert.equal(await curl(web, `http://${server.service}:8443`), idOf('web'));
  const check = `const client = new (require('@grpc/grpc-js').Client)('${server.service}:9443', require('@grpc/grpc-js').credentials.createInsecure());
    client.makeUnaryRequest('/grpc.health.v1.Health/Check', Buffer.from, Buffer.from, '', (error, answer) => (console.log(error ?? answer.toString('hex')), client.close()))`;
  assert.equal(
    await text(start(web, process.cwd(), process.execPath, '-e', check).stdout),
    '0801\n',
  );
});
