import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { FakeClock, settle } from '../../../testkit/fake-clock.ts';
import { holdConnections } from './hold-connections.ts';

function holdOne() {
  const clock = new FakeClock();
  const closing = new AbortController();
  const ready = Promise.withResolvers<(socket: Socket) => void>();
  const outcomes: string[] = [];
  const accept = holdConnections(ready.promise, {
    clock,
    signal: closing.signal,
    refuse: (_socket, reason) => outcomes.push(reason),
  });
  const socket = new Socket();
  accept(socket);
  const start = () => {
    ready.resolve(() => outcomes.push('served'));
    return settle();
  };
  return { accept, clock, closing, outcomes, socket, start };
}

test('an early connection waits for the start, and a later one is served at once', async () => {
  const { accept, clock, outcomes, start } = holdOne();
  await clock.advance(29_999);
  assert.equal(outcomes.length, 0);
  await start();
  await clock.advance(60_000);
  accept(new Socket());
  assert.deepEqual(outcomes, ['served', 'served']);
});

test('a connection is refused after waiting for 30 seconds', async () => {
  const { clock, outcomes, start } = holdOne();
  await clock.advance(30_000);
  await start();
  assert.deepEqual(outcomes, ['the program is still starting']);
});

test('a shutdown refuses the connections that wait', () => {
  const { closing, outcomes } = holdOne();
  closing.abort();
  assert.deepEqual(outcomes, ['the server is shutting down']);
});

test('a connection that closes while it waits is not served', async () => {
  const { outcomes, socket, start } = holdOne();
  socket.destroy();
  await start();
  assert.deepEqual(outcomes, []);
});
