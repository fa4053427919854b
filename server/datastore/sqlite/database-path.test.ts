import assert from 'node:assert/strict';
import {
  mkdirSync,
  readdirSync,
  realpathSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { relative } from 'node:path';
import test from 'node:test';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { databasePathOf, locateDatabase } from './database-path.ts';
import { openSqliteDatastore } from './sqlite-datastore.ts';

const open = (path: string) =>
  openSqliteDatastore({
    path,
    disableMigration: false,
    codeVersion: '1.0.0',
    nowMs: 0,
    oneServer: true,
  });

test('every spelling of a connection string creates the same private file and its folder', async () => {
  for (const prefix of ['', 'file:', 'FILE:', 'file://', 'file://localhost']) {
    for (const suffix of ['', '?_busy_timeout=5000', '?cache=private&_journal_mode=memory']) {
      const path = `${temporaryFolder()}/new/db`;
      await open(prefix + path + suffix).close();
      assert.equal(statSync(path).mode & 0o777, 0o600, prefix + suffix);
    }
  }
});

test('databasePathOf finds a database through escapes and fragments, as SPIRE does', async () => {
  const folder = temporaryFolder();
  await open(`${folder}/a b`).close();
  for (const text of [
    `${folder}/a%20b`,
    `${folder}/a b#c`,
    `file:${relative('.', folder)}/a%20b`,
  ]) {
    assert.equal(databasePathOf(text), `${folder}/a b`);
  }
  assert.equal(databasePathOf(`${folder}/#1/100%`), `${folder}/#1/100%`);
});

test('a database with options in its file name stays in use, with a warning', async () => {
  const folder = temporaryFolder();
  const text = `${folder}/db?_fk=1`;
  assert.deepEqual(locateDatabase(text).warnings, ['the option "_fk" has no effect']);
  await open(text).close();
  renameSync(`${folder}/db`, text);
  await open(text).close();
  assert.ok(!readdirSync(folder).includes('db'));
  assert.match(locateDatabase(text).warnings.join(), /literal name/);
});

test('a database that is named through a symbolic link and ".." stays in use', async () => {
  const folder = realpathSync(temporaryFolder());
  mkdirSync(`${folder}/releases/1`, { recursive: true });
  symlinkSync('releases/1', `${folder}/cur`);
  await open(`${folder}/releases/z.db`).close();
  assert.equal(databasePathOf(`${folder}/cur/../z.db`), `${folder}/releases/z.db`);
});

test('a database with "#" in its name stays in use beside a file named like its start', async () => {
  const folder = temporaryFolder();
  const text = `${folder}/e#1.db?x=1`;
  await open(text).close();
  writeFileSync(`${folder}/e`, 'another file');
  assert.equal(databasePathOf(text), `${folder}/e#1.db`);
  renameSync(`${folder}/e#1.db`, text);
  assert.equal(databasePathOf(text), text);
});

test('mode=rw creates no database', () => {
  assert.throws(() => open(`${temporaryFolder()}/db?mode=rw`), { code: 'STORAGE_FAILED' });
});
