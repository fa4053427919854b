import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLimits } from '../../../common/rpc/limits.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { selectPolicies } from '../../../mesh/policy/decision.ts';
import { meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { settingsOf } from '../../../testkit/server/registrar.ts';
import { CallerIndex } from './caller-index.ts';
import { PolicySet } from './policy-set.ts';

test("PolicySet keeps a namespace's row within one message however many policies it has, and leaves no pod open", () => {
  const policies = new PolicySet(
    new CallerIndex({ settings: settingsOf(), entries: {} as never }, new Map()),
  );
  const put = (key: string, spec: object) =>
    policies.set(key, meshPolicy(key, [{ from: [{ plaintext: true }], http: [{}] }], spec));
  const values = Array.from({ length: 64 }, (_, at) => String(at).padEnd(63, 'a'));
  const matchExpressions = Array.from({ length: 16 }, () => ({ key: 'a', operator: 'In', values }));
  for (let at = 0; at < 65; at++)
    put(`evil/large-${at}`, {
      podSelector: { matchExpressions },
      mode: at < 15 ? 'Audit' : 'Enforce',
    });
  for (let at = 0; at < 1_000; at++) put(`evil/more-${at}`.padEnd(250, 'a'), { podSelector: {} });

  const rows = policies.refresh();
  const { length } = meshService.WatchTable.response.encode({ rows }).finish();
  assert.ok(length < defaultLimits.maxMessageBytes, String(length));
  const selecting = selectPolicies(rows[0]?.enforced?.policies ?? [], {});
  assert.deepEqual(
    selecting.map(({ rules }) => rules),
    [[]],
  );
});
