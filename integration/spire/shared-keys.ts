import assert from 'node:assert/strict';
import type { Workspace } from '../harness/workspace.ts';
import { eventually, when } from '../harness/poll.ts';
import { startServer, type RunningServer, type ServerOptions } from '../harness/server.ts';
import { ours } from './peers.ts';
import { issuerOfNewSvids } from './takeover-setup.ts';

/**
 * Starts two servers at once with one database and one key identifier, and follows them through two rotations and a
 * restart. `countKeys` returns how many keys in the service can sign.
 */
export async function checkSharedKeys(
  workspace: Workspace,
  options: ServerOptions,
  countKeys: () => Promise<number>,
) {
  const start = (name: string) =>
    startServer(workspace, { ...options, programs: ours, name, caTtl: '30s' });
  const servers = await Promise.all([start('one'), start('two')]);
  const used = new Set<string>();
  const signAlike = async (all: readonly RunningServer[]) => {
    const issuers = await Promise.all(all.map(issuerOfNewSvids));
    for (const issuer of issuers) used.add(issuer);
    return new Set(issuers).size === 1;
  };
  const everyMs = 1_000;
  await eventually(
    'both sign with the third CA',
    async () => when((await signAlike(servers)) && used.size >= 3),
    { everyMs },
  );
  const activations = servers.flatMap(
    ({ process }) => process.output.match(/Authority activated.*x509/g) ?? [],
  );
  assert.ok(
    activations.length <= used.size + 1,
    `${activations.length} activations of ${used.size} CAs`,
  );
  for (const { process } of servers)
    assert.doesNotMatch(process.output, /Failed to (rotate the CA|sign)|Dropping|Keeping a key/);
  await servers[0].process.stop('SIGKILL');
  await servers[0].start();
  await eventually('both sign with one CA again', async () => when(await signAlike(servers)), {
    everyMs,
  });
  await eventually('the service has four keys', async () => when((await countKeys()) === 4));
}
