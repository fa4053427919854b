// What happens to the state when Secrets are emptied, deleted or put back, and after a rollback to 0.5.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { FakeSecrets } from '../../testkit/kubernetes/fake-secrets.ts';
import { seededRandom } from '../../testkit/random.ts';
import { block, blocked, startStateStorage } from '../../testkit/server/state-storage.ts';
import { stateSecretsOn } from '../../testkit/server/state-storage.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { checkDivergedCopies } from '../cli/check/state-findings.ts';
import { noteRestore, readDatabase } from '../datastore/sqlite/copy.ts';
import { openSqliteDatastore } from '../datastore/sqlite/sqlite-datastore.ts';
import { readNewestState } from './backup-secret.ts';
import { unpack, type StoredState } from './state-format.ts';

const [primary, mirror] = ['sigil-state-primary', 'sigil-state'];
const wentBack = 'A Secret holds an older state than the server, which writes its own';
const hasDiverged = 'Two copies of the state have diverged; the server continues with one';

const withoutLineage = (data: Record<string, string>) =>
  Object.fromEntries(Object.entries(data).filter(([key]) => key !== 'lineage'));

/** `caLifetimeMs` is that of the CA which a server makes if it finds none. */
function cluster(t: TestContext, caLifetimeMs = 1000) {
  const api = new FakeSecrets();
  api.create(mirror);
  const startWithCa = async (folder: string | undefined) => {
    const server = await startStateStorage(api, { folder });
    if (server.connection.all('SELECT 1 FROM ca_journals').length > 0) return server;
    const notAfterMs = server.clock.now() + caLifetimeMs;
    const ca = { authorityId: randomUUID(), notAfterMs, chainDer: [] };
    const journal = Buffer.from(JSON.stringify({ version: 1, x509: [ca], jwt: [] }));
    await server.store.journals.save(undefined, ca.authorityId, journal, 0);
    return server;
  };
  const start = async (folder?: string) => {
    const server = await startWithCa(folder);
    t.after(() => server.store.close());
    return server;
  };
  /** Starts a server, blocks these names, and ends it without a last write. */
  const run = async (folder: string | undefined, ...names: string[]) => {
    const server = await startWithCa(folder);
    for (const name of names) await block(server.store, name);
    const all = (await blocked(server.store)).join('');
    await server.store.close();
    return { ...server, all };
  };
  /** 0.5 writes the same values, but knows neither the primary nor the value `lineage`. */
  const runAs05 = async (...names: string[]) => {
    const { lineage } = api.dataOf(mirror);
    api.forbidden.add(primary);
    await run(undefined, ...names);
    api.forbidden.clear();
    const others = withoutLineage(api.dataOf(mirror));
    api.create(mirror, lineage === undefined ? others : { ...others, lineage });
  };
  /** Copies both Secrets, and returns the function that puts the named ones back. */
  const copySecrets = () => {
    const copies = new Map([primary, mirror].map((name) => [name, api.dataOf(name)]));
    return (...names: string[]) => {
      for (const name of names) api.create(name, copies.get(name));
    };
  };
  /** Returns the blocks of each diverged copy. */
  const kept = () =>
    [...api.objects.keys()]
      .filter((name) => name.includes('diverged') && api.dataOf(name)['state'] !== undefined)
      .map((name) => {
        const state = unpack(name, Buffer.from(api.dataOf(name)['state'] ?? '', 'base64'));
        const ids = (state as StoredState).tables['blocks']?.['spiffe_id'] ?? [];
        return (ids as string[]).map((id) => id.split('/').at(-1));
      });
  return { api, start, run, runAs05, copySecrets, kept };
}

for (const name of [primary, mirror]) {
  test(`a new server has the whole state after ${name} was emptied or deleted while none ran`, async (t) => {
    const { api, run, kept } = cluster(t);
    await run(undefined, 'a');
    api.create(name);
    assert.equal((await run(undefined, 'b')).all, 'ab');
    api.objects.delete(name);
    assert.equal((await run(undefined)).all, 'ab');
    assert.equal(api.dataOf(primary)['state'], api.dataOf(mirror)['state']);
    assert.deepEqual(kept(), []);
  });

  test(`a new server uses the other Secret after an older ${name} was put back`, async (t) => {
    const { run, copySecrets } = cluster(t);
    await run(undefined, 'a');
    const putBack = copySecrets();
    await run(undefined, 'b');
    putBack(name);
    const { all, logged } = await run(undefined);
    assert.deepEqual([all, logged], ['ab', [wentBack]]);
  });
}

test('a running server writes over the Secrets of its dead predecessor, and says so', async (t) => {
  const { start, run, copySecrets, kept } = cluster(t);
  await run(undefined, 'a');
  const putBack = copySecrets();
  const server = await start();
  await block(server.store, 'b');
  putBack(primary, mirror);
  await server.writer.refresh();
  assert.deepEqual([server.replaced, server.logged], [[], [wentBack, wentBack]]);
  assert.deepEqual([(await run(undefined)).all, kept()], ['ab', []]);
});

test('a restarted server keeps its folder when both Secrets have gone back', async (t) => {
  const { run, copySecrets } = cluster(t);
  await run(undefined, 'a');
  const putBack = copySecrets();
  const { folder } = await run(undefined, 'b');
  putBack(primary, mirror);
  assert.equal((await run(folder)).all, 'ab');
  assert.equal((await run(undefined)).all, 'ab');
});

test('an older copy of 0.5 that is patched over the mirror does not pass for later writes of 0.5', async (t) => {
  const { api, run } = cluster(t);
  await run(undefined, 'a');
  const old = withoutLineage(api.dataOf(mirror));
  await run(undefined, 'b');
  api.create(mirror, { ...api.dataOf(mirror), ...old });
  assert.equal((await run(undefined)).all, 'ab');
});

test('of two servers whose states have diverged, the one with more changes stays, and both copies are kept', async (t) => {
  const { api, start, run, copySecrets, kept } = cluster(t);
  await run(undefined, 'a');
  const putBack = copySecrets();
  const first = await start();
  for (const name of ['b', 'c']) await block(first.store, name);
  putBack(primary, mirror);
  const second = await start();
  await block(second.store, 'd');
  for (const server of [first, second]) await server.writer.refresh();
  assert.deepEqual([first.replaced.length, second.replaced.length], [0, 1]);
  assert.ok(first.logged.includes(hasDiverged));
  assert.deepEqual([(await run(undefined)).all, kept()], ['abc', [['a', 'd']]]);
  const host = { env: {}, clock: new FakeClock(), secretApi: api };
  const [finding] = await checkDivergedCopies(first.config, host);
  assert.match(`${finding?.outcome} ${finding?.detail}`, /^warning .*sigil-state-diverged-1 holds/);
});

test('the primary of another installation replaces a running server, whose state is kept', async (t) => {
  const [lost, fresh] = [cluster(t), cluster(t)];
  await lost.run(undefined, 'a');
  const server = await fresh.start();
  for (const name of ['x', 'y']) await block(server.store, name);
  fresh.api.create(primary, lost.api.dataOf(primary));
  await server.writer.refresh();
  assert.equal(server.replaced.length, 1);
  assert.deepEqual([(await fresh.run(undefined)).all, fresh.kept()], ['a', [['x', 'y']]]);
});

test('a replaced server cannot write into a mirror that was emptied', async (t) => {
  const { api, start } = cluster(t);
  const old = await start();
  await block(old.store, 'a');
  await start();
  api.create(mirror);
  await assert.rejects(block(old.store, 'b'), /this server was replaced/);
  assert.deepEqual(api.dataOf(mirror), {});
});

test('an upgrade continues with what 0.5 has written since a plain rollback', async (t) => {
  const { run, runAs05, kept } = cluster(t);
  await run(undefined, 'a');
  await runAs05('b');
  assert.deepEqual([(await run(undefined)).all, kept()], ['ab', []]);
});

test('an upgrade recovers the state after a forced rollback, and keeps what 0.5 has made since', async (t) => {
  const { api, run, runAs05, kept } = cluster(t);
  await run(undefined, 'a');
  api.create(mirror);
  await runAs05('x', 'y');
  const { all, logged } = await run(undefined);
  assert.deepEqual([all, logged, kept()], ['a', [hasDiverged], [['x', 'y']]]);
});

test('an upgrade continues with a mirror that 0.5 has filled again after a forced rollback', async (t) => {
  const { api, run, runAs05 } = cluster(t);
  await run(undefined, 'a');
  api.create(mirror, withoutLineage(api.dataOf(mirror)));
  await runAs05('b');
  assert.equal((await run(undefined)).all, 'ab');
});

test('a primary whose CAs have expired gives way to another installation', async (t) => {
  const [old, current] = [cluster(t, -1), cluster(t)];
  await old.run(undefined, 'x', 'y');
  await current.runAs05('a');
  current.api.create(primary, old.api.dataOf(primary));
  assert.deepEqual([(await current.run(undefined)).all, current.kept()], ['a', [['x', 'y']]]);
});

test('a restored state wins over a copy with more changes that the restore did not see', async (t) => {
  const { run, copySecrets, kept } = cluster(t);
  await run(undefined, 'a');
  const putBackEarlier = copySecrets();
  await run(undefined, 'x', 'y', 'z');
  const putBack = copySecrets();
  putBackEarlier(primary, mirror);
  const { folder, config } = await run(undefined);
  noteRestore(config.databasePath, 1);
  await run(folder);
  putBack(primary);
  assert.deepEqual([(await run(undefined)).all, kept()], ['a', [['a', 'x', 'y', 'z']]]);
});

test('a server that ends again and again before its first write keeps no copy of 0.5', async (t) => {
  const { api, run, runAs05, kept } = cluster(t);
  const folder = temporaryFolder();
  for (const name of 'abc') {
    await runAs05(name);
    await stateSecretsOn(api, { folder }).secrets.load();
  }
  assert.deepEqual([(await run(folder)).all, kept()], ['abc', []]);
});

test('a server writes over no diverged copy that a quota keeps it from storing', async (t) => {
  const { api, run, runAs05 } = cluster(t);
  await run(undefined, 'a');
  api.create(mirror);
  await runAs05('x');
  const { state } = api.dataOf(mirror);
  api.forbidden.add('sigil-state-diverged-1');
  await assert.rejects(run(undefined), { code: 'STORAGE_UNAVAILABLE' });
  assert.equal(api.dataOf(mirror)['state'], state);
});

test('reading the newest state leaves an outdated data folder as it is', async (t) => {
  const { api, run } = cluster(t);
  const { config, clock, folder } = await run(undefined, 'a');
  await run(undefined, 'b');
  const files = readdirSync(folder);
  const host = { env: {}, clock, version: 'test', secretApi: api };
  const blocks = await readNewestState(config, host, ({ databasePath = '' }) =>
    readDatabase(databasePath, (database) => database.all('SELECT * FROM blocks')),
  );
  assert.deepEqual([blocks.length, readdirSync(folder)], [2, files]);
});

test('a server destroys no diverged copy when all places for them are full', async (t) => {
  const { api, run, runAs05, kept } = cluster(t);
  await run(undefined, 'a');
  for (const name of '123456') {
    api.create(mirror);
    await runAs05(name);
    if (name !== '6') await run(undefined);
  }
  const sixth = api.dataOf(mirror)['state'];
  await assert.rejects(run(undefined), /sigil-state-diverged-\* for such copies are full/);
  assert.deepEqual([api.dataOf(mirror)['state'], kept().join('')], [sixth, '12345']);
});

test('a volume that went on without the Secrets wins over them', async (t) => {
  const { run, kept } = cluster(t);
  const { folder, config } = await run(undefined, 'a');
  const options = { disableMigration: false, codeVersion: 'test', nowMs: 0 };
  const store = openSqliteDatastore({ ...options, path: config.databasePath });
  await block(store, 'b');
  await store.close();
  await run(folder);
  assert.deepEqual([(await run(undefined)).all, kept()], ['ab', []]);
});

test('a server with the role of 0.5 uses only the mirror, and adds the primary once it may', async (t) => {
  const { api, start } = cluster(t);
  api.forbidden.add(primary);
  const { store, secrets, writer } = await start();
  await block(store, 'a');
  assert.match(secrets.primaryRefusal ?? '', /sigil-state-primary.* is forbidden/);
  api.forbidden.clear();
  await writer.refresh();
  assert.equal(secrets.primaryRefusal, undefined);
  assert.equal(api.dataOf(primary)['state'], api.dataOf(mirror)['state']);
});

test('a server that started empty without access to the primary gives way to it once it has access', async (t) => {
  const { api, start, run, kept } = cluster(t);
  await run(undefined, 'a');
  api.create(mirror);
  api.forbidden.add(primary);
  const server = await start();
  for (const name of ['x', 'y']) await block(server.store, name);
  api.forbidden.clear();
  await server.writer.refresh();
  assert.equal(server.replaced.length, 1);
  assert.deepEqual([(await run(undefined)).all, kept()], ['a', [['x', 'y']]]);
});

test('a server that changes nothing before it ends leaves the state as it found it', async (t) => {
  const { api, start, run } = cluster(t);
  await run(undefined, 'a');
  const { state, source, lineage } = api.dataOf(primary);
  await (await start()).writer.refresh(true);
  assert.partialDeepStrictEqual(api.dataOf(primary), { state, source, lineage });
});

test('no sequence of overlapping servers and damage to one Secret loses a block or keeps a needless copy', async (t) => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = seededRandom(seed);
    const { api, start, run, copySecrets, kept } = cluster(t);
    const servers = [await start()];
    const acknowledged = ['first'];
    await block(servers[0]?.store ?? assert.fail(), 'first');
    const copies = [copySecrets()];
    for (let step = 0; step < 12; step++) {
      const damaged = random(2) === 0 ? primary : mirror;
      const damage = [
        () => api.create(damaged),
        () => api.objects.delete(damaged),
        () => copies[random(copies.length)]?.(damaged),
      ];
      damage[random(4)]?.();
      if (random(3) === 0) servers.push(await start());
      // Any server may write next, also one that has not noticed its successor.
      const name = `step-${step}`;
      await block(servers[random(servers.length)]?.store ?? assert.fail(), name).then(
        () => acknowledged.push(name),
        (error: unknown) => assert.match(String(error), /this server was replaced/),
      );
      for (const server of servers) await server.writer.refresh();
      assert.ok(
        servers.some(({ writer }) => writer.failure === undefined),
        `seed ${seed}`,
      );
      copies.push(copySecrets());
    }
    const { all } = await run(undefined);
    assert.deepEqual([all, kept()], [acknowledged.sort().join(''), []], `seed ${seed}`);
  }
});
