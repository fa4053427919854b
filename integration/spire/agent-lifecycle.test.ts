import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { suite, test } from 'node:test';
import { startAgent, type RunningAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { startServer, type RunningServer } from '../harness/server.ts';
import { inWorkspace } from '../harness/workspace.ts';
import { openStreamGroup } from '../local/scale/stream-group.ts';
import { fetchIds, longTimeout, ours, ownSelector, spire } from './peers.ts';
import { createPopNode } from './pop-node.ts';

const programs = { server: spire.server, agent: ours.agent };
const web = 'spiffe://demo.test/web';
const quickReload = 'experimental { cache_reload_interval = "1s" }';

const served = (agent: RunningAgent, ids: readonly string[]) =>
  eventually(`the workload gets ${ids.join() || 'nothing'}`, async () =>
    when((await fetchIds(agent)).join() === ids.join()),
  );

interface Authorities {
  readonly prepared?: { readonly authority_id: string };
  readonly old?: { readonly authority_id: string };
}

suite('the Sigil agent with a real spire-server', { concurrency: 4 }, () => {
  test('an evicted re-attestable agent attests again in process, and a banned one keeps running but serves nothing', () =>
    inWorkspace(async (workspace) => {
      const { agentId, nodeAttestor, nodeAttestors } = await createPopNode(workspace);
      const settings = [quickReload];
      const server = await startServer(workspace, { programs, nodeAttestors, settings });
      const agent = await startAgent(workspace, server, { programs, nodeAttestor });
      await server.createEntry({ spiffeId: web, parentId: agentId, selectors: [ownSelector] });
      await served(agent, [web]);
      const { pid } = agent.process;

      const attested = () =>
        agent.process.output.split('Node attestation was successful').length - 1;
      assert.equal((await server.cli('agent', 'evict', '-spiffeID', agentId)).code, 0);
      await eventually('the agent attested again', () => when(attested() === 2));
      await served(agent, [web]);

      assert.equal((await server.cli('agent', 'ban', '-spiffeID', agentId)).code, 0);
      await eventually('the workload is told that the agent is refused', async () => {
        const { stdout, stderr } = await agent.cli('api', 'fetch', 'x509', ...longTimeout);
        assert.match(stdout + stderr, /Unavailable.*the server refuses this agent/);
        return true;
      });
      assert.equal(agent.process.pid, pid);
      agent.process.assertRunning();
    }));

  test('tainting and revoking a CA delivers a new chain and ends no open stream', () =>
    inWorkspace(async (workspace) => {
      const server = await startServer(workspace, { programs, settings: [quickReload] });
      const agent = await startAgent(workspace, server, { programs });
      await server.createEntry({ spiffeId: web, parentId: agent.nodeId, selectors: [ownSelector] });
      await served(agent, [web]);
      const group = openStreamGroup(agent.socketPath, 20);
      workspace.defer(() => group.close());
      const holds = async (what: string, test: (held: string) => boolean) =>
        eventually(what, () =>
          when([...group.holding()].every((held) => held !== '' && test(held))),
        );
      await holds('every stream has the identity', () => true);
      const [first = ''] = group.holding();
      const [serial, size] = first.split(' ');
      const authority = (verb: string, ...more: readonly string[]) =>
        server.json('localauthority', 'x509', verb, ...more);
      const shown = async () => (await authority('show')) as Authorities;
      await authority('prepare');
      await holds(
        'both CAs are in the bundle',
        (held) => Number(held.split(' ')[1]) > Number(size),
      );
      await authority('activate', '-authorityID', (await shown()).prepared?.authority_id ?? '');
      const old = (await shown()).old?.authority_id ?? '';
      await authority('taint', '-authorityID', old);
      await holds('the X509-SVID is another', (held) => held.split(' ')[0] !== serial);
      await authority('revoke', '-authorityID', old);
      await holds(
        'the old CA is gone',
        (held) => Math.abs(Number(held.split(' ')[1]) - Number(size)) < 20,
      );
      assert.equal(group.ended, 0);
    }));

  for (const [mode, recovers] of [
    ['auto', true],
    ['always', true],
    ['never', false],
  ] as const) {
    test(`the agent follows rebootstrap_mode ${mode} when the server is rebuilt with another CA`, () =>
      inWorkspace(async (workspace) => {
        const { agentId, nodeAttestor, nodeAttestors } = await createPopNode(workspace);
        const server = await startServer(workspace, { programs, nodeAttestors });
        const agent = await startAgent(workspace, server, {
          programs,
          nodeAttestor,
          settings: [`rebootstrap_mode = "${mode}"`, 'rebootstrap_delay = "2s"'],
        });
        const entry = { spiffeId: web, parentId: agentId, selectors: [ownSelector] };
        await server.createEntry(entry);
        await served(agent, [web]);
        await rebuild(server);
        // Until the new bundle is in place, the agent must treat the server as an impostor.
        await eventually('the agent sees an unknown authority', () =>
          when(/unknown authority/.test(agent.process.output)),
        );
        assert.deepEqual(await fetchIds(agent), [web]);
        writeFileSync(agent.bundlePath, await server.bundlePem());
        await server.createEntry({ ...entry, spiffeId: `${web}/new` });
        if (recovers) await served(agent, [`${web}/new`]);
        else {
          const failures = () => agent.process.output.split('Synchronization failed').length;
          const before = failures();
          await eventually('three more syncs fail', () => when(failures() >= before + 3));
          assert.deepEqual(await fetchIds(agent), [web]);
        }
        agent.process.assertRunning();
      }));
  }
});

async function rebuild(server: RunningServer): Promise<void> {
  await server.process.stop('SIGKILL');
  rmSync(server.dataDir, { recursive: true });
  mkdirSync(server.dataDir);
  await server.start();
}
