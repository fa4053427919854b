// Tests the bootstrap of `envoy bootstrap -mesh` with a real server, agent and Envoys.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { certificatesToPem } from '../../../common/x509/pem.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { issueWithUris } from '../../../testkit/pki/any-uris.ts';
import { createTestCa } from '../../../testkit/pki/test-ca.ts';
import { startAgent } from '../../harness/agent.ts';
import { envoyUnderOwnName, startEnvoy } from '../../harness/envoy.ts';
import { startHttpService } from '../../harness/http-service.ts';
import { LocalMesh } from '../../harness/local-mesh.ts';
import { eventually, when } from '../../harness/poll.ts';
import { prerequisite } from '../../harness/prerequisite.ts';
import { startServer } from '../../harness/server.ts';
import { register } from '../../harness/sidecar-pair.ts';
import { get } from '../../harness/traffic.ts';
import { Workspace } from '../../harness/workspace.ts';

const workspace = new Workspace();
let lab: Awaited<ReturnType<typeof startLab>>;
before(async () => {
  lab = await startLab();
});
after(() => workspace.dispose());

const callsPass = prerequisite(
  'without a policy, each inbound listener forwards to its own application',
  async () => {
    const { local, applications } = lab;
    const answer = await waitForStatus(local.http, 200);
    assert.deepEqual(JSON.parse(answer.body), { caller: 'spiffe://demo.test/web' });
    assert.equal(applications.tcp.answered(), 0);
    await waitForStatus(local.tcp, 200);
    assert.equal(applications.tcp.answered(), 1);
  },
);

test('mesh connections, prove and policy suggest name the caller on loopback', async (t) => {
  await callsPass(t);
  const { inbound, server } = lab;
  const ports = [inbound.http, inbound.tcp].sort().join(', ');
  await waitForOutput(
    ['policy', 'suggest', '-namespace', 'shop'],
    new RegExp(`serviceAccount: web }\\s+ports: \\[${ports}\\]`),
  );
  await waitForOutput(['connections'], new RegExp(`shop/web -> shop/orders:${inbound.tcp}: mtls`));
  const proof = await server.cli('mesh', 'prove', '-from=shop/web', '-to=shop/orders', '-wait=20s');
  assert.equal(proof.code, 0, proof.stdout + proof.stderr);
});

test('mesh block closes the connection of a caller and refuses its requests, until mesh unblock', async (t) => {
  await callsPass(t);
  const { local, server } = lab;
  const open = connect(local.tcp, '127.0.0.1').on('error', () => undefined);
  open.write('GET / HTTP/1.1\r\nhost: orders\r\n\r\n');
  await once(open, 'data');

  const flags = ['-spiffeID=spiffe://demo.test/web', '-wait=20s'];
  const { stdout } = await server.cli('mesh', 'block', ...flags);
  assert.match(stdout, /acknowledged it: 1\./);
  await eventually('the connection closes', () => when(open.destroyed));
  await assert.rejects(get(local.tcp));
  await waitForStatus(local.http, 403);

  await server.cli('mesh', 'unblock', ...flags);
  for (const port of [local.http, local.tcp]) await waitForStatus(port, 200);
});

test('a policy closes the open connection of a denied caller on a TCP listener, and refuses new ones', async (t) => {
  await callsPass(t);
  const { applications, inbound, local, mesh } = lab;
  const open = connect(local.tcp, '127.0.0.1').on('error', () => undefined);
  open.write('GET / HTTP/1.1\r\nhost: orders\r\n\r\n');
  await once(open, 'data');

  mesh.enforce('orders', [{ from: [{ serviceAccount: 'web' }], ports: [inbound.http] }]);

  await eventually('the denied connection closes', () => when(open.destroyed));
  const answered = applications.tcp.answered();
  await assert.rejects(get(local.tcp));
  assert.equal(applications.tcp.answered(), answered);
  await waitForStatus(local.http, 200);
  await waitForOutput(
    ['explain', '-from=shop/web', '-to=shop/orders'],
    new RegExp(`shop/web -> shop/orders:${inbound.tcp}: denied`),
  );
});

test('an http rule decides each request on an HTTP listener', async (t) => {
  await callsPass(t);
  const { local, mesh } = lab;
  mesh.enforce('orders', [{ from: [{ serviceAccount: 'web' }], http: [{ pathPrefix: '/open' }] }]);
  const denied = await waitForStatus(local.http, 403);
  assert.match(denied.body, /no policy lets spiffe:\/\/demo\.test\/web make this request/);
  await waitForStatus(local.http, 200, '/open/1');
});

test('an Envoy with an identity but no MeshWorkload lets nobody in after its fetch timeout', async () => {
  const { agent, local, mesh, server, inbound } = lab;
  const binary = envoyUnderOwnName(workspace, 'envoy-loner');
  await register(server, agent, 'loner', binary, 3600);
  const application = await startHttpService(workspace);
  const loner = await mesh.startEnvoy(binary, {
    node_id: 'loner',
    socket_path: agent.socketPath,
    initial_fetch_timeout_ms: 200,
    inbound: [
      listener(inbound.lonerHttp, application.port, 'http'),
      listener(inbound.lonerTcp, application.port, 'tcp'),
    ],
  });
  await waitForStatus(local.lonerHttp, 403);
  await assert.rejects(get(local.lonerTcp));
  assert.equal(application.answered(), 0);
  await loner.process.printed(/matches no MeshWorkload/);
});

test('a federated caller in `allow` needs a policy, and a malformed URI does not pass for its ID', async () => {
  const { agent, mesh, server } = lab;
  const partner = 'spiffe://partner.test/api';
  const ca = await createTestCa({ trustDomain: 'partner.test' });
  const path = workspace.path('partner.pem');
  writeFileSync(path, certificatesToPem([ca.rootDer]));
  await server.json('bundle', 'set', '-id', 'spiffe://partner.test', '-path', path);
  const [http, tcp] = [await freePort(), await freePort()];
  const application = await startHttpService(workspace);
  const allow = ['spiffe://demo.test/*', 'spiffe://partner.test/*'];
  await mesh.startEnvoy(mesh.addWorkload('gate', [http, tcp], [http]).binary, {
    node_id: 'gate',
    socket_path: agent.socketPath,
    bundle_name: 'ALL',
    inbound: [
      { ...listener(http, application.port, 'http'), allow },
      { ...listener(tcp, application.port, 'tcp'), allow },
    ],
  });
  const callAs = async (uri: string, port: number) => {
    const options = { host: '127.0.0.1', port, rejectUnauthorized: false };
    const socket = connectTls({ ...(await issueWithUris(ca, [uri])), ...options });
    let answer = '';
    socket.on('data', (part: Buffer) => (answer += part.toString()));
    socket.write('GET / HTTP/1.1\r\nhost: gate\r\nconnection: close\r\n\r\n');
    await new Promise((resolve) => socket.on('error', resolve).on('close', resolve));
    return answer;
  };
  const waitForAnswer = (port: number) =>
    eventually(`port ${port} answers`, async () => (await callAs(partner, port)) || undefined);

  assert.match(await waitForAnswer(http), /^HTTP\/1\.1 403/);
  assert.equal(await callAs(partner, tcp), '');
  assert.equal(application.answered(), 0);

  mesh.enforce('gate', [{ from: [{ spiffeID: partner }], ports: [tcp] }]);
  assert.match(await waitForAnswer(tcp), /^HTTP\/1\.1 200/);
  // With the port appended, this URI starts with the grant.
  assert.equal(await callAs(`${partner} ${tcp};`, tcp), '');
});

async function startLab() {
  const ports = async () => ({
    http: await freePort(),
    tcp: await freePort(),
    lonerHttp: await freePort(),
    lonerTcp: await freePort(),
  });
  const [inbound, local] = [await ports(), await ports()];
  const mesh = new LocalMesh(workspace, 'shop', 'demo.test', ['partner.test']);
  const web = mesh.addWorkload('web');
  const orders = mesh.addWorkload('orders', [inbound.http, inbound.tcp], [inbound.http]);
  const server = await startServer(workspace, { settings: [mesh.serverSetting] });
  const agent = await startAgent(workspace, server, { settings: ['serve_mesh = true'] });
  const applications = {
    http: await startHttpService(workspace),
    tcp: await startHttpService(workspace),
  };
  await mesh.startEnvoy(orders.binary, {
    node_id: 'orders',
    socket_path: agent.socketPath,
    inbound: (['http', 'tcp'] as const).map((protocol) =>
      listener(inbound[protocol], applications[protocol].port, protocol),
    ),
  });
  await startEnvoy(workspace, web.binary, {
    node_id: 'web',
    socket_path: agent.socketPath,
    upstreams: (['http', 'tcp', 'lonerHttp', 'lonerTcp'] as const).map((name) => ({
      port: local[name],
      host: '127.0.0.1',
      remote_port: inbound[name],
      expect: ['spiffe://demo.test/*'],
      protocol: 'tcp',
    })),
  });
  return { mesh, server, agent, applications, inbound, local };
}

function listener(port: number, app_port: number, protocol: 'http' | 'tcp') {
  return { address: '127.0.0.1', port, app_port, protocol, allow: ['spiffe://demo.test/*'] };
}

function waitForStatus(port: number, status: number, path = '/') {
  return eventually(`port ${port} answers ${path} with ${status}`, async () => {
    const answer = await get(port, undefined, path);
    assert.equal(answer.status, status, answer.body);
    return answer;
  });
}

async function waitForOutput(command: readonly string[], pattern: RegExp): Promise<void> {
  await eventually(
    `mesh ${command.join(' ')} prints ${String(pattern)}`,
    async () => {
      const { stdout, stderr } = await lab.server.cli('mesh', ...command);
      assert.match(stdout + stderr, pattern);
      return true;
    },
    { everyMs: 1_500 },
  );
}
