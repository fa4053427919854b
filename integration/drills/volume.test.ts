import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { readPage } from '../harness/page.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { assertAlert } from './alerts.ts';
import { Drill } from './drill.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const page = readPage('docs/outages.md');
const [loseVolume] = page.commandsOf('A lost volume');
const checkAgent = `kubectl -n sigil exec daemonset/sigil-agent -- sigil-agent k8s check -config /etc/sigil/agent.conf -expandEnv`;

suite('a server with the default volume', { skip, timeout: 2_400_000 }, () => {
  let drill: Drill;
  before(async () => {
    drill = await Drill.start();
    await drill.install();
  });
  after(() => drill.stop());

  const isUpgraded = prerequisite(
    "the upgrade from 0.4 leaves a webhook's pod on each node",
    async (t) => {
      await drill.underTraffic(t, () => drill.upgrade());
      const nodes =
        await drill.sh(`kubectl -n sigil get pods -l app.kubernetes.io/name=sigil-webhook \
      -o go-template='{{range .items}}{{if not .metadata.deletionTimestamp}}{{.spec.nodeName}} {{end}}{{end}}'`);
      assert.deepEqual(nodes.match(/\S+/g)?.sort(), ['n1', 'n2']);
    },
  );

  test('a server that has lost its volume keeps the published root and waits for a restore', async (t) => {
    await isUpgraded(t);
    await drill.backUp();
    await drill.underTraffic(t, async () => {
      await drill.sh(loseVolume);
      await drill.untilOutage('A lost volume');
      await assertAlert(drill.sigil, 'SigilRootMissing');
      await assert.rejects(drill.sh(checkAgent), { stdout: /missing +a sync with the server/ });
      await drill.sh(readPage('docs/helm.md').commandsOf('Back up and restore').slice(1).join(''));
    });
    await drill.assertSameState();
  });

  test("the manual's rollback brings the server back after an upgrade to a missing image", async (t) => {
    await isUpgraded(t);
    await drill.underTraffic(t, async () => {
      await drill.set('--set server.image.tag=missing');
      await drill.untilOutage('A failed upgrade');
      await assertAlert(drill.sigil, 'SigilNoServer');
      await drill.sh(page.commandsOf('A failed upgrade').join(''));
    });
  });

  test("the manual's steps bring the server back after its node dies", async (t) => {
    await isUpgraded(t);
    const [release, repair] = page.commandsOf('A dead node');
    await drill.underTraffic(
      t,
      async () => {
        await drill.loseServerNode({ isPoweredOff: true });
        await drill.sh('kubectl wait node/n2 --for=condition=Ready=Unknown --timeout=300s');
        await drill.untilOutage('A dead node');
        await drill.untilCheck(/does not answer.*out-of-service[^]*FAILED/);
        await assertAlert(drill.sigil, 'SigilServerAway');
        await drill.sh(release);
        await drill.returnNode();
        await drill.sh(repair);
        await drill.untilCalls('far', 'answered');
      },
      'far',
    );
    await drill.assertSameState();
  });

  test('after consent to a new root, the agents take it from the ConfigMap without a restart', async (t) => {
    await isUpgraded(t);
    const agentPods = () =>
      drill.sh('kubectl -n sigil get pods -l app.kubernetes.io/name=sigil-agent -o name');
    const before = await agentPods();
    await drill.sh(loseVolume);
    await drill.untilOutage('A lost volume');
    await assertAlert(drill.sigil, 'SigilAgentCannotSync');
    await drill.sh(page.commandsOf('A new root').join(''));
    await drill.untilCheck(/agents that are connected: 2[^]*\n0 missing/);
    await drill.untilCalls('far', 'answered');
    assert.equal(await agentPods(), before);
  });
});
