import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { Secret } from '../../common/secret/secret.ts';
import { parseSelector } from '../../common/spiffe/selector.ts';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { FakeClock, settle } from '../../testkit/fake-clock.ts';
import { entryOf } from '../../testkit/database/registration.ts';
import { Cache } from './cache.ts';
import { Minter, type MintOutcome, type MintRequest } from './minting.ts';

type Answer = (requests: readonly MintRequest[]) => readonly MintOutcome[];

const sign: Answer = (requests) => requests.map(() => ({ chainDer: [new Uint8Array()] }));

function createWorld(t: TestContext, options: { lifetimeMs?: number; maxSvids?: number } = {}) {
  const clock = new FakeClock();
  const world = {
    clock,
    batches: [] as string[][],
    answer: sign,
    keysMade: 0,
    /** SPIFFE IDs for which key generation fails. */
    keyFaults: new Set<string>(),
    errors: [] as unknown[],
    lifetimeMs: options.lifetimeMs ?? 3_600_000,
    backdateMs: 0,
  };
  const cache: Cache = new Cache({
    check: () => undefined,
    now: () => clock.now(),
    maxSvids: options.maxSvids ?? 0,
    onWanted: (entryId) => minter.want(entryId),
  });
  let serial = 0;
  const minter = new Minter({
    cache,
    clock,
    log: silentLogger,
    random: () => 0.5,
    async prepareKey(spiffeId) {
      if (world.keyFaults.has(spiffeId)) throw new Error('out of entropy');
      world.keysMade++;
      const bytes = Buffer.from(spiffeId);
      return { spiffeId, csrDer: bytes, publicKeyDer: bytes, privateKeyDer: new Secret(bytes) };
    },
    readSvid: (key, chainDer) => ({
      id: key.spiffeId,
      chainDer,
      privateKeyDer: key.privateKeyDer,
      notBeforeMs: clock.now() - world.backdateMs,
      notAfterMs: clock.now() + world.lifetimeMs,
      serialNumber: String(++serial),
    }),
    async mint(requests) {
      world.batches.push(requests.map(({ entryId }) => entryId));
      return world.answer(requests);
    },
    onServerError: (error) => world.errors.push(error),
    onHeld: () => undefined,
  });
  cache.setBundle({
    trustDomain: parseTrustDomain('zeta.test'),
    x509Authorities: [],
    jwtAuthorities: [],
    refreshHintSeconds: 0,
    sequenceNumber: 1,
  });
  cache.open();
  const ending = new AbortController();
  const running = minter.run(ending.signal);
  running.catch(() => undefined);
  t.after(() => ending.abort());
  const add = (...ids: string[]) => {
    cache.applyEntries({
      changed: ids.map((id) => entryOf(id, { selectors: [parseSelector(`u:${id}`)] })),
      removed: [],
    });
    cache.publish();
  };
  const watch = (id: string) => {
    const watched = cache.watch([parseSelector(`u:${id}`)], () => undefined);
    return { current: () => watched.current };
  };
  return { world, cache, minter, add, watch, clock };
}

test('Minter serves waiting subscribers within milliseconds, in one batch', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  add('a', 'b', 'c');
  const a = watch('a');
  watch('b');
  await clock.advance(10);
  assert.deepEqual(world.batches, [['a', 'b']]);
  assert.equal(a.current()?.identities.length, 1);
});

test('Minter mints an entry once when it is requested again during its request', async (t) => {
  const { add, clock, watch, world } = createWorld(t, { maxSvids: 10 });
  world.answer = (requests) => {
    watch('a');
    return sign(requests);
  };
  add('a');
  await clock.advance(1_000);
  assert.deepEqual(world.batches, [['a']]);
});

test('Minter sends no request while no SVID is due', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  add('a');
  watch('a');
  await clock.advance(10);
  await clock.advance(600_000);
  assert.equal(world.batches.length, 1);
});

test('Minter renews each SVID at about half its lifetime', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  add('a');
  const a = watch('a');
  await clock.advance(10);
  const before = a.current()?.identities[0]?.svid;
  await clock.advance(0.44 * 3_600_000);
  assert.equal(world.batches.length, 1);
  await clock.advance(0.13 * 3_600_000);
  assert.equal(world.batches.length, 2);
  await clock.advance(3_600_000);
  assert.ok(world.batches.length >= 3);
  assert.notEqual(a.current()?.identities[0]?.svid, before);
});

test('Minter puts waiting subscribers before prefetched entries', async (t) => {
  const { add, clock, watch, world } = createWorld(t, { maxSvids: 100 });
  add(...Array.from({ length: 40 }, (_, at) => `z${at}`), 'waits');
  watch('waits');
  await clock.advance(10);
  assert.equal(world.batches[0]?.[0], 'waits');
});

test('Minter retries a failed request later with the same keys', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  world.answer = () => {
    throw new SpiffeError('UNAVAILABLE', 'server is away');
  };
  add('a');
  const a = watch('a');
  await clock.advance(10);
  assert.equal(world.errors.length, 1);
  assert.match(a.current()?.pending[0]?.reason ?? '', /did not answer/);
  await clock.advance(400);
  assert.equal(world.batches.length, 1);
  world.answer = sign;
  await clock.advance(200);
  assert.equal(world.batches.length, 2);
  assert.equal(world.keysMade, 1);
  assert.equal(a.current()?.identities.length, 1);
});

test('Minter limits a batch to 500 entries and halves it after a failure', async (t) => {
  const { add, clock, world } = createWorld(t, { maxSvids: 2_000 });
  let failures = 1;
  world.answer = (requests) => {
    if (failures-- > 0) throw new SpiffeError('RESOURCE_EXHAUSTED', 'too many');
    return sign(requests);
  };
  add(...Array.from({ length: 800 }, (_, at) => `e${at}`));
  await clock.advance(2_000);
  const sizes = world.batches.map((batch) => batch.length);
  assert.deepEqual(sizes.slice(0, 2), [500, 250]);
  assert.equal(new Set(world.batches.slice(1).flat()).size, 800);
});

test('Minter backs off for a failing entry alone, and records the reason', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  world.answer = (requests) =>
    requests.map(({ entryId }) =>
      entryId === 'bad' ? { error: 'policy says no' } : { chainDer: [new Uint8Array()] },
    );
  add('bad', 'good');
  const bad = watch('bad');
  const good = watch('good');
  await clock.advance(10);
  assert.equal(good.current()?.identities.length, 1);
  assert.equal(bad.current()?.pending[0]?.reason, 'policy says no');
  await clock.advance(60_000);
  const tries = world.batches.flat().filter((id) => id === 'bad').length;
  assert.ok(tries >= 5 && tries <= 10, String(tries));
});

test('Minter retries a failed entry immediately when it changes', async (t) => {
  const { cache, clock, watch, world, add } = createWorld(t);
  world.answer = (requests) => requests.map(() => ({ error: 'no' }));
  add('a');
  watch('a');
  await clock.advance(10_000);
  const before = world.batches.length;
  const changed = entryOf('a', { selectors: [parseSelector('u:a')], revisionNumber: 1 });
  cache.applyEntries({ changed: [changed], removed: [] });
  await clock.advance(10);
  assert.equal(world.batches.length, before + 1);
});

test('Minter withdraws an SVID at expiry when it cannot be renewed', async (t) => {
  const { add, clock, watch, world } = createWorld(t, { lifetimeMs: 60_000 });
  add('a');
  const a = watch('a');
  await clock.advance(10);
  world.answer = () => {
    throw new SpiffeError('UNAVAILABLE', 'server is away');
  };
  await clock.advance(55_000);
  assert.equal(a.current()?.identities.length, 1);
  await clock.advance(10_000);
  assert.equal(a.current()?.identities.length, 0);
});

test('Minter renews the SVIDs that become due when the wall clock jumps ahead', async (t) => {
  const { add, clock, minter, watch, world } = createWorld(t);
  add('a');
  watch('a');
  await clock.advance(10);
  clock.jump(3_000_000);
  minter.wake();
  await settle();
  await clock.advance(10);
  assert.equal(world.batches.length, 2);
});

test('Minter replaces only the SVIDs signed while the clocks were ahead, once they are corrected', async (t) => {
  const { add, clock, minter, watch, world } = createWorld(t);
  add('a');
  watch('a');
  await clock.advance(10);
  clock.jump(600_000);
  add('b');
  watch('b');
  await clock.advance(10);
  const [, ofB] = world.batches.splice(0);
  clock.jump(-600_000);
  minter.clockJumped();
  await clock.advance(1_000);
  assert.deepEqual(world.batches, [ofB]);
});

test('Minter delays neither renewals nor retries when the wall clock is set back', async (t) => {
  const { add, clock, watch, world } = createWorld(t, { lifetimeMs: 600_000 });
  add('a');
  watch('a');
  await clock.advance(10);
  clock.jump(-86_400_000);
  await clock.advance(200_000);
  assert.equal(world.batches.splice(0).length, 1, 'not due yet');
  world.answer = (requests) => requests.map(() => ({ error: 'no' }));
  await clock.advance(140_000);
  const tries = world.batches.splice(0).length;
  assert.ok(tries > 0, 'renewed by the clock that nobody sets');
  clock.jump(-86_400_000);
  await clock.advance(120_000);
  assert.ok(world.batches.length > 0, 'tried again');
  world.answer = sign;
  await clock.advance(61_000);
  const served = world.batches.length;
  await clock.advance(200_000);
  assert.equal(world.batches.length, served, 'one renewal is one');
});

test('Minter spaces renewals when new SVIDs arrive past half their lifetime', async (t) => {
  const { add, clock, watch, world } = createWorld(t, { lifetimeMs: 5_000 });
  world.backdateMs = 10_000;
  add('a');
  watch('a');
  await clock.advance(3_500);
  assert.deepEqual(world.batches, [['a'], ['a'], ['a'], ['a']]);
});

test('Minter serves an expired SVID again when the wall clock is corrected, even without the server', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  add('a', 'b');
  const [a, b] = [watch('a'), watch('b')];
  await clock.advance(10);
  const before = a.current()?.identities[0]?.svid;
  world.answer = () => {
    throw new SpiffeError('UNAVAILABLE', 'server is away');
  };
  clock.jump(86_400_000);
  // Nothing wakes the minter, so it must check the clock by itself.
  await clock.advance(31_000);
  assert.deepEqual([a.current()?.identities.length, b.current()?.identities.length], [0, 0]);
  clock.jump(-86_400_000);
  await clock.advance(5_000);
  assert.equal(a.current()?.identities[0]?.svid, before);
  assert.equal(b.current()?.identities.length, 1);
  // Renewal and expiry follow the corrected clock.
  world.batches.length = 0;
  await clock.advance(1_200_000);
  assert.deepEqual(world.batches, []);
  await clock.advance(2_400_000);
  assert.ok(world.batches.length > 0);
  assert.equal(a.current()?.identities.length, 0);
});

test('Minter serves an SVID exactly while it is valid when the wall clock jumps back and forth', async (t) => {
  const { add, clock, watch, world } = createWorld(t, { lifetimeMs: 600_000 });
  add('a');
  const a = watch('a');
  await clock.advance(10);
  world.answer = () => {
    throw new SpiffeError('UNAVAILABLE', 'server is away');
  };
  const served: (number | undefined)[] = [];
  for (const byMs of [3_600_000, -3_600_000, 600_000, -60_000, -540_000]) {
    clock.jump(byMs);
    await clock.advance(31_000);
    served.push(a.current()?.identities.length);
  }
  // Setting the clock back by one minute is not enough.
  assert.deepEqual(served, [0, 1, 0, 0, 1]);
});

test('Minter signs an entry again within a second when it changed during signing', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  let changes = 1;
  world.answer = (requests) => {
    if (changes-- > 0) add('a');
    return sign(requests);
  };
  add('a');
  const a = watch('a');
  await clock.advance(1_000);
  assert.deepEqual(world.batches, [['a'], ['a']]);
  assert.equal(a.current()?.identities.length, 1);
  await clock.advance(600_000);
  assert.equal(world.batches.length, 2);
});

test('Minter re-signs within a second when the authority is tainted during signing, then every ten minutes', async (t) => {
  const { add, cache, clock, watch, world } = createWorld(t);
  const taint = () => {
    const own = cache.bundle;
    if (own === undefined) return;
    cache.setBundle({ ...own, x509Authorities: [{ der: Uint8Array.of(1), tainted: true }] });
  };
  world.answer = (requests) => {
    taint();
    return sign(requests);
  };
  add('a');
  watch('a');
  await clock.advance(1_000);
  assert.deepEqual(world.batches, [['a'], ['a']]);
  await clock.advance(590_000);
  assert.equal(world.batches.length, 2);
  await clock.advance(20_000);
  assert.equal(world.batches.length, 3);
});

test('Minter retries an entry whose key generation fails, without delaying the others', async (t) => {
  const { add, clock, watch, world } = createWorld(t);
  world.keyFaults.add('spiffe://zeta.test/a');
  add('a', 'b');
  const a = watch('a');
  const b = watch('b');
  await clock.advance(10);
  assert.equal(b.current()?.identities.length, 1);
  assert.match(a.current()?.pending[0]?.reason ?? '', /no key could be made: out of entropy/);
  world.keyFaults.clear();
  await clock.advance(2_000);
  assert.equal(a.current()?.identities.length, 1);
});
