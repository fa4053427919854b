import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { bucketOf } from '../../../mesh/destinations/buckets.ts';
import { Table } from '../../../mesh/destinations/table.ts';
import { FakeClock } from '../../../testkit/fake-clock.ts';
import { podRowOf } from '../../../testkit/mesh/mesh.ts';
import { watchFeed } from '../../../testkit/mesh/table-watcher.ts';
import { seededRandom } from '../../../testkit/random.ts';
import { TableFeed } from './table-feed.ts';

const pod = (at: number, account = 'web') => podRowOf(`10.0.${at >> 8}.${at & 255}`, account);

function serverOf(pods: number) {
  const [table, clock] = [new Table(), new FakeClock()];
  const feed = new TableFeed(table, clock);
  table.change(Array.from({ length: pods }, (_, at) => pod(at)));
  return { table, feed, clock };
}

test('bucketOf keeps the values of FNV-1a, on which agents and servers of all releases must agree', () => {
  assert.deepEqual(['a', 'foobar'].map(bucketOf), [0xe40c292c % 2048, 0xbf9cf968 % 2048]);
});

test('TableFeed encodes each row once, for 3 agents and for 30', async (t) => {
  const { mock } = t.mock.method(meshService.WatchTable.response, 'encode');
  for (const length of [3, 30]) {
    mock.resetCalls();
    const { table, feed } = serverOf(50);
    const agents = Array.from({ length }, () => watchFeed(t, feed));
    for (const agent of agents) await agent.read();
    table.change([pod(50)]);
    for (const agent of agents) await agent.read();
    assert.equal(mock.calls.flatMap((call) => call.arguments[0].rows ?? []).length, 51);
  }
});

for (const pods of [400, 4_000]) {
  test(`TableFeed sends a returning agent only what it missed of ${pods} rows, also from another server`, async (t) => {
    const [first, second] = [serverOf(pods), serverOf(pods - 1)];
    const { table, read } = watchFeed(t, first.feed);
    assert.ok((await read()) > pods * 70);
    first.table.change([pod(pods)]);
    assert.ok((await watchFeed(t, first.feed, table).read()) < 150);
    second.table.change([pod(0, 'other')]);
    assert.ok((await watchFeed(t, second.feed, table).read()) < 1_000);
    assert.deepEqual([table.version, table.size], [second.table.version, pods - 1]);
  });
}

test('TableFeed keeps no backlog for an agent that stops reading, and then sends it the table', async (t) => {
  const { table, feed } = serverOf(10);
  const agent = watchFeed(t, feed);
  await agent.read();
  table.change([{ key: pod(1).key }]);
  for (let at = 0; at < 50; at++) table.change([pod(0, String(at).padEnd(100_000))]);
  assert.equal(feed.knows(agent.table.version), false);
  assert.ok((await agent.read()) < 102_000);
  assert.equal(agent.table.version, table.version);
});

test('TableFeed joins the changes of a pause into one message for a large fleet', async (t) => {
  const { table, feed, clock } = serverOf(1);
  const agents = Array.from({ length: 200 }, () => watchFeed(t, feed));
  const readAll = () => Promise.all(agents.map((agent) => agent.read()));
  await readAll();
  table.change([pod(1)]);
  await readAll();
  const reading = readAll();
  for (let at = 2; at < 12; at++) {
    table.change([pod(at)]);
    await clock.advance(10);
  }
  await reading;
  assert.ok(agents.every((agent) => agent.table.size === 12));
});

test('an agent only ever has a table that a server had, through random changes, moves and interrupted transfers', async (t) => {
  const below = seededRandom(1);
  const servers = [serverOf(20), serverOf(30)];
  const versions = new Set(servers.map(({ table }) => table.version));
  let server = servers[0]!;
  let agent = watchFeed(t, server.feed);
  await agent.read();
  let incomplete = 0;
  for (let step = 0; step < 300; step++) {
    const row = pod(below(40), String(below(2)).padEnd(below(2) * 30_000));
    const { table } = servers[below(2)]!;
    table.change([below(3) === 0 ? { key: row.key } : row]);
    versions.add(table.version);
    if (below(5) === 0) {
      server = servers[below(2)]!;
      agent = watchFeed(t, server.feed, agent.table);
    }
    if (agent.table.version === server.table.version || below(3) === 0) continue;
    if (!(await agent.readMessage()).isLast) incomplete++;
    assert.ok(versions.has(agent.table.version), `step ${step}`);
  }
  assert.ok(incomplete > 10);
});
