// The part of the tests of earlier releases that needs SPIRE.
import { test } from 'node:test';
import { withPostgres } from '../../testkit/database/postgres.ts';
import { startAgent } from '../harness/agent.ts';
import { runCliOrFail } from '../harness/programs.ts';
import { startServer } from '../harness/server.ts';
import { inWorkspace } from '../harness/workspace.ts';
import { ownSelector, spire } from './peers.ts';
import { previousPrograms, releases, whyNoPrevious } from './previous-release.ts';
import { postgresOptions, served } from './releases-steps.ts';

await withPostgres('an earlier release beside this one and SPIRE', (database) => {
  for (const release of releases) {
    const name = `a spire-agent of this server gets an entry that SPIRE's CLI wrote to a server of ${release.version}`;
    test(name, { skip: whyNoPrevious(release.commit) ?? false }, () =>
      inWorkspace(async (workspace) => {
        const store = postgresOptions(database, await database.schemaName());
        const programs = previousPrograms(release);
        const old = await startServer(workspace, { programs, name: 'old', ...store });
        const next = await startServer(workspace, { name: 'next', ...store });
        const peer = await startAgent(workspace, next, { programs: spire, name: 'peer' });
        await runCliOrFail([
          ...[...spire.server, 'entry', 'create', '-socketPath', old.socketPath],
          ...['-spiffeID', 'spiffe://demo.test/for-peer', '-parentID', peer.nodeId],
          ...['-selector', ownSelector],
        ]);
        await served(peer, 'for-peer');
      }),
    );
  }
});
