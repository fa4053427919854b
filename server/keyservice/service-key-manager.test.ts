import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordedLog, RecordedMetrics } from '../../testkit/envoy/envoy-service.ts';
import { FakeClock, settle } from '../../testkit/fake-clock.ts';
import type { KeyService, StoredKey } from './key-service.ts';
import { openServiceKeyManager } from './service-key-manager.ts';

const hourMs = 3_600_000;
const data = Buffer.from('data');
const stored = (id: string, name: string): StoredKey => ({
  id,
  name,
  type: 'ec-p256',
  publicKeyDer: Buffer.from(name),
});

/** Opens a key manager on a service that records its calls, and fails or hangs in those that `faults` names. */
async function setUp(...keys: StoredKey[]) {
  const calls: string[] = [];
  const faults = new Map<string, 'fails' | 'hangs'>();
  const answer = async <T>(call: string, name: string, value: T) => {
    calls.push(`${call} ${name}`);
    if (faults.get(call) === 'hangs') await new Promise(() => undefined);
    if (faults.has(call)) throw new Error('rate exceeded');
    return value;
  };
  const service: KeyService = {
    identifier: 'test',
    list: () => Promise.resolve(keys),
    create: (id) => answer('create', id, stored(id, `new-${id}`)),
    sign: ({ name }) => answer('sign', name, data),
    delete: ({ name }) => answer('delete', name, undefined),
    refresh: ({ name }) => answer('refresh', name, undefined),
  };
  const ending = new AbortController();
  const host = { clock: new FakeClock(), log: new RecordedLog(), metrics: new RecordedMetrics() };
  const manager = await openServiceKeyManager(service, { ...host, env: {}, signal: ending.signal });
  const sign = (id: string) => manager.getKey(id)!.sign(data);
  const logged = (text: string) => host.log.lines.filter((line) => line.includes(text));
  return { ...host, manager, calls, faults, ending, sign, logged };
}

test('a service key manager changes nothing at startup, and leaves no timer after the signal', async () => {
  const { calls, clock, ending } = await setUp(stored('a', 'a1'), stored('a', 'a2'));
  await clock.advance(59_000);
  ending.abort();
  assert.deepEqual([calls, clock.pending], [[], 0]);
});

test('of two keys with one ID the newer signs, and a rotation deletes only that one', async () => {
  const { manager, calls, sign } = await setUp(
    stored('a', 'a1'),
    stored('b', 'b1'),
    stored('a', 'a2'),
  );
  await sign('a');
  await manager.generateKey('a', 'ec-p256');
  await sign('a');
  assert.deepEqual(calls, ['sign a2', 'create a', 'delete a2', 'sign new-a']);
});

test('generateKey keeps the old key when the service fails to create the new one', async () => {
  const { manager, calls, faults, sign } = await setUp(stored('a', 'a1'));
  faults.set('create', 'fails');
  await assert.rejects(manager.generateKey('a', 'ec-p256'), {
    code: 'UNAVAILABLE',
    message: /create key "a".*rate exceeded/,
  });
  await sign('a');
  assert.deepEqual(calls, ['create a', 'sign a1']);
});

test('a failed deletion is logged with the name of the key, and retried until it succeeds', async () => {
  const { manager, calls, clock, faults, logged } = await setUp(stored('a', 'a1'));
  faults.set('delete', 'fails');
  await manager.generateKey('a', 'ec-p256');
  await settle();
  assert.match(logged('Failed to delete').join(), /"name":"a1"/);
  faults.clear();
  await clock.advance(59_000);
  assert.deepEqual(calls, ['create a', 'delete a1', 'delete a1']);
});

test('the keys in use are refreshed after a minute and every six hours, also after a failure', async () => {
  const { calls, clock, faults, logged } = await setUp(
    stored('a', 'a1'),
    stored('a', 'a2'),
    stored('b', 'b1'),
  );
  faults.set('refresh', 'fails');
  await clock.advance(60_000);
  assert.equal(logged('Failed to mark').length, 2);
  faults.clear();
  await clock.advance(6 * hourMs);
  assert.deepEqual(calls, ['refresh a2', 'refresh b1', 'refresh a2', 'refresh b1']);
});

test('a failed signature pauses only its key, for a second', async () => {
  const { calls, clock, faults, sign } = await setUp(stored('a', 'a1'), stored('b', 'b1'));
  faults.set('sign', 'fails');
  await assert.rejects(sign('a'), { code: 'UNAVAILABLE' });
  faults.clear();
  await assert.rejects(sign('a'), { code: 'UNAVAILABLE' });
  await sign('b');
  await clock.advance(1_000);
  await sign('a');
  assert.deepEqual(calls, ['sign a1', 'sign b1', 'sign a1']);
});

test('a signature that hangs holds up no other, and fails after 15 seconds', async () => {
  const { clock, faults, sign } = await setUp(stored('a', 'a1'));
  faults.set('sign', 'hangs');
  const hanging = assert.rejects(sign('a'), { code: 'UNAVAILABLE' });
  faults.clear();
  await sign('a');
  await clock.advance(15_000);
  await hanging;
});

test('an outage shows in the metrics, and is logged once a minute and when it ends', async () => {
  const { clock, faults, logged, metrics, sign } = await setUp(stored('a', 'a1'));
  faults.set('sign', 'fails');
  for (let attempt = 0; attempt < 4; attempt++) {
    await assert.rejects(sign('a'));
    await clock.advance(20_000);
  }
  assert.equal(metrics.value('key_manager_signing_failing'), 1);
  assert.match(logged('Failed to sign').join('\n'), /^.*"suppressed":0.*\n.*"suppressed":2.*$/);
  faults.clear();
  await sign('a');
  await sign('a');
  assert.equal(logged('signs again').length, 1);
  const series = ['signing_failing', 'signatures failed', 'signatures ok'];
  assert.deepEqual(
    series.map((name) => metrics.value(`key_manager_${name}`)),
    [0, 4, 2],
  );
});
