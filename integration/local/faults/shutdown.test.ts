import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startPostgres } from '../../../testkit/database/postgres.ts';
import { startAgent } from '../../harness/agent.ts';
import type { ManagedProcess } from '../../harness/managed-process.ts';
import { untilTrue } from '../../harness/poll.ts';
import { startServer } from '../../harness/server.ts';
import { inWorkspace, type Workspace } from '../../harness/workspace.ts';

async function startOnPostgres(workspace: Workspace) {
  const database = await startPostgres();
  workspace.defer(() => database.stop());
  await database.sql("ALTER ROLE sigil PASSWORD 'one'");
  const datastore = [
    'database_type = "postgres"',
    `connection_string = "${database.tcpString} sslmode=disable password=one"`,
  ];
  return { database, server: await startServer(workspace, { datastore }) };
}

async function terminate(program: ManagedProcess): Promise<number | null> {
  program.kill('SIGTERM');
  return (await program.ended()).code;
}

test('the server exits with code 0 on SIGTERM while PostgreSQL is silent', () =>
  inWorkspace(async (workspace) => {
    const { database, server } = await startOnPostgres(workspace);
    await database.freeze();
    workspace.defer(() => database.thaw());
    assert.equal(await terminate(server.process), 0);
  }));

test('a starting server exits with code 0 on SIGTERM while it waits for a lock', () =>
  inWorkspace(async (workspace) => {
    const { database, server } = await startOnPostgres(workspace);
    const hasLock = (condition: string) => async () =>
      (await database.sql(
        `SELECT 1 FROM pg_locks WHERE relation = 'sigil_migrations'::regclass AND ${condition}`,
      )) !== '';
    await server.process.stop();
    // It fails when the database stops.
    database.sql('BEGIN; LOCK sigil_migrations; SELECT pg_sleep(600)').catch(() => undefined);
    await untilTrue('the table is locked', hasLock('granted'));
    const starting = server.launch();
    await untilTrue('the server waits', hasLock('NOT granted'));
    assert.equal(await terminate(starting), 0);
    assert.match(starting.output, /Exiting without waiting/);
  }));

test('a restarted agent ends its calls to a silent server on SIGTERM', () =>
  inWorkspace(async (workspace) => {
    const server = await startServer(workspace);
    const agent = await startAgent(workspace, server);
    await agent.process.stop();
    server.process.kill('SIGSTOP');
    workspace.defer(() => server.process.kill('SIGCONT'));
    const restarted = agent.launch();
    await restarted.printed(/Using the stored X509-SVID/);
    assert.equal(await terminate(restarted), 0);
    assert.match(restarted.output, /Failed to post the status.*shutting down/);
  }));
