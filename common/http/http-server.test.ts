import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import http from 'node:http';
import { get } from 'node:https';
import { connect, isIP, type Socket } from 'node:net';
import test from 'node:test';
import { connect as connectTls } from 'node:tls';
import { silentLogger, type Logger } from '../log/logger.ts';
import { createKubePki } from '../../testkit/kubernetes/kube-pki.ts';
import { createHttpServer, type HttpServerOptions } from './http-server.ts';

const ok = () => ({ status: 200, contentType: 'text/plain', body: 'fine' });

async function withServer(
  options: Partial<HttpServerOptions>,
  run: (base: string, port: number) => Promise<void>,
): Promise<void> {
  const base = { host: '127.0.0.1', port: 0, routes: { '/live': ok }, log: silentLogger };
  const server = await createHttpServer({ ...base, ...options });
  try {
    await run(`http://127.0.0.1:${server.port}`, server.port);
  } finally {
    await server.close();
  }
}

test('createHttpServer routes any method, with or without a body', async () => {
  await withServer({}, async (base) => {
    for (const method of ['GET', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS']) {
      const response = await fetch(`${base}/live?x=1`, { method });
      assert.equal(response.status, 200, method);
      assert.equal(await response.text(), 'fine', method);
    }
    const response = await fetch(`${base}/live`, { method: 'POST', body: '{not json' });
    assert.equal(response.status, 200);
  });
});

test('createHttpServer returns 404 for an unknown path unless there is a fallback', async () => {
  await withServer({}, async (base) => {
    assert.equal((await fetch(`${base}/nope`)).status, 404);
  });
  await withServer({ fallback: ok }, async (base) => {
    assert.equal(await (await fetch(`${base}/any/path`)).text(), 'fine');
  });
});

test("createHttpServer logs a handler's error and returns a generic 500", async () => {
  const errors: unknown[] = [];
  const log: Logger = { ...silentLogger, error: (_, fields) => errors.push(fields?.['error']) };
  const fails = () => Promise.reject(new Error('a secret cause'));
  await withServer({ routes: { '/': fails }, log }, async (base) => {
    const response = await fetch(base);
    assert.equal(response.status, 500);
    assert.equal(await response.text(), 'request failed\n');
  });
  assert.equal((errors[0] as Error).message, 'a secret cause');
});

test('createHttpServer rejects an oversized body or header', async () => {
  await withServer({}, async (base) => {
    const body = 'x'.repeat(65 * 1024);
    const large = await fetch(`${base}/live`, { method: 'POST', body });
    assert.equal(large.status, 413);
    const header = await fetch(`${base}/live`, { headers: { a: 'x'.repeat(9000) } });
    assert.equal(header.status, 431);
  });
});

test('HttpServer.close closes open and idle connections', async () => {
  const server = await createHttpServer({
    host: '127.0.0.1',
    port: 0,
    routes: { '/live': ok },
    log: silentLogger,
  });
  const silent = connect(server.port, '127.0.0.1');
  await once(silent, 'connect');
  await (await fetch(`http://127.0.0.1:${server.port}/live`)).text();
  const ended = once(silent, 'close');
  await server.close();
  await ended;
  await assert.rejects(fetch(`http://127.0.0.1:${server.port}/live`));
});

test('createHttpServer names the address when the port is in use', async () => {
  await withServer({}, async (_, port) => {
    await assert.rejects(
      createHttpServer({ host: '127.0.0.1', port, routes: {}, log: silentLogger }),
      { code: 'UNAVAILABLE', message: `unable to listen on "127.0.0.1:${port}"` },
    );
  });
});

test('createHttpServer binds localhost to one address only, so that its limits apply', async (context) => {
  const addresses = { localhost: ['127.0.0.1', '::1'] } as Readonly<Record<string, string[]>>;
  const lookup: Lookup = (name, _, done) =>
    done(
      null,
      (addresses[name] ?? [name]).map((address) => ({ address, family: isIP(address) })),
    );
  context.mock.method(dns, 'lookup', lookup);
  await withServer({ host: 'localhost', maxConnections: 4 }, async (_, port) => {
    assert.equal(await acceptsOn('127.0.0.1', port), true);
    assert.equal(await acceptsOn('::1', port), false);
  });
});

type Lookup = (
  name: string,
  options: unknown,
  done: (error: null, addresses: readonly object[]) => void,
) => void;

/** Returns true if a connection to the address is accepted. */
async function acceptsOn(host: string, port: number): Promise<boolean> {
  const socket = connect({ port, host });
  const accepted = await once(socket, 'connect').then(
    () => true,
    () => false,
  );
  socket.destroy();
  return accepted;
}

/** Opens a connection from a loopback address without sending anything. */
async function opened(port: number, address = '127.0.0.1'): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', localAddress: address });
  socket.on('error', () => undefined);
  await once(socket, 'connect');
  return socket;
}

const pki = await createKubePki();
const certificate = await pki.issue(['127.0.0.1']);
for (const [what, tls] of [
  ['HTTP', undefined],
  ['HTTPS', certificate],
] as const) {
  test(`createHttpServer limits the ${what} connections of each address separately`, async () => {
    const limits = { maxConnectionsPerAddress: 2, ...(tls && { tls }) };
    await withServer(limits, async (_, port) => {
      const first = await opened(port);
      const second = await opened(port);
      const third = await opened(port);
      await once(third, 'close');
      const other = await opened(port, '127.0.0.2');
      // Once this one is closed, the server would also have closed the others.
      await once(await opened(port), 'close');
      for (const socket of [first, second, other]) {
        assert.equal(socket.destroyed, false);
        socket.destroy();
      }
    });
  });
}

test('createHttpServer closes a connection whose TLS handshake times out', async () => {
  await withServer({ tls: certificate, handshakeTimeoutMs: 50 }, async (_, port) => {
    const silent = await opened(port);
    await once(silent, 'close');
  });
});

test('createHttpServer serves requests over TLS', async () => {
  await withServer({ tls: certificate }, async (_, port) => {
    const body = await new Promise((resolve, reject) => {
      get({ host: '127.0.0.1', port, path: '/live', ca: pki.caPem }, resolve).on('error', reject);
    });
    assert.equal((body as { statusCode: number }).statusCode, 200);
    (body as { resume(): void }).resume();
  });
});

/**
 * Sends `text`, keeps the connection open, and resolves with the response when the server closes
 * it.
 */
async function untilClosed(port: number, text: string): Promise<string> {
  const socket = await opened(port);
  let answer = '';
  socket.on('data', (bytes: Buffer) => (answer += bytes.toString('latin1')));
  socket.write(text, 'latin1');
  if (!socket.closed) await new Promise((resolve) => socket.once('close', resolve));
  return answer;
}

const host = 'Host: a.test\r\n';
const timeouts = { headersMs: 100, requestMs: 200, idleMs: 300 };
const slow: readonly (readonly [what: string, text: string, answer: RegExp])[] = [
  ['sends nothing', '', /^(HTTP\/1\.1 408 [^]*)?$/],
  ['stops within the request line', 'GET /li', /^(HTTP\/1\.1 408 [^]*)?$/],
  ['never finishes its headers', `GET /live HTTP/1.1\r\n${host}`, /^(HTTP\/1\.1 408 [^]*)?$/],
  [
    'never finishes its body',
    `POST /live HTTP/1.1\r\n${host}Content-Length: 10\r\n\r\nabc`,
    /^(HTTP\/1\.1 408 [^]*)?$/,
  ],
  [
    'never finishes a chunked body',
    `POST /live HTTP/1.1\r\n${host}Transfer-Encoding: chunked\r\n\r\n5\r\nabc`,
    /^(HTTP\/1\.1 408 [^]*)?$/,
  ],
  ['is idle after its response', `GET /live HTTP/1.1\r\n${host}\r\n`, /^HTTP\/1\.1 200 [^]*fine$/],
];
for (const [what, text, answer] of slow) {
  test(`createHttpServer times out a client that ${what}`, async () => {
    await withServer({ timeouts }, async (_, port) => {
      assert.match(await untilClosed(port, text), answer);
    });
  });
}

test('createHttpServer enables all timeouts by default and checks them often enough', async (context) => {
  const create = context.mock.method(http, 'createServer');
  await withServer({}, async () => {
    const [call] = create.mock.calls;
    const server = call?.result;
    assert.deepEqual(
      [server?.headersTimeout, server?.requestTimeout, server?.timeout, server?.keepAliveTimeout],
      [10_000, 10_000, 30_000, 30_000],
    );
    assert.equal(server?.maxConnections, 256);
    const options = call?.arguments[0] as http.ServerOptions;
    assert.deepEqual([options.connectionsCheckingInterval, options.maxHeaderSize], [2_500, 8_192]);
  });
});

test('createHttpServer times out headers that arrive one byte at a time', async () => {
  await withServer({ timeouts }, async (_, port) => {
    const socket = await opened(port);
    socket.resume().write(`GET /live HTTP/1.1\r\n${host}X: `);
    const drip = setInterval(() => socket.write('x'), 10);
    await new Promise((resolve) => socket.once('close', resolve));
    clearInterval(drip);
  });
});

test('createHttpServer closes a connection that pipelines requests without reading responses', async () => {
  let asked = 0;
  const large = 'x'.repeat(256 * 1024);
  const routes = { '/': () => (asked++, { status: 200, contentType: 'text/plain', body: large }) };
  await withServer({ timeouts, routes }, async (_, port) => {
    const socket = await opened(port);
    socket.write(`GET / HTTP/1.1\r\n${host}\r\n`.repeat(1_000));
    // A client that does not read notices the close only when it writes.
    const drip = setInterval(() => socket.write('x'), 20);
    await new Promise((resolve) => socket.once('close', resolve));
    clearInterval(drip);
    assert.ok(asked <= 8, `${asked} unread responses were generated`);
  });
});

for (const [what, request] of [
  ['an undecodable path', `GET /% HTTP/1.1\r\n${host}\r\n`],
  ['an Expect header', `GET / HTTP/1.1\r\n${host}Expect: y\r\n\r\n`],
] as const) {
  test(`createHttpServer limits unread responses to requests with ${what}`, async () => {
    await withServer({}, async (_, port) => {
      const responses =
        (await untilClosed(port, request.repeat(1_000))).split('HTTP/1.1 ').length - 1;
      assert.ok(responses <= 8, `${responses} unread responses were generated`);
    });
  });
}

test('createHttpServer allows pipelining for a client that reads its responses', async () => {
  await withServer({}, async (_, port) => {
    const more = `GET /live HTTP/1.1\r\n${host}`;
    const text = `${more}\r\n`.repeat(7) + `${more}Connection: close\r\n\r\n`;
    assert.equal((await untilClosed(port, text)).split('fine').length - 1, 8);
  });
});

test('createHttpServer times out a client that sends nothing after the TLS handshake', async () => {
  await withServer({ tls: certificate, timeouts }, async (_, port) => {
    const socket = connectTls({ port, host: '127.0.0.1', ca: pki.caPem });
    await once(socket.resume(), 'close');
  });
});

test('createHttpServer limits the handshake rate per address for TLS only', async () => {
  const handshakes = { handshakesBurst: 2, handshakesPerSecond: 1 };
  await withServer({ tls: certificate, handshakes }, async (_, port) => {
    const sockets = [await opened(port), await opened(port)];
    await once(await opened(port), 'close');
    const other = await opened(port, '127.0.0.2');
    assert.deepEqual(
      [...sockets, other].map((socket) => socket.destroyed),
      [false, false, false],
    );
    for (const socket of [...sockets, other]) socket.destroy();
  });
  await withServer({ handshakes }, async (_, port) => {
    for (let at = 0; at < 10; at++) {
      assert.match(await untilClosed(port, get1('/live')), /^HTTP\/1\.1 200 /);
    }
  });
});

const get1 = (target: string, more = '') =>
  `GET ${target} HTTP/1.1\r\n${host}Connection: close\r\n${more}\r\n`;
const malformed: readonly (readonly [what: string, text: string, answer: RegExp])[] = [
  ['a path with dots', get1('/x/../live'), /^HTTP\/1\.1 404 /],
  ['a path with encoded dots', get1('/x/%2e%2e/live'), /^HTTP\/1\.1 404 /],
  ['an encoded slash', get1('/%2flive'), /^HTTP\/1\.1 404 /],
  ['a double slash', get1('//live'), /^HTTP\/1\.1 404 /],
  ['a path in the wrong case', get1('/LIVE'), /^HTTP\/1\.1 404 /],
  ['a zero byte in the path', get1('/live%00'), /^HTTP\/1\.1 404 /],
  ['a path that cannot be decoded', get1('/%zz<script>'), /^HTTP\/1\.1 400 (?![^]*zz)/],
  ['non-ASCII bytes in the path', get1('/\u00e9'), /^HTTP\/1\.1 400 /],
  ['a path of seven thousand bytes', get1(`/${'a'.repeat(7_000)}`), /^HTTP\/1\.1 404 (?![^]*aaa)/],
  ['a path over the header limit', get1(`/${'a'.repeat(9_000)}`), /^HTTP\/1\.1 431 /],
  ['thirteen hundred headers', get1('/live', 'a: b\r\n'.repeat(1_300)), /^HTTP\/1\.1 431 /],
  ['two hosts', get1('/live', 'Host: b.test\r\n'), /^HTTP\/1\.1 400 /],
  ['no host', 'GET /live HTTP/1.1\r\n\r\n', /^HTTP\/1\.1 400 /],
  [
    'two lengths (RFC 9112 §6.3)',
    get1('/live', 'Content-Length: 3\r\nTransfer-Encoding: chunked\r\n'),
    /^HTTP\/1\.1 400 /,
  ],
  [
    'a chunk over the body limit',
    `POST /live HTTP/1.1\r\n${host}Transfer-Encoding: chunked\r\n\r\nffff1\r\n${'x'.repeat(70_000)}`,
    /^HTTP\/1\.1 413 /,
  ],
  ['a CONNECT request', 'CONNECT b.test:443 HTTP/1.1\r\nHost: b.test\r\n\r\n', /^$/],
  ['HTTP/2', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', /^HTTP\/1\.1 400 /],
  ['a ClientHello', '\u0016\u0003\u0001\u0002\u0000\u0001', /^HTTP\/1\.1 400 /],
];
for (const [what, text, answer] of malformed) {
  test(`createHttpServer rejects ${what} and serves the next client`, async () => {
    await withServer({}, async (base, port) => {
      assert.match(await untilClosed(port, text), answer);
      assert.equal(await (await fetch(`${base}/live`)).text(), 'fine');
    });
  });
}
