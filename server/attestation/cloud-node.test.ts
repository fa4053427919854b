import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { cloudNode, demand, demandListed } from './cloud-node.ts';

test('cloudNode lets an instance attest only once', () => {
  const agentId = parseSpiffeId('spiffe://zeta.test/spire/agent/cloud/vm');
  assert.deepEqual(cloudNode('cloud', agentId, ['b', 'a', 'b']), {
    agentId,
    selectors: ['a', 'b'].map((value) => ({ type: 'cloud', value })),
    canReattest: false,
    isFirstUseOnly: true,
  });
});

for (const [check, code] of [
  [demand, 'PERMISSION_DENIED'],
  [demandListed, 'UNAVAILABLE'],
] as const) {
  test(`${check.name} throws ${code} only for an unmet condition, and keeps the reason out of the message`, () => {
    const run: (condition: boolean, reason: string) => void = check;
    run(true, 'wrong account');
    assert.throws(() => run(false, 'wrong account'), {
      code,
      message: /^(?!.*account)/,
      cause: 'wrong account',
    });
  });
}
