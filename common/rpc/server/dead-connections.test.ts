import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { test, type TestContext } from 'node:test';
import { Worker } from 'node:worker_threads';
import { FakeClock, until } from '../../../testkit/fake-clock.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { HangingProxy } from '../../../testkit/network/hanging-proxy.ts';
import { ask, chat } from '../../../testkit/suites/transport-parts.ts';
import { serveTls } from '../../../testkit/suites/transport-tls-parts.ts';
import { dialTls, dialUnix } from '../client/rpc-channel.ts';
import { createRpcServer } from './rpc-server.ts';

const ping = Buffer.from('ping');
const longTimeout = { timeoutMs: 20_000 };
const transport = { createServer: createRpcServer, dialTls, dialUnix };

test('dialTls uses a new connection after a call times out', async (context) => {
  const { address, dial } = await serveTls(context, transport);
  const proxy = await HangingProxy.start(address);
  context.after(() => proxy.stop());
  const channel = dial({ port: proxy.port });

  for (const call of [
    () => channel.unary(ask, ping, { timeoutMs: 200 }),
    () => channel.open(chat, { timeoutMs: 200 }).messages[Symbol.asyncIterator]().next(),
  ]) {
    await channel.unary(ask, ping, longTimeout);
    proxy.hang();
    await assert.rejects(call, { code: 'DEADLINE_EXCEEDED' });
    await channel.unary(ask, ping, longTimeout);
  }
});

/** Returns a port at which the kernel drops every SYN, because its listener accepts nothing and its queue is full. */
async function silentPort(context: TestContext): Promise<number> {
  const listener = new Worker(
    `const server = require('node:net').createServer();
    server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
      require('node:worker_threads').parentPort.postMessage(server.address().port);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });`,
    { eval: true },
  );
  const [port] = (await once(listener, 'message')) as [number];
  const queued = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')];
  context.after(() => {
    for (const socket of queued) socket.destroy();
    return listener.terminate();
  });
  await Promise.all(queued.map((socket) => once(socket, 'connect')));
  return port;
}

test('dialTls gives up a connection whose SYN gets no answer, and dials again', async (context) => {
  const { dial } = await serveTls(context, transport);
  const clock = new FakeClock();
  const channel = dial({ port: await silentPort(context), clock });
  const failed = assert.rejects(channel.unary(ask, ping, longTimeout), {
    code: 'UNAVAILABLE',
    message: /^cannot connect: connect ETIMEDOUT 127\.0\.0\.1:/,
  });
  await until(() => clock.pending === 1);
  await clock.advance(2_500);
  await failed;
  await until(() => clock.pending === 1);
  channel.close();
  await clock.advance(2_500);
});

test('dialTls starts one timer for each of the connections that it opens at once', async (context) => {
  const { dial } = await serveTls(context, transport);
  const [clock, port] = [new FakeClock(), await silentPort(context)];
  const channels = [dial({ port, clock }), dial({ port, clock })];
  const failed = channels.map((channel) => assert.rejects(channel.unary(ask, ping)));
  await until(() => clock.pending >= 2);
  assert.equal(clock.pending, 2);
  for (const channel of channels) channel.close();
  await clock.advance(2_500);
  await Promise.all(failed);
});

test('dialTls calls onConnected after an outage only once a call succeeds', async (context) => {
  const { address, dial } = await serveTls(context, transport);
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  const port = await freePort();
  const channel = dial({ port, onConnected: () => resolve(channel.unary(ask, ping)) });
  await assert.rejects(channel.unary(ask, ping), { code: 'UNAVAILABLE' });
  const proxy = createServer((client) => {
    const server = connect(address);
    for (const socket of [client, server]) socket.on('error', () => undefined);
    client.pipe(server).pipe(client);
  }).listen(port, '127.0.0.1');
  context.after(() => void proxy.close());
  await assert.doesNotReject(promise);
});

test('dialTls never dials again after it was closed during a handshake', async (context) => {
  const { dial } = await serveTls(context, transport);
  let handshakes = 0;
  const channel = dial({
    verifyServer() {
      handshakes += 1;
      channel.close();
    },
  });
  await assert.rejects(channel.unary(ask, ping));
  // Each of these takes as long as a further handshake would.
  for (let round = 0; round < 5; round++) await dial({}).unary(ask, ping);
  assert.equal(handshakes, 1);
});
