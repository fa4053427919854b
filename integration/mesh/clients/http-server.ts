// Answers each request with one line that describes it. HTTP/1.1 is on port 8080, and HTTP/2 on port 9000.
import { hash } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { buffer } from 'node:stream/consumers';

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
  const line = `${JSON.stringify(seen)}\n`;
  if (query.has('chunks')) response.write(line);
  response.end(query.has('chunks') ? Buffer.alloc(Number(query.get('chunks')), 'x') : line);
}

const serve = (request: unknown, response: unknown) =>
  void answer(request as IncomingMessage, response as ServerResponse);
createHttp2Server(serve).listen(9000);
createServer({ maxHeaderSize: 2 ** 20, keepAliveTimeout: 0 }, serve).listen(8080, () =>
  console.log('up'),
);
