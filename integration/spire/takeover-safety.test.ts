// What protects a takeover: the dry run, the comparison with SPIRE's database, and keys that are never overwritten.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { Connection } from '../../server/datastore/sqlite/connection.ts';
import { originMarkId } from '../../server/datastore/takeover.ts';
import { withPostgres } from '../../testkit/database/postgres.ts';
import { startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { runCli, runCliOrFail } from '../harness/programs.ts';
import { RunningServer, startServer } from '../harness/server.ts';
import { inWorkspace, projectRoot, type Workspace } from '../harness/workspace.ts';
import { blockOf } from './attested-nodes.ts';
import { caFlag, issue, type Issued } from './openssl-pki.ts';
import { fetchIds, ours, ownSelector, spire } from './peers.ts';
import { issuerOfNewSvids, node, refusalOf, startSpire } from './takeover-setup.ts';

function diskUpstream({ certPath, keyPath }: Issued, root?: Issued): string {
  const data = { cert_file_path: certPath, key_file_path: keyPath };
  return `UpstreamAuthority ${blockOf('disk', { ...data, ...(root && { bundle_file_path: root.certPath }) })}`;
}

/** Writes a changed copy of a configuration file. */
function variantOf(workspace: Workspace, server: RunningServer, from: string | RegExp, to: string) {
  const text = readFileSync(server.configPath, 'utf8');
  assert.notEqual(text.replace(from, to), text);
  writeFileSync(workspace.path('variant.conf'), text.replace(from, to));
  return workspace.path('variant.conf');
}

/** SPIRE's database file may gain a log and an index when it is only read. */
function filesOf({ dataDir }: RunningServer) {
  const names = readdirSync(dataDir).filter((name) => !/-(shm|wal)$/.test(name));
  return names.map((name) => [name, readFileSync(`${dataDir}/${name}`)]);
}

async function assertServes(workspace: Workspace, server: RunningServer) {
  const agent = await startAgent(workspace, server, { programs: ours });
  const web = 'spiffe://demo.test/web';
  await server.createEntry({ spiffeId: web, parentId: node, selectors: [ownSelector] });
  await eventually('the workload has its identity', async () =>
    when((await fetchIds(agent)).join() === web),
  );
}

const roots: Record<string, (workspace: Workspace) => Issued> = {
  'the defaults of openssl req': (workspace) => issue(workspace, {}),
  'version 1 with SHA-1': (workspace) =>
    issue(workspace, { key: 'rsa:2048', isVersion1: true, flags: '-sha1' }),
  'an intermediate alone': (workspace) =>
    issue(workspace, { extensions: [caFlag] }, issue(workspace, {})),
};
for (const [what, createRoot] of Object.entries(roots)) {
  test(`a takeover keeps SPIRE's CA below an upstream root of ${what}`, () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, undefined, {
        plugins: [diskUpstream(createRoot(workspace))],
      });
      const active = await issuerOfNewSvids(setup.spire);
      await setup.spire.process.stop();
      const files = filesOf(setup.spire);
      const { code, stdout, stderr } = await setup.takeover('-dryRun');
      assert.equal(code, 0, stderr);
      assert.doesNotMatch(stdout, /Warnings/);
      assert.deepEqual(filesOf(setup.spire), files);
      await setup.switchOver();
      assert.equal(await issuerOfNewSvids(setup.sigil), active);
      await assertServes(workspace, setup.sigil);
    }));
}

test('the dry run of a nested server asks the upstream server for a CA, and publishes nothing', () =>
  inWorkspace(async (workspace) => {
    const plugins = [diskUpstream(issue(workspace, {}))];
    const upper = await startServer(workspace, { programs: spire, name: 'upper', plugins });
    const agent = await startAgent(workspace, upper, { programs: spire, name: 'upper-agent' });
    const names = ['-spiffeID', 'spiffe://demo.test/nested', '-parentID', agent.nodeId];
    await upper.json('entry', 'create', ...names, '-selector', ownSelector, '-downstream');
    await eventually('the nested server has an identity', async () =>
      when((await fetchIds(agent)).length > 0),
    );
    const data = {
      server_address: '127.0.0.1',
      server_port: String(upper.port),
      workload_api_socket: agent.socketPath,
    };
    const options = {
      keyManager: 'memory',
      plugins: [`UpstreamAuthority ${blockOf('spire', data)}`],
    } as const;
    const setup = await startSpire(workspace, undefined, options);
    const bundle = await upper.json('bundle', 'show');
    const passed = await setup.takeover('-dryRun');
    assert.equal(passed.code, 0, passed.stderr);
    // Stopping ends the second for which spire-server caches its bundle.
    await upper.process.stop();
    assert.match(
      (await setup.takeover('-dryRun')).stderr,
      /would not work.*"spire" did not sign the CA/,
    );
    await upper.start();
    assert.deepEqual(await upper.json('bundle', 'show'), bundle);
  }));

test('the dry run finds what the server would find, now or at its next rotation', () =>
  inWorkspace(async (workspace) => {
    const root = issue(workspace, {});
    const setup = await startSpire(workspace, undefined, { plugins: [diskUpstream(root)] });
    const dryRun = (from: string | RegExp, to: string) =>
      setup.takeover(
        '-dryRun',
        '-spireConfig',
        setup.spire.configPath,
        '-config',
        variantOf(workspace, setup.spire, from, to),
      );
    const upstream = /UpstreamAuthority[^}]*}\s*}/;
    assert.match(
      (await dryRun(upstream, '')).stdout,
      /Warnings:\n.*"disk".* will be a self-signed root/,
    );
    const otherRoot = /has a root that is not in SPIRE's bundle/;
    assert.match((await dryRun(upstream, diskUpstream(issue(workspace, {})))).stdout, otherRoot);
    assert.doesNotMatch((await setup.takeover('-dryRun')).stdout, otherRoot);
    const noIntermediates = issue(workspace, { extensions: [`${caFlag},pathlen:0`] });
    const attestor = `NodeAttestor ${blockOf('x509pop', { ca_bundle_path: '/none' })}\nKeyManager`;
    for (const [from, to, expected] of [
      [root.keyPath, '/none', /would not work.*unable to load upstream CA key/],
      [upstream, diskUpstream(noIntermediates), /would not work.*allows 0 intermediates/],
      ['KeyManager', attestor, /\/none/],
      [
        /connection_string = .*/,
        'connection_string = ":memory:"',
        /Sigil's SQLite database is in memory/,
      ],
    ] as const) {
      const { code, stderr } = await dryRun(from, to);
      assert.equal(code, 1);
      assert.match(stderr, expected);
    }
    await setup.switchOver();
    assert.match((await setup.takeover('-dryRun')).stderr, /sigil-server has already run on/);
  }));

test('SPIRE continues with its CA after a takeover or a first start was killed at any step', () =>
  inWorkspace(async (workspace) => {
    // Sigil refuses this root, so its first start drops SPIRE's CAs and creates keys in SPIRE's file.
    const root = issue(workspace, { key: 'rsa:1024' });
    const upstream = diskUpstream(issue(workspace, { extensions: [caFlag] }, root), root);
    const setup = await startSpire(workspace, undefined, { plugins: [upstream] });
    await setup.spire.json('localauthority', 'x509', 'prepare');
    const authorities = await setup.spire.json('localauthority', 'x509', 'show');
    const keys = readFileSync(setup.spire.keysPath, 'utf8');
    const config = ['-config', variantOf(workspace, setup.spire, upstream, '')];
    const refused = await setup.takeover('-dryRun', ...config);
    assert.match(
      refused.stderr,
      /cannot use SPIRE's active X.509 authority.*RSA key of 1024 bits/s,
    );

    const [program = '', ...main] = ours.server;
    const dying = (step: number, command: string) => {
      const hook = ['--import', `${projectRoot}/integration/spire/die-at-step.js`];
      const env = { SIGIL_TEST_DIE_AT_STEP: String(step) };
      return workspace.start(command, [program, ...hook, ...main, command, ...config], env);
    };
    for (const command of ['takeover', 'run']) {
      let step = 0;
      for (let isKilled = true; isKilled;) {
        await setup.spire.process.stop();
        if (command === 'run') assert.equal((await setup.takeover(...config)).code, 0);
        const running = dying(++step, command);
        const isServing = () => running.output.includes('Starting Server APIs');
        await eventually('it has ended or serves', () =>
          when(running.exit !== undefined || isServing()),
        );
        isKilled = running.exit?.signal === 'SIGKILL';
        await running.stop();
        if (command === 'run' && !isKilled)
          assert.match(running.output, /Dropping an authority.*1024 bits/);
        assert.partialDeepStrictEqual(
          JSON.parse(readFileSync(setup.spire.keysPath, 'utf8')),
          JSON.parse(keys),
        );
        await setup.spire.start();
        assert.deepEqual(await setup.spire.json('localauthority', 'x509', 'show'), authorities);
        for (const name of readdirSync(setup.spire.dataDir).filter((one) =>
          one.includes('.sigil'),
        )) {
          rmSync(`${setup.spire.dataDir}/${name}`);
        }
      }
      assert.ok(step > 3, `${command} has only ${step} steps`);
    }
  }));

test('a takeover names the cause for an old SPIRE, AWS IAM and a database in memory', () =>
  inWorkspace(async (workspace) => {
    const setup = await startSpire(workspace, undefined);
    await setup.spire.process.stop();
    const errorOf = async (flag: string, from: RegExp, to: string) =>
      (await setup.takeover('-dryRun', flag, variantOf(workspace, setup.spire, from, to))).stderr;
    const aws = [
      /database_type = .*/,
      'database_type "aws_postgres" { region = "eu-west-1" }',
    ] as const;
    assert.match(
      await errorOf('-config', ...aws),
      /AWS IAM authentication is not implemented; use "postgres"/,
    );
    assert.match(
      await errorOf('-spireConfig', ...aws),
      /AWS IAM: pass a copy .* database_type = "postgres"/,
    );
    const memory = 'connection_string = "file:memdb?mode=memory&cache=shared"';
    assert.match(
      await errorOf('-config', /connection_string = .*/, memory),
      /SPIRE's SQLite database is in memory/,
    );
    await setup.sql('DELETE FROM ca_journals');
    assert.match((await setup.takeover()).stderr, /no CA journal.*upgrade to SPIRE 1.9/);
    await setup.sql('DROP TABLE ca_journals');
    await setup.sql('UPDATE migrations SET version = 22');
    assert.match((await setup.takeover()).stderr, /schema version 22.*upgrade SPIRE first/);
  }));

test('a server warns and starts on a copy without an origin, as earlier releases made it', () =>
  inWorkspace(async (workspace) => {
    const setup = await startSpire(workspace, undefined);
    await setup.spire.process.stop();
    await setup.takeover();
    const copy = new Connection(`${setup.spire.dataDir}/datastore.sqlite3.sigil`);
    assert.equal(
      copy.run('DELETE FROM ca_journals WHERE active_authority_id = ?', originMarkId),
      1,
    );
    copy.close();
    await setup.sigil.start();
    await setup.sigil.process.printed(/An earlier release made this copy/);
  }));

test('the dry run warns of a unit with MemoryDenyWriteExecute', () =>
  inWorkspace(async (workspace) => {
    const setup = await startSpire(workspace, undefined);
    mkdirSync(workspace.path('bin'));
    const units =
      'MemoryDenyWriteExecute=no\nId=spire-agent.service\n\nMemoryDenyWriteExecute=yes\nId=spire-server.service';
    writeFileSync(workspace.path('bin', 'systemctl'), `#!/bin/sh\necho '${units}'\n`, {
      mode: 0o755,
    });
    const command = [...ours.server, 'takeover', '-dryRun', '-config', setup.spire.configPath];
    assert.match(
      await runCliOrFail(['env', `PATH=${workspace.path('bin')}`, ...command]),
      /Warnings:\n {2}spire-server.service sets MemoryDenyWriteExecute.*--jitless.*\nNothing was changed/,
    );
  }));

await withPostgres('a copy of a SPIRE server that still runs', (postgres) => {
  for (const [name, database] of [
    ['SQLite', undefined],
    ['PostgreSQL', postgres],
  ] as const) {
    test(`is refused when an entry was deleted since, also after a start that failed: ${name}`, () =>
      inWorkspace(async (workspace) => {
        const setup = await startSpire(workspace, database);
        const create = (path: string) =>
          setup.spire.createEntry({
            spiffeId: `spiffe://demo.test/${path}`,
            parentId: node,
            selectors: ['a:1'],
          });
        const [first, second] = [await create('first'), await create('second')];
        // As if SPIRE had got its socket from a flag.
        const copy = async () =>
          assert.match(
            (await setup.takeover('-socketPath', workspace.path('none'))).stdout,
            /Now start/,
          );
        await copy();
        await setup.spire.json('entry', 'delete', '-entryID', first);
        const changed =
          /has changed since the takeover, in registered_entries, selectors: stop every/;
        assert.match(await refusalOf(setup.sigil), changed);

        await copy();
        assert.match(await refusalOf(setup.sigil), /another process serves the socket/);
        await setup.spire.json('entry', 'delete', '-entryID', second);
        await setup.spire.process.stop();
        assert.match(await refusalOf(setup.sigil), changed);

        await setup.deleteOurs();
        await setup.switchOver();
        assert.deepEqual(await setup.sigil.json('entry', 'count'), { count: 0 });
        // Once the server has served, SPIRE's database no longer matters.
        await setup.sigil.process.stop();
        await setup.sql('DELETE FROM ca_journals');
        await setup.sigil.start();
      }));
  }

  test("is compared through -spireConfig, and starts with a warning when SPIRE's database is gone", () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, postgres);
      await setup.spire.process.stop();
      const sigil = new RunningServer(
        workspace,
        { programs: ours, name: 'sigil' },
        setup.spire.port,
      );
      await setup.takeover('-config', sigil.configPath, '-spireConfig', setup.spire.configPath);
      await setup.sql('DELETE FROM ca_journals');
      assert.match(await refusalOf(sigil), /has changed since the takeover, in ca_journals/);
      await setup.sql('UPDATE migrations SET version = 28');
      assert.match(await refusalOf(sigil), /has changed since the takeover, in its schema/);
      await setup.sql('DROP SCHEMA public CASCADE');
      await sigil.start();
      await sigil.process.printed(/Failed to compare the copy with SPIRE's database/);
    }));

  test('is not tried without the privilege CREATE, and both runs give the reason', () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, postgres);
      await setup.sql('CREATE ROLE reader LOGIN IN ROLE pg_read_all_data');
      const config = variantOf(workspace, setup.spire, 'user=sigil', 'user=reader');
      for (const flags of [['-dryRun'], []]) {
        const { stderr } = await runCli([...ours.server, 'takeover', '-config', config, ...flags]);
        assert.match(stderr, /permission denied for database/);
      }
      assert.equal((await setup.takeover('-dryRun')).code, 0);
      assert.equal(
        await setup.sql(`SELECT nspname FROM pg_namespace WHERE nspname LIKE '%sigil%'`),
        '',
      );
    }));
});
