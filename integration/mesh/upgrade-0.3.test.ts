// Installs the chart and images of release 0.3, and upgrades them under traffic.
import { after, before, suite, test } from 'node:test';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { ReleasedMesh } from './released-mesh.ts';

const skip = reasonToSkip({ like: 'kubeadm' });

suite('the mesh of 0.3 on a kubeadm-like cluster', { skip, timeout: 1_200_000 }, () => {
  let mesh: ReleasedMesh;

  before(async () => {
    mesh = await ReleasedMesh.start('0.3');
    await mesh.install('0.3.0');
    await mesh.startApplications();
  });
  after(() => mesh.sigil.stop());

  const isUpgraded = prerequisite(
    'no request fails in the upgrade, nor when a first policy selects a sidecar of 0.3',
    (t) =>
      mesh.underLoad(t, async () => {
        await mesh.upgrade();
        await mesh.untilOldSidecars(2);
        await mesh.allowOnly('web');
        await mesh.sh(
          'kubectl -n store wait --for=condition=Enforced meshpolicy/orders --timeout=300s',
        );
      }),
  );

  test('a sidecar of 0.3 enforces a policy that denies its caller', async (t) => {
    await isUpgraded(t);
    await mesh.allowOnly('job');
    await mesh.untilCallsAreDenied();
    // Envoy closes web's kept connection up to a second later, which would fail a request of the next test.
    const orders = await mesh.sigil.podOf('store', 'app=orders', '.status.podIP');
    await eventually('the denied connections are closed', async () => {
      const metrics = await mesh.sh(`curl -sSf http://${orders}:15021/metrics`);
      return when(/^envoy_listener_manager_total_filter_chains_draining\S* 0$/m.test(metrics));
    });
    await mesh.allowOnly('web');
    await mesh.untilCallsPass();
  });

  test('no request fails while the pods get the current sidecar', async (t) => {
    await isUpgraded(t);
    await mesh.underLoad(t, async () => {
      await mesh.restart('orders');
      await mesh.untilOldSidecars(1);
      await mesh.restart('web');
      await mesh.untilOldSidecars(0);
    });
  });
});
