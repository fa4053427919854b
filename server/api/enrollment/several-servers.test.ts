import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { systemClock } from '../../../common/clock/clock.ts';
import { hasCode } from '../../../common/errors/spiffe-error.ts';
import type { RpcChannel } from '../../../common/rpc/client/rpc-channel.ts';
import { entryService } from '../../../common/rpc/services/entry.ts';
import { nodeTokenService } from '../../../common/rpc/services/fleet.ts';
import { serverEnrollmentService as service } from '../../../common/rpc/services/server-enrollment.ts';
import { serverWatchService } from '../../../common/rpc/services/server-watch.ts';
import {
  bindAgents,
  enroll,
  agentSpecMessage,
  startFakeCluster,
} from '../../../testkit/server/enrolled-cluster.ts';
import { startFleetMember } from '../../../testkit/server/fleet-member.ts';
import { withPostgres, type TestPostgres } from '../../../testkit/database/postgres.ts';
import type { TestServer } from '../../../testkit/server/running-server.ts';

/** With this, only the database's change feed can bring a change in time. */
const rarePolls = 'experimental { cache_reload_interval = "10m" }';

const sync = (agent: RpcChannel) =>
  agent.unary(entryService.GetAuthorizedEntries, {}, { timeoutMs: 10_000 });
const isOutdated = (error: unknown) => hasCode(error, 'AGENT_MUST_REATTEST');

async function nodeToken(agent: RpcChannel): Promise<string> {
  return (await agent.unary(nodeTokenService.IssueNodeToken, {}, { timeoutMs: 10_000 })).token;
}

/** Retries `work`, because one server sees the writes of the other with a short delay. */
async function eventually<T>(work: () => Promise<T>): Promise<T> {
  const startMs = systemClock.monotonic();
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (systemClock.monotonic() - startMs > 300_000) throw error;
      await turn();
    }
  }
}

/** Waits until this server counts the agent that the other server admitted. */
function untilCounted({ admin }: TestServer): Promise<void> {
  return eventually(async () => {
    const { versions } = await admin.unary(service.GetProfile, { name: 'agents' });
    assert.equal(versions.at(-1)?.agents, 1);
  });
}

/** Syncs until the server rejects the agent as outdated. */
async function untilOutdated(agent: RpcChannel): Promise<void> {
  for (;;) {
    try {
      await sync(agent);
    } catch (error) {
      assert.ok(isOutdated(error), String(error));
      return;
    }
  }
}

await withPostgres('two servers on one PostgreSQL, and a profile', (postgres: TestPostgres) => {
  test('ENR-21 a new profile version invalidates agents on the other server through the change feed, and node tokens on both', async (t) => {
    const cluster = await startFakeCluster(t);
    const token = cluster.addAgent('agent-1');
    const where = await postgres.emptySchema();
    const a = await startFleetMember(t, where, cluster.plugin, rarePolls);
    const b = await startFleetMember(t, where, cluster.plugin);
    // The first server signs at once; the second must wait until its authority has propagated.
    await bindAgents(a.server.admin);
    const agent = a.server.dial(await enroll(a.server, token));
    await sync(agent);
    const bearer = await nodeToken(agent);
    await untilCounted(b.server);
    assert.deepEqual(await Promise.all([a.beat(bearer), b.beat(bearer)]), [200, 200]);
    const watch = agent.open(serverWatchService.WatchChanges, { timeoutMs: 20_000 });
    await watch.send({});
    watch.end();
    const notices = watch.messages[Symbol.asyncIterator]();
    await notices.next();

    const change = await b.server.admin.unary(service.UpdateProfile, {
      name: 'agents',
      version: 1,
      spec: { ...agentSpecMessage, required_labels: [{ key: 'app', value: 'agent' }] },
    });
    assert.deepEqual([change.effect, change.agents_to_reattest], ['superseded', 1]);
    assert.equal(await b.beat(bearer), 401, 'at once where the version was made');
    // The other server ends the watch by itself, so the agent need not wait for its next sync.
    await assert.rejects(notices.next(), isOutdated);
    await untilOutdated(agent);
    assert.equal(await a.beat(bearer), 401);
    await assert.rejects(nodeToken(agent), isOutdated);

    const again = await enroll(a.server, token);
    await Promise.all([a, b].map(({ server }) => eventually(() => sync(server.dial(again)))));
    const renewed = await nodeToken(a.server.dial(again));
    assert.deepEqual(await Promise.all([a.beat(renewed), b.beat(renewed)]), [200, 200]);
    assert.deepEqual(await Promise.all([a.beat(bearer), b.beat(bearer)]), [401, 401]);
  });
});
