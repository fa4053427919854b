import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { readPage } from '../harness/page.ts';
import { eventually } from '../harness/poll.ts';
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

  test('the checks name an agent that cannot reach the server, and it returns by itself', async (t) => {
    await isUpgraded(t);
    const section = 'An agent cannot reach the server';
    await drill.underTraffic(t, () =>
      drill.withServerUnreachable(async () => {
        await drill.untilOutage(section);
        await assert.rejects(drill.sh(`NODE=n1\n${page.commandsOf(section).join('')}`), {
          stdout: /missing +.*server/,
        });
        await assertAlert(drill.sigil, 'SigilAgentCannotSync');
      }),
    );
  });

  test("the manual's steps show why an agent is down", async (t) => {
    await isUpgraded(t);
    const section = 'An agent is down';
    await drill.underTraffic(t, async () => {
      // The rollout stops at the first node.
      await drill.set('--set agent.image.tag=missing');
      await drill.untilOutage(section);
      await assertAlert(drill.sigil, 'SigilAgentAway');
      const node = /Node (n\d): /.exec(await drill.sh('sigil k8s check || true'))?.[1];
      const described = await drill.sh(`NODE=${node}\n${page.commandsOf(section).join('')}`);
      assert.match(described, /ErrImage|ImagePullBackOff/);
      await drill.sh('helm rollback sigil -n sigil');
      await drill.untilCheck(/agents that are connected: 2/);
    });
  });

  test('a Deployment creates its pod once the webhook is back', async (t) => {
    await isUpgraded(t);
    const section = 'The webhook is down';
    await drill.underTraffic(t, async () => {
      await drill.sh('kubectl -n sigil scale deployment sigil-webhook --replicas=0');
      await drill.untilOutage(section);
      assert.match(await drill.sh(page.commandsOf(section)[0]), /sigil-webhook +0\//);
      await eventually("the webhook's pods are gone", () =>
        drill.sh(
          'test -z "$(kubectl -n sigil get pods -l app.kubernetes.io/name=sigil-webhook -o name)"',
        ),
      );
      await drill.startCaller('late', 'n1');
      await eventually('the pod is refused', () =>
        drill.sh('kubectl -n shop get events | grep "late.*failed calling webhook"'),
      );
      await drill.sh(`kubectl -n sigil scale deployment sigil-webhook --replicas=2
        kubectl -n shop rollout status deployment/late --timeout=300s
        kubectl -n shop delete deployment late`);
    });
  });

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
