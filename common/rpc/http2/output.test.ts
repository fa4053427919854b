import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle, FakeClock } from '../../../testkit/fake-clock.ts';
import { FakeTlsSocket } from '../../../testkit/http2/http2-fake-socket.ts';
import { headers, requestWith, settings } from '../../../testkit/http2/http2-frames.ts';
import { http2Preface } from '../../../testkit/suites/transport-parts.ts';
import { silentLogger } from '../../log/logger.ts';
import { defaultLimits } from '../limits.ts';
import { UnreadResponses } from '../server/unread-responses.ts';
import { createHttp2Server } from './server.ts';

test('Output pauses reading from a TLS peer that does not read, and resumes when it does', async () => {
  const socket = new FakeTlsSocket();
  createHttp2Server({
    methods: [],
    limits: defaultLimits,
    host: {
      interceptors: [],
      clock: new FakeClock(),
      log: silentLogger,
      sendMs: 30_000,
      sendMinBytes: defaultLimits.sendMinBytes,
      unread: new UnreadResponses(defaultLimits),
      started: () => undefined,
      over: () => undefined,
    },
  }).serve(socket.asSocket(), {
    kind: 'remote',
    connectionId: '1',
    address: 'x',
    closed: new AbortController().signal,
  });
  socket.receive(Buffer.concat([Buffer.from(http2Preface), settings()]));
  const call = (at: number) => headers(2 * at + 1, requestWith({ ':path': '/x.Y/Z' }));
  let sent = 0;
  for (; sent < 20_000 && !socket.isPaused(); sent += 100) {
    socket.receive(Buffer.concat(Array.from({ length: 100 }, (_, at) => call(sent + at))));
    await settle();
  }
  assert.ok(sent < 5_000, `${sent} responses were queued for a peer that does not read`);
  while (socket.take()) await settle();
  assert.equal(socket.isPaused(), false);
});
