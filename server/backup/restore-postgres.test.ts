import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { systemClock } from '../../common/clock/clock.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { entryService } from '../../common/rpc/services/entry.ts';
import { runCaptured } from '../../testkit/cli-fixture.ts';
import { openPostgres, withPostgres } from '../../testkit/database/postgres.ts';
import { bundleOf, entryOf } from '../../testkit/database/registration.ts';
import { attestWithToken, startTestServer } from '../../testkit/server/running-server.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { backupCommand, restoreCommand } from '../cli/operation/backup.ts';
import type { Datastore } from '../datastore/datastore.ts';
import { withClient } from '../datastore/postgres/takeover.ts';
import { Connection } from '../datastore/sqlite/connection.ts';
import { essentialTables } from '../datastore/sqlite/snapshot.ts';

const deadline = { timeoutMs: 20_000 };
const commands = [backupCommand('test'), restoreCommand('test')];
const partner = bundleOf('partner.test');
const entry = entryOf('web', { admin: true, federatesWith: [partner.trustDomain] });

await withPostgres('restore into PostgreSQL', (postgres) => {
  async function setUp(t: TestContext) {
    let store!: Datastore;
    const server = await startTestServer(t, { wrapStore: (one) => (store = one) });
    const { value } = await server.admin.unary(agentService.CreateJoinToken, { ttl: 60 }, deadline);
    const agent = await attestWithToken(server, value);
    await store.bundles.set(partner, 0);
    await store.entries.create([entry], 0);
    await store.blocks.create({
      spiffeId: entry.spiffeId,
      createdAtMs: 1,
      x509ExpiryMs: 2,
      jwtExpiryMs: 3,
    });
    const [folder, where] = [temporaryFolder(), await postgres.emptySchema()];
    const [source, target, backup] = [
      join(server.folder, 'server.conf'),
      join(folder, 'server.conf'),
      join(folder, 'backup'),
    ];
    await runCaptured(commands, ['backup', '-config', source, '-to', backup]);
    const datastore = `"postgres", connection_string = ${JSON.stringify(where)}`;
    writeFileSync(
      target,
      readFileSync(source, 'utf8')
        .replaceAll(server.folder, folder)
        .replace(/"sqlite3".*"/, datastore),
    );
    const restore = (flags: string[] = [], clock = systemClock) =>
      runCaptured(commands, ['restore', '-config', target, '-from', backup, ...flags], { clock });
    return { server, store, agent, where, restore, backup, keysPath: join(folder, 'keys.json') };
  }

  test('a server on the restored database has the same authorities, entries, agents and blocks', async (t) => {
    const { server, store, agent, where, restore, keysPath } = await setUp(t);
    const { code, err } = await restore();
    assert.deepEqual([code, err.includes('expired')], [0, false], err);
    const keyManager = `KeyManager "disk" { plugin_data { keys_path = "${keysPath}" } }`;
    const moved = await startTestServer(t, { postgres: where, keyManager });
    const [before, after] = await Promise.all(
      [server, moved].map(({ admin }) => admin.unary(bundleService.GetBundle, {}, deadline)),
    );
    assert.deepEqual(after, before);
    await moved.dial(agent).unary(entryService.GetAuthorizedEntries, {}, deadline);
    const copy = await openPostgres(where);
    t.after(() => copy.close());
    assert.deepEqual(await copy.blocks.list(), await store.blocks.list());
    assert.deepEqual(
      await copy.entries.create([{ ...entry, id: 'similar' }], 0),
      await store.entries.create([{ ...entry, id: 'similar' }], 0),
    );
    assert.match((await restore(['-force'])).err, /already holds a trust domain/);
  });

  test('other keys are replaced only with -force, and the refusal leaves the database empty', async (t) => {
    const { restore, keysPath } = await setUp(t);
    writeFileSync(keysPath, 'other');
    assert.match((await restore()).err, /would be replaced: -force/);
    const [, aside = ''] = /Put aside: (.*)/.exec((await restore(['-force'])).out) ?? [];
    assert.equal(readFileSync(aside, 'utf8'), 'other');
  });

  test('restore warns when the last CA of the backup has expired', async (t) => {
    const { restore } = await setUp(t);
    const { code, err } = await restore([], {
      ...systemClock,
      now: () => systemClock.now() + 25 * 3_600_000,
    });
    assert.equal(code, 0);
    assert.match(err, /Warning: the last CA of this backup expired/);
  });

  test('PostgreSQL has every column of the tables that are copied', async (t) => {
    const { restore, where, backup } = await setUp(t);
    await restore();
    const sqlite = new Connection(join(backup, 'datastore.sqlite3'));
    t.after(() => sqlite.close());
    await withClient(where, 'a column is missing', async (client) => {
      for (const table of essentialTables) {
        const columns = sqlite
          .all('SELECT name FROM pragma_table_info(?)', table)
          .map((row) => String(row['name']));
        const { rowCount } = await client.query(`SELECT ${columns.join()} FROM ${table}`);
        assert.ok(rowCount! >= sqlite.all(`SELECT 1 FROM ${table}`).length, table);
      }
    });
  });
});
