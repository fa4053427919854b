import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meshPod, meshPolicy, meshService, meshWorld } from '../../../testkit/mesh/mesh-world.ts';
import { statusIn } from '../policy-report/policy-status.ts';

test("a policy's status warns of a selected pod that serves the server's database, by each name of its Service", async (t) => {
  const world = await meshWorld(t);
  await world.after(meshService('shop/orders', '10.96.0.5'), meshPod('shop/orders-1'));
  await world.apply(meshPolicy('shop/orders', []));
  const warns = (host: string, excludedPorts: [number, number][] = []) => {
    const mesh = Object.assign(world.mesh, {
      dependencies: [{ what: 'database', host, port: 80 }],
    });
    Object.assign(mesh.objects.pods.get('shop/orders-1')!.sidecar!, { excludedPorts });
    const { warnings } = statusIn(mesh, 'shop', mesh.policies.of('shop')[0]!);
    return warnings.some((one) => /Sigil's database.*sigil\/exclude-inbound-ports=8080$/.test(one));
  };
  const names = [
    'orders.shop',
    'orders.shop.svc',
    'orders-1.orders.shop',
    'orders-1.orders.shop.svc.cluster.local.',
    '10.96.0.5',
  ];
  const others = ['orders', 'orders.shop.example.org', '10.96.0.6', ''];
  assert.deepEqual(
    [...names, ...others].filter((host) => warns(host)),
    names,
  );
  assert.equal(warns('orders.shop', [[8080, 8080]]), false);
});
