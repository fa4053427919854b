// Tests what only the sidecars of `envoy bootstrap` do with HTTP. integration/mesh/clients compares
// them with the mesh.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, createServer, request, type IncomingMessage } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { renderBootstrap } from '../../../envoy/bootstrap.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { startAgent } from '../../harness/agent.ts';
import { envoyUnderOwnName, startEnvoy } from '../../harness/envoy.ts';
import { startServer } from '../../harness/server.ts';
import { register } from '../../harness/sidecar-pair.ts';
import { Workspace } from '../../harness/workspace.ts';

const workspace = new Workspace();
after(() => workspace.dispose());
const server = await startServer(workspace);
const agent = await startAgent(workspace, server);
const binary = envoyUnderOwnName(workspace, 'envoy');
const id = await register(server, agent, 'web', binary, 3_600);
await server.cli('x509', 'mint', '-spiffeID', id, '-write', workspace.folder);
const [cert, key] = ['svid.pem', 'key.pem'].map((name) => readFileSync(workspace.path(name)));

/** The paths of all requests that the application has got. */
const paths: string[] = [];
const shouldUpgradeCallback = ({ url }: IncomingMessage) => url === '/websocket';
const application = createServer(
  { keepAliveTimeout: 0, shouldUpgradeCallback },
  (incoming, response) => {
    paths.push(incoming.url ?? '');
    if (incoming.url?.startsWith('/early')) {
      response.statusCode = 401;
      return void response.end(incoming.url.slice('/early'.length));
    }
    void text(incoming).then(() => {
      response.end(JSON.stringify({ headers: incoming.headers, trailers: incoming.trailers }));
    });
  },
);
application.on('upgrade', ({ url }: IncomingMessage, socket: Socket) => {
  const accept = 'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket';
  socket.end(`${accept}\r\n\r\n${url}`);
});
await once(application.listen(0, '127.0.0.1').unref(), 'listening');
const ports = {
  inbound: await freePort(),
  http: await freePort(),
  tcp: await freePort(),
  spreadHttp: await freePort(),
  spreadTcp: await freePort(),
};

// One Envoy plays both sidecars. Each `localhost` has an IPv6 address, on which nothing listens.
const app_port = (application.address() as AddressInfo).port;
const inbound = { address: '127.0.0.1', app_address: 'localhost', app_port, allow: [id] };
const upstream = { host: 'localhost', remote_port: ports.inbound, expect: [id] };
const spread = { ...upstream, host: 'spread.test' };
const { admin } = await startEnvoy(
  workspace,
  binary,
  {
    node_id: 'web',
    socket_path: agent.socketPath,
    inbound: [{ ...inbound, port: ports.inbound }],
    upstreams: [
      { ...upstream, port: ports.http },
      { ...upstream, port: ports.tcp, protocol: 'tcp' },
      { ...spread, port: ports.spreadHttp },
      { ...spread, port: ports.spreadTcp, protocol: 'tcp' },
    ],
  },
  // Stands in for a name in DNS with addresses of both families.
  (options) => renderBootstrap(options).replaceAll('spread.test', 'localhost'),
);
await admin.ready();

interface Seen {
  readonly headers: Record<string, string>;
  readonly trailers: Record<string, string>;
}

async function post(port: number, agent: Agent | false = false, trailers = {}) {
  const call = request({ host: '127.0.0.1', port, method: 'POST', agent });
  call.write('body');
  call.addTrailers(trailers);
  const [response] = (await once(call.end(), 'response')) as [IncomingMessage];
  const body = await text(response);
  assert.equal(response.statusCode, 200, body);
  return { ...(JSON.parse(body) as Seen), isReused: call.reusedSocket };
}

const connectAsPeer = (port: number) =>
  connectTls({ host: '127.0.0.1', port, cert, key, rejectUnauthorized: false });

async function exchange(socket: Socket, message: string): Promise<string> {
  socket.write(message);
  return String(await once(socket, 'data'));
}

for (const name of ['http', 'tcp', 'spreadHttp', 'spreadTcp'] as const) {
  test(`the upstream ${name} reaches a peer that listens on only one address of its name`, async () => {
    for (let call = 0; call < 6; call++) await post(ports[name]);
    const refusals = await admin.sum(`upstream_${ports[name]}\\.upstream_cx_connect_fail$`);
    assert.equal(refusals > 0, name.startsWith('spread'));
  });
}

test("the application gets the caller's ID and a request ID, and no forged ID in a trailer", async () => {
  const forged = { 'X-Forwarded-Client-Cert': 'URI=spiffe://demo.test/admin', 'x-sum': '42' };
  // The TCP upstream hands the request to the inbound listener unchanged.
  const { headers, trailers } = await post(ports.tcp, false, forged);
  assert.ok(headers['x-forwarded-client-cert']?.endsWith(`URI=${id}`));
  assert.match(headers['x-request-id'] ?? '', /^[0-9a-f-]{36}$/);
  assert.deepEqual(trailers, { 'x-sum': '42' });
});

test('a client and the sidecars keep their connections between requests', async () => {
  const keeping = new Agent({ keepAlive: true });
  await post(ports.http, keeping);
  const connections = () => admin.sum('upstream_cx_total$');
  const earlier = await connections();
  assert.ok((await post(ports.http, keeping)).isReused);
  assert.equal(await connections(), earlier);
  keeping.destroy();
});

for (const upgrade of ['websocket', 'TLS/1.2']) {
  test(`a request behind a declined upgrade to ${upgrade} does not reach the application unread`, async () => {
    const socket = connectAsPeer(ports.inbound);
    const offer = `GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: ${upgrade}\r\n\r\n`;
    await exchange(socket, `${offer}GET /appended HTTP/1.1\r\nhost: a\r\n\r\n`);
    socket.destroy();
    await post(ports.http);
    assert.ok(!paths.includes('/appended'));
  });
}

test("an offer of TLS reaches the application as an ordinary request, which is its connection's last", async () => {
  const socket = connect(ports.http, '127.0.0.1');
  const offer = 'GET /offer HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: TLS/1.2\r\n\r\n';
  const answer = await exchange(socket, offer);
  socket.destroy();
  assert.match(answer, /^HTTP\/1.1 200 .*connection: close/is);
  assert.ok(paths.includes('/offer'));
});

test(
  "a server's close of a websocket reaches the client, after the last bytes",
  { timeout: 20_000 },
  async () => {
    const socket = connect(ports.http, '127.0.0.1');
    socket.write(
      'GET /websocket HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n',
    );
    assert.match(await text(socket), /^HTTP\/1.1 101 .*\/websocket$/s);
  },
);

for (const path of ['/early', '/early-with-a-body']) {
  test(`a client that writes a whole upload before it reads gets the answer to ${path}`, async () => {
    for (const bytes of [30_000, 300_000, 8_000_000]) {
      const socket = connect(ports.http, '127.0.0.1').pause();
      socket.write(`POST ${path} HTTP/1.1\r\nhost: a\r\ncontent-length: ${bytes}\r\n\r\n`);
      for (let sent = 0; sent < bytes; sent += 10_000)
        await promisify<Buffer>(socket.write.bind(socket))(Buffer.alloc(10_000));
      assert.match(String(await once(socket.resume(), 'data')), /^HTTP\/1.1 401 /);
      socket.destroy();
    }
  });
}
