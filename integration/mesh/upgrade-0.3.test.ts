// Installs the chart and images of release 0.3, and upgrades them under traffic.
import { after, before, suite, test } from 'node:test';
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
