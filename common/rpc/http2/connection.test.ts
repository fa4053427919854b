import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle, FakeClock } from '../../../testkit/fake-clock.ts';
import { FakeSocket } from '../../../testkit/http2/http2-fake-socket.ts';
import {
  data,
  headers,
  message,
  ping,
  rawFrame,
  settings,
} from '../../../testkit/http2/http2-frames.ts';
import { echoes, http2Preface } from '../../../testkit/suites/transport-parts.ts';
import { silentLogger } from '../../log/logger.ts';
import { defaultLimits } from '../limits.ts';
import { UnreadResponses } from '../server/unread-responses.ts';
import { defaultHttp2Limits } from './http2-limits.ts';
import { createHttp2Server } from './server.ts';

/** Sets up a connection from which the preface, SETTINGS and `frames` were already read. */
async function connection(...frames: readonly Buffer[]) {
  const socket = new FakeSocket();
  const clock = new FakeClock();
  const closed = new AbortController().signal;
  const server = createHttp2Server({
    methods: [echoes],
    limits: defaultLimits,
    host: {
      interceptors: [],
      clock,
      log: silentLogger,
      sendMs: defaultLimits.sendMs,
      sendMinBytes: defaultLimits.sendMinBytes,
      unread: new UnreadResponses(defaultLimits),
      started: () => undefined,
      over: () => undefined,
    },
  });
  server.serve(
    socket.asSocket(),
    { kind: 'remote', connectionId: '1', address: 'x', closed },
    Buffer.concat([Buffer.from(http2Preface), settings(), ...frames]),
  );
  await settle();
  return { server, socket, clock };
}

/** Sets up a connection whose only call finishes after the server starts draining. */
async function drainedConnection() {
  const { server, socket, clock } = await connection(headers(1));
  server.drain();
  await settle();
  assert.equal(socket.writableEnded, false, 'the socket ended during a call');
  socket.receive(data(1, message('last'), { end: true }));
  await settle();
  return { socket, clock };
}

test('Http2Connection half-closes after draining and gives a slow reader sendMs to close', async () => {
  const { socket, clock } = await drainedConnection();
  assert.match(Buffer.concat(socket.written).toString('latin1'), /last/);
  assert.equal(socket.writableEnded, true);
  await clock.advance(defaultLimits.sendMs - 1);
  assert.equal(socket.destroyed, false);
  await clock.advance(1);
  assert.equal(socket.destroyed, true);
});

test('Http2Connection sends nothing after half-closing, and closes on a protocol error', async () => {
  const { socket } = await drainedConnection();
  const { length } = socket.written;
  socket.receive(ping());
  await settle();
  assert.equal(socket.written.length, length);
  assert.equal(socket.destroyed, false);
  // SETTINGS on a stream is an error (RFC 9113 §6.5).
  socket.receive(rawFrame(4, 0, 1, Buffer.alloc(0)));
  await settle();
  assert.equal(socket.destroyed, true);
  assert.equal(socket.written.length, length);
});

test('Http2Connection sends its SETTINGS and its first answers in one write', async () => {
  const { socket } = await connection(ping('12345678'));
  assert.equal(socket.written.length, 1);
  assert.ok(socket.written[0]?.includes(ping('12345678', true)));
});

test('Http2Connection restores the stack trace limit after a write', async () => {
  await connection();
  assert.match(new Error('later').stack ?? '', /connection\.test\.ts/);
});

const { frameMs } = defaultHttp2Limits;
const [pingStart, pingEnd] = [ping().subarray(0, 12), ping().subarray(12)];

test('Http2Connection closes after frameMs when the bytes of one frame only trickle in', async () => {
  const { socket, clock } = await connection(pingStart);
  await clock.advance(frameMs - 1);
  socket.receive(pingEnd.subarray(0, 1));
  assert.equal(socket.destroyed, false);
  await clock.advance(1);
  await settle();
  assert.equal(socket.destroyed, true);
});

test('Http2Connection stays open when every read ends inside another frame', async () => {
  const { socket, clock } = await connection(pingStart);
  for (let round = 0; round < 4; round++) {
    await clock.advance(frameMs - 1);
    socket.receive(Buffer.concat([pingEnd, pingStart]));
  }
  await settle();
  assert.equal(socket.destroyed, false);
});

test('Http2Connection does not count time against a frame while it has paused reading', async () => {
  const { socket, clock } = await connection(pingStart);
  socket.pause();
  await clock.advance(2 * frameMs);
  socket.resume();
  await clock.advance(frameMs - 1);
  assert.equal(socket.destroyed, false);
  await clock.advance(1);
  await settle();
  assert.equal(socket.destroyed, true);
});

test('Http2Connection times an incomplete frame that follows a quiet period', async () => {
  const { socket, clock } = await connection(pingStart);
  socket.receive(pingEnd);
  await clock.advance(2 * frameMs);
  assert.equal(socket.destroyed, false);
  socket.receive(pingStart);
  await clock.advance(frameMs);
  await settle();
  assert.equal(socket.destroyed, true);
});
