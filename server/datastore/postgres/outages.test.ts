import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { hasCode, messageWithCauses } from '../../../common/errors/spiffe-error.ts';
import { eventually } from '../../../integration/harness/poll.ts';
import {
  openPostgres,
  withPostgres,
  type TestPostgres,
} from '../../../testkit/database/postgres.ts';
import { entryOf } from '../../../testkit/database/registration.ts';
import type { Datastore } from '../datastore.ts';

const now = Date.UTC(2026, 0, 1);

await withPostgres('PostgreSQL outages', (server) => {
  lossTests(server);
  silenceTests(server);
});

function lossTests(server: TestPostgres): void {
  test('the datastore loses no acknowledged write when its backends are terminated', async (t) => {
    const { store, schema } = await open(t, server, 'application_name=doomed');
    const writing = startWriters(store);
    // Not every termination interrupts a write.
    for (let round = 0; round < 15 || (writing.failed() === 0 && round < 300); round++) {
      const before = writing.answered();
      await eventually('another write succeeds', async () => {
        assert.ok(writing.answered() > before);
        return true;
      });
      await server.sql(
        `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'doomed'`,
      );
    }
    await assertConsistent(server, store, schema, await writing.stop());
  });

  test('the datastore fails fast while PostgreSQL is stopped, and recovers afterwards', async (t) => {
    const { store } = await open(t, server);
    await store.entries.create([entryOf('before')], now);
    await server.halt('SIGINT');
    for (const operation of operations(store)) {
      await assert.rejects(operation(), (error) => {
        assert.doesNotMatch(messageWithCauses(error), /time/i, 'no operation waits for a timeout');
        return hasCode(error, 'STORAGE_UNAVAILABLE');
      });
    }
    await server.resume();
    await eventually('a write succeeds', () => store.entries.create([entryOf('after')], now));
    assert.equal(await store.entries.count({}), 2);
  });

  test('the change feed reconnects and reports the changes that it missed', async (t) => {
    const { store, schema } = await open(t, server);
    await server.halt('SIGINT');
    await server.resume();
    const notified = new Promise<void>((resolve) => store.changes.subscribe(resolve));
    const other = await openPostgres(`${server.socketString} search_path=${schema}`);
    t.after(() => other.close());
    await other.entries.create([entryOf('web')], now);
    await notified;
    const countChanges = async () => (await store.changes.since(0, 9))?.length ?? 'the log is lost';
    assert.equal(await eventually('a read succeeds', countChanges), 1);
  });

  for (const signal of ['SIGINT', 'SIGQUIT'] as const) {
    test(`the datastore keeps acknowledged writes when ${signal} restarts PostgreSQL under load`, async (t) => {
      const { store, schema } = await open(t, server);
      const writing = startWriters(store);
      for (let round = 0; round < 3; round++) {
        await pause(150);
        await server.halt(signal);
        await server.resume();
      }
      await assertConsistent(server, store, schema, await writing.stop());
    });
  }

  test('the datastore does not use a standby, and requires a full reload after promotion', async (t) => {
    const { store } = await open(t, server);
    await store.entries.create([entryOf('web')], now);
    assert.equal(await store.changes.revision(), 1);
    assert.deepEqual(await store.changes.since(1, 9), []);
    await server.halt('SIGINT');
    await server.resumeAsStandby();
    for (const operation of operations(store)) {
      await assert.rejects(operation(), (error) => hasCode(error, 'STORAGE_UNAVAILABLE'));
    }
    await server.promote();
    await eventually('a read succeeds', () => store.entries.count({}));
    // The last commits may be missing, so a follower's cache may be wrong.
    assert.equal(await store.changes.since(1, 9), undefined);
    assert.equal(await store.changes.revision(), 1);
    assert.deepEqual(await store.changes.since(1, 9), []);
  });
}

function silenceTests(server: TestPostgres): void {
  test('the datastore times out and leaks no connection when the network drops all traffic', async (t) => {
    const proxy = await freezable(t, server.port);
    const where = `${server.tcpString} port=${proxy.port}`.replace(`port=${server.port} `, '');
    const { store: direct, schema } = await open(t, server);
    await direct.entries.create([entryOf('before')], now);
    const password = `password='it\\'s a secret' sslmode=disable`;
    const options = { limits: { connectMs: 300, silenceMs: 300 }, maxOpenConns: 2 };
    // A busy machine can exceed these limits while the network works.
    const store = await eventually('the store opens', () =>
      openPostgres(`${where} ${password} search_path=${schema}`, options),
    );
    t.after(() => store.close());
    assert.equal(await eventually('a read succeeds', () => store.entries.count({})), 1);
    proxy.freeze();
    const failures = await Promise.all(
      Array.from({ length: 6 }, () => store.entries.count({}).catch((error: unknown) => error)),
    );
    for (const failure of failures) assert.ok(hasCode(failure, 'STORAGE_UNAVAILABLE'));
    proxy.thaw();
    assert.equal(await eventually('a read succeeds', () => store.entries.count({})), 1);
  });

  test('PostgreSQL ends the transaction of a frozen server and releases its locks', async (t) => {
    const { store: other, schema } = await open(t, server);
    await other.entries.create([entryOf('web')], now);
    const limits = { idleInTransactionMs: 300 };
    const store = await eventually('the store opens', () =>
      openPostgres(`${server.socketString} search_path=${schema}`, { limits }),
    );
    t.after(() => store.close());
    // A change function that blocks past the idle timeout simulates a frozen process.
    const frozen = store.entries.update(
      [{ id: 'web', change: (stored) => block(1000, stored) }],
      now,
    );
    const outcome = await Promise.allSettled([frozen]);
    assert.equal(outcome[0].status, 'rejected');
    const [updated] = await other.entries.update([{ id: 'web', change: (stored) => stored }], now);
    assert.equal(updated?.kind, 'updated');
    assert.equal((await other.entries.find('web'))?.revisionNumber, 1);
  });
}

async function open(
  t: TestContext,
  server: TestPostgres,
  more = '',
): Promise<{ readonly store: Datastore; readonly schema: string }> {
  const schema = await server.schemaName();
  const where = `${server.socketString} search_path=${schema} ${more}`;
  const store = await openPostgres(where);
  t.after(() => store.close());
  return { store, schema };
}

function operations(store: Datastore): readonly (() => Promise<unknown>)[] {
  return [
    () => store.entries.find('before'),
    () => store.entries.create([entryOf('lost')], now),
    () => store.changes.revision(),
    () => store.bundles.list({ size: 1, token: '' }),
  ];
}

interface Written {
  readonly answered: readonly string[];
  readonly failed: number;
}

/** Runs four writers that create pairs of entries until stopped, and counts their failures. */
function startWriters(store: Datastore): {
  answered(): number;
  failed(): number;
  stop(): Promise<Written>;
} {
  const state = { stopped: false, failed: 0 };
  const answered: string[] = [];
  const write = async (writer: number) => {
    for (let at = 0; !state.stopped; at++) {
      const name = `${writer}-${at}`;
      try {
        await store.entries.create([entryOf(`a-${name}`), entryOf(`b-${name}`)], now);
        answered.push(name);
      } catch (error) {
        assert.ok(hasCode(error, 'STORAGE_UNAVAILABLE'), String(error));
        state.failed++;
        await pause(5);
      }
    }
  };
  const writers = [0, 1, 2, 3].map(write);
  return {
    answered: () => answered.length,
    failed: () => state.failed,
    async stop() {
      state.stopped = true;
      await Promise.all(writers);
      return { answered, failed: state.failed };
    },
  };
}

/** Asserts that acknowledged pairs exist, other pairs are atomic, and the change log has no gap. */
async function assertConsistent(
  server: TestPostgres,
  store: Datastore,
  schema: string,
  { answered, failed }: Written,
): Promise<void> {
  assert.ok(answered.length > 0 && failed > 0, `${answered.length} answered, ${failed} failed`);
  await eventually('a write succeeds', () => store.entries.create([entryOf('last')], now));
  for (let at = 0; at < answered.length; at += 400) {
    const ids = answered.slice(at, at + 400).flatMap((name) => [`a-${name}`, `b-${name}`]);
    assert.equal((await store.entries.findAll(ids)).length, ids.length);
  }
  const halves = `SELECT count(*) FROM (SELECT substr(id, 3) FROM ${schema}.entries WHERE id <> 'last'
    GROUP BY 1 HAVING count(*) <> 2) AS half`;
  assert.equal(await server.sql(halves), '0');
  const log = `SELECT count(*) = max(revision) AND count(*) = count(DISTINCT key)
    AND count(*) = (SELECT count(*) FROM ${schema}.entries) FROM ${schema}.changes`;
  assert.equal(await server.sql(log), 't');
}

function block<T>(ms: number, value: T): T {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  return value;
}

/** Starts a proxy that can stop forwarding on open and new connections without closing them. */
async function freezable(t: TestContext, port: number) {
  const sockets = new Set<Socket>();
  const state = { frozen: false };
  const proxy = createServer((client) => {
    const upstream = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(from);
      from.on('data', (data) => state.frozen || to.write(data));
      from.on('close', () => state.frozen || to.destroy());
      from.on('error', () => undefined);
    }
  });
  proxy.listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    proxy.close();
  });
  return {
    port: (proxy.address() as AddressInfo).port,
    freeze: () => (state.frozen = true),
    thaw: () => (state.frozen = false),
  };
}
