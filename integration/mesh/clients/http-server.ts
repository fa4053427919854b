// Answers each request with one line that describes it. HTTP/1.1 is on port 8080, and HTTP/2 on port 9000.
// Port 8080 also echoes a websocket's messages, and port 9001 those of a gRPC stream.
import { hash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type ServerDuplexStream,
} from '@grpc/grpc-js';

/** The sidecar adds the first two, and the others belong to one hop. docs/mesh-http.md lists them. */
const ignored = /^(sigilcaller|x-forwarded-proto|connection|keep-alive|upgrade|http2-settings)$/i;

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url = '', rawHeaders, socket } = request;
  const body = await buffer(request);
  const headers = rawHeaders
    .flatMap((name, at) =>
      at % 2 === 1 || ignored.test(name) ? [] : `${name}=${rawHeaders[at + 1]}`,
    )
    .sort();
  const seen = { method, url, headers, from: socket.remoteAddress, body: hash('md5', body) };
  const query = new URLSearchParams(url.split('?')[1]);
  response.statusCode = Number(query.get('status') ?? 200);
  response.setHeader('X-Answer', 'x'.repeat(Number(query.get('header') ?? 1)));
  response.setHeader('Set-Cookie', ['a=1', 'b=2']);
  if (query.has('close')) response.setHeader('Connection', 'close');
  if (query.has('trailers')) response.addTrailers({ 'X-Trailers': request.rawTrailers.join() });
  const line = `${JSON.stringify(seen)}\n`;
  if (query.has('chunks')) response.write(line);
  response.end(query.has('chunks') ? Buffer.alloc(Number(query.get('chunks')), 'x') : line);
}

/** Echoes unfragmented frames of up to 125 bytes (RFC 6455 §5.2), and closes after a Close frame. */
function echoWebsocket({ headers }: IncomingMessage, socket: Duplex): void {
  const key = `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
  const accept = `Sec-WebSocket-Accept: ${hash('sha1', key, 'base64')}`;
  const head = ['HTTP/1.1 101 Switching Protocols', 'Connection: Upgrade', 'Upgrade: websocket'];
  socket.write([...head, accept, '', ''].join('\r\n'));
  socket.on('error', () => undefined);
  socket.on('data', (frame: Buffer) => {
    const payload = frame.subarray(6).map((byte, at) => byte ^ frame.readUInt8(2 + (at % 4)));
    socket.write(Buffer.of(frame.readUInt8(0), payload.length, ...payload));
    if (frame[0] === 0x88) socket.end();
  });
}

/** Node cannot parse a method that it does not know, so this answers with the request's first line. */
function answerUnknownMethod(error: Error & { rawPacket?: Buffer }, socket: Duplex): void {
  const line = String(error.rawPacket).split('\r')[0] ?? '';
  socket.end(
    `HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: ${line.length}\r\n\r\n${line}`,
  );
}

/** Ends the stream with a status and a trailer of its own. */
function echoStream(call: ServerDuplexStream<Buffer, Buffer>): void {
  const metadata = new Metadata();
  metadata.set('reason-bin', Buffer.of(0, 255));
  call.on('data', (message: Buffer) => call.write(message));
  call.on('end', () => call.emit('error', { code: status.ABORTED, details: 'enough', metadata }));
}

const serve = (request: unknown, response: unknown) =>
  void answer(request as IncomingMessage, response as ServerResponse);
createHttp2Server(serve).listen(9000);
const shouldUpgradeCallback = ({ headers }: IncomingMessage) => headers.upgrade === 'websocket';
createServer({ maxHeaderSize: 2 ** 20, keepAliveTimeout: 0, shouldUpgradeCallback }, serve)
  .on('upgrade', echoWebsocket)
  .on('clientError', answerUnknownMethod)
  .listen(8080);
const asIs = (bytes: Buffer) => bytes;
const grpcServer = new Server();
grpcServer.register('/echo/Stream', echoStream, asIs, asIs, 'bidi');
grpcServer.bindAsync('0.0.0.0:9001', ServerCredentials.createInsecure(), () => console.log('up'));
