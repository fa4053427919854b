// Installs the chart and images of release 0.2, upgrades them, and rolls back as docs/upgrading.md says.
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { readPage } from '../harness/page.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { ReleasedMesh } from './released-mesh.ts';

const helmPage = readPage('docs/helm.md');
const [backUp = '', restore = ''] = helmPage.commandsOf('Back up and restore');
const skip = reasonToSkip({ like: 'kubeadm' });

suite('the mesh of 0.2 on a kubeadm-like cluster', { skip, timeout: 1_200_000 }, () => {
  let mesh: ReleasedMesh;

  before(async () => {
    mesh = await ReleasedMesh.start('0.2');
    await mesh.install('0.2.0');
    await mesh.sh(backUp);
    await mesh.startApplications();
  });
  after(() => mesh.sigil.stop());

  const isUpgraded = prerequisite(
    'no request fails in the upgrade, nor while an old sidecar calls a new one',
    (t) =>
      mesh.underLoad(t, async () => {
        await mesh.upgrade();
        await mesh.untilOldSidecars(2);
        await mesh.restart('orders');
        await mesh.untilOldSidecars(1);
        const address = await mesh.sigil.podOf('store', 'app=orders', '.status.podIP');
        const metrics = await mesh.sh(`curl -s http://${address}:15021/metrics`);
        assert.match(metrics, /in_mesh"\} [1-9]/);
        assert.doesNotMatch(metrics, /in_plain"\} [1-9]/);
        const images = ['web', 'orders'].map((app) =>
          mesh.sigil.podOf('store', `app=${app}`, '.spec.initContainers[0].image'),
        );
        assert.match((await Promise.all(images)).join(), /envoyproxy.*,localhost\/envoy:test$/);
        await mesh.restart('web');
        await mesh.untilOldSidecars(0);
        await mesh.sigil.server('mesh', 'prove', '-from', 'store/web', '-to', 'store/orders');
      }),
  );

  test('the upgraded mesh enforces a policy', async (t) => {
    await isUpgraded(t);
    await mesh.allowOnly('job');
    await mesh.untilCallsAreDenied();
    await mesh.allowOnly('web');
    await mesh.untilCallsPass();
  });

  test('no request fails in the rollback, nor while a new sidecar calls an old one', async (t) => {
    await isUpgraded(t);
    const bundle = await mesh.sigil.server('bundle', 'show');
    await mesh.underLoad(t, async () => {
      await mesh.sh(
        `OLD_TAG=0.1.0\n${readPage('docs/upgrading.md').commandsOf('From 0.2 to 0.3').join('')}`,
      );
      await mesh.restart('orders');
      await mesh.untilOldSidecars(1);
      await mesh.restart('web');
      await mesh.untilOldSidecars(2);
      await mesh.sh(
        `REVISION=1\n${restore}${helmPage.commandsOf('Upgrade and roll back').join('')}`,
      );
      await mesh.untilReplaced();
      // A pod that only 0.2 has ever seen.
      await mesh.restart('orders');
    });
    assert.equal(await mesh.sigil.server('bundle', 'show'), bundle);
    const images = await mesh.sh('kubectl -n sigil get pods -o jsonpath={..image}');
    assert.deepEqual([...new Set(images.match(/(?<=sigil-(server|agent):)\S+/g))], ['0.1.0']);
  });
});
