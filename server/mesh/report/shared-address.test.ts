import assert from 'node:assert/strict';
import { test } from 'node:test';
import { webToOrders, withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { meshPod, meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';

const workload = (name: string) => ({
  ...meshPod(`shop/${name}`, { address: '10.9.0.1', spec: { containers: [{ name: 'app' }] } }),
  external: { agent: 'spiffe://example.test/vm', selectors: ['unix:uid:1'] },
});

test('mesh explain names the identity of the called MeshWorkload when another has the same address', (t) =>
  withReportingShop(t, async ({ run, after }) => {
    await after(
      ...['a', 'b'].flatMap((name) => [workload(name), objectOf('ServiceAccount', `shop/${name}`)]),
    );
    for (const name of ['a', 'b']) {
      const { out } = await run(`mesh explain $SOCKET -from shop/web -to shop/${name}`);
      assert.deepEqual(new Set(out.match(/spiffe:[\w/.]+/g)), new Set([idOf('web'), idOf(name)]));
    }
  }));

test('mesh explain names the policy of a MeshWorkload without declared ports before the denial is reported', (t) =>
  withReportingShop(t, async ({ run, after, apply, report }) => {
    await after(workload('a'), objectOf('ServiceAccount', 'shop/a'));
    await report(webToOrders({ pod: 'shop/a', own_id: idOf('a') }));
    await apply(meshPolicy('shop/a', []));
    const { out } = await run('mesh explain $SOCKET -from shop/orders -to shop/a');
    assert.match(out, /policy: denied: port 8080: [^]*A report takes up to ten seconds/);
  }));
