// Installs the chart and images of the releases from 0.4 on, and upgrades them under traffic.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, when } from '../harness/poll.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { enforcingPolicy } from './objects.ts';
import { ReleasedMesh } from './released-mesh.ts';

const options = { skip: reasonToSkip({ like: 'kubeadm' }), timeout: 1_200_000 };

/** Keeps one connection to the echo of orders, and answers each request on port 7777 through it. */
const holder = `const kept = net.connect(7000, process.argv[1]).on("close", () => process.exit());
  http.createServer((_, response) => kept.once("data", (echo) => response.end(echo)).write("open")).listen(7777)`;

for (const release of ['0.4', '0.5'] as const)
  test(
    `a connection between sidecars of ${release} stays open through the upgrade and a later change of its policy`,
    options,
    async (t) => {
      const mesh = await ReleasedMesh.start(release);
      t.after(() => mesh.sigil.stop());
      await mesh.install(`${release}.0`);
      await mesh.startApplications();
      const allow = async (...accounts: string[]) => {
        const from = accounts.map((serviceAccount) => ({ serviceAccount }));
        await mesh.sigil.cluster.apply(enforcingPolicy('store/orders', ...from));
        await mesh.sh(
          'kubectl -n store wait --for=condition=Enforced meshpolicy/orders --timeout=300s',
        );
      };
      await allow('web');
      const orders = await mesh.sigil.podOf('store', 'app=orders', '.status.podIP');
      const inWeb = (script: string) =>
        mesh.sigil.kubectl('-n', 'store', 'exec', 'deployment/web', '--', 'sh', '-c', script);
      const echo = () =>
        inWeb(`node -e 'http.get("http://127.0.0.1:7777", (one) => one.pipe(process.stdout))'`);
      await inWeb(`node -e '${holder}' ${orders} >/dev/null 2>&1 &`);
      await eventually('the connection is open', echo);

      await mesh.underLoad(t, async () => {
        await mesh.upgrade();
        // Only now does the new agent send the listener in its own encoding.
        await allow('web', 'job');
        await eventually('no chain drains', async () => {
          const metrics = await mesh.sh(`curl -sSf http://${orders}:15021/metrics`);
          return when(/^envoy_listener_manager_total_filter_chains_draining\S* 0$/m.test(metrics));
        });
      });
      assert.equal(await echo(), 'open');
    },
  );
