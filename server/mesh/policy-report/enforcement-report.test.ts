import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOfPolicies } from '../../../mesh/policy/digest.ts';
import { meshPoliciesPath } from '../../../mesh/policy/resource.ts';
import { withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { meshPolicy } from '../../../testkit/mesh/mesh-world.ts';

const command = 'mesh policy status $SOCKET -output json';

test('mesh policy status is enforced only while every sidecar has the present policies, also after a deletion', (t) =>
  withReportingShop(t, async ({ mesh, run, apply, cluster }) => {
    const status = async () => JSON.parse((await run(command)).out) as Record<string, unknown>;
    const accept = () => {
      const sidecars = [...mesh.objects.pods.keys()].map((pod) => ({
        pod,
        envoy_version: '',
        accepted_policies: digestOfPolicies(/orders/.test(pod) ? mesh.policies.of('shop') : []),
        rejection: '',
      }));
      mesh.sidecars.record('uid-n1', { sidecars, is_table_stale: false });
    };
    const waiting = ['pod shop/orders-1: the sidecar has not accepted the present policies yet'];
    accept();
    await apply(meshPolicy('shop/orders', []));
    assert.partialDeepStrictEqual(await status(), {
      enforced: false,
      waiting,
      policies: [{ name: 'orders', mode: 'Enforce', reason: 'Pending' }],
    });
    const open = async () =>
      /plaintext clients: (\d)/.exec((await run('mesh status $SOCKET')).out)?.[1];
    assert.equal(await open(), '3');
    accept();
    assert.equal((await status())['enforced'], true);
    assert.equal(await open(), '2');
    cluster.delete(meshPoliciesPath(''), 'shop/orders');
    await apply();
    assert.deepEqual(await status(), {
      enforced: false,
      error: '',
      is_unknown_namespace: false,
      waiting,
      policies: [],
    });
  }));

test('mesh policy status is not enforced while a folder has unread changes or an error', (t) =>
  withReportingShop(t, async ({ mesh, run }) => {
    const failure = 'a.yaml:1: spec: Unrecognized key: "rulez"';
    for (const [isUnread, expected] of [
      [true, /"enforced":false,"error":"",.*has not read the changed files/],
      [false, /"enforced":false,"error":"a.yaml:1: .*rulez/],
    ] as const) {
      const hasUnreadChanges = () => Promise.resolve(isUnread);
      t.mock.getter(mesh, 'manifests', () => ({ failure, hasUnreadChanges }));
      assert.match((await run(command)).out, expected);
    }
  }));
