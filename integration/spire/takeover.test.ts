// Replaces a real spire-server with sigil-server, on its address and with its configuration file.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { suite, test } from 'node:test';
import { decodeProtectedHeader } from 'jose';
import { withPostgres, type TestPostgres } from '../../testkit/database/postgres.ts';
import { startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { runCli, runCliOrFail, type Programs } from '../harness/programs.ts';
import { RunningServer, startServer } from '../harness/server.ts';
import { startPair, waitForMtls, type SidecarPair } from '../harness/sidecar-pair.ts';
import { Traffic } from '../harness/traffic.ts';
import { inWorkspace, projectRoot, type Workspace } from '../harness/workspace.ts';
import { createUpstream, writeFiles } from './disk-upstream.ts';
import { createBystanders, fetchIds, longTimeout, ours, ownSelector, spire } from './peers.ts';
import {
  ask,
  fill,
  issuerOfNewSvids,
  listAll,
  node,
  refusalOf,
  startSpire,
} from './takeover-setup.ts';

async function prepare(server: RunningServer, kind: string) {
  return (await ask(server, 'localauthority', kind, 'prepare')).prepared_authority.authority_id;
}

async function mintJwt(server: RunningServer) {
  const flags = ['-spiffeID', 'spiffe://demo.test/web', '-audience', 'orders', '-ttl', '1h'];
  return (await ask(server, 'jwt', 'mint', ...flags)).svid.token;
}

const keyIdOf = (token: string) => decodeProtectedHeader(token).kid;

/** Updates the entries of both Envoys, and waits until they use the X509-SVIDs that this causes. */
async function renewSidecars(server: RunningServer, pair: SidecarPair, hint: string) {
  for (const [envoy, spiffeId] of [
    [pair.web, pair.webId],
    [pair.orders, pair.ordersId],
  ] as const) {
    const before = (await envoy.admin.leaf())?.serial_number;
    const [entry] = (await ask(server, 'entry', 'show', '-spiffeID', spiffeId)).entries;
    const selector = `unix:${entry.selectors[0].value}`;
    await server.json(
      ...['entry', 'update', '-entryID', entry.id, '-spiffeID', spiffeId],
      ...['-parentID', node, '-selector', selector, '-hint', hint],
    );
    await eventually(`${spiffeId} has a new X509-SVID`, async () =>
      when((await envoy.admin.leaf())?.serial_number !== before),
    );
  }
}

async function takeOverUnderTraffic(
  workspace: Workspace,
  postgres: TestPostgres | undefined,
  hasUpstream: boolean,
  agentPrograms: Programs,
) {
  const upstream = hasUpstream ? await createUpstream('company') : undefined;
  const plugins = upstream ? [writeFiles(workspace, upstream.ca, [upstream.root])] : [];
  const setup = await startSpire(workspace, postgres, { plugins });
  const preparedCa = await prepare(setup.spire, 'x509');
  await prepare(setup.spire, 'jwt');
  await fill(workspace, setup.spire);
  const agent = await startAgent(workspace, setup.spire, {
    programs: agentPrograms,
    syncInterval: '1s',
  });
  const pair = await startPair(workspace, setup.spire, agent);
  await waitForMtls(pair);
  const traffic = new Traffic(pair.ports, 20);
  workspace.defer(async () => {
    await traffic.stop();
  });
  const [oldJwt, activeCa] = [await mintJwt(setup.spire), await issuerOfNewSvids(setup.spire)];

  assert.match((await setup.takeover()).stdout, /^Copied:\n {2}6 entries\n {2}2 agents, 1 banned/);
  assert.match(await refusalOf(setup.sigil), /not finished: stop spire-server/);
  // The second run has to catch up with a deletion and a new entry.
  const [unused] = (
    await ask(setup.spire, 'entry', 'show', '-spiffeID', 'spiffe://demo.test/node/unused')
  ).entries;
  await setup.spire.json('entry', 'delete', '-entryID', unused.id);
  const late = 'spiffe://demo.test/late';
  const cli = `unix:path:${agentPrograms.agent[0] ?? ''}`;
  await setup.spire.createEntry({ spiffeId: late, parentId: node, selectors: [cli] });
  const before = await listAll(setup.spire);
  const keys = readFileSync(setup.spire.keysPath, 'utf8');

  const report = await setup.switchOver();
  assert.match(report, new RegExp(`the active X.509 authority ${activeCa}`));
  assert.match(report, new RegExp(`the prepared X.509 authority ${preparedCa}`));
  assert.match(report, /Left behind:\n {2}1 unused join token\./);
  assert.deepEqual(await listAll(setup.sigil), before);
  assert.equal(await issuerOfNewSvids(setup.sigil), activeCa);
  assert.equal(keyIdOf(await mintJwt(setup.sigil)), keyIdOf(oldJwt));
  await renewSidecars(setup.sigil, pair, 'switched');

  // Finish the rotation that SPIRE began.
  await setup.sigil.json('localauthority', 'x509', 'activate', '-authorityID', preparedCa);
  await eventually('the CA that SPIRE prepared signs', async () =>
    when((await issuerOfNewSvids(setup.sigil)) === preparedCa),
  );
  await renewSidecars(setup.sigil, pair, 'rotated');
  const token = ['-audience', 'orders', '-svid', oldJwt];
  const validated = await agent.cli('api', 'validate', 'jwt', ...token, ...longTimeout);
  assert.equal(validated.code, 0, validated.stderr);

  // Go back. SPIRE finds its database and keys as it left them.
  await setup.sigil.process.stop();
  assert.equal(readFileSync(setup.spire.keysPath, 'utf8'), keys);
  await setup.spire.start();
  assert.deepEqual(await listAll(setup.spire), before);
  await renewSidecars(setup.spire, pair, 'back');

  const { requests, failures } = await traffic.stop();
  assert.deepEqual(failures, []);
  assert.ok(requests > 100, `only ${requests} requests`);
  agent.process.assertRunning();
}

/** Runs a takeover in a process that is killed after it has written the first entries. */
function killedTakeover(...flags: string[]) {
  const script = `
    const { takeoverCommand } = await import('${projectRoot}/server/cli/operation/takeover.ts');
    const { runCli } = await import('${projectRoot}/common/cli/run-cli.ts');
    const write = (text) => text.includes('Storing agents') && process.kill(process.pid, 'SIGKILL');
    const io = { env: {}, stdin: process.stdin, stdout: process.stdout, stderr: { isTTY: true, write } };
    const argv = ${JSON.stringify(['takeover', ...flags])};
    await runCli({ name: 'sigil-server', version: '0', commands: [takeoverCommand('0')], argv, io });`;
  return runCli([process.execPath, '--input-type=module', '-e', script]);
}

async function leavesNothingHalfDone(workspace: Workspace, postgres: TestPostgres | undefined) {
  const setup = await startSpire(workspace, postgres);
  await createBystanders(setup.spire, node, workspace.path('entries.json'), 3);
  await (await startAgent(workspace, setup.spire, { programs: spire })).process.stop();
  await setup.spire.process.stop();
  assert.match(await refusalOf(setup.sigil), /written by a SPIRE server.*sigil-server takeover/);

  const files = readdirSync(setup.spire.dataDir).filter((name) => !/-(shm|wal)$/.test(name));
  assert.match((await setup.takeover('-dryRun')).stdout, /^Would copy:\n {2}4 entries\n/);
  const after = readdirSync(setup.spire.dataDir).filter((name) => !/-(shm|wal)$/.test(name));
  assert.deepEqual(after, files);
  assert.match(await refusalOf(setup.sigil), /written by a SPIRE server/);

  assert.equal((await killedTakeover('-config', setup.spire.configPath)).stdout, '');
  assert.match(await refusalOf(setup.sigil), /the takeover of SPIRE was not finished/);

  await setup.sql(
    `UPDATE registered_entries SET spiffe_id = 'spiffe://demo.test/a b' WHERE entry_id = 'bystander-00001'`,
  );
  await setup.sql('UPDATE registered_entries SET expiry = 9223372036854775807');
  const refused = await setup.takeover();
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /nothing was copied, because 1 row is invalid/);
  assert.match(refused.stderr, /registered_entries with entry_id "bystander-00001": .*path/);
  assert.match(await refusalOf(setup.sigil), /the takeover of SPIRE was not finished/);

  assert.match(await setup.switchOver('-skipInvalid'), /Left behind:\n.*"bystander-00001"/);
  assert.equal((await ask(setup.sigil, 'entry', 'count')).count, 3);
  assert.match((await setup.takeover('-skipInvalid')).stderr, /taken over already|has already run/);
  if (postgres === undefined) {
    const backup = ['backup', '-config', setup.sigil.configPath, '-to', workspace.path('backup')];
    assert.match(await runCliOrFail([...ours.server, ...backup]), /^Backed up 3 entries/);
  }
  await setup.sigil.process.stop();
  if (postgres !== undefined) {
    await runCliOrFail([...ours.server, 'finish-restore', '-config', setup.sigil.configPath]);
  }
  const again = await setup.takeover('-skipInvalid');
  assert.match(again.stderr, /the takeover was not stored: sigil-server has already run on/);
  await setup.deleteOurs();
  assert.equal((await setup.takeover('-skipInvalid')).code, 0);
}

await withPostgres('a takeover of spire-server', (postgres) => {
  suite(
    'fails no request, in the middle of a CA rotation and on the way back',
    { concurrency: 2 },
    () => {
      for (const [name, database, hasUpstream, agent] of [
        ['SQLite, self-signed, spire-agent', undefined, false, spire],
        ['SQLite, upstream authority, our agent', undefined, true, ours],
        ['PostgreSQL, self-signed, our agent', postgres, false, ours],
        ['PostgreSQL, upstream authority, spire-agent', postgres, true, spire],
      ] as const) {
        test(name, () =>
          inWorkspace((workspace) => takeOverUnderTraffic(workspace, database, hasUpstream, agent)),
        );
      }
    },
  );

  for (const [name, database] of [
    ['SQLite', undefined],
    ['PostgreSQL', postgres],
  ] as const) {
    test(`leaves nothing half done after a dry run, a kill or an invalid row: ${name}`, () =>
      inWorkspace((workspace) => leavesNothingHalfDone(workspace, database)));
  }

  test('copies from PostgreSQL and one key file to SQLite and another, and keeps the keys there', () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, postgres);
      const agent = await startAgent(workspace, setup.spire, { programs: ours });
      const activeCa = await issuerOfNewSvids(setup.spire);
      await setup.spire.process.stop();
      const other = await startSpire(workspace, undefined, { name: 'other' });
      await other.spire.process.stop();
      const options = { programs: ours, name: 'sigil' };
      const sigil = new RunningServer(workspace, options, setup.spire.port);
      const foreign = readFileSync(other.spire.keysPath, 'utf8');
      writeFileSync(sigil.keysPath, foreign);

      const flags = ['-config', sigil.configPath, '-spireConfig', setup.spire.configPath];
      await killedTakeover(...flags);
      assert.match(await refusalOf(sigil), /the takeover of SPIRE was not finished/);
      await runCliOrFail([...ours.server, 'takeover', ...flags]);
      await sigil.start();
      assert.equal(await issuerOfNewSvids(sigil), activeCa);
      const keys: unknown = JSON.parse(readFileSync(sigil.keysPath, 'utf8'));
      assert.partialDeepStrictEqual(keys, JSON.parse(foreign));
      const web = 'spiffe://demo.test/web';
      await sigil.createEntry({ spiffeId: web, parentId: node, selectors: [ownSelector] });
      await eventually('the workload has its identity', async () =>
        when((await fetchIds(agent)).join() === web),
      );
    }));

  test('two servers of one database each continue with their own CA, and a taint is kept', () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, postgres);
      const options = { ...setup.options, name: 'two' };
      const second = await startServer(workspace, { ...options, programs: spire });
      const old = await issuerOfNewSvids(second);
      // The second key replaces the first in its slot.
      await prepare(second, 'x509');
      const active = await prepare(second, 'x509');
      await second.json('localauthority', 'x509', 'activate', '-authorityID', active);
      await second.json('localauthority', 'x509', 'taint', '-authorityID', old);
      // Each spire-server caches the bundle for a second.
      const before = await eventually('both servers show the taint', async () => {
        const listed = [await listAll(setup.spire), await listAll(second)];
        const bundles = listed.map((one) => JSON.stringify(one['bundle show']));
        return bundles.every((bundle) => bundle.includes('"tainted":true')) ? listed : undefined;
      });
      await second.process.stop();

      assert.match(await setup.switchOver(), /2 servers' CA journals/);
      const ourSecond = await startServer(workspace, { ...options, programs: ours });
      assert.deepEqual([await listAll(setup.sigil), await listAll(ourSecond)], before);
      assert.equal(await issuerOfNewSvids(ourSecond), active);
    }));

  test('the way back closes when Sigil has replaced the key of the CA that SPIRE used last', () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, undefined);
      const known = [await issuerOfNewSvids(setup.spire), await prepare(setup.spire, 'x509')];
      await setup.switchOver();
      await setup.sigil.json('localauthority', 'x509', 'activate', '-authorityID', known[1] ?? '');
      await prepare(setup.sigil, 'x509');
      await setup.sigil.process.stop();
      await setup.spire.start();
      assert.ok(!known.includes(await issuerOfNewSvids(setup.spire)));
    }));

  test("keeps the CA of a database with SPIRE 1.16's columns, and says that this version is untested", () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, undefined);
      const issuer = await issuerOfNewSvids(setup.spire);
      await setup.spire.process.stop();
      assert.doesNotMatch((await setup.takeover('-dryRun')).stdout, /untested/);
      await setup.sql('ALTER TABLE ca_journals ADD journal_id text');
      await setup.sql('ALTER TABLE registered_entries ADD wit_svid_ttl integer');
      await setup.sql('UPDATE migrations SET version = 27');
      assert.match((await setup.takeover('-dryRun')).stdout, /SPIRE 1\.16, .* is untested/);
      await setup.switchOver();
      assert.equal(await issuerOfNewSvids(setup.sigil), issuer);
    }));

  test('refuses the keys of another server, another trust domain and an unknown schema', () =>
    inWorkspace(async (workspace) => {
      const setup = await startSpire(workspace, undefined);
      await setup.spire.process.stop();
      const errorOf = async (...flags: string[]) => (await setup.takeover(...flags)).stderr;
      assert.match(await errorOf('-trustDomain', 'a.test'), /no valid bundle of .* "a.test"/);
      writeFileSync(setup.spire.keysPath, '{"keys": {}}');
      assert.match(await errorOf(), /the key manager has no key of an active CA/);
      await setup.sql('UPDATE migrations SET version = 28');
      assert.match(await errorOf(), /schema version 28; a takeover reads versions 23 to 27/);
      rmSync(`${setup.spire.dataDir}/datastore.sqlite3`);
      assert.match(await errorOf(), /as SPIRE's database.*(no such file|does not exist)/);
      assert.ok(!existsSync(`${setup.spire.dataDir}/datastore.sqlite3.sigil`));
    }));

  test('names the keys of a memory key manager, and agents below an upstream authority carry on', () =>
    inWorkspace(async (workspace) => {
      const { ca, root } = await createUpstream('company');
      const plugins = [writeFiles(workspace, ca, [root])];
      const setup = await startSpire(workspace, undefined, { keyManager: 'memory', plugins });
      const agent = await startAgent(workspace, setup.spire, { programs: ours });
      assert.match(await setup.switchOver(), /Left behind:\n {2}The keys .* "memory" key manager/);
      const web = 'spiffe://demo.test/web';
      await setup.sigil.createEntry({ spiffeId: web, parentId: node, selectors: [ownSelector] });
      await eventually('the workload has its identity', async () =>
        when((await fetchIds(agent)).join() === web),
      );
    }));

  test('the way back closes for a join-token agent when Sigil has renewed its X509-SVID', () =>
    inWorkspace(async (workspace) => {
      // The agent's first X509-SVID must outlive the takeover, since its join token works once.
      const setup = await startSpire(workspace, undefined, { settings: ['agent_ttl = "90s"'] });
      await startAgent(workspace, setup.spire, { programs: spire });
      await setup.switchOver();
      const serialAt = async (server: RunningServer) =>
        (await ask(server, 'agent', 'list')).agents[0].x509svid_serial_number;
      const copied = await serialAt(setup.sigil);
      await eventually(
        'the agent uses a renewed X509-SVID',
        async () => when((await serialAt(setup.sigil)) !== copied),
        { everyMs: 1000 },
      );
      await setup.sigil.process.stop();
      await setup.spire.start();
      await eventually('SPIRE refuses the agent', () =>
        when(setup.spire.process.output.includes('Agent SVID is not active')),
      );
    }));
});
