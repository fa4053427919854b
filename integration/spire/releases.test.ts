// Runs each earlier release of Sigil alongside the current one, as docs/upgrading.md promises. It does not need SPIRE.
import assert from 'node:assert/strict';
import { copyFileSync, cpSync, rmSync, writeFileSync } from 'node:fs';
import { suite, test } from 'node:test';
import { withPostgres, type TestPostgres } from '../../testkit/database/postgres.ts';
import { schemaVersion } from '../../server/datastore/postgres/migrations.ts';
import { RunningAgent, startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { sigilPrograms } from '../harness/programs.ts';
import { startServer, type RunningServer } from '../harness/server.ts';
import { inWorkspace, type Workspace } from '../harness/workspace.ts';
import { previousPrograms, releases, whyNoPrevious, type Release } from './previous-release.ts';
import {
  authorities,
  entry,
  postgresOptions,
  quickReload,
  serialOf,
  served,
  svidOf,
} from './releases-steps.ts';

await withPostgres('an earlier release beside this one', (database) => {
  for (const release of releases) upgradeTests(database, release);
});

function upgradeTests(database: TestPostgres, previous: Release): void {
  const migrates = previous.schemaVersion < schemaVersion;
  const skip = whyNoPrevious(previous.commit) ?? false;

  void suite(`release ${previous.version}`, { concurrency: true, skip }, () => {
    test('old and new servers share one PostgreSQL, agents move between them, and a backup rolls back', () =>
      inWorkspace(async (workspace) => {
        const schema = await database.schemaName();
        const programs = previousPrograms(previous);
        const store = postgresOptions(database, schema);
        const old = await startServer(workspace, { programs, name: 'old', ...store });
        const agent = await startAgent(workspace, old, { programs, name: 'one' });
        await entry(old, agent, 'before');
        await served(agent, 'before');
        assert.equal(await storedVersion(schema), previous.schemaVersion);
        const backup = await database.dump(schema);

        const next = await startServer(workspace, { name: 'next', ...store });
        assert.equal(await storedVersion(schema), schemaVersion);
        // The older server keeps working: it attests, signs, writes, and sees the newer one's
        // writes.
        const late = await startAgent(workspace, old, { programs, name: 'late' });
        await entry(old, late, 'written-by-old');
        await served(late, 'written-by-old');
        await entry(next, agent, 'written-by-next');
        await served(agent, 'before', 'written-by-next');
        assert.deepEqual(await authorities(old), await authorities(next));
        assert.equal((await authorities(next)).length, 2);

        // Agents of both releases, and a token created by the other server.
        const moved = await move(workspace, agent, next, { programs, name: 'one' });
        await served(moved, 'before', 'written-by-next');
        const fresh = new RunningAgent(workspace, next, { name: 'fresh' });
        writeFileSync(fresh.bundlePath, await next.bundlePem());
        await fresh.start(await old.joinToken(fresh.nodeId));
        await entry(old, fresh, 'for-fresh');
        await served(fresh, 'for-fresh');
        const back = await move(workspace, fresh, old, { name: 'fresh' });
        await served(back, 'for-fresh');

        // The older server stops serving an entry that the newer one deletes.
        await next.json('entry', 'delete', '-entryID', 'written-by-old');
        await served(late);

        // Once stopped, the older server refuses a newer schema with an explanation.
        await old.process.stop();
        await checkRestart(old);
        await served(moved, 'before', 'written-by-next');

        // Roll back with the backup, which restores the state before the upgrade.
        for (const one of [moved, back, late]) await one.process.stop();
        await next.process.stop();
        await database.restore(schema, backup);
        await old.start();
        const again = await move(workspace, moved, old, { programs, name: 'one' });
        await served(again, 'before');
      }));

    if (migrates)
      test('with disable_migration the newer server refuses to start, and the older one is unaffected', () =>
        inWorkspace(async (workspace) => {
          const schema = await database.schemaName();
          const programs = previousPrograms(previous);
          const store = postgresOptions(database, schema);
          const old = await startServer(workspace, { programs, name: 'old', ...store });
          const next = await startServer(workspace, {
            ...store,
            name: 'next',
            datastore: [...(store.datastore ?? []), 'disable_migration = true'],
          }).then(
            () => 'it started',
            (error: unknown) => String(error),
          );
          assert.match(
            next,
            new RegExp(
              `schema version ${previous.schemaVersion} and disable_migration is set; version ${schemaVersion} is needed`,
            ),
          );
          assert.equal(await storedVersion(schema), previous.schemaVersion);
          await startAgent(workspace, old, { programs });
        }));

    test('an SQLite database is upgraded with its agents and unused tokens, and its copy rolls back', () =>
      inWorkspace(async (workspace) => {
        const programs = previousPrograms(previous);
        const old = await startServer(workspace, { programs });
        const agent = await startAgent(workspace, old, { programs, name: 'one' });
        await entry(old, agent, 'web');
        await served(agent, 'web');
        const token = await old.joinToken('spiffe://demo.test/node/two');
        await old.process.stop();
        const copy = workspace.path('copy');
        cpSync(old.dataDir, copy, { recursive: true });

        const next = await startServer(workspace, { port: old.port });
        await served(agent, 'web');
        await entry(next, agent, 'more');
        await served(agent, 'more', 'web');
        const two = new RunningAgent(workspace, next, { name: 'two' });
        copyFileSync(agent.bundlePath, two.bundlePath);
        await two.start(token);
        await two.process.stop();
        await next.process.stop();

        await checkRestart(old);
        rmSync(old.dataDir, { recursive: true });
        cpSync(copy, old.dataDir, { recursive: true });
        await old.start();
        await served(agent, 'web');
      }));

    for (const [name, serverIsOld] of [
      ['an agent of the previous release with a server of this one', false],
      ['an agent of this release with a server of the previous one', true],
    ] as const) {
      test(`${name}: renewal, restarts of both, and the agent replaced in place`, () =>
        inWorkspace(async (workspace) => {
          const old = previousPrograms(previous);
          const [atServer, atAgent] = serverIsOld ? [old, sigilPrograms] : [sigilPrograms, old];
          // The agent's X509-SVID must outlive the restarts below, since its join token works once.
          const settings = [quickReload, 'agent_ttl = "120s"'];
          const server = await startServer(workspace, { programs: atServer, settings });
          const agent = await startAgent(workspace, server, { programs: atAgent });
          await entry(server, agent, 'web', 16);
          await served(agent, 'web');
          const first = await eventually('the workload has an X509-SVID', () => svidOf(agent));
          const serial = await serialOf(server);
          await eventually('both X509-SVIDs are renewed', async () =>
            when(
              ![undefined, first].includes(await svidOf(agent)) &&
                (await serialOf(server)) !== serial,
            ),
          );
          await server.process.stop('SIGKILL');
          await server.start();
          await agent.process.stop('SIGKILL');
          // The other release takes over the data directory, and then hands it back.
          for (const programs of [atServer, atAgent]) {
            const other = new RunningAgent(workspace, server, { programs });
            await other.start();
            await served(other, 'web');
            await other.process.stop();
          }
        }));
    }
  });

  /** Starts the older server on the database that the newer one opened, and leaves it stopped. */
  async function checkRestart(old: RunningServer): Promise<void> {
    if (!migrates) {
      await old.start();
      await old.process.stop();
      return;
    }
    const newer = `database has schema version ${schemaVersion}, newer than version ${previous.schemaVersion} of this server`;
    const refused = old.launch();
    assert.notEqual((await refused.ended()).code, 0);
    assert.ok(refused.output.includes(newer), refused.output);
  }

  async function storedVersion(schema: string): Promise<number> {
    return Number(await database.sql(`SELECT max(version) FROM ${schema}.sigil_migrations`));
  }
}

/** Restarts the agent against another server, with the same data directory. */
async function move(
  workspace: Workspace,
  agent: RunningAgent,
  server: RunningServer,
  options: ConstructorParameters<typeof RunningAgent>[2],
): Promise<RunningAgent> {
  await agent.process.stop();
  const moved = new RunningAgent(workspace, server, options);
  await moved.start();
  return moved;
}
