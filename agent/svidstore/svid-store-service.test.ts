import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { Secret } from '../../common/secret/secret.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import type { Selector } from '../../common/spiffe/selector.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { parseTrustDomain, type TrustDomain } from '../../common/spiffe/trust-domain.ts';
import type { X509Svid } from '../../common/spiffe/x509-svid.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { entryOf } from '../../testkit/database/registration.ts';
import type { StoredRecord } from '../manager/cache.ts';
import { SvidStoreService } from './svid-store-service.ts';
import type { StoredSvid, SvidStore } from './svid-store.ts';

const far = parseTrustDomain('far.test');
const own = parseTrustDomain('store.test');
const storedEntry = (id: string, selectors: readonly Selector[]) =>
  entryOf(id, { selectors, storeSvid: true });

/** A bundle whose roots are these texts. */
function bundleOf(trustDomain: TrustDomain, ...roots: readonly string[]): Bundle {
  return {
    trustDomain,
    x509Authorities: roots.map((root) => ({ der: Buffer.from(root), tainted: false })),
    jwtAuthorities: [],
    refreshHintSeconds: 0,
    sequenceNumber: 1,
  };
}

const svidOf = (serialNumber: string): X509Svid => ({
  id: parseSpiffeId('spiffe://store.test/x'),
  chainDer: [Buffer.from(`leaf ${serialNumber}`)],
  privateKeyDer: new Secret(Buffer.from('key')),
  notBeforeMs: 0,
  notAfterMs: 10,
  serialNumber,
});

function recordOf(
  id: string,
  more: Partial<StoredRecord> = {},
  values = [`name:${id}`],
): StoredRecord {
  return {
    entry: storedEntry(
      id,
      values.map((value) => ({ type: 'vault', value })),
    ),
    svid: svidOf('1'),
    bundle: bundleOf(own, 'root'),
    federated: new Map(),
    ...more,
  };
}

class Fixture {
  readonly clock = new FakeClock();
  readonly calls: string[] = [];
  readonly contents: StoredSvid[] = [];
  records: readonly StoredRecord[] | undefined = [];
  fail: (call: string) => Error | undefined = () => undefined;
  wait: (call: string) => Promise<undefined> | undefined = () => undefined;
  readonly #controller = new AbortController();
  readonly service: SvidStoreService;
  readonly ended: Promise<unknown>;

  constructor(names = ['vault']) {
    this.service = new SvidStoreService({
      stores: names.map((name) => this.#store(name)),
      records: () => this.records,
      clock: this.clock,
      log: silentLogger,
      random: () => 0.5,
    });
    this.ended = this.service.run(this.#controller.signal).catch(() => undefined);
  }

  /** Advances the clock and returns the store calls made since the last time. */
  async after(ms: number): Promise<string[]> {
    await this.clock.advance(ms);
    return this.calls.splice(0);
  }

  async stop(): Promise<void> {
    this.#controller.abort();
    await this.ended;
    assert.equal(this.clock.pending, 0);
  }

  #store(name: string): SvidStore {
    const call = (text: string) => {
      this.calls.push(text);
      const error = this.fail(text);
      if (error !== undefined) return Promise.reject(error);
      return this.wait(text) ?? Promise.resolve();
    };
    return {
      name,
      put: (stored) => {
        this.contents.push(stored);
        return call(`put ${name} ${stored.metadata.join()}`);
      },
      delete: (metadata) => call(`delete ${name} ${metadata.join()}`),
    };
  }
}

test('SvidStoreService stores each entry once in ID order, and again when its entry, SVID or bundles change', async () => {
  const fixture = new Fixture();
  const a = recordOf('a');
  fixture.records = [recordOf('b'), a];
  assert.deepEqual(await fixture.after(5_000), ['put vault name:a', 'put vault name:b']);
  assert.deepEqual(await fixture.after(60_000), []);
  const b = fixture.records[0] as StoredRecord;
  const changes: Partial<StoredRecord>[] = [
    { svid: svidOf('2') },
    { bundle: bundleOf(own, 'root', 'next') },
    { entry: { ...a.entry, revisionNumber: 1 } },
    { federated: new Map([[far, bundleOf(far, 'far')]]) },
    { federated: new Map([[far, bundleOf(far, 'other')]]) },
    { federated: new Map() },
  ];
  let current = a;
  for (const change of changes) {
    current = { ...current, ...change };
    fixture.records = [b, current];
    assert.deepEqual(
      await fixture.after(5_000),
      ['put vault name:a'],
      JSON.stringify(Object.keys(change)),
    );
  }
  // A bundle with the same X.509 authorities is not a change, even if other fields differ.
  fixture.records = [b, { ...current, bundle: { ...current.bundle, sequenceNumber: 9 } }];
  assert.deepEqual(await fixture.after(5_000), []);
  await fixture.stop();
});

test('SvidStoreService omits empty bundles and the own trust domain from the federated roots', async () => {
  const fixture = new Fixture();
  const empty = parseTrustDomain('empty.test');
  fixture.records = [
    recordOf('a', {
      federated: new Map([
        [own, bundleOf(own, 'root')],
        [empty, bundleOf(empty)],
        [far, bundleOf(far, 'one', 'two')],
      ]),
    }),
  ];
  await fixture.after(5_000);
  const [stored] = fixture.contents;
  assert.deepEqual(
    [...(stored?.federatedDer ?? [])].map(([id, roots]) => [id, roots.length]),
    [['spiffe://far.test', 2]],
  );
  assert.deepEqual(stored?.bundleDer, [Buffer.from('root')]);
  await fixture.stop();
});

test('SvidStoreService deletes a removed entry from its store, and retries until that succeeds', async () => {
  const fixture = new Fixture();
  fixture.records = [recordOf('a')];
  await fixture.after(5_000);
  fixture.calls.length = 0;
  fixture.records = [];
  fixture.fail = () => new SpiffeError('UNAVAILABLE', 'unreachable');
  assert.deepEqual(await fixture.after(5_000), ['delete vault name:a']);
  // The backoff grows: 5, 7.5, 11.25 s and so on.
  assert.deepEqual(
    await fixture.after(30_000),
    Array.from({ length: 3 }, () => 'delete vault name:a'),
  );
  fixture.fail = () => undefined;
  assert.deepEqual(await fixture.after(60_000), ['delete vault name:a']);
  assert.deepEqual(await fixture.after(120_000), []);
  await fixture.stop();
});

test('SvidStoreService treats a delete with malformed selectors as done', async () => {
  const fixture = new Fixture();
  fixture.records = [recordOf('a')];
  await fixture.after(5_000);
  fixture.records = [];
  fixture.fail = () => new SpiffeError('INVALID_ARGUMENT', 'name is required');
  fixture.calls.length = 0;
  assert.deepEqual(await fixture.after(120_000), ['delete vault name:a']);
  await fixture.stop();
});

test('SvidStoreService tries once to delete a moved entry from its old location, then stores it at the new one', async () => {
  const fixture = new Fixture();
  fixture.records = [recordOf('a')];
  await fixture.after(5_000);
  fixture.calls.length = 0;
  fixture.fail = (call) => (call.startsWith('delete') ? new Error('no') : undefined);
  fixture.records = [recordOf('a', {}, ['name:new'])];
  assert.deepEqual(await fixture.after(60_000), ['delete vault name:a', 'put vault name:new']);
  await fixture.stop();
});

test('SvidStoreService waits for an X509-SVID, backs off after a failed put, and retries within a second of a change', async () => {
  const fixture = new Fixture();
  const waiting = recordOf('a', { svid: undefined });
  fixture.records = [waiting];
  assert.deepEqual(await fixture.after(20_000), []);
  fixture.fail = () => new SpiffeError('UNAVAILABLE', 'unreachable');
  const record = { ...waiting, svid: svidOf('1') };
  fixture.records = [record];
  const tries = await fixture.after(120_000);
  assert.ok(tries.length >= 5 && tries.length <= 8, String(tries.length));
  fixture.fail = () => undefined;
  fixture.records = [{ ...record, entry: { ...record.entry } }];
  fixture.service.wake();
  assert.deepEqual(await fixture.after(1_000), ['put vault name:a']);
  await fixture.stop();
});

const unusable: readonly [string, StoredRecord][] = [
  ['no selectors', { ...recordOf('a'), entry: storedEntry('a', []) }],
  [
    'selectors of two types',
    {
      ...recordOf('a'),
      entry: storedEntry('a', [
        { type: 'vault', value: 'x' },
        { type: 'other', value: 'y' },
      ]),
    },
  ],
  [
    'an unknown store',
    { ...recordOf('a'), entry: storedEntry('a', [{ type: 'gone', value: 'x' }]) },
  ],
];
for (const [what, record] of unusable) {
  test(`SvidStoreService skips an entry with ${what} and still stores the others`, async () => {
    const fixture = new Fixture();
    fixture.records = [record, recordOf('b')];
    assert.deepEqual(await fixture.after(60_000), ['put vault name:b']);
    await fixture.stop();
  });
}

test('SvidStoreService makes one call at a time per store, and a hung store blocks no other', async () => {
  const fixture = new Fixture(['vault', 'disk']);
  const answer = Promise.withResolvers<undefined>();
  fixture.wait = (call) => (call.startsWith('put vault') ? answer.promise : undefined);
  const onDisk = (svid: X509Svid) => ({
    ...recordOf('b', { svid }),
    entry: storedEntry('b', [{ type: 'disk', value: 'name:b' }]),
  });
  fixture.records = [recordOf('a'), onDisk(svidOf('1')), recordOf('c')];
  assert.deepEqual(await fixture.after(5_000), ['put vault name:a', 'put disk name:b']);
  fixture.records = [recordOf('a'), onDisk(svidOf('2')), recordOf('c')];
  assert.deepEqual(await fixture.after(5_000), ['put disk name:b']);
  // The entry moves while its old store is still processing it.
  fixture.records = [
    { ...recordOf('a'), entry: storedEntry('a', [{ type: 'disk', value: 'name:a' }]) },
  ];
  assert.deepEqual(await fixture.after(5_000), ['delete disk name:b']);
  answer.resolve(undefined);
  assert.deepEqual(await fixture.after(10_000), ['delete vault name:a', 'put disk name:a']);
  await fixture.stop();
});

test('SvidStoreService retries on time when the wall clock is set back', async () => {
  const fixture = new Fixture();
  fixture.records = [recordOf('a')];
  fixture.fail = () => new SpiffeError('UNAVAILABLE', 'unreachable');
  await fixture.after(5_000);
  fixture.clock.now = () => -86_400_000;
  fixture.fail = () => undefined;
  fixture.calls.length = 0;
  assert.deepEqual(await fixture.after(20_000), ['put vault name:a']);
  await fixture.stop();
});

test('SvidStoreService neither stores nor deletes before the first sync', async () => {
  const fixture = new Fixture();
  fixture.records = undefined;
  assert.deepEqual(await fixture.after(60_000), []);
  fixture.records = [recordOf('a')];
  assert.deepEqual(await fixture.after(5_000), ['put vault name:a']);
  fixture.records = undefined;
  assert.deepEqual(await fixture.after(60_000), []);
  await fixture.stop();
});
