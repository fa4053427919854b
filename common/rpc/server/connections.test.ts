import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { RecordedMetrics } from '../../../testkit/envoy/envoy-service.ts';
import { silentLogger } from '../../log/logger.ts';
import type { LocalPeer } from '../contract.ts';
import { Connections } from './connections.ts';
import { connectionsFor, defaultLimits } from '../limits.ts';

const twoAtMost = { ...defaultLimits, maxConnections: 2 };

test('Connections at the limit evicts the oldest unauthenticated connection, never an authenticated one', () => {
  const connections = new Connections(twoAtMost, silentLogger);
  const [agent, silent, late] = [new Socket(), new Socket(), new Socket()];
  connections.countSpiffeId(connections.add(agent).id, 'spiffe://a.test/agent');
  connections.add(silent);
  connections.add(late);
  assert.deepEqual([agent.destroyed, silent.destroyed, late.destroyed], [false, true, false]);
  const latest = new Socket();
  connections.add(latest);
  assert.deepEqual([agent.destroyed, late.destroyed, latest.destroyed], [false, true, false]);
});

test('Connections evicts only the connections of the address that floods', () => {
  const connections = new Connections({ ...defaultLimits, maxConnections: 4 }, silentLogger);
  const others = ['192.0.2.1', '2001:db8:1:2::1'].map(socketFrom);
  others.forEach((socket) => connections.add(socket));
  // Addresses in one /64 count as one host.
  const flood = Array.from({ length: 20 }, (_, at) => socketFrom(`2001:db8:0:0:${at}::1`));
  flood.forEach((socket) => connections.add(socket));
  assert.deepEqual(
    others.map((socket) => socket.destroyed),
    [false, false],
  );
  assert.equal(flood.filter((socket) => !socket.destroyed).length, 2);
  const late = socketFrom('192.0.2.7');
  connections.add(late);
  assert.deepEqual([late.destroyed, flood.at(-1)?.destroyed], [false, false]);
});

test('Connections at the limit rejects a new connection when all are authenticated', () => {
  const connections = new Connections(twoAtMost, silentLogger);
  connections.countSpiffeId(connections.add(new Socket()).id, 'spiffe://a.test/agent');
  connections.countCaller(localPeer(connections, 1, 0));
  assert.throws(() => connections.add(new Socket()), { message: 'too many connections' });
});

test('Connections limits each SPIFFE ID and frees a slot when a connection closes', async () => {
  const connections = new Connections(
    { ...defaultLimits, maxConnectionsPerSpiffeId: 2 },
    silentLogger,
  );
  const [first, second, third] = [new Socket(), new Socket(), new Socket()];
  const ids = [first, second, third].map((socket) => connections.add(socket).id);
  const [ofFirst = '', ofSecond = '', ofThird = ''] = ids;
  connections.countSpiffeId(ofFirst, 'spiffe://a.test/agent');
  connections.countSpiffeId(ofSecond, 'spiffe://a.test/agent');
  connections.countSpiffeId(ofThird, 'spiffe://a.test/other');
  assert.throws(() => connections.countSpiffeId(ofThird, 'spiffe://a.test/agent'), {
    message: 'too many connections of "spiffe://a.test/agent": 2',
  });
  first.destroy();
  await once(first, 'close');
  connections.countSpiffeId(ofThird, 'spiffe://a.test/agent');
});

test("Connections limits a container across its users, separately from those users' own limits", () => {
  const metrics = new RecordedMetrics();
  const limits = { ...defaultLimits, maxConnectionsPerContainer: 2, maxConnectionsPerUid: 1 };
  const connections = new Connections(limits, silentLogger, metrics);
  const caller = (pid: number, uid: number, share?: string) =>
    connections.countCaller(localPeer(connections, pid, uid, share));
  caller(1, 0, 'pod a');
  caller(2, 7, 'pod a');
  assert.throws(() => caller(3, 9, 'pod a'), { message: 'too many connections of pod a: 2' });
  caller(4, 0, 'pod b');
  caller(5, 0);
  assert.throws(() => caller(6, 0), { message: 'too many connections of uid 0: 1' });
  assert.equal(metrics.total('rpc_limited_connections'), 2);
});

test('connectionsFor reserves descriptors and stays within its bounds', () => {
  const rows = [256, 1024, 4096, 20_000, 1_048_576].map((files) => [files, connectionsFor(files)]);
  assert.deepEqual(rows, [
    [256, 192],
    [1024, 896],
    [4096, 3584],
    [20_000, 18_976],
    [1_048_576, 65_536],
  ]);
});

function socketFrom(address: string): Socket {
  return Object.defineProperty(new Socket(), 'remoteAddress', { value: address });
}

/** Adds a connection and returns its peer. */
function localPeer(connections: Connections, pid: number, uid: number, share?: string): LocalPeer {
  const { id: connectionId, closed } = connections.add(new Socket());
  return {
    ...{ kind: 'local', connectionId, pid, uid, gid: 0, isAlive: () => true, closed },
    ...(share !== undefined && { share }),
  };
}
