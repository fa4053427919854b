import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blockedKey } from '../../../mesh/destinations/table.ts';
import { digestOfBlocks } from '../../../mesh/policy/digest.ts';
import { deploymentPod, withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';

const web = idOf('web');
const block = `mesh block $SOCKET -wait 0s -spiffeID ${web}`;
const explain = 'mesh explain $SOCKET -from shop/web -to shop/orders';

test('mesh block names the holders, the sidecars that it has not reached, the plaintext ports and the expiry', (t) =>
  withReportingShop(t, async ({ run, after, mesh }) => {
    await after(
      deploymentPod('shop/old-1', { mode: 'strict', record: { protocol: 1, plainPorts: [] } }),
      deploymentPod('shop/hook-1', {
        mode: 'strict',
        annotations: { 'sigil/permissive-ports': '443' },
      }),
    );
    const { code, out } = await run(block);
    assert.equal(code, 0);
    for (const expected of [
      /^Blocked spiffe:.*\nPods with this identity:\n {2}shop\/web-1, shop\/web-2: /,
      /acknowledged it: 0\.\n.*\n {2}shop\/hook-1, shop\/orders-1: .*older than 0\.4\n {2}shop\/old-1: .* too old/,
      /Plaintext is accepted by:\n {2}shop\/hook-1: ports 443\n {2}shop\/orders-1, .*: all ports\n/,
      /X509-SVIDs stay valid until 20\S+Z at most/,
    ])
      assert.match(out, expected);

    const sidecars = [`a ${digestOfBlocks([web])}`, 'a'].map((accepted, at) => ({
      pod: at === 0 ? 'shop/orders-1' : 'shop/hook-1',
      accepted_policies: accepted,
      envoy_version: '',
      rejection: '',
    }));
    mesh.sidecars.record('uid-n1', { sidecars, is_table_stale: false });
    assert.partialDeepStrictEqual(JSON.parse((await run(`${block} -output json`)).out), {
      changed: false,
      acknowledged: 1,
      unreached: [
        { pod: 'shop/hook-1', message: 'the sidecar has not accepted the present blocks yet' },
      ],
    });
  }));

test('mesh explain shows a block where no policy selects the pod, until mesh unblock', (t) =>
  withReportingShop(t, async ({ run }) => {
    await run(block);
    assert.match((await run(explain)).out, /denied: .*\n {2}policy: denied: .*sa\/web is blocked/);
    assert.match((await run(block.replace('block', 'unblock'))).out, /^Unblocked /);
    assert.doesNotMatch((await run(explain)).out, /denied/);
  }));

test('mesh status names the block as the reason why a pod has no identity', (t) =>
  withReportingShop(t, async ({ run }) => {
    await run(block);
    const { out } = await run('mesh status $SOCKET -namespace shop');
    assert.match(out, /^shop\/web-1: NoIdentity: its identity is blocked/m);
    assert.doesNotMatch(out, /^shop\/orders-1: NoIdentity/m);
  }));

test('mesh block reaches the table while the API server is unreachable', (t) =>
  withReportingShop(t, async ({ run, cluster, clock, mesh }) => {
    cluster.goAway();
    await clock.advance(3_000);
    assert.match((await run(block)).out, /prod: pods may be missing here/);
    assert.deepEqual(mesh.builder.table.get(blockedKey)?.blocked_ids, [web]);
  }));

test('mesh block refuses what is not the SPIFFE ID of a workload', (t) =>
  withReportingShop(t, async ({ run }) => {
    for (const [id, error] of [
      ['web', /^Error: SPIFFE ID: /],
      ['spiffe://example.test', /must have a path/],
      ['spiffe://example.test/spire/agent/a', /use "agent ban"/],
    ] as const)
      assert.match((await run(`mesh block $SOCKET -spiffeID ${id}`)).err, error);
  }));

test('mesh block lists only the plaintext ports that the enforcing policies leave open', (t) =>
  withReportingShop(t, async ({ run, apply, after }) => {
    const annotations = { 'sigil/permissive-ports': '443,95', 'sigil/exclude-inbound-ports': '25' };
    await after(deploymentPod('shop/hook-1', { mode: 'strict', annotations }));
    const rule = { from: [{ plaintext: true, cidrs: ['10.0.0.0/8'] }], ports: ['90-99'] };
    const podSelector = { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['web'] }] };
    await apply(
      meshPolicy('shop/deny', [], { podSelector: {} }),
      meshPolicy('shop/some', [rule], { podSelector }),
    );
    assert.match(
      (await run(block)).out,
      /accepted by:\n {2}shop\/hook-1: ports 25,95\n {2}shop\/orders-1: ports 90-99\nThe server/,
    );
  }));
