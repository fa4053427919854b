import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryKeyManager } from '../../common/keymanager/memory-key-manager.ts';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { RecordedLog } from '../../testkit/envoy/envoy-service.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { createMemoryCaStore } from '../../testkit/server/memory-ca-store.ts';
import { CaManager, type CaManagerOptions } from './ca-manager.ts';

const trustDomain = parseTrustDomain('example.org');
const hourMs = 3_600_000;

function setUp() {
  const parts = {
    clock: new FakeClock(),
    log: new RecordedLog(),
    store: createMemoryCaStore(trustDomain),
    keys: createMemoryKeyManager(),
  };
  const start = async (more: Partial<CaManagerOptions> = {}) => {
    const manager = new CaManager({
      ...parts,
      trustDomain,
      caTtlMs: 24 * hourMs,
      caKeyType: 'ec-p256',
      ...more,
    });
    await manager.start();
    return manager;
  };
  return { ...parts, start };
}

test('CaManager logs the authorities that it drops, and keeps their keys through rotations and restarts', async () => {
  const { keys, log, start, store } = setUp();
  const first = await start();
  for (const kind of ['x509', 'jwt'] as const) await first.prepare(kind);
  const before = keys.getKeys();
  store.bundle = { ...store.bundle, x509Authorities: [], jwtAuthorities: [] };
  for (let round = 0; round < 12; round++) {
    const manager = await start();
    for (const kind of ['x509', 'jwt'] as const)
      await manager.activate(kind, (await manager.prepare(kind)).authorityId);
  }
  for (const key of before) assert.equal(keys.getKey(key.id), key);
  assert.equal(keys.getKeys().length, 8);
  assert.equal(
    log.lines.filter((line) => /Dropping an authority.*not in the bundle/.test(line)).length,
    4,
  );
});

test('CaManager keeps the key of a prepared CA that seems to be from the future', async () => {
  const { clock, keys, log, start } = setUp();
  const first = await start();
  clock.jump(hourMs);
  const { key } = await first.prepare('x509').then(() => first.x509.next!);
  clock.jump(-hourMs);
  await (await start()).prepare('x509');
  await (await start()).prepare('x509');
  assert.match(log.lines.join(), /Dropping an authority.*dated in the future/);
  assert.equal(keys.getKey(key.id), key);
});

test('CaManager replaces no key after it has lost its turn to another server', async () => {
  const { keys, start } = setUp();
  let isHeld = true;
  const done = () => Promise.resolve();
  const manager = await start({
    lease: { isHeld, poll: done, release: done, isStillHeld: () => Promise.resolve(isHeld) },
  });
  await manager.prepare('x509');
  const before = keys.getKeys();
  isHeld = false;
  await assert.rejects(manager.prepare('x509'), /another server is changing/);
  for (const key of before) assert.equal(keys.getKey(key.id), key);
});

test('CaManager returns to its CA after a start with a clock that was days ahead', async () => {
  const { clock, start } = setUp();
  const known = (await start()).x509.current?.authorityId;
  clock.jump(100 * hourMs);
  await start();
  clock.jump(-100 * hourMs);
  assert.equal((await start()).x509.current?.authorityId, known);
});

test("CaManager with a store in memory reuses its keys at each start, and keeps another database's", async () => {
  const { keys, start } = setUp();
  await start();
  const foreign = keys.getKeys();
  for (let round = 0; round < 3; round++) {
    const manager = await start({ store: createMemoryCaStore(trustDomain), isEphemeral: true });
    await manager.prepare('x509');
  }
  for (const key of foreign) assert.equal(keys.getKey(key.id), key);
  assert.equal(keys.getKeys().length, 5);
});

test('CaManager.checkKeys fails while a key does not sign, and after the CA has expired', async (t) => {
  const { clock, start } = setUp();
  const manager = await start();
  await manager.checkKeys();
  const sign = t.mock.method(manager.jwt.signer().key, 'sign', () =>
    Promise.reject(new Error('denied')),
  );
  await manager.checkKeys(30_000);
  await assert.rejects(manager.checkKeys(), /denied/);
  await assert.rejects(manager.checkKeys(30_000), /denied/);
  sign.mock.restore();
  await manager.checkKeys();
  clock.jump(24 * hourMs);
  await assert.rejects(manager.checkKeys(), /no valid X.509 authority/);
});

test('prepared authorities take over on schedule while the datastore fails, and are recorded afterwards', async () => {
  const { clock, start, store } = setUp();
  const manager = await start();
  const signersOf = ({ x509, jwt }: CaManager) =>
    [x509, jwt].map((one) => one.signer().authorityId);
  const first = signersOf(manager);
  await clock.advance(12 * hourMs);
  await manager.rotate();
  const prepared = [manager.x509.next?.authorityId, manager.jwt.next?.authorityId];
  store.failure = new Error('database is not reachable');
  await clock.advance(7 * hourMs);
  assert.deepEqual(signersOf(manager), first);
  for (const hours of [1, 15]) {
    await clock.advance(hours * hourMs);
    await assert.rejects(manager.rotate(), /not reachable/);
    assert.deepEqual(signersOf(manager), prepared);
    await manager.checkKeys();
  }
  store.failure = undefined;
  await manager.rotate();
  assert.deepEqual([manager.x509.current?.authorityId, manager.jwt.current?.authorityId], prepared);
  assert.deepEqual(signersOf(await start()), prepared);
});

for (const isOwn of [true, false])
  test(`CaManager ${isOwn ? 'replaces its own' : "keeps another server's"} key under the ID of a failed preparation`, async () => {
    const { keys, start, store } = setUp();
    const manager = await start();
    const before = keys.getKeys();
    store.failure = new Error('database is not reachable');
    await assert.rejects(manager.prepare('x509'), /not reachable/);
    store.failure = undefined;
    const { id } = keys.getKeys().find((key) => !before.includes(key)) ?? assert.fail();
    if (!isOwn) await keys.generateKey(id, 'ec-p256');
    await manager.prepare('x509');
    assert.equal(manager.x509.next?.key.id, isOwn ? id : `${id}-2`);
  });
