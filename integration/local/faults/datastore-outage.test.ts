import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { suite, test } from 'node:test';
import { startPostgres, type TestPostgres } from '../../../testkit/database/postgres.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { startAgent, type RunningAgent } from '../../harness/agent.ts';
import { eventually, when } from '../../harness/poll.ts';
import { sigilPrograms } from '../../harness/programs.ts';
import { startServer, type RunningServer, type ServerOptions } from '../../harness/server.ts';
import { startPair, waitForMtls } from '../../harness/sidecar-pair.ts';
import { get, Traffic } from '../../harness/traffic.ts';
import { inWorkspace, type Workspace } from '../../harness/workspace.ts';
import { createPopNode } from '../../spire/pop-node.ts';

interface Outage {
  readonly options: ServerOptions;
  readonly isReadable: boolean;
  begin(server: RunningServer): unknown;
  end(server: RunningServer): unknown;
}

/** Half of it must exceed the 12 s after which the server gives up on a silent database. */
const ttlSeconds = 40;

/** Gives the server a small disk in its own mount namespace. */
async function fullDisk(workspace: Workspace): Promise<Outage> {
  const rights = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  const mount = [
    'sh',
    '-c',
    'mount -t tmpfs -o size=8m tmpfs "$0" && exec "$@"',
    workspace.path('server'),
  ];
  const server = ['unshare', '--mount', ...rights, ...mount, ...sigilPrograms.server];
  const fillerOf = ({ process, dataDir }: RunningServer) =>
    `/proc/${process.pid}/root${dataDir}/filler`;
  return {
    options: { programs: { ...sigilPrograms, server } },
    isReadable: true,
    begin: (one) =>
      assert.throws(() => writeFileSync(fillerOf(one), Buffer.alloc(8 << 20)), { code: 'ENOSPC' }),
    end: (one) => rmSync(fillerOf(one)),
  };
}

type Step = (database: TestPostgres) => Promise<void>;

function postgres(begin: Step, end: Step) {
  return async (workspace: Workspace): Promise<Outage> => {
    const database = await startPostgres();
    workspace.defer(() => database.stop());
    let isOn = false;
    workspace.defer(() => (isOn ? end(database) : undefined));
    return {
      options: {
        datastore: ['database_type = "postgres"', `connection_string = "${database.socketString}"`],
      },
      isReadable: false,
      begin: () => begin(database).then(() => (isOn = true)),
      end: () => end(database).then(() => (isOn = false)),
    };
  };
}

const halt: Step = (database) => database.halt('SIGINT');
const outages = [
  ['the disk is full', /disk of the database is full/, fullDisk],
  ['PostgreSQL is stopped', /not reachable/, postgres(halt, (one) => one.resume())],
  [
    'PostgreSQL is silent',
    /timeout/,
    postgres(
      (one) => one.freeze(),
      (one) => one.thaw(),
    ),
  ],
  [
    'PostgreSQL is read-only',
    /standby/,
    postgres(
      (one) => halt(one).then(() => one.resumeAsStandby()),
      (one) => one.promote(),
    ),
  ],
] as const;

async function rotation({ process }: RunningAgent): Promise<void> {
  await process.printed(/Rotated the X509-SVID of the agent/, { offset: process.output.length });
}

// The tests mostly wait for certificates to expire.
suite('a datastore outage that outlasts all SVIDs', { concurrency: true }, () => {
  for (const [name, cause, prepare] of outages) {
    test(`no call fails, and restarted agents need no operator, while ${name}`, () =>
      inWorkspace(async (workspace) => {
        const outage = await prepare(workspace);
        const [health, metrics] = [await freePort(), await freePort()];
        const { nodeAttestor, nodeAttestors } = await createPopNode(workspace);
        const server = await startServer(workspace, {
          ...outage.options,
          nodeAttestors,
          settings: [`default_x509_svid_ttl = "${ttlSeconds}s"`, 'audit_log_enabled = true'],
          sections: [
            `health_checks { listener_enabled = true, bind_address = "127.0.0.1", bind_port = ${health} }`,
            `telemetry { Prometheus { host = "127.0.0.1", port = ${metrics} } }`,
          ],
        });
        const shows = (isReadable: boolean, isWritable: boolean, details: RegExp) =>
          eventually(
            'health and metrics show the state of the datastore',
            async () => {
              const serving = await get(health, undefined, '/serving');
              const ready = await get(health, undefined, '/ready');
              const { body } = await get(metrics, undefined, '/metrics');
              const gauges = [...body.matchAll(/^\w+_datastore_(?:available|writable)\S* (\d)/gm)];
              assert.deepEqual([serving.status, ready.status], [200, isReadable ? 200 : 500]);
              assert.deepEqual(
                gauges.map(([, value]) => value === '1'),
                [isReadable, isWritable],
              );
              return when(details.test(serving.body));
            },
            { everyMs: 1000 },
          );
        const joined = await startAgent(workspace, server);
        const attesting = await startAgent(workspace, server, {
          name: 'attesting',
          keyManager: 'memory',
          nodeAttestor,
        });
        const pair = await startPair(workspace, server, joined, { ttlSeconds });
        await waitForMtls(pair);
        const traffic = new Traffic(pair.ports, 4);
        workspace.defer(() => traffic.stop().then(() => undefined));

        await outage.begin(server);
        const expiredAtMs = performance.now() + ttlSeconds * 1000;
        await shows(outage.isReadable, false, cause);
        while (performance.now() < expiredAtMs) await rotation(joined);
        for (const agent of [joined, attesting]) {
          await agent.process.stop();
          await agent.start();
        }
        await server.process.printed(/decision=extended.*method=RenewAgent/);
        assert.equal((await server.cli('healthcheck')).code, 0);

        await outage.end(server);
        await shows(true, true, /"catalog.datastore":{}/);
        await Promise.all([joined, attesting].map(rotation));
        assert.deepEqual((await traffic.stop()).failures, []);
      }));
  }
});

test('an idle server logs that its disk is full, and that it has room again', () =>
  inWorkspace(async (workspace) => {
    const disk = await fullDisk(workspace);
    const settings = ['experimental { cache_reload_interval = "200ms" }'];
    const server = await startServer(workspace, { ...disk.options, settings });
    disk.begin(server);
    await server.process.printed(/Datastore not writable.*is full/);
    disk.end(server);
    await server.process.printed(/Datastore writable again/);
  }));
