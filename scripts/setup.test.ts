import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../testkit/temporary-folder.ts';

const cwd = import.meta.dirname;

function bash(words: string, env: Record<string, string> = {}) {
  const options = { cwd, env: { PATH: process.env['PATH'], ...env }, encoding: 'utf8' } as const;
  return spawnSync('bash', words.split(' '), options);
}

test('setup --list names the peers of the given suites only', () => {
  const { status, stdout } = bash('setup.sh --list unit test:postgres local');
  assert.equal(status, 0);
  assert.deepEqual(stdout.match(/(?<=missing: )\w+/g), ['PostgreSQL', 'PgBouncer', 'Envoy']);
});

test('setup refuses an unknown suite', () => {
  const { status, stderr } = bash('setup.sh --list local nonsense');
  assert.deepEqual([status, stderr], [2, 'setup: package.json has no suite "test:nonsense"\n']);
});

test('setup runs every setup script', () => {
  const setup = readFileSync(join(cwd, 'setup.sh'), 'utf8');
  assert.deepEqual(
    globSync('setup-*.sh', { cwd }).filter((name) => !setup.includes(`scripts/${name}`)),
    [],
  );
});

test('every script that installs packages first checks that no suite is running', () => {
  const installs = /apt-get\.sh.* install|pip.*install|micromamba create/;
  const root = join(cwd, '..');
  const unguarded = globSync('{scripts,integration}/**/*.sh', { cwd: root }).filter((name) => {
    const text = readFileSync(join(root, name), 'utf8');
    return installs.test(text) && !/may-install\.sh|images\/debian\.sh/.test(text);
  });
  assert.deepEqual(unguarded, []);
});

test('a suite that lacks a peer fails with the command that installs it', () => {
  const env = { XDG_CACHE_HOME: temporaryFolder(), npm_lifecycle_event: 'test:mesh:cluster' };
  const { status, stderr } = bash('setup-helm.sh', env);
  assert.deepEqual([status, stderr], [1, 'Helm is missing. Run: npm run setup mesh:cluster\n']);
});

test('the last line of a run names the peer that its tests lacked', () => {
  const folder = temporaryFolder();
  const file = join(folder, 'needs-helm.test.cjs');
  writeFileSync(file, `require('child_process').execSync('bash scripts/setup-helm.sh');`);
  const env = { XDG_CACHE_HOME: folder, npm_lifecycle_event: 'test:console' };
  const { status, stderr } = bash(`test.sh ${file}`, env);
  assert.equal(status, 1);
  assert.equal(stderr.trim().split('\n').at(-1), 'Helm is missing. Run: npm run setup console');
});

test('a dynamic program does not count as its static package', () => {
  const env = { npm_lifecycle_event: 'test:platforms' };
  assert.equal(bash('apt-install.sh bash /etc/passwd:base-passwd', env).status, 0);
  assert.match(bash('apt-install.sh bash:bash-static', env).stderr, /^bash-static is missing/);
});
