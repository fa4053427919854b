import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { reasonToSkip } from './cluster/cluster.ts';
import { Deployment } from './deployment.ts';

const skip = reasonToSkip({ like: 'kubeadm' });

test(
  'pods start and end on a node whose runtime uses another folder of plugins, and the logged value repairs the mesh',
  { skip },
  async (t) => {
    const sigil = await Deployment.startLikeKubeadm([], 1);
    t.after(() => sigil.stop());
    const real = `${sigil.cluster.folder}/cni-bin`;
    /** Runs Helm, starts and deletes a pod, and returns the installer's last line. */
    const install = (flags: string) =>
      sigil.follow(`PATH='${dirname(helmPath())}':$PATH
      {
        helm upgrade --install sigil manifests/chart -n sigil --create-namespace --force-conflicts ${flags}
        kubectl -n sigil rollout status daemonset/spiffe-csi-driver --timeout=5m
        kubectl run plain --image=localhost/testbed/box:1 --command sleep 9999
        kubectl wait --for=condition=Ready pod/plain --timeout=5m
        kubectl delete pod plain --grace-period=1 --timeout=5m
      } >/dev/null
      kubectl -n sigil logs daemonset/spiffe-csi-driver -c sigil-cni --tail=1`);
    // The usual folder gets a second copy of the standard plugins, in the node's mount namespace only.
    await sigil.follow(`mount --make-private /opt/cni/bin
    mount -t tmpfs tmpfs /opt/cni/bin
    cp -L ${real}/bridge /opt/cni/bin/`);

    const line = await install('');
    assert.equal(
      /not chained: the runtime did not call.*binDir=([^"]+)/.exec(line)?.[1],
      real,
      line,
    );
    assert.match(await install(`--set mesh.cni.binDir=${real}`), /"chained":true/);
    await sigil.follow(`test -e ${real}/sigil-cni.d/called`);
  },
);
