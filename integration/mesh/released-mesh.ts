import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { eventually, when } from '../harness/poll.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { extract } from '../kubernetes/helm/previous-installation.ts';
import { assertNoFailedRequests, startTraffic } from '../kubernetes/traffic.ts';
import { releases } from '../spire/previous-release.ts';
import { enforcingPolicy, namespace, pair } from './objects.ts';

/**
 * A kubeadm-like cluster with the chart and images of a release, in which web calls orders. `orders` is strict throughout,
 * so a call that fell back to plaintext would fail.
 */
export class ReleasedMesh {
  readonly sigil: Deployment;
  #url = '';

  private constructor(sigil: Deployment) {
    this.sigil = sigil;
  }

  static async start(release: '0.2' | '0.3' | '0.4' | '0.5'): Promise<ReleasedMesh> {
    return new ReleasedMesh(await Deployment.startLikeKubeadm([`release-${release}`]));
  }

  sh(commands: string): Promise<string> {
    const backup = join(this.sigil.cluster.folder, 'backup.tar');
    return this.sigil.follow(`PATH='${dirname(helmPath())}':$PATH BACKUP='${backup}'\n${commands}`);
  }

  async install(version: string): Promise<void> {
    const folder = join(this.sigil.cluster.folder, 'release');
    const { commit } = releases.find((one) => one.version === version) ?? assert.fail(version);
    extract(commit, folder, 'manifests/chart');
    await this.sh(
      `helm install sigil '${folder}/manifests/chart' -n sigil --create-namespace --wait --timeout 10m`,
    );
  }

  async startApplications(): Promise<void> {
    await this.sigil.cluster.apply(
      // At this level the CNI plugin sets the rules.
      ...namespace('store', 'baseline', 'strict'),
      ...pair('store', { 'sigil/exclude-inbound-ports': '8080' }),
    );
    await this.sh('kubectl -n store rollout status deployments --timeout=300s');
    const addressOf = (app: string) =>
      this.sh(`kubectl -n store get service ${app} -o jsonpath={.spec.clusterIP}`);
    this.#url = `http://${await addressOf('web')}:8080/call`;
    // web must not call before kube-proxy routes to orders. With the rules of 0.2, a call that takes the source port of an
    // unanswered one bypasses the sidecar for the next 2 minutes.
    const orders = await addressOf('orders');
    await eventually('orders is routed', () =>
      this.sh(`timeout 9 bash -c ': </dev/tcp/${orders}/8080'`),
    );
    await this.untilCallsPass();
  }

  /** Upgrades to today's chart, and waits until all of Sigil's pods are replaced. */
  async upgrade(): Promise<void> {
    const envoy = ['registry=localhost', 'repository=envoy', 'tag=test', 'digest='].map(
      (one) => `mesh.proxy.image.${one}`,
    );
    await this.sh(
      `helm upgrade sigil manifests/chart -n sigil --set ${envoy.join()} --wait --timeout 10m`,
    );
    await this.untilReplaced();
  }

  /** Replaces the pod of an application, and waits until the old one is gone. */
  restart(app: string): Promise<string> {
    return this.sh(`old=$(kubectl -n store get pod -o name -l app=${app})
      kubectl -n store rollout restart deployment ${app}; kubectl -n store wait --for=delete $old --timeout=300s`);
  }

  allowOnly(serviceAccount: string): Promise<unknown> {
    return this.sigil.cluster.apply(enforcingPolicy('store/orders', { serviceAccount }));
  }

  async underLoad(t: TestContext, work: () => Promise<void>): Promise<void> {
    const load = await startTraffic(this.sigil, this.#url, 15);
    let report;
    try {
      await work();
    } finally {
      report = await load.stop();
    }
    t.diagnostic(`${report.requests} requests`);
    if (report.failed > 0)
      t.diagnostic(await this.sigil.server('mesh', 'connections').catch(String));
    assertNoFailedRequests(report);
  }

  untilCallsPass(): Promise<unknown> {
    return eventually('web reaches orders', () => this.sh(`curl -sSfm 9 ${this.#url}`));
  }

  untilCallsAreDenied(): Promise<unknown> {
    const status = () => this.sh(`curl -sm 9 -o /dev/null -w '%{http_code}' ${this.#url}`);
    return eventually('web is denied', async () => when((await status()) === '502'));
  }

  untilOldSidecars(count: number): Promise<unknown> {
    return eventually(`mesh status lists ${count} old sidecars`, async () => {
      const status = await this.sigil.server('mesh', 'status', '-namespace', 'store');
      assert.equal(status.match(/: OldSidecar:/g)?.length ?? 0, count, status);
      return true;
    });
  }

  untilReplaced(): Promise<string> {
    return this
      .sh(`for one in statefulset/sigil-server $(kubectl -n sigil get daemonsets,deployments -o name); do
        kubectl -n sigil rollout status $one --timeout=300s; done
      while kubectl -n sigil get pods | grep -q Terminating; do sleep 1; done`);
  }
}
