import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { openPostgres, withPostgres, type TestPostgres } from '../../testkit/database/postgres.ts';
import { entryOf } from '../../testkit/database/registration.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import type { Datastore } from './datastore.ts';
import { schemaVersion as postgresVersion, steps as postgresSteps } from './postgres/migrations.ts';
import { Connection } from './sqlite/connection.ts';
import { copyDatabase, forgetTokens, inspectDatabase, noteRestore } from './sqlite/copy.ts';
import { schemaVersion, steps } from './sqlite/migrations.ts';
import { openSqliteDatastore } from './sqlite/sqlite-datastore.ts';

const entryValues = `('old', 'spiffe://zeta.test/old', 'spiffe://zeta.test/node', '["unix:uid:1"]', '[]', '["a.test"]'`;

/** A bound profile, as stored by the first schema that had profiles. */
const oldProfile = `INSERT INTO enrollment_profiles (name, version, state, description, spec,
  service_account_uid, daemon_set_uid, created_at_ms, bound_at_ms)
  VALUES ('old', 1, 'bound', '', '{"mode":"kubernetes_token_review"}', 'sa', 'ds', 1, 2)`;
const firstWithProfiles = 3;
const seenOnce = { key: 'a', added: 1, minCount: 0, firstMs: 1, lastMs: 1, data: '' };

for (let version = 1; version < schemaVersion; version++) {
  test(`SQLite: a database of schema ${version} is migrated with its data`, async (t) => {
    const path = oldSqlite(version);
    await assertMigrated(t, open(path));
    // Reopening a migrated database works too.
    await assertMigrated(t, open(path), 2);
  });
}

test('SQLite: a profile from before API servers were stored stays bound and immutable', async (t) => {
  const path = oldSqlite(firstWithProfiles);
  const connection = new Connection(path);
  connection.script(oldProfile);
  connection.close();
  await assertProfileKept(t, open(path));
});

for (const version of [5, 7, 8]) {
  test(`SQLite: a backup of schema ${version} is restored and migrated`, async (t) => {
    const path = join(temporaryFolder(), 'backup.sqlite3');
    copyDatabase(oldSqlite(version), path);
    assert.equal(inspectDatabase(path).schemaVersion, version);
    forgetTokens(path);
    noteRestore(path, 1);
    await assertMigrated(t, open(path));
  });
}

test('SQLite: a backup keeps the observations and blocks of the mesh', async (t) => {
  const [path, copy] = [oldSqlite(7), join(temporaryFolder(), 'backup.sqlite3')];
  await assertMigrated(t, open(path));
  copyDatabase(path, copy);
  forgetTokens(copy);
  noteRestore(copy, 1);
  await assertMigrated(t, open(copy), 2);
});

test('SQLite: with disable_migration an old schema is refused and left as it is', async (t) => {
  const path = oldSqlite(1);
  const refusal = {
    code: 'STORAGE_FAILED',
    message: `database has schema version 1 and disable_migration is set; version ${schemaVersion} is needed`,
  };
  assert.throws(() => open(path, true), refusal);
  assert.throws(() => open(path, true), refusal);
  await assertMigrated(t, open(path));
});

test('SQLite: a database with a newer schema is rejected', async (t) => {
  const path = oldSqlite(1);
  await assertMigrated(t, open(path));
  const connection = new Connection(path);
  connection.run(
    'INSERT INTO sigil_migrations (version, code_version, applied_at_ms) VALUES (?, ?, ?)',
    ...[schemaVersion + 1, 'newer', 0],
  );
  connection.close();
  assert.throws(() => open(path), {
    code: 'STORAGE_FAILED',
    message: `database has schema version ${schemaVersion + 1}, newer than version ${schemaVersion} of this server`,
  });
});

await withPostgres('PostgreSQL upgrades', (server) => {
  for (let version = 1; version < postgresVersion; version++) {
    test(`PostgreSQL: a database of schema ${version} is migrated with its data`, async (t) => {
      const where = await oldPostgres(
        server,
        version,
        `INSERT INTO entries (id, spiffe_id, parent_id, selectors, federates_with, dns_names,
          x509_svid_ttl_seconds, jwt_svid_ttl_seconds, admin, downstream, store_svid, hint,
          expires_at_ms, created_at_ms, revision_number, disable_x509_svid_prefetch,
          jwt_svid_include_jti, identity, selector_keys, federates_with_keys)
        VALUES ${entryValues}, 60, 0, false, false, false, '', 0, 1, 4, false, false,
          gen_random_uuid(), '{}', '{}')`,
      );
      // Both start at once, as servers of a deployment do.
      const [one, other] = await Promise.all([openPostgres(where), openPostgres(where)]);
      t.after(() => other.close());
      await assertMigrated(t, one);
      assert.equal((await other.entries.find('new'))?.id, 'new');
    });
  }

  test('PostgreSQL: a profile from before API servers were stored stays bound and immutable', async (t) => {
    const where = await oldPostgres(server, firstWithProfiles, oldProfile);
    await assertProfileKept(t, await openPostgres(where));
  });
});

/**
 * Creates a schema from the first `version` steps, runs `more` in it, and returns its connection
 * string.
 */
async function oldPostgres(server: TestPostgres, version: number, more: string): Promise<string> {
  const schema = await server.schemaName();
  await server.sql(`SET search_path = ${schema}; ${postgresSteps.slice(0, version).join('\n')};
    CREATE TABLE sigil_migrations (
      version int PRIMARY KEY, code_version text NOT NULL, applied_at_ms bigint NOT NULL);
    INSERT INTO sigil_migrations SELECT generate_series(1, ${version}), 'old', 0; ${more}`);
  return `${server.socketString} search_path=${schema}`;
}

/** Asserts that the profile is still bound, and that no API server can be added to it. */
async function assertProfileKept(t: TestContext, store: Datastore): Promise<void> {
  t.after(() => store.close());
  const [profile] = await store.enrollment.find('old');
  assert.ok(profile !== undefined);
  assert.deepEqual([profile.state, profile.apiServer, profile.apiServerCas], ['bound', '', []]);
  const put = (more: object) => store.enrollment.change('old', () => [{ ...profile, ...more }], 3);
  for (const more of [{ apiServer: 'https://other.test' }, { apiServerCas: ['system'] }]) {
    await assert.rejects(put(more), { code: 'STORAGE_FAILED' });
  }
  await put({ description: 'new' });
  assert.equal((await store.enrollment.find('old'))[0]?.description, 'new');
}

/** Creates a database from the first `version` steps, with one entry. */
function oldSqlite(version: number): string {
  const path = join(temporaryFolder(), 'db.sqlite3');
  const connection = new Connection(path);
  for (const step of steps.slice(0, version)) connection.script(step);
  connection.script(`
    CREATE TABLE sigil_migrations (
      version INTEGER PRIMARY KEY, code_version TEXT NOT NULL, applied_at_ms INTEGER NOT NULL) STRICT;
    INSERT INTO sigil_migrations VALUES
      ${Array.from({ length: version }, (_, at) => `(${at + 1}, 'old', 0)`).join(', ')};
    INSERT INTO entries (id, spiffe_id, parent_id, selectors, federates_with, dns_names,
      x509_svid_ttl_seconds, jwt_svid_ttl_seconds, admin, downstream, store_svid, hint,
      expires_at_ms, created_at_ms, revision_number, disable_x509_svid_prefetch, jwt_svid_include_jti)
    VALUES ${entryValues}, 60, 0, 0, 0, 0, '', 0, 1, 4, 0, 0);`);
  connection.close();
  return path;
}

function open(path: string, disableMigration = false): Datastore {
  return openSqliteDatastore({ path, disableMigration, codeVersion: 'new', nowMs: 0 });
}

/** Asserts that the old entry is unchanged, and that the newer tables and columns work. */
async function assertMigrated(t: TestContext, store: Datastore, entries = 1): Promise<void> {
  t.after(() => store.close());
  const old = await store.entries.find('old');
  assert.deepEqual(
    [old?.selectors, old?.dnsNames, old?.x509SvidTtlSeconds, old?.revisionNumber],
    [[{ type: 'unix', value: 'uid:1' }], ['a.test'], 60, 4],
  );
  assert.equal(await store.entries.count({}), entries);
  assert.equal(old?.origin, undefined);
  const lease = { name: `job ${entries}`, holder: 'a' };
  const origin = { owner: 'main', source: 'ServiceAccount/shop/web', nodes: ['n1'] };
  await store.leases.take(lease, 0);
  await store.entries.create([entryOf('new', { origin })], 1, lease);
  assert.deepEqual((await store.entries.find('new'))?.origin, origin);
  assert.equal(await store.entries.count({}), 2);
  await store.history.add([{ key: lease.name, lane: 'a', hasAuthor: false, data: '' }], 9, 0);
  assert.equal((await store.history.since(0, 9)).length, entries);
  // With two entries, an earlier call has stored the block.
  const block = {
    spiffeId: entryOf('a').spiffeId,
    createdAtMs: 1,
    x509ExpiryMs: 2 ** 41,
    jwtExpiryMs: 3,
  };
  assert.equal(await store.blocks.create(block), entries === 1);
  assert.deepEqual(await store.blocks.list(), [block]);
  await store.observations.merge('main', [seenOnce], 0);
  assert.equal((await store.observations.since('main', 0, 9))[0]?.count, entries);
}
