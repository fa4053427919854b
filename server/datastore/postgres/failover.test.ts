import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { eventually } from '../../../integration/harness/poll.ts';
import {
  openPostgres,
  startPostgres,
  withPostgres,
  type TestPostgres,
} from '../../../testkit/database/postgres.ts';
import { entryOf } from '../../../testkit/database/registration.ts';

/** Starts a standby that streams from `primary`. */
async function startStandby(t: TestContext, primary: TestPostgres): Promise<TestPostgres> {
  const standby = await startPostgres();
  t.after(() => standby.stop());
  for (const server of [standby, primary]) await server.halt('SIGINT');
  const settingsPath = `${standby.folder}/data/postgresql.conf`;
  const settings = readFileSync(settingsPath);
  rmSync(`${standby.folder}/data`, { recursive: true });
  execFileSync('cp', ['-a', `${primary.folder}/data`, standby.folder]);
  writeFileSync(settingsPath, settings);
  appendFileSync(settingsPath, `primary_conninfo = '${primary.socketString}'\n`);
  await primary.resume();
  await standby.resumeAsStandby();
  return standby;
}

function stringOf(...servers: TestPostgres[]): string {
  const [hosts, ports] = [servers.map(({ folder }) => folder), servers.map(({ port }) => port)];
  return `host=${hosts.join()} port=${ports.join()} user=sigil dbname=postgres sslmode=disable target_session_attrs=read-write`;
}

await withPostgres('several hosts', (primary) => {
  test('a datastore skips a host that is read-only, and names it if there is no other', async (t) => {
    const readOnly = await startPostgres();
    t.after(() => readOnly.stop());
    await readOnly.sql('ALTER DATABASE postgres SET default_transaction_read_only = on');
    await (await openPostgres(stringOf(readOnly, primary))).close();
    assert.equal(await readOnly.sql(`SELECT to_regclass('entries')`), '');
    await assert.rejects(openPostgres(stringOf(readOnly)), (error: Error) =>
      /is read-only/.test(String(error.cause)),
    );
  });

  test('a datastore finds the primary, and follows a failover and the changes of other servers', async (t) => {
    const standby = await startStandby(t, primary);
    const store = await openPostgres(stringOf(standby, primary));
    try {
      await store.entries.create([entryOf('before')], 1);
      await eventually('the standby has the entry', async () => {
        assert.equal(await standby.sql('SELECT count(*) FROM entries'), '1');
        return true;
      });
      await primary.halt('SIGQUIT');
      await assert.rejects(store.entries.find('before'), { code: 'STORAGE_UNAVAILABLE' });
      await standby.promote();
      await eventually('the datastore reads again', () => store.entries.find('before'));
      await store.entries.create([entryOf('after')], 1);

      const other = await openPostgres(stringOf(primary, standby));
      await eventually('the change feeds have moved', async () => {
        const feeds = `SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT revision FROM change_counter'`;
        assert.ok(Number(await standby.sql(feeds)) >= 2);
        return true;
      });
      const announced = new Promise<void>((resolve) => store.changes.subscribe(resolve));
      await other.entries.create([entryOf('other')], 1);
      await other.close();
      await announced;
    } finally {
      await store.close();
    }
  });
});
