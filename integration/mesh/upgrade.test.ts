// Installs the chart and images of release 0.2, upgrades them, and rolls back as docs/upgrading.md says. `orders` is strict
// throughout, so a call that fell back to plaintext would fail.
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { after, before, suite, test, type TestContext } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { extract } from '../kubernetes/helm/previous-installation.ts';
import { assertNoFailedRequests, startTraffic } from '../kubernetes/traffic.ts';
import { lastRelease } from '../spire/previous-release.ts';
import { namespace, object, pair } from './objects.ts';

const helmPage = readPage('docs/helm.md');
const [backUp = '', restore = ''] = helmPage.commandsOf('Back up and restore');
const skip = reasonToSkip({ like: 'kubeadm' });

suite('the mesh of 0.2 on a kubeadm-like cluster', { skip, timeout: 1_200_000 }, () => {
  let sigil: Deployment;
  let url = '';
  const sh = (commands: string) =>
    sigil.follow(
      `PATH='${dirname(helmPath())}':$PATH BACKUP='${sigil.cluster.folder}/backup.tar'\n${commands}`,
    );
  const untilCallsPass = () => eventually('web reaches orders', () => sh(`curl -sSfm 9 ${url}`));
  const untilOldSidecars = (count: number) =>
    eventually(`mesh status lists ${count} old sidecars`, async () => {
      const status = await sigil.server('mesh', 'status', '-namespace', 'store');
      assert.equal(status.match(/: OldSidecar:/g)?.length ?? 0, count, status);
      return true;
    });
  const untilReplaced = () =>
    sh(`for one in statefulset/sigil-server $(kubectl -n sigil get daemonsets,deployments -o name); do
        kubectl -n sigil rollout status $one --timeout=300s; done
      while kubectl -n sigil get pods | grep -q Terminating; do sleep 1; done`);
  /** Replaces the pod of an application, and waits until the old one is gone. */
  const restart = (app: string) =>
    sh(`old=$(kubectl -n store get pod -o name -l app=${app})
      kubectl -n store rollout restart deployment ${app}; kubectl -n store wait --for=delete $old --timeout=300s`);

  async function underLoad(t: TestContext, work: () => Promise<void>): Promise<void> {
    const load = await startTraffic(sigil, url, 15);
    let report;
    try {
      await work();
    } finally {
      report = await load.stop();
    }
    t.diagnostic(`${report.requests} requests`);
    if (report.failed > 0) t.diagnostic(await sigil.server('mesh', 'connections').catch(String));
    assertNoFailedRequests(report);
  }

  before(async () => {
    sigil = await Deployment.startLikeKubeadm(['release']);
    const folder = join(sigil.cluster.folder, 'release');
    extract(lastRelease.commit, folder, 'manifests/chart');
    await sh(`helm install sigil '${folder}/manifests/chart' -n sigil --create-namespace --wait --timeout 10m
      ${backUp}`);
    await sigil.cluster.apply(
      // At this level the CNI plugin sets the rules.
      ...namespace('store', 'baseline', 'strict'),
      ...pair('store', { 'sigil/exclude-inbound-ports': '8080' }),
    );
    await sh('kubectl -n store rollout status deployments --timeout=300s');
    const addressOf = (app: string) =>
      sh(`kubectl -n store get service ${app} -o jsonpath={.spec.clusterIP}`);
    url = `http://${await addressOf('web')}:8080/call`;
    // web must not call before kube-proxy routes to orders. With the rules of 0.2, a call that takes the source port of an
    // unanswered one bypasses the sidecar for the next 2 minutes.
    const orders = await addressOf('orders');
    await eventually('orders is routed', () =>
      sh(`timeout 9 bash -c ': </dev/tcp/${orders}/8080'`),
    );
    await untilCallsPass();
  });
  after(() => sigil.stop());

  const isUpgraded = prerequisite(
    'no request fails in the upgrade, nor while an old sidecar calls a new one',
    (t) =>
      underLoad(t, async () => {
        const envoy = ['registry=localhost', 'repository=envoy', 'tag=test', 'digest='].map(
          (one) => `mesh.proxy.image.${one}`,
        );
        await sh(
          `helm upgrade sigil manifests/chart -n sigil --set ${envoy.join()} --wait --timeout 10m`,
        );
        await untilReplaced();
        await untilOldSidecars(2);
        await restart('orders');
        await untilOldSidecars(1);
        const address = await sigil.podOf('store', 'app=orders', '.status.podIP');
        const metrics = await sh(`curl -s http://${address}:15021/metrics`);
        assert.match(metrics, /in_mesh"\} [1-9]/);
        assert.doesNotMatch(metrics, /in_plain"\} [1-9]/);
        const images = ['web', 'orders'].map((app) =>
          sigil.podOf('store', `app=${app}`, '.spec.initContainers[0].image'),
        );
        assert.match((await Promise.all(images)).join(), /envoyproxy.*,localhost\/envoy:test$/);
        await restart('web');
        await untilOldSidecars(0);
        await sigil.server('mesh', 'prove', '-from', 'store/web', '-to', 'store/orders');
      }),
  );

  test('the upgraded mesh enforces a policy', async (t) => {
    await isUpgraded(t);
    const allow = (serviceAccount: string) =>
      sigil.cluster.apply({
        ...object('MeshPolicy', 'store/orders', {
          podSelector: { matchLabels: { app: 'orders' } },
          mode: 'Enforce',
          rules: [{ from: [{ serviceAccount }] }],
        }),
        apiVersion: 'sigil.dev/v1alpha1',
      });
    await allow('job');
    await eventually('web is denied', async () =>
      when((await sh(`curl -sm 9 -o /dev/null -w '%{http_code}' ${url}`)) === '502'),
    );
    await allow('web');
    await untilCallsPass();
  });

  test('no request fails in the rollback, nor while a new sidecar calls an old one', async (t) => {
    await isUpgraded(t);
    const bundle = await sigil.server('bundle', 'show');
    await underLoad(t, async () => {
      await sh(
        `OLD_TAG=0.1.0\n${readPage('docs/upgrading.md').commandsOf('From 0.2 to 0.3').join('')}`,
      );
      await restart('orders');
      await untilOldSidecars(1);
      await restart('web');
      await untilOldSidecars(2);
      await sh(`REVISION=1\n${restore}${helmPage.commandsOf('Upgrade and roll back').join('')}`);
      await untilReplaced();
      // A pod that only 0.2 has ever seen.
      await restart('orders');
    });
    assert.equal(await sigil.server('bundle', 'show'), bundle);
    const images = await sh('kubectl -n sigil get pods -o jsonpath={..image}');
    assert.deepEqual([...new Set(images.match(/(?<=sigil-(server|agent):)\S+/g))], ['0.1.0']);
  });
});
