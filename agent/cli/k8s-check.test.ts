import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serveUnary } from '../../common/rpc/serve.ts';
import { agentOperatorService } from '../../common/rpc/services/agent-operator.ts';
import { withCliFixture } from '../../testkit/cli-fixture.ts';
import { checkSync } from './k8s-check.ts';

const unknownAuthority = 'x509: certificate signed by unknown authority';
const anotherRoot = /^the server has another root: .*restore its backup.*by themselves/;

for (const [name, status, advice] of [
  ['names another root when a sync fails on it', { sync_error: unknownAuthority }, anotherRoot],
  [
    'names another root when attestation fails on it',
    { state: 'attesting', state_error: unknownAuthority },
    anotherRoot,
  ],
  ['refers to the server for any other failure', { sync_error: 'timeout' }, /examines the server/],
] as const) {
  test(`checkSync ${name}`, async () => {
    const answer = { state: 'active', ...status };
    const method = serveUnary(agentOperatorService.GetStatus, async () => answer);
    await withCliFixture([], [method], async ({ socketPath }) => {
      const { outcome, fix } = await checkSync(socketPath, process);
      assert.equal(outcome, 'missing');
      assert.match(fix, advice);
    });
  });
}
