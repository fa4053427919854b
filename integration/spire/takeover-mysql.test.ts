// Takes over a real spire-server that runs on MariaDB.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { after, test } from 'node:test';
import { withPostgres } from '../../testkit/database/postgres.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { runCli, runCliOrFail } from '../harness/programs.ts';
import { RunningServer, startServer } from '../harness/server.ts';
import { createWebPki } from '../harness/web-pki.ts';
import { inWorkspace, Workspace } from '../harness/workspace.ts';
import { fetchIds, ours, ownSelector, spire } from './peers.ts';
import { fill, issuerOfNewSvids, listAll, refusalOf } from './takeover-setup.ts';

const shared = new Workspace();
after(() => shared.dispose());
const [port, socket, pki] = [await freePort(), shared.path('db.sock'), createWebPki(shared, 'db')];
const password = 'p@ss:/word';
const sql = (text: string) =>
  runCliOrFail(['mariadb', '--no-defaults', '-S', socket, '-u', 'root', '-e', text]);

const mariadbd = (await runCliOrFail(['bash', 'scripts/setup-mariadb.sh'])).trim();
const common = [
  '--no-defaults',
  `--datadir=${shared.path('data')}`,
  `--user=${userInfo().username}`,
];
await runCliOrFail([
  'mariadb-install-db',
  ...common,
  '--auth-root-authentication-method=normal',
  '--skip-test-db',
]);
shared.start('mariadb', [
  ...[mariadbd, ...common, `--socket=${socket}`, '--bind-address=127.0.0.1', `--port=${port}`],
  ...[`--ssl-cert=${pki.certPath}`, `--ssl-key=${pki.keyPath}`, `--ssl-ca=${pki.rootPath}`],
  ...['--default-time-zone=+05:00', '--character-set-server=utf8mb4'],
]);
await eventually('MariaDB answers', () => sql(`CREATE USER spire IDENTIFIED BY '${password}'`));

async function startSpire(
  workspace: Workspace,
  database: string,
  address: string,
  more: string[] = [],
) {
  await sql(`CREATE DATABASE ${database}; GRANT ALL ON ${database}.* TO spire`);
  const where = `connection_string = "spire:${password}@${address}/${database}?parseTime=true"`;
  return startServer(workspace, {
    programs: spire,
    datastore: ['database_type = "mysql"', where, ...more],
  });
}

const takeover = (sigil: RunningServer, spireConfig: string, ...flags: string[]) =>
  runCli([
    ...ours.server,
    'takeover',
    '-config',
    sigil.configPath,
    '-spireConfig',
    spireConfig,
    ...flags,
  ]);

await withPostgres('a takeover from MariaDB', (postgres) => {
  for (const [target, address, more] of [
    ['sqlite', `unix(${socket})`, []],
    ['postgres', `tcp(localhost:${port})`, [`root_ca_path = "${pki.rootPath}"`]],
  ] as const) {
    test(`copies everything to ${target}, and refuses a copy that is out of date`, () =>
      inWorkspace(async (workspace) => {
        const theirs = await startSpire(workspace, `to_${target}`, address, [...more]);
        await fill(workspace, theirs);
        const agent = await startAgent(workspace, theirs, { programs: spire });
        const datastore = [
          'database_type = "postgres"',
          `connection_string = "${await postgres.emptySchema()}"`,
        ];
        const options = {
          programs: ours,
          name: 'sigil',
          ...(target === 'postgres' && { datastore }),
        };
        const sigil = new RunningServer(workspace, options, theirs.port);
        const dryRun = await takeover(sigil, theirs.configPath, '-dryRun');
        assert.match(dryRun.stdout, /2 agents, 1 banned/, dryRun.stderr);

        await theirs.process.stop();
        await takeover(sigil, theirs.configPath);
        await theirs.start();
        await theirs.createEntry({
          spiffeId: 'spiffe://demo.test/late',
          parentId: agent.nodeId,
          selectors: ['a:1'],
        });
        const [listed, active] = [await listAll(theirs), await issuerOfNewSvids(theirs)];
        await theirs.process.stop();
        assert.match(
          await refusalOf(sigil),
          /has changed since the takeover, in registered_entries/,
        );

        await takeover(sigil, theirs.configPath);
        await sigil.start();
        assert.doesNotMatch(sigil.process.output, /Failed to compare/);
        assert.deepEqual([await listAll(sigil), await issuerOfNewSvids(sigil)], [listed, active]);
        const web = 'spiffe://demo.test/web';
        await sigil.createEntry({
          spiffeId: web,
          parentId: agent.nodeId,
          selectors: [ownSelector],
        });
        await eventually('the workload has its identity', async () =>
          when((await fetchIds(agent)).join() === web),
        );
      }));
  }

  test("verifies MariaDB's certificate, and gives its reason for a wrong password", () =>
    inWorkspace(async (workspace) => {
      const theirs = await startSpire(workspace, 'refusing', `tcp(localhost:${port})`, [
        `root_ca_path = "${pki.rootPath}"`,
      ]);
      const sigil = new RunningServer(workspace, { programs: ours, name: 'sigil' }, theirs.port);
      for (const [from, to, expected] of [
        [pki.rootPath, createWebPki(workspace, 'other').rootPath, /certificate/],
        ['localhost', '127.0.0.1', /does not match/],
        [password, 'sEcret', /Access denied(?!.*sEcret)/],
      ] as const) {
        writeFileSync(
          workspace.path('wrong.conf'),
          readFileSync(theirs.configPath, 'utf8').replace(from, to),
        );
        assert.match((await takeover(sigil, workspace.path('wrong.conf'))).stderr, expected);
      }
      const alone = await runCli([...ours.server, 'takeover', '-config', theirs.configPath]);
      assert.match(alone.stderr, /no MySQL datastore.*-spireConfig/);
    }));
});
