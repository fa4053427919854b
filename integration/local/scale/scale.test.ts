import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import { startAgent, type RunningAgent } from '../../harness/agent.ts';
import { eventually, when } from '../../harness/poll.ts';
import { sigilPrograms, runCliOrFail } from '../../harness/programs.ts';
import { startServer, type RunningServer } from '../../harness/server.ts';
import { inWorkspace } from '../../harness/workspace.ts';
import { openStreamGroup, type StreamGroup } from './stream-group.ts';

const entries = 10_000;
const streams = 1_000;
const ownSelector = `unix:uid:${process.getuid?.() ?? 0}`;

interface Authorities {
  readonly active?: { readonly authority_id: string };
  readonly prepared?: { readonly authority_id: string };
  readonly old?: { readonly authority_id: string };
}

test(`with ${entries} entries and ${streams} streams, each CA change sends one message per stream, memory is stable, and SIGTERM stops the agent`, () =>
  inWorkspace(async (workspace) => {
    const server = await startServer(workspace, {});
    const agent = await startAgent(workspace, server);
    await server.createEntry({
      spiffeId: 'spiffe://demo.test/web',
      parentId: agent.nodeId,
      selectors: [ownSelector],
    });
    await createMany(server, agent, workspace.path('entries.json'));
    const group = openStreamGroup(agent.socketPath, streams);
    workspace.defer(() => group.close());
    await everyStreamHas(group, 1);
    await eventually('the agent has every entry', async () => {
      const command = [...sigilPrograms.agent, 'status', '-output', 'json'];
      const out = await runCliOrFail([...command, '-socketPath', agent.adminSocketPath]);
      // The token's alias is one more.
      return when((JSON.parse(out) as { entries: number }).entries >= entries);
    });
    const before = residentMb(agent);

    const localAuthority = (verb: string, ...more: readonly string[]) =>
      server.json('localauthority', 'x509', verb, ...more);
    const changes: readonly (readonly [string, () => Promise<unknown>])[] = [
      ['a new CA in the bundle', () => localAuthority('prepare')],
      [
        'the old CA tainted, so a new X509-SVID',
        async () => {
          const { prepared } = (await localAuthority('show')) as Authorities;
          await localAuthority('activate', '-authorityID', prepared?.authority_id ?? '');
          const { old } = (await localAuthority('show')) as Authorities;
          await localAuthority('taint', '-authorityID', old?.authority_id ?? '');
        },
      ],
      [
        'the old CA revoked, so gone from the bundle',
        async () => {
          const { old } = (await localAuthority('show')) as Authorities;
          await localAuthority('revoke', '-authorityID', old?.authority_id ?? '');
        },
      ],
    ];
    for (const [at, [what, change]] of changes.entries()) {
      await change();
      await everyStreamHas(group, at + 2, what);
    }
    // Wait, because surplus messages would arrive late.
    await sleep(3_000);
    assert.deepEqual([...new Set(group.counts())], [changes.length + 1]);
    assert.equal(group.ended, 0);
    const after = residentMb(agent);
    assert.ok(after < 500 && after - before < 100, `${before} MB before, ${after} MB after`);

    // Even with a thousand open streams, the agent stops quickly and cleanly and removes its
    // socket.
    agent.process.kill('SIGTERM');
    assert.deepEqual(await agent.process.ended(30_000), { code: 0, signal: null });
    assert.match(agent.process.output, /Agent stopped gracefully/);
    assert.equal(existsSync(agent.socketPath), false);
    await eventually('every stream has ended', () => when(group.ended === streams));
  }));

async function createMany(server: RunningServer, agent: RunningAgent, path: string): Promise<void> {
  const batch = 2_000;
  for (let from = 0; from < entries - 1; from += batch) {
    const count = Math.min(batch, entries - 1 - from);
    const made = Array.from({ length: count }, (_, at) => ({
      spiffe_id: `spiffe://${server.trustDomain}/bystander/${from + at}`,
      parent_id: agent.nodeId,
      selectors: [{ type: 'unix', value: `uid:${4_000_000_000 + from + at}` }],
    }));
    writeFileSync(path, JSON.stringify({ entries: made }));
    await server.json('entry', 'create', '-data', path);
  }
}

/** Waits until every stream has `count` messages and the same last message. */
function everyStreamHas(
  group: StreamGroup,
  count: number,
  what = 'the identity',
): Promise<unknown> {
  return eventually(`${what} reaches all streams once`, () => {
    assert.ok(
      Math.max(...group.counts()) <= count,
      `a stream has ${Math.max(...group.counts())} messages`,
    );
    return when(Math.min(...group.counts()) === count && group.holding().size === 1);
  });
}

function residentMb(agent: RunningAgent): number {
  const text = readFileSync(`/proc/${agent.process.pid}/status`, 'utf8');
  return Math.round(Number(/^VmRSS:\s+(\d+)/m.exec(text)?.[1] ?? 0) / 1024);
}
