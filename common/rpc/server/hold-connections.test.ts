import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { FakeClock, settle } from '../../../testkit/fake-clock.ts';
import type { Peer } from '../contract.ts';
import type { Serve } from './connections.ts';
import { holdConnections } from './hold-connections.ts';

function peerAt(address: string): Peer {
  return { kind: 'remote', connectionId: address, address, closed: new AbortController().signal };
}

function holdOne() {
  const clock = new FakeClock();
  const closing = new AbortController();
  const ready = Promise.withResolvers<Serve>();
  const outcomes: string[] = [];
  const accept = holdConnections(ready.promise, {
    clock,
    signal: closing.signal,
    refuse: (_socket, _peer, reason) => outcomes.push(reason),
  });
  const socket = new Socket();
  accept(socket, peerAt('first'));
  const start = () => {
    ready.resolve((_socket, peer) => outcomes.push(`served ${peer.connectionId}`));
    return settle();
  };
  return { accept, clock, closing, outcomes, socket, start };
}

test('holdConnections holds an early connection until ready and serves a later one immediately', async () => {
  const { accept, clock, outcomes, start } = holdOne();
  await clock.advance(29_999);
  assert.equal(outcomes.length, 0);
  await start();
  await clock.advance(60_000);
  accept(new Socket(), peerAt('second'));
  assert.deepEqual(outcomes, ['served first', 'served second']);
});

test('holdConnections rejects a connection after 30 seconds', async () => {
  const { clock, outcomes, start } = holdOne();
  await clock.advance(30_000);
  await start();
  assert.deepEqual(outcomes, ['the program is still starting']);
});

test('holdConnections rejects waiting connections on shutdown', () => {
  const { closing, outcomes } = holdOne();
  closing.abort();
  assert.deepEqual(outcomes, ['the server is shutting down']);
});

test('holdConnections does not serve a connection that closes while it waits', async () => {
  const { outcomes, socket, start } = holdOne();
  socket.destroy();
  await start();
  assert.deepEqual(outcomes, []);
});
