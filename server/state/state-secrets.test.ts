import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { KubeApiError } from '../../common/kube/kube-client.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { bundleOf, entryOf } from '../../testkit/database/registration.ts';
import { settle } from '../../testkit/fake-clock.ts';
import { FakeSecrets } from '../../testkit/kubernetes/fake-secrets.ts';
import { block, blocked, startStateStorage } from '../../testkit/server/state-storage.ts';
import { datastoreSuite } from '../../testkit/suites/datastore-suite.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { essentialTables, readSnapshot } from '../datastore/sqlite/snapshot.ts';

const start = (api: FakeSecrets, folder?: string, env = {}) =>
  startStateStorage(api, { folder, env });

async function setUp(t: TestContext) {
  const api = new FakeSecrets();
  const next = async (folder?: string) => {
    const started = await start(api, folder);
    t.after(() => started.store.close());
    return started;
  };
  return { api, next, ...(await next()) };
}

const idOf = (name: string) => parseSpiffeId(`spiffe://zeta.test/${name}`);
const attest = ({ agents }: Datastore, name: string, canReattest = true) =>
  agents.attest(
    {
      spiffeId: idOf(name),
      attestationType: 'test',
      serialNumber: '1',
      expiresAtMs: 1,
      canReattest,
      selectors: [],
    },
    0,
  );
/** Returns text that compresses to about this size. */
const noise = (seed: string, outputLength: number) =>
  createHash('shake256', { outputLength }).update(seed).digest('hex');
const origin = { owner: 'main', source: 'ServiceAccount/shop/web' };
const outage = () => Promise.reject(new KubeApiError(503, 'etcd is down'));

// After each test of the contract, a successor of the crashed server must have all essential rows.
datastoreSuite('SQLite with a state Secret', async () => {
  const api = new FakeSecrets();
  const { store, connection } = await start(api);
  const close = async () => {
    const next = await start(api);
    assert.deepEqual(readSnapshot(next.connection).essential, readSnapshot(connection).essential);
    await Promise.all([store.close(), next.store.close()]);
  };
  return { ...store, close };
});

test('each table is stored in a Secret, or is known to be dispensable', async (t) => {
  const { connection } = await setUp(t);
  const rebuilt = [
    'entry_selectors',
    'entry_federates_with',
    'agent_selectors',
    'sigil_migrations',
    'sqlite_sequence',
  ];
  const dispensable = ['changes', 'leases', 'node_tokens', 'agent_reports'];
  const tables = connection.all(`SELECT name FROM sqlite_schema WHERE type = 'table'`);
  assert.deepEqual(
    new Set(tables.map((row) => row['name'])),
    new Set([...essentialTables, 'mesh_observations', 'history', ...rebuilt, ...dispensable]),
  );
});

test('a successor has the keys, and the rows by which entries are searched', async (t) => {
  const { store, connection, keysPath, next } = await setUp(t);
  writeFileSync(keysPath, 'the keys');
  const partner = bundleOf('partner.test');
  await store.bundles.set(partner, 0);
  await store.entries.create([entryOf('a', { federatesWith: [partner.trustDomain] })], 0);
  const successor = await next();
  assert.equal(readFileSync(successor.keysPath, 'utf8'), 'the keys');
  const sql = 'SELECT * FROM entry_selectors, entry_federates_with';
  assert.deepEqual(successor.connection.all(sql), connection.all(sql));
});

test("only the server's user can read the keys and the database that a successor has loaded", async (t) => {
  const { store, next, keysPath: firstKeys } = await setUp(t);
  writeFileSync(firstKeys, 'the keys');
  await block(store, 'a');
  const { keysPath, config } = await next();
  for (const path of [keysPath, config.databasePath, `${config.databasePath}.secret`])
    assert.equal(statSync(path).mode & 0o777, 0o600, path);
});

test('a change is neither acknowledged nor visible before the Secret has it', async (t) => {
  const { api, store } = await setUp(t);
  const answer = Promise.withResolvers<undefined>();
  api.onPatch = (apply) => answer.promise.then(apply);
  const done: string[] = [];
  const writes = ['a', 'b'].map((name) => block(store, name).then(() => done.push(name)));
  await settle();
  assert.deepEqual([done, await blocked(store)], [[], []]);
  answer.resolve(undefined);
  await Promise.all(writes);
  assert.deepEqual(await blocked(store), ['a', 'b']);
});

test('a write whose answer is lost fails, and is undone in the Secret when the API server returns', async (t) => {
  const { api, store, writer, next } = await setUp(t);
  await block(store, 'kept');
  const { onPatch } = api;
  api.onPatch = (apply) => onPatch(apply).then(outage);
  await assert.rejects(block(store, 'lost'), { code: 'STORAGE_UNAVAILABLE' });
  assert.match(writer.failure ?? '', /sigil\/sigil-state: etcd is down/);
  assert.equal(await attest(store, 'node'), 'attested');
  api.onPatch = onPatch;
  await writer.refresh();
  assert.equal(writer.failure, undefined);
  assert.deepEqual(await blocked((await next()).store), ['kept']);
});

test('an error of the API server does not pass on the values that it quotes', async (t) => {
  const { api, store } = await setUp(t);
  api.onPatch = () => Promise.reject(new KubeApiError(422, `invalid: ${noise('key', 99)}`));
  await assert.rejects(block(store, 'a'), { message: /invalid: …$/ });
});

test('a replaced server cannot write, and learns of it also while idle', async (t) => {
  const { store, replaced, writer, next } = await setUp(t);
  await block(store, 'a');
  const second = await next();
  await assert.rejects(store.blocks.delete(idOf('a'), 0), /this server was replaced/);
  await writer.refresh(true);
  assert.equal(replaced.length, 2);
  assert.deepEqual(await blocked((await next()).store), ['a']);
  await second.writer.refresh();
  assert.equal(second.replaced.length, 1);
});

test('a server in a deleted pod does not claim the Secret', async (t) => {
  const { api, store } = await setUp(t);
  const startOld = () => start(api, undefined, { POD_NAME: 'old', POD_UID: '1' });
  await assert.rejects(startOld(), /its pod old was deleted/);
  for (const metadata of [{ uid: '2' }, { uid: '1', deletionTimestamp: 'now' }]) {
    api.objects.set('old', { metadata });
    await assert.rejects(startOld(), /its pod old was deleted/);
  }
  assert.equal(await block(store, 'a'), true);
});

test('derived rows wait for a minute, but a ban and an eviction do not', async (t) => {
  const { api, store, writer, clock, next } = await setUp(t);
  await block(store, 'a');
  const { version } = api;
  for (const name of ['banned', 'evicted']) await attest(store, name);
  await store.entries.create([entryOf('web', { origin })], 0);
  await writer.refresh();
  assert.equal(api.version, version);
  await clock.advance(60_000);
  await writer.refresh();
  assert.equal(await (await next()).store.agents.ban(idOf('banned'), 0), true);
  assert.equal(await (await next()).store.agents.delete(idOf('evicted'), 0), true);
  const { agents, entries } = (await next()).store;
  assert.deepEqual([await agents.count({}), await entries.count({})], [1, 1]);
  assert.equal((await agents.find(idOf('banned')))?.serialNumber, '');
});

test('a full Secret refuses growth, and still takes renewals, bans, blocks, keys and deletions', async (t) => {
  const { store, writer, next } = await setUp(t);
  const create = (id: string, bytes: number, more = {}) =>
    store.entries.create([entryOf(id, { hint: noise(id, bytes), ...more })], 0);
  const full = { code: 'RESOURCE_EXHAUSTED', message: /sigil-state is full.*PostgreSQL/ };
  await attest(store, 'vm', false);
  await create('derived', 600_000, { origin });
  await create('large', 650_000);
  assert.ok(writer.usedRatio > 0.8);
  await assert.rejects(create('refused', 80_000), full);
  await block(store, noise('block', 1_000));
  await store.journals.save(undefined, 'ca', Buffer.from(noise('ca', 80_000), 'hex'), 0);
  assert.ok(writer.usedRatio > 1);
  await assert.rejects(create('small', 2_000), full);
  assert.equal(await store.agents.setRenewal(idOf('vm'), noise('serial', 2_000), 2, 0), true);
  assert.equal(await store.agents.ban(idOf('vm'), 0), true);
  assert.equal(await block(store, noise('another', 1_000)), true);
  assert.equal(writer.failure, undefined);
  const { entries, blocks } = (await next()).store;
  assert.deepEqual([await entries.count({}), (await blocks.list()).length], [1, 2]);
  await entries.delete(['large'], 0);
  await entries.create([entryOf('small')], 0);
});

test('a folder is kept if it wrote the Secret, and put aside if it is outdated or damaged', async () => {
  const api = new FakeSecrets();
  const run = async (folder: string, name: string) => {
    const { store, putAside } = await start(api, folder);
    await block(store, name);
    const all = (await blocked(store)).join('');
    await store.close();
    return [all, putAside !== undefined];
  };
  const [volume, snapshot] = [temporaryFolder(), temporaryFolder()];
  await run(volume, 'a');
  cpSync(volume, snapshot, { recursive: true });
  assert.deepEqual(await run(volume, 'b'), ['ab', false]);
  assert.deepEqual(await run(snapshot, 'c'), ['abc', true]);
  assert.deepEqual(await run(volume, 'd'), ['abcd', true]);
  writeFileSync(join(volume, 'db'), 'not a database');
  assert.deepEqual(await run(volume, 'e'), ['abcde', true]);
});

test('an empty server leaves the Secret empty, and a running one fills a new Secret', async (t) => {
  const { api, store, writer, next } = await setUp(t);
  assert.equal(api.dataOf('sigil-state')['state'], undefined);
  await block(store, 'a');
  api.create('sigil-state');
  await writer.refresh();
  assert.deepEqual(await blocked((await next()).store), ['a']);
});

test('a vanished key file does not remove the keys from the Secret', async (t) => {
  const { store, keysPath } = await setUp(t);
  await block(store, 'a');
  rmSync(keysPath);
  await assert.rejects(block(store, 'b'), /keys is missing/);
});

test('a server continues with the readable Secret, and does not start if both are damaged', async (t) => {
  const { api, store } = await setUp(t);
  await block(store, 'a');
  const names = ['sigil-state', 'sigil-state-primary'];
  const damage = (name: string) => api.create(name, { ...api.dataOf(name), state: 'AAAA' });
  for (const name of names) {
    damage(name);
    const next = await start(api);
    assert.deepEqual(await blocked(next.store), ['a']);
    await next.store.close();
  }
  for (const name of names) damage(name);
  await assert.rejects(start(api), { code: 'STORAGE_CORRUPT' });
  for (const name of names) assert.equal(api.dataOf(name)['state'], 'AAAA');
});

test('observations gain a gap after a crash or if they did not fit, but not after a shutdown', async (t) => {
  const kindsAfter = async (bytes: number, ...ends: ('crash' | 'shutdown')[]) => {
    const first = await setUp(t);
    let { store, writer } = first;
    await block(store, 'a');
    const rows = [1, 2].map((lastMs) => ({
      key: `${lastMs}`,
      added: 1,
      minCount: 0,
      firstMs: 0,
      lastMs,
      data: JSON.stringify({ kind: `call ${lastMs}`, noise: noise(`${lastMs}`, bytes) }),
    }));
    await store.observations.merge('main', rows, 1);
    for (const end of ends) {
      if (end === 'shutdown') await writer.refresh(true);
      ({ store, writer } = await first.next());
    }
    return (await store.observations.since('main', 0, 9)).map(
      ({ data }) => (JSON.parse(data) as { kind: string }).kind,
    );
  };
  assert.deepEqual(await kindsAfter(1, 'shutdown'), ['call 1', 'call 2']);
  assert.deepEqual(await kindsAfter(1, 'shutdown', 'crash', 'crash'), ['gap', 'call 1', 'call 2']);
  assert.deepEqual(await kindsAfter(550_000, 'shutdown'), ['gap', 'call 2']);
});

test('a server starts without its observations if their Secret is missing or damaged', async (t) => {
  const { api, store, next } = await setUp(t);
  await block(store, 'a');
  api.create('sigil-state-traffic', { traffic: 'AAAA' });
  assert.deepEqual(await blocked((await next()).store), ['a']);
  api.objects.delete('sigil-state-traffic');
  assert.deepEqual(await blocked((await next()).store), ['a']);
});

test('a volume whose state would leave no reserve stops the server, and the Secret stays empty', async (t) => {
  const { store, folder } = await start(new FakeSecrets());
  await store.journals.save(undefined, 'ca', Buffer.from(noise('ca', 750_000), 'hex'), 0);
  await block(store, 'a');
  await store.close();
  const { api, next } = await setUp(t);
  assert.match(String((await next(folder)).replaced[0]), /is full.*PostgreSQL/);
  assert.equal(api.dataOf('sigil-state')['state'], undefined);
});
