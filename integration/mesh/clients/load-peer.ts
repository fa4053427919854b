// The application and the clients of http-load.test.ts. usage: load-peer.ts serve | LOAD HOST [NUMBER …]
// A client prints its result as one line of JSON, and then keeps its connections.
import { once } from 'node:events';
import { createServer as createHttp1Server } from 'node:http';
import { connect, createServer, type ClientHttp2Session, type Settings } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Client, credentials, Server, ServerCredentials, type sendUnaryData } from '@grpc/grpc-js';

const [load = '', host = '', ...numbers] = process.argv.slice(2);
const ignore = () => undefined;
const asIs = (bytes: Buffer) => bytes;
const block = Buffer.alloc(2 ** 16);
const maxSessionMemory = 2_000;
/** The blocks that this process has sent on streams without an end. */
let sent = 0;

function sendForever(stream: Writable): void {
  sent++;
  stream.write(block, (error) => error ?? sendForever(stream));
}

/** Makes the calls at once, and counts their outcomes. */
async function atOnce(count: number, call: () => Promise<unknown>) {
  const outcomes: Record<string, number> = {};
  for (const one of await Promise.all(
    Array.from({ length: count }, () => call().then(String, String)),
  ))
    outcomes[one] = (outcomes[one] ?? 0) + 1;
  return outcomes;
}

async function openSession(port = 9000, settings: Settings = {}) {
  const session = connect(`http://${host}:${port}`, { maxSessionMemory, settings });
  await once(session, 'remoteSettings');
  session.setLocalWindowSize(2 ** 30);
  return session;
}

const post = (session: ClientHttp2Session, path: string) =>
  session.request({ ':method': 'POST', ':path': path }).on('error', ignore);

async function statusOf(stream: Writable): Promise<unknown> {
  const [headers] = (await once(stream, 'response')) as [Record<string, unknown>];
  return headers[':status'];
}

/** Makes calls beside the paused streams, on their connection and on another, until those streams have filled every buffer. */
async function callUntilFull(session: ClientHttp2Session): Promise<string> {
  const other = await openSession();
  for (let [same, last] = [0, '']; same < 50;) {
    const answer = await text(post(same % 2 ? session : other, '/sent').end(block));
    if (!/^\d+$/.test(answer)) return answer;
    const now = `${answer} ${sent}`;
    [same, last] = [now === last ? same + 1 : 0, now];
  }
  return 'answered';
}

const loads: Record<string, (...numbers: number[]) => Promise<unknown>> = {
  async serve() {
    createHttp1Server((_, response) => response.end()).listen(8080);
    for (const [port, settings] of [
      [9000, {}],
      [9001, { maxConcurrentStreams: 100 }],
    ] as const)
      createServer({ maxSessionMemory, settings }, (request, response) => {
        if (request.url === '/download') sendForever(response.writeHead(200).stream);
        else if (request.url === '/watch') response.write('.');
        else if (request.url !== '/unread')
          request.resume().on('end', () => response.end(String(sent)));
      })
        .on('session', (session) => session.setLocalWindowSize(2 ** 30))
        .listen(port);
    const server = new Server({ 'grpc.max_concurrent_streams': 10 });
    const work = (_: unknown, answer: sendUnaryData<Buffer>) =>
      setTimeout(answer, 20, null, Buffer.of(1));
    server.register('/load/Work', work, asIs, asIs, 'unary');
    return promisify(server.bindAsync.bind(server))(
      '0.0.0.0:9002',
      ServerCredentials.createInsecure(),
    );
  },
  async slowReader(streams) {
    const session = await openSession();
    await atOnce(streams, () => statusOf(post(session, '/download').end()));
    return callUntilFull(session);
  },
  async slowServer(streams) {
    const session = await openSession();
    for (let at = 0; at < streams; at++) sendForever(post(session, '/unread'));
    return callUntilFull(session);
  },
  async slowWriter(streams) {
    const session = await openSession();
    const uploads = Array.from({ length: streams }, () => post(session, '/').resume());
    for (let round = 0; round < 20; round++) {
      for (const upload of uploads) upload.write('.');
      await text(post(session, '/').end());
    }
    return atOnce(streams, () => Promise.all(uploads.splice(-1).map((one) => statusOf(one.end()))));
  },
  async burst(calls) {
    const session = await openSession(9001);
    return atOnce(calls, () => statusOf(post(session, '/').resume().end('body')));
  },
  async watches(streams) {
    const session = await openSession();
    return atOnce(streams, () => statusOf(post(session, '/watch').end()));
  },
  /** Each of the callers makes its calls one after another. */
  grpc(port, callers, calls = 1, idleMs = 0) {
    const client = new Client(`${host}:${port}`, credentials.createInsecure());
    const call = () =>
      new Promise((resolve, reject) => {
        client.makeUnaryRequest('/load/Work', asIs, asIs, Buffer.of(1), (error) =>
          error ? reject(error) : resolve('OK'),
        );
      });
    return atOnce(callers, async () => {
      for (let at = 1; at < calls; at++) await call().then(() => promisify(setTimeout)(idleMs));
      return call();
    });
  },
  /** Requests whose answers get no window. */
  unreadAnswers: (connections, streams) =>
    atOnce(connections, async () => {
      const session = await openSession(9000, { initialWindowSize: 0 });
      return Object.keys(await atOnce(streams, () => statusOf(post(session, '/').end())));
    }),
  /** Uploads that go on after their answer, on connections that the client never closes. */
  endlessUploads: (callers, connections) =>
    atOnce(callers, async () => {
      const statuses = new Set<string>();
      for (let at = 0; at < connections; at++) {
        const socket = connectTcp({ port: 8080, host, allowHalfOpen: true }).on('error', ignore);
        socket.write('POST / HTTP/1.1\r\nhost: api\r\ncontent-length: 1000000000\r\n\r\n');
        statuses.add(String(await once(socket, 'data')).slice(9, 12));
        socket.write(block);
      }
      return [...statuses];
    }),
  /** Connections with one request, which the client closes only after the server. */
  keptConnections: (callers, connections) =>
    atOnce(callers, async () => {
      const statuses = new Set<string>();
      for (let at = 0; at < connections; at++) {
        const socket = connectTcp(8080, host).on('error', ignore);
        socket.write('GET / HTTP/1.1\r\nhost: api\r\n\r\n');
        statuses.add(String(await once(socket, 'data')).slice(9, 12));
      }
      return [...statuses];
    }),
};

console.log(JSON.stringify(await loads[load]?.(...numbers.map(Number))));
process.stdin.resume();
