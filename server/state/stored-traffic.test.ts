import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { callFact, storeFacts } from '../../testkit/mesh/stored-facts.ts';
import { seededRandom } from '../../testkit/random.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { historySchema } from '../datastore/sqlite/history-schema.ts';
import { observationSchema } from '../datastore/sqlite/observation-schema.ts';
import { SqliteObservations } from '../datastore/sqlite/observations.ts';
import { insertTables, readColumns } from '../datastore/sqlite/table-rows.ts';
import { droppedRows, everyNode, keyOf, subjectOf, type Fact } from '../mesh/observations/fact.ts';
import { maxSecretBytes, pack, unpack } from './state-format.ts';
import { findTraffic, packTraffic, trafficTables, trafficUse } from './stored-traffic.ts';

const nowMs = 1_800_000_000_123;
const hourMs = 3_600_000;
const range = (length: number) => Array.from({ length }, (_, at) => at);
const noise = (seed: string, parts: number) =>
  range(parts)
    .map((at) => hash('sha512', `${seed} ${at}`, 'base64'))
    .join('');

function openDatabase(t: TestContext) {
  const connection = new Connection(':memory:');
  t.after(() => connection.close());
  connection.script(observationSchema + historySchema);
  const observations = new SqliteObservations(connection);
  const storage = { store: { observations }, clock: { now: () => nowMs } };
  return {
    connection,
    observations,
    add: (facts: readonly Fact[], ageMs = 0) => storeFacts(storage, facts, ageMs),
    rows: () =>
      connection
        .all(
          'SELECT cluster, key, count, first_ms, last_ms, data FROM mesh_observations ORDER BY cluster, key',
        )
        .map(({ data, ...row }) => ({
          ...row,
          key: String(row['key']),
          fact: JSON.parse(String(data)) as Fact,
        })),
  };
}

type Database = ReturnType<typeof openDatabase>;

function load(t: TestContext, packed: Buffer): Database {
  const database = openDatabase(t);
  for (const tables of trafficTables(findTraffic(packed) ?? assert.fail(), 'last', nowMs))
    insertTables(database.connection, tables);
  return database;
}

const gapsIn = (database: Database) =>
  new Set(database.rows().flatMap(({ fact }) => (fact.kind === 'gap' ? fact.node : [])));

test('a small mesh comes back exactly, with all kinds of rows', async (t) => {
  const first = openDatabase(t);
  const call = callFact('shop/Deployment/web', 'shop/Deployment/orders');
  const nobody = { kind: 'unknown', name: '', workload: '', spiffe_id: '' } as const;
  await first.add(
    [
      { ...call, requestRules: 'digest', otherRulesUntilMs: 5 },
      {
        ...call,
        outcome: 'plain',
        from: { ...nobody, address: '10.0.0.9' },
        earlierNetworks: { '10.1.0.0/16': 7 },
      },
      { ...call, outcome: 'sent_plain', to: { ...nobody, kind: 'service', name: 'old/db' } },
      { ...call, outcome: 'would_deny', detail: 'GET /a/…' },
      { kind: 'workload', workload: call.to.workload, labels: { app: 'orders' }, httpPorts: [80] },
      { kind: 'sidecars', node: 'uid', sidecars: [], is_table_stale: false },
      { kind: 'gap', node: 'n1', fromMs: 3 },
    ],
    1_234,
  );
  const seen = { added: 12_345, minCount: 0, firstMs: 1, lastMs: nowMs + 9 };
  await first.observations.merge(
    'other',
    [{ key: keyOf('connection', subjectOf(call)), data: JSON.stringify(call), ...seen }],
    nowMs,
  );
  assert.deepEqual(
    load(t, await packTraffic(first.connection, nowMs, 'last')).rows(),
    first.rows(),
  );
});

test('60,000 pairs of 3,000 workloads survive a replacement, below the size at which the check warns', async (t) => {
  const first = openDatabase(t);
  const below = seededRandom(1);
  const nameOf = (at: number) =>
    `team-${Math.floor(at / 10)}/Deployment/service-${noise(`${at}`, 1).replace(/\W/g, '').slice(0, 6)}`;
  const names = range(3_000).map(nameOf);
  const updates = names.flatMap((called) =>
    range(20).map((step) => {
      const fact = callFact(names[step * 150 + below(150)] ?? '', called);
      const lastMs = nowMs - below(30 * 24 * 3_600) * 1_000 - below(1_000);
      const seen = {
        added: 1 + below(10 ** (1 + below(6))),
        minCount: 0,
        firstMs: lastMs - below(1e9),
        lastMs,
      };
      return { key: keyOf(fact.kind, subjectOf(fact)), data: JSON.stringify(fact), ...seen };
    }),
  );
  await first.observations.merge('prod', updates, nowMs);
  await first.add(
    names.map((workload) => ({
      kind: 'workload',
      workload,
      labels: { app: workload.replace(/.*\//, '') },
      httpPorts: [],
    })),
  );

  const packed = await packTraffic(first.connection, nowMs, 'last');
  t.diagnostic(`${packed.length} bytes`);
  assert.ok(trafficUse(packed).usedRatio < 0.8);
  const [rows = {}, ...gaps] = trafficTables(
    findTraffic(packed) ?? assert.fail(),
    'last',
    nowMs,
  ).map((tables) => tables['mesh_observations']);
  assert.deepEqual([rows['key']?.length, gaps], [63_000, []]);
  const lastSeen = new Map(rows['key']?.map((key, at) => [key, Number(rows['last_ms']?.[at])]));
  const earlierByMs = updates.map(({ key, lastMs }) => lastMs - (lastSeen.get(key) ?? NaN));
  assert.ok(earlierByMs.every((ms) => ms >= 0 && ms < 60_000));
  assert.match(rows['data']?.[0] as string, /"name":"team-\d+\/service-\w+-\*"/);
});

test('the rows of deleted namespaces and the reports of replaced nodes are left out, without a gap', async (t) => {
  const first = openDatabase(t);
  const callIn = (namespace: string) => callFact('gone/Deployment/a', `${namespace}/Deployment/b`);
  await first.add(
    [
      callIn('gone'),
      callIn('shop'),
      { ...callIn('shop'), outcome: 'sent_plain' },
      { ...callFact('shop/Job/a', 'gone/Deployment/called'), outcome: 'sent_plain' },
      { kind: 'workload', workload: 'gone/Deployment/b', labels: {}, httpPorts: [] },
      { kind: 'sidecars', node: 'old', sidecars: [], is_table_stale: false },
    ],
    hourMs,
  );
  await first.add([{ kind: 'namespaces', node: everyNode, names: ['shop'] }], 1);
  await first.add([callIn('new')]);
  const facts = load(t, await packTraffic(first.connection, nowMs, 'last'))
    .rows()
    .map(({ fact }) => (fact.kind === 'connection' ? fact.to.name : fact.kind));
  assert.deepEqual(facts.sort(), ['gone/called-1', 'namespaces', 'new/b-1', 'shop/b-1']);
});

test('when rows do not fit, a nightly caller outlasts busy ones, and a later crash does not hide the loss', async (t) => {
  const first = openDatabase(t);
  const nightly = callFact('shop/CronJob/nightly', 'shop/Deployment/orders');
  await first.add([nightly], 8 * hourMs);
  await first.add(
    range(300).map((at) => ({
      ...callFact(`shop/Deployment/${at}`, 'shop/Deployment/orders'),
      detail: noise(`${at}`, 64),
    })),
  );
  const packed = await packTraffic(first.connection, nowMs, 'last');
  assert.ok(packed.length <= maxSecretBytes && trafficUse(packed).dropped > 0);
  const second = load(t, packed);
  assert.ok(second.rows().some(({ key }) => key === keyOf('connection', subjectOf(nightly))));
  assert.deepEqual(gapsIn(second), new Set([droppedRows]));
  const third = load(t, await packTraffic(second.connection, nowMs));
  assert.deepEqual(gapsIn(third), new Set([droppedRows, everyNode]));
});

test('the rows that version 0.3 stored for each bare pod all come back', async (t) => {
  const first = openDatabase(t);
  const seen = { added: 1, minCount: 0, firstMs: 1, lastMs: 1 };
  const { from, ...call } = callFact('shop/Pod/task', 'shop/Deployment/orders');
  const updates = range(3).map((at) => ({
    key: `${at}`,
    data: JSON.stringify({ ...call, from: { ...from, workload: `shop/Pod/${at}` } }),
    ...seen,
  }));
  await first.observations.merge('prod', updates, nowMs);
  assert.equal(load(t, await packTraffic(first.connection, nowMs, 'last')).rows().length, 3);
});

for (const [end, value, gaps] of [
  ['a shutdown', { missingFromMs: nowMs, closedBy: 'last' }, []],
  ['a crash', { missingFromMs: nowMs }, [everyNode]],
  ['dropping rows', { missingFromMs: nowMs - hourMs }, [everyNode, droppedRows]],
] as const)
  test(`what version 0.5 stored after ${end} opens whole, with its gaps`, async (t) => {
    const first = openDatabase(t);
    await first.add([callFact('shop/Deployment/web', 'shop/Deployment/orders')], hourMs);
    const tables = {
      mesh_observations: readColumns(first.connection, 'mesh_observations'),
      history: {},
    };
    const second = load(t, pack({ schema: 1, tables, ...value }));
    assert.deepEqual(
      second.rows().filter(({ fact }) => fact.kind !== 'gap'),
      first.rows(),
    );
    assert.deepEqual(gapsIn(second), new Set(gaps));
  });

test('the value has no schema, so version 0.5 passes over it after a rollback', async (t) => {
  const packed = await packTraffic(openDatabase(t).connection, nowMs);
  assert.ok(!('schema' in (unpack('the traffic', packed) as object)));
});
