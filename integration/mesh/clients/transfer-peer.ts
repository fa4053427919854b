// Both ends of the transfers in http-transfers.test.ts.
//
//   serve PORT      answers HTTP/1 and HTTP/2 on one port, as the request's query describes.
//   call HOST PORT  makes the transfers on its standard input at once, and prints what each got.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import { connect, createServer } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { noise } from '../../../testkit/random.ts';
import type { Body, Pace, Transfer } from './transfer-cases.ts';

const [role, ...words] = process.argv.slice(2);
const [host = '', port] = [words.at(-2), Number(words.at(-1))];
const ignore = () => undefined;
const stepBytes = 32 * 1024;
/** Its length is no multiple of a buffer's, so that lost or swapped parts change the hash. */
const block = noise(30_011);

/** Waits as `pace` demands of an end that has just moved from one offset of a body to another. */
async function keepPace(pace: Pace | undefined, from: number, to: number): Promise<void> {
  const { pauseAfterBytes = -1, pauseMs, stepMs } = pace ?? {};
  if (from <= pauseAfterBytes && pauseAfterBytes < to) await sleep(pauseMs);
  if (stepMs !== undefined) await sleep((stepMs * (to - from)) / stepBytes);
}

/** Resolves when the part, and all before it, have been written. */
function write(stream: Writable, part: Buffer | string): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.write(part, (error) => (error ? reject(error) : resolve()));
  });
}

/** Pauses only before a part, so that the caller can end the stream together with the last one. */
async function writeBody(stream: Writable, { bytes, writer }: Body): Promise<void> {
  for (let sent = 0; sent < bytes; sent += block.length) {
    const part = block.subarray(0, bytes - sent);
    await keepPace(writer, sent, sent + part.length);
    if (sent + part.length === bytes) return void stream.write(part);
    await write(stream, part);
  }
}

/** Returns the body's length and hash. */
async function readBody(stream: Readable, { reader }: Body): Promise<string> {
  const hash = createHash('md5');
  let bytes = 0;
  for await (const part of stream as AsyncIterable<Buffer>) {
    hash.update(part);
    await keepPace(reader, bytes, (bytes += part.length));
  }
  return `${bytes} ${hash.digest('hex')}`;
}

const lengthOf = ({ framing, bytes }: Body) =>
  framing === 'length' ? { 'content-length': bytes } : {};

async function answer(request: http.IncomingMessage, response: http.ServerResponse) {
  const query = request.url?.split('?')[1];
  if (query === undefined) return void response.end();
  const transfer = JSON.parse(decodeURIComponent(query)) as Transfer;
  if (transfer.isEarly) {
    response.writeHead(401, lengthOf(transfer.response));
    return void response.end(block.subarray(0, transfer.response.bytes));
  }
  const received = await readBody(request, transfer.request);
  const closes = transfer.closedBy === 'server' || transfer.response.framing === 'close';
  if (transfer.response.framing === 'close') response.removeHeader('transfer-encoding');
  if (closes) response.setHeader('connection', 'close');
  response.writeHead(200, { 'x-received': received, ...lengthOf(transfer.response) });
  if (transfer.isBrokenOff) {
    await writeBody(response, { ...transfer.response, bytes: transfer.response.bytes / 2 });
    // Node hands a response's writes to its socket in the next tick.
    return void setImmediate(() => request.socket.end());
  }
  await writeBody(response, transfer.response);
  if (transfer.version === 'gRPC') response.addTrailers({ 'grpc-status': '0' });
  response.end();
}

function serve(): void {
  const handle = (request: unknown, response: unknown) =>
    void answer(request as http.IncomingMessage, response as http.ServerResponse).catch(ignore);
  const forHttp1 = http.createServer({ keepAliveTimeout: 0 }, handle);
  const forHttp2 = http2.createServer({ maxSessionMemory: 1_000 }, handle);
  createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', ignore).once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      if (first.toString('latin1', 0, 3) === 'PRI') return void forHttp2.emit('connection', socket);
      forHttp1.emit('connection', socket);
      socket.resume();
    });
  }).listen({ port, backlog: 1_024 }, () => console.log('up'));
}

const pathOf = (transfer: Transfer) => `/?${encodeURIComponent(JSON.stringify(transfer))}`;

/** Node's client cannot speak HTTP/1.0. */
async function callHttp10(transfer: Transfer): Promise<string> {
  const socket = connect(port, host).on('error', ignore);
  const length = `content-length: ${transfer.request.bytes}`;
  socket.write(`POST ${pathOf(transfer)} HTTP/1.0\r\n${length}\r\n\r\n`);
  await writeBody(socket, transfer.request);
  let head = '';
  while (!head.endsWith('\r\n\r\n')) {
    const byte = socket.read(1) as Buffer | null;
    if (byte !== null) head += byte.toString();
    else if (socket.readableEnded) throw new Error('no answer');
    else await once(socket, 'readable');
  }
  const received = /x-received: (.*)/.exec(head)?.[1];
  return `${head.slice(9, 12)}, sent ${received}, got ${await readBody(socket, transfer.response)}`;
}

async function callHttp11(transfer: Transfer): Promise<string> {
  const request = http.request({
    ...{ host, port, method: 'POST', path: pathOf(transfer) },
    agent: new http.Agent({ keepAlive: transfer.closedBy !== 'client' }),
    headers: lengthOf(transfer.request),
  });
  const [[response]] = await Promise.all([
    once(request, 'response') as Promise<[http.IncomingMessage]>,
    writeBody(request, transfer.request).then(() => request.end()),
  ]);
  const body = await readBody(response, transfer.response);
  return `${response.statusCode}, sent ${String(response.headers['x-received'])}, got ${body}`;
}

/** Node's client reads while it writes, unlike Python's. */
async function callWithoutReading(transfer: Transfer): Promise<string> {
  const socket = connect(port, host).on('error', ignore).pause();
  const headers = `host: api\r\ncontent-length: ${transfer.request.bytes}`;
  socket.write(`POST ${pathOf(transfer)} HTTP/1.1\r\n${headers}\r\n\r\n`);
  await writeBody(socket, transfer.request);
  await write(socket, '');
  const [head] = (await once(socket.resume(), 'data')) as [Buffer];
  return head.toString('latin1', 9, 12);
}

async function callHttp2(transfer: Transfer): Promise<string> {
  const session = http2.connect(`http://${host}:${port}`).on('error', ignore);
  const stream = session.request({
    ':method': 'POST',
    ':path': pathOf(transfer),
    ...lengthOf(transfer.request),
    ...(transfer.version === 'gRPC' && { 'content-type': 'application/grpc', te: 'trailers' }),
  });
  let trailer = 'none';
  stream.on(
    'trailers',
    (trailers: http2.IncomingHttpHeaders) => (trailer = String(trailers['grpc-status'])),
  );
  const [[headers]] = await Promise.all([
    once(stream, 'response') as Promise<[Record<string, string>]>,
    writeBody(stream, transfer.request).then(() => stream.end()),
  ]);
  const body = await readBody(stream, transfer.response);
  return `${headers[':status']}, sent ${headers['x-received']}, got ${body}, trailer ${trailer}`;
}

async function call(transfer: Transfer): Promise<string> {
  const byVersion = { '1.0': callHttp10, '1.1': callHttp11, '2': callHttp2, gRPC: callHttp2 };
  const result = (transfer.isEarly ? callWithoutReading : byVersion[transfer.version])(transfer);
  // A sidecar must pass the close on, and not wait for its client.
  const patience = transfer.isBrokenOff ? [sleep(20_000, 'still open')] : [];
  return Promise.race([result.catch(() => 'failed'), ...patience]);
}

if (role === 'serve') serve();
else {
  const results = await Promise.all(((await json(process.stdin)) as Transfer[]).map(call));
  process.stdout.write(JSON.stringify(results), () => process.exit());
}
