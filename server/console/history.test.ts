import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { memoryDatastore } from '../../testkit/database/memory-datastore.ts';
import { entryOf } from '../../testkit/database/registration.ts';
import { History, makesHistory } from './history.ts';
import { link } from './wording.ts';

const web = { ...entryOf('web'), createdAtMs: 1, revisionNumber: 0 };
const call = (method: string, more: object) => ({
  method,
  status: 'success',
  caller_id: 'ada',
  ...more,
});
const summaries = ({ ledger }: History) =>
  ledger.newestFirst().map(({ what, who = '?' }) => `${what} by ${who}`);

function startServers(t: TestContext) {
  const [clock, store] = [new FakeClock(), memoryDatastore(t).history];
  const exchange = async (...servers: History[]) => {
    for (const { ledger } of servers) await ledger.exchange(store, clock.now());
  };
  return {
    clock,
    store,
    exchange,
    a: new History(clock),
    b: new History(clock),
    later: new History(clock),
  };
}

test('History records a change once when two servers see it, and adds the author later', async (t) => {
  const { a, b, later, exchange } = startServers(t);
  for (const server of [a, b]) server.entryChanged(undefined, web);
  await exchange(b, a);
  a.audited(call('BatchCreateEntry', { entry_id: 'web' }), 0);
  await exchange(a, b, later);
  for (const server of [a, b, later]) assert.deepEqual(summaries(server), ['Entry created by ada']);
});

test('History records each add, removal and re-add of a federated trust domain once, even if a server lags', async (t) => {
  const { a, b, later, exchange, clock } = startServers(t);
  const there = [{ link: link('partner', 'other.test'), historyState: 'There' }];
  for (const [round, things] of [[], there, [], there].entries()) {
    await clock.advance(1_000);
    a.compare(things);
    if (round % 2 === 1) await exchange(a, b);
    b.compare(things);
    await exchange(a, b);
  }
  await exchange(later);
  assert.deepEqual(summaries(later), ['There by ?', 'Removed by ?', 'There by ?']);
});

test('History saves changes after a database outage, and a flood of attestations does not evict a ban', async (t) => {
  const { a, later, exchange, store } = startServers(t);
  await exchange(a);
  a.audited(call('BanAgent', { spiffe_id: 'n1' }), 0);
  for (let at = 0; at < 5_050; at++) a.audited(call('AttestAgent', { agent_id: 'n2' }), 0);
  t.mock.method(store, 'add', () => Promise.reject(new Error('unreachable')), { times: 1 });
  await assert.rejects(exchange(a), /unreachable/);
  assert.equal(a.ledger.isShared, false);
  await exchange(a, later);
  for (const server of [a, later]) {
    assert.equal(summaries(server).length, 5_001);
    assert.ok(summaries(server).includes('Banned by ada'));
  }
});

test('History skips a row from a newer server and still loads the others', async (t) => {
  const { a, later, exchange, store } = startServers(t);
  await store.add([{ key: 'x', lane: 'new', hasAuthor: false, data: '{"lane":"new"}' }], 1, 0);
  a.entryChanged(web, undefined);
  await exchange(a, later);
  assert.deepEqual(summaries(later), ['Entry deleted by ?']);
});

test('History records who blocked and unblocked an identity, but not a call that changed nothing', (t) => {
  const { a } = startServers(t);
  for (const [method, count] of [
    ['BlockIdentity', 1],
    ['BlockIdentity', 0],
    ['UnblockIdentity', 1],
  ] as const) {
    assert.ok(makesHistory(method));
    a.audited(call(method, { spiffe_id: web.spiffeId, count }), 0);
  }
  assert.deepEqual(summaries(a).sort(), ['Blocked by ada', 'Unblocked by ada']);
});
