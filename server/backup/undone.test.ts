import assert from 'node:assert/strict';
import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { systemClock } from '../../common/clock/clock.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { runCaptured } from '../../testkit/cli-fixture.ts';
import { bundleOf, zetaTest } from '../../testkit/database/registration.ts';
import { attestWithToken, startTestServer } from '../../testkit/server/running-server.ts';
import { block, blocked } from '../../testkit/server/state-storage.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { backupCommand, restoreCommand } from '../cli/operation/backup.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { readDatabase } from '../datastore/sqlite/copy.ts';
import { restoringPathOf } from '../datastore/sqlite/database-path.ts';
import { migrate, steps } from '../datastore/sqlite/migrations.ts';
import { openSqliteDatastore } from '../datastore/sqlite/sqlite-datastore.ts';
import { findUndone, keepBlocksAndBans } from './undone.ts';

const commands = [backupCommand('test'), restoreCommand('test')];

/** Backs up a server with one block and one agent. Then blocks another ID, and bans that agent and a new one. */
async function setUp(t: TestContext) {
  let store!: Datastore;
  const server = await startTestServer(t, { wrapStore: (opened) => (store = opened) });
  const [config, backup] = [join(server.folder, 'server.conf'), join(temporaryFolder(), 'backup')];
  const attest = async () => {
    const token = await server.admin.unary(
      agentService.CreateJoinToken,
      { ttl: 60 },
      { timeoutMs: 20_000 },
    );
    await attestWithToken(server, token.value);
    return parseSpiffeId(`spiffe://zeta.test/spire/agent/join_token/${token.value}`);
  };
  await block(store, 'early');
  const known = await attest();
  const made = await runCaptured(commands, ['backup', '-config', config, '-to', backup]);
  await block(store, 'late');
  const bans = [known, await attest()].sort();
  for (const id of bans) await store.agents.ban(id, 0);
  /** Runs `restore` while the server is stopped, and returns what it printed. */
  const restore = async (flags: string[], before = () => {}, clock = systemClock) => {
    let result!: Awaited<ReturnType<typeof runCaptured>>;
    const words = ['restore', '-config', config, '-from', backup, ...flags];
    await server.restart({
      async while() {
        before();
        result = await runCaptured(commands, words, { clock });
      },
    });
    return result;
  };
  const denials = async () => {
    const agents = await Promise.all(bans.map((id) => store.agents.find(id)));
    return [...(await blocked(store)), ...agents.filter((agent) => agent?.serialNumber === '')]
      .length;
  };
  const databasePath = join(server.folder, 'data/db.sqlite3');
  return { store: () => store, config, made, bans, restore, denials, databasePath };
}

test('backup says until when its CA is valid', async (t) => {
  const [, until = ''] = /Its CA is valid until (\S+)\.\n/.exec((await setUp(t)).made.err) ?? [];
  assert.equal(Math.round((Date.parse(until) - systemClock.now()) / 3_600_000), 24);
});

test('restore names each later block and ban, and then restores exactly the backup', async (t) => {
  const { restore, bans, denials } = await setUp(t);
  const { code, err } = await restore(['-force']);
  assert.deepEqual(err.match(/(?<=Warning: it lifts ).*/g), [
    'the block of spiffe://zeta.test/late',
    ...bans.map((id) => `the ban of ${id}`),
  ]);
  assert.deepEqual([code, await denials()], [0, 1]);
});

test('restore -keepBlocks keeps later blocks and bans, also of an agent that the backup lacks', async (t) => {
  const { restore, denials } = await setUp(t);
  const { err } = await restore(['-force', '-keepBlocks']);
  assert.deepEqual([err.match(/It keeps/g)?.length, err.includes('Warning')], [3, false]);
  assert.equal(await denials(), 4);
});

test('restore -keepBlocks keeps them when it is repeated after an interruption', async (t) => {
  const { restore, denials, databasePath } = await setUp(t);
  const interrupt = () => renameSync(databasePath, restoringPathOf(databasePath));
  await restore(['-force', '-keepBlocks'], interrupt);
  assert.equal(await denials(), 4);
});

test('restore without -force gives its warnings, and changes nothing', async (t) => {
  const { restore, denials, databasePath } = await setUp(t);
  const later = { ...systemClock, now: () => systemClock.now() + 25 * 3_600_000 };
  const { code, err } = await restore([], undefined, later);
  assert.match(err, /last CA of this backup expired[^]*it lifts the block[^]*would be replaced/);
  assert.deepEqual([code, await denials()], [1, 4]);
  assert.doesNotMatch(readdirSync(join(databasePath, '..')).join(), /before-restore/);
});

test('restore names a revoked authority, but none when it replaces another installation', async (t) => {
  const [{ restore, store, databasePath }, other] = [await setUp(t), await setUp(t)];
  const bundle = (await store().bundles.find(zetaTest)) ?? assert.fail();
  await store().bundles.set({ ...bundle, jwtAuthorities: [] }, 0);
  assert.deepEqual((await restore(['-force'])).err.match(/(?<=revoked ).*(?= again)/g), [
    `JWT authority ${bundle.jwtAuthorities[0]?.keyId}`,
  ]);
  const otherBackup = join(temporaryFolder(), 'backup');
  await runCaptured(commands, ['backup', '-config', other.config, '-to', otherBackup]);
  const { err } = await restore(['-force', '-from', otherBackup]);
  assert.deepEqual([existsSync(databasePath), /revoked \S+ authority/.test(err)], [true, false]);
});

test('restore replaces a damaged database, and says that it could not compare', async (t) => {
  const { restore, denials, databasePath } = await setUp(t);
  const damage = () => writeFileSync(databasePath, 'not a database');
  const { code, err } = await restore(['-force', '-keepBlocks'], damage);
  assert.match(err, /no readable state to compare with/);
  assert.deepEqual([code, await denials()], [0, 1]);
});

const migration = { codeVersion: 'test', nowMs: 0 };

/** Returns the path of a new database that `fill` has written. */
async function databaseWith(fill: (store: Datastore) => Promise<unknown>): Promise<string> {
  const path = join(temporaryFolder(), 'db');
  const store = openSqliteDatastore({ ...migration, path, disableMigration: false });
  await fill(store);
  await store.close();
  return path;
}

test('findUndone counts a missing authority as revoked until it expires', async () => {
  const key = { publicKeyDer: Buffer.of(1), expiresAtMs: 1_000, tainted: false };
  const withKeys = (...ids: string[]) => {
    const jwtAuthorities = ids.map((keyId) => ({ ...key, keyId }));
    const bundle = { ...bundleOf(zetaTest), x509Authorities: [], jwtAuthorities };
    return databaseWith((store) => store.bundles.set(bundle, 0));
  };
  const paths = { backup: await withKeys('kept', 'missing'), present: await withKeys('kept') };
  const revokedAt = (nowMs: number) =>
    findUndone(paths, zetaTest, nowMs)?.revoked.map(({ id }) => id);
  assert.deepEqual([revokedAt(999), revokedAt(1_000)], [['missing'], []]);
});

test('keepBlocksAndBans migrates a backup from before blocks existed only if there is something to keep', async () => {
  const backup = join(temporaryFolder(), 'db');
  const connection = new Connection(backup);
  const beforeBlocks = steps.findIndex((step) => step.includes('CREATE TABLE blocks'));
  migrate(connection, { ...migration, disabled: false }, beforeBlocks);
  connection.close();
  const present = await databaseWith((store) => block(store, 'late'));
  const undone = findUndone({ backup, present }, zetaTest, 0) ?? assert.fail();
  const count = (table: string) =>
    readDatabase(backup, (rows) => rows.all(`SELECT 1 FROM ${table}`).length);
  keepBlocksAndBans(backup, { ...undone, blocks: [] }, migration);
  assert.equal(count('sigil_migrations'), beforeBlocks);
  keepBlocksAndBans(backup, undone, migration);
  assert.equal(count('blocks'), 1);
});
