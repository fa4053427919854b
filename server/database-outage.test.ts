import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { Client } from 'pg';
import { hasCode } from '../common/errors/spiffe-error.ts';
import { silentLogger, type Logger } from '../common/log/logger.ts';
import type { RpcChannel } from '../common/rpc/client/rpc-channel.ts';
import { RpcError } from '../common/rpc/client/rpc-error.ts';
import { agentService } from '../common/rpc/services/agent.ts';
import { bundleService } from '../common/rpc/services/bundle.ts';
import { entryService } from '../common/rpc/services/entry.ts';
import { svidService } from '../common/rpc/services/svid.ts';
import { createPrometheusMetrics } from '../common/telemetry/prometheus.ts';
import { parseCertificate } from '../common/x509/certificate.ts';
import { createCsr } from '../common/x509/csr.ts';
import { generateKeyPair } from '../common/x509/keys.ts';
import { untilTrue } from '../integration/harness/poll.ts';
import { bindAgents, enroll, startFakeCluster } from '../testkit/server/enrolled-cluster.ts';
import { withPostgres, type TestPostgres } from '../testkit/database/postgres.ts';
import {
  attestWithToken,
  startTestServer,
  type ClientIdentity,
  type TestServer,
} from '../testkit/server/running-server.ts';

const deadline = { timeoutMs: 30_000 };
const csr = createCsr(await generateKeyPair('ec-p256'));

await withPostgres('the server during a PostgreSQL outage', (database) => {
  for (const [how, stopDatabase, resumeDatabase] of outages(database)) {
    test(`the server serves agents from the cache and rejects writes while PostgreSQL is ${how}`, async (t) => {
      const { server, agent, identity, log, metrics } = await setUp(t, database);
      const load = startLoad(agent);
      t.after(() => load.stop());
      await stopDatabase();
      await refused(server.admin);
      await untilTrue('the server is not ready', () => isReady(server, false));
      for (let round = 0; round < 20; round++) await serve(agent);
      // A new connection works too, because the cache has the agent.
      await serve(server.dial(identity));
      // The health check queries the database itself; the change follower notices one poll later.
      await untilTrue('the metric reports the outage', async () =>
        /^spire_server_datastore_available 0$/m.test(await metrics.render()),
      );
      await assert.rejects(attestWithToken(server, 'no-such-token'), RpcError);
      await resumeDatabase();
      await untilTrue('the server is ready', () => isReady(server, true));
      const created = await createEntry(server.admin, 'after');
      assert.equal(created, 0);
      assert.ok((await syncedIds(agent)).includes('after'));
      assert.match(await metrics.render(), /^spire_server_datastore_available 1$/m);
      assert.deepEqual(await load.stop(), []);
      assert.deepEqual(
        log.filter((line) => /^Datastore /.test(line)),
        [
          'Datastore unreachable; serving agents from the cache and rejecting writes',
          'Datastore reachable again',
        ],
      );
    });
  }

  test('the server serves agents while another program locks its tables, and a blocked write succeeds later', async (t) => {
    const { server, agent, identity, where } = await setUp(t, database);
    const { folder: host, port } = database;
    const other = new Client({ host, port, user: 'sigil', database: 'postgres' });
    await other.connect();
    t.after(() => other.end());
    await other.query(`BEGIN; SET LOCAL ${where.slice(where.indexOf('search_path'))};
      LOCK TABLE entries, agents, bundles IN ACCESS EXCLUSIVE MODE`);
    const write = createEntry(server.admin, 'waiting');
    await untilTrue('the server waits for a lock', async () => {
      return (await other.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount !== 0;
    });
    await Promise.all([serve(agent), serve(server.dial(identity))]);
    assert.ok(!(await syncedIds(agent)).includes('waiting'));
    await other.query('COMMIT');
    assert.equal(await write, 0);
    assert.ok((await syncedIds(agent)).includes('waiting'));
  });

  test('the server picks up the writes of another server after a database outage', async (t) => {
    const { server, agent, where } = await setUp(t, database);
    await database.halt('SIGQUIT');
    await untilTrue('the server is not ready', () => isReady(server, false));
    await database.resume();
    const other = await startTestServer(t, { postgres: where });
    await createEntry(other.admin, 'elsewhere');
    await untilTrue('the change is followed', async () =>
      (await syncedIds(agent)).includes('elsewhere'),
    );
  });

  test('the server accepts a renewed X509-SVID from the cache, and records it after the outage', async (t) => {
    const { server, agent } = await setUp(t, database);
    const keyPair = await generateKeyPair('ec-p256');
    const renewed = await agent.unary(
      agentService.RenewAgent,
      { params: { csr: createCsr(keyPair) } },
      deadline,
    );
    await database.halt('SIGQUIT');
    const chainDer = (renewed.svid?.cert_chain ?? []).map((der) => Uint8Array.from(der));
    await serve(server.dial({ chainDer, keyPair }));
    await database.resume();
    await untilTrue('the old one is refused', async () => {
      await serve(server.dial({ chainDer, keyPair }));
      return serve(agent).then(
        () => false,
        (error: unknown) => hasCode(error, 'AGENT_NOT_ACTIVE'),
      );
    });
  });

  test('enrollments that fail during an outage do not count against refusals_per_second', async (t) => {
    const cluster = await startFakeCluster(t);
    const token = cluster.addAgent('agent-1');
    const where = await database.emptySchema();
    const server = await startTestServer(t, {
      postgres: where,
      plugins: cluster.plugin,
      server: 'datastore_outage_limit = "0"\nenrollment { refusals_per_second = 1 }',
    });
    await bindAgents(server.admin);
    await enroll(server, token);
    await database.halt('SIGQUIT');
    await untilTrue('the server is not ready', () => isReady(server, false));
    // Exceed the burst of allowed failures, a few attempts at a time.
    for (let round = 0; round < 6; round++) {
      const attempts = Array.from({ length: 5 }, () => enroll(server, token));
      for (const { status } of await Promise.allSettled(attempts)) {
        assert.equal(status, 'rejected');
      }
    }
    await database.resume();
    await untilTrue('the server is ready', () => isReady(server, true));
    // Enroll many at once, because the normal refill would be enough for a single one.
    await Promise.all(Array.from({ length: 20 }, () => enroll(server, token)));
  });

  test('an enrolled agent and the pod that replaces it attest during an outage, and both servers accept them', async (t) => {
    const cluster = await startFakeCluster(t);
    const token = cluster.addAgent('agent-1', 'n1');
    const options = { postgres: await database.emptySchema(), plugins: cluster.plugin };
    const audited: unknown[] = [];
    const log: Logger = {
      ...silentLogger,
      child: () => log,
      info: (_, fields) => fields?.method === 'AttestAgent' && audited.push(fields.decision),
    };
    const server = await startTestServer(t, {
      ...options,
      log,
      server: 'audit_log_enabled = true',
    });
    await bindAgents(server.admin);
    await enroll(server, token);
    const other = await startTestServer(t, options);
    await database.halt('SIGINT');
    t.after(() => database.resume());
    await syncedIds(other.dial(await enroll(server, token)));
    assert.deepEqual(audited, ['accepted', 'extended']);

    await assert.rejects(enroll(server, cluster.addAgent('of-a-new-node')), {
      code: 'UNAVAILABLE',
    });
    await assert.rejects(enroll(server, cluster.addAgent('beside-it', 'n1')), {
      code: 'FAILED_PRECONDITION',
    });
    cluster.api.objects.delete('namespaces/spire/pods/agent-1');
    const successor = await enroll(server, cluster.addAgent('agent-2', 'n1'));
    for (const one of [server, other]) await syncedIds(one.dial(successor));
  });

  test("the server records the expiry of an extension at the agent's first call after the outage", async (t) => {
    const { server, agent, where } = await setUp(t, database);
    const table = `${where.split('search_path=')[1]}.agents`;
    await database.sql(`UPDATE ${table} SET expires_at_ms = expires_at_ms - 60000`);
    // Any change makes the server read the record again.
    await agent.unary(agentService.PostStatus, { agent_version: '1' }, deadline);
    await createEntry(server.admin, 'waits-for-the-cache');
    await database.halt('SIGINT');
    const keyPair = await generateKeyPair('ec-p256');
    const { svid } = await agent.unary(
      agentService.RenewAgent,
      { params: { csr: createCsr(keyPair) } },
      deadline,
    );
    const chainDer = svid!.cert_chain.map((der) => Uint8Array.from(der));
    const extended = server.dial({ chainDer, keyPair });
    await database.resume();
    await untilTrue('the expiry is recorded', async () => {
      await serve(extended);
      return (
        Number(await database.sql(`SELECT expires_at_ms FROM ${table}`)) ===
        parseCertificate(chainDer[0]!).notAfterMs
      );
    });
  });

  test('the server waits for its database at startup and logs that', async (t) => {
    const { lines, log } = recorder();
    const where = await database.emptySchema();
    await database.halt('SIGINT');
    const starting = startTestServer(t, { postgres: where, log });
    await untilTrue('the server logs that it is waiting', () =>
      Promise.resolve(lines.some((line) => line.includes('waiting for it before starting'))),
    );
    await database.resume();
    assert.equal(await createEntry((await starting).admin, 'web'), 0);
  });

  test('the server stops waiting for its database on shutdown', async (t) => {
    const { lines, log } = recorder();
    const where = await database.emptySchema();
    await database.halt('SIGINT');
    t.after(() => database.resume());
    const ending = new AbortController();
    const starting = startTestServer(t, { postgres: where, log, ending: ending.signal });
    const ended = assert.rejects(starting, { message: 'shutting down' });
    await untilTrue('the server logs that it is waiting', () => Promise.resolve(lines.length > 0));
    ending.abort(new Error('shutting down'));
    await ended;
  });
});

/** The ways to take the database down and bring it back. */
function outages(database: TestPostgres) {
  return [
    ['stopped', () => database.halt('SIGINT'), () => database.resume()],
    ['killed', () => database.halt('SIGQUIT'), () => database.resume()],
    ['frozen', () => database.freeze(), () => database.thaw()],
  ] as const;
}

async function setUp(t: TestContext, database: TestPostgres) {
  const { lines, log } = recorder();
  const metrics = createPrometheusMetrics({
    prefix: 'spire_server',
    processMetrics: false,
    labels: {},
  });
  const where = await database.emptySchema();
  const options = {
    postgres: where,
    log,
    metrics,
    server: 'experimental { cache_reload_interval = "200ms" }',
  };
  const server = await startTestServer(t, options);
  const { value } = await server.admin.unary(
    agentService.CreateJoinToken,
    { ttl: 600, agent_id: { trust_domain: 'zeta.test', path: '/node' } },
    deadline,
  );
  const identity: ClientIdentity = await attestWithToken(server, value);
  assert.equal(await createEntry(server.admin, 'before'), 0);
  const agent = server.dial(identity);
  await serve(agent);
  return { server, agent, identity, where, metrics, log: lines };
}

/** Makes every call that an attested agent makes, and asserts that each succeeds. */
async function serve(agent: RpcChannel): Promise<void> {
  const ids = await syncedIds(agent);
  assert.ok(ids.includes('before'));
  const { results } = await agent.unary(
    svidService.BatchNewX509SVID,
    { params: [{ entry_id: 'before', csr }] },
    deadline,
  );
  assert.equal(results[0]?.status?.code, 0, results[0]?.status?.message);
  const jwt = { entry_id: 'before', audience: ['a'] };
  assert.notEqual((await agent.unary(svidService.NewJWTSVID, jwt, deadline)).svid, null);
  const bundle = await agent.unary(bundleService.GetBundle, {}, deadline);
  assert.equal(bundle.x509_authorities.length, 1);
}

async function syncedIds(agent: RpcChannel): Promise<string[]> {
  const stream = agent.open(entryService.SyncAuthorizedEntries, deadline);
  await stream.send({});
  stream.end();
  const ids: string[] = [];
  for await (const { entries } of stream.messages) ids.push(...entries.map((entry) => entry.id));
  return ids;
}

/** Calls the server in a loop. `stop` returns the failures. */
function startLoad(agent: RpcChannel): { stop(): Promise<string[]> } {
  const failures: string[] = [];
  const state = { stopped: false };
  const running = (async () => {
    while (!state.stopped) {
      await serve(agent).catch((error: unknown) => failures.push(String(error)));
      await pause(10);
    }
  })();
  return {
    async stop() {
      state.stopped = true;
      await running;
      return failures;
    },
  };
}

async function refused(admin: RpcChannel): Promise<void> {
  const token = { ttl: 600, agent_id: null };
  for (const write of [
    () => createEntry(admin, 'lost'),
    () => admin.unary(agentService.CreateJoinToken, token, deadline),
  ]) {
    await assert.rejects(write(), (error) => {
      assert.ok(error instanceof RpcError);
      assert.equal(error.code, 'UNAVAILABLE');
      assert.match(error.message, /database is not reachable/);
      return true;
    });
  }
}

async function createEntry(admin: RpcChannel, id: string): Promise<number | undefined> {
  const trust_domain = 'zeta.test';
  const entry = {
    id,
    spiffe_id: { trust_domain, path: `/${id}` },
    parent_id: { trust_domain, path: '/node' },
    selectors: [{ type: 'unix', value: 'uid:33' }],
  };
  const { results } = await admin.unary(
    entryService.BatchCreateEntry,
    { entries: [entry] },
    deadline,
  );
  return results[0]?.status?.code;
}

async function isReady({ server }: TestServer, wanted: boolean): Promise<boolean> {
  const states = await Promise.all(Object.values(server.checks).map((check) => check()));
  assert.ok(states.every((state) => state.live));
  return states.every((state) => state.ready) === wanted;
}

function recorder(): { lines: string[]; log: Logger } {
  const lines: string[] = [];
  const note = (message: string) => void lines.push(message);
  const log: Logger = {
    ...silentLogger,
    warn: note,
    error: note,
    info: (message) => {
      if (message === 'Datastore reachable again') lines.push(message);
    },
    child: () => log,
  };
  return { lines, log };
}
