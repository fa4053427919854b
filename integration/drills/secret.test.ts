import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { assertAlert } from './alerts.ts';
import { Drill } from './drill.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const [move = ''] = readPage('docs/storage.md').commandsOf('From a volume to the Secret');
const [fillSecret, ...dropVolume] = move.split('\n');
const servers = 'app.kubernetes.io/name=sigil-server';
const deleteSecrets = 'kubectl -n sigil delete secret sigil-state-primary sigil-state';
const readHolder = (drill: Drill) =>
  drill.sh('kubectl -n sigil get secret sigil-state-primary -o jsonpath={.data.holder}');

/** Loses the server's pod and both Secrets, which a running server would create again. */
async function loseState(drill: Drill): Promise<void> {
  await drill.sh(`kubectl -n sigil scale deployment sigil-server --replicas=0
    while kubectl -n sigil get pods | grep -q sigil-server; do sleep 1; done
    ${deleteSecrets}
    kubectl -n sigil scale deployment sigil-server --replicas=1`);
  await drill.untilOutage('A lost Secret');
}

suite('a server that keeps its state in a Secret', { skip, timeout: 2_400_000 }, () => {
  let drill: Drill;
  before(async () => {
    drill = await Drill.start();
    await drill.install();
  });
  after(() => drill.stop());

  const isFilled = prerequisite(
    'an installation of 0.4 may not drop its volume before it has filled the Secret',
    (t) =>
      drill.underTraffic(t, async () => {
        await assert.rejects(drill.sh(dropVolume[0]), /only on its volume.*acceptLoss/);
        await drill.upgrade();
        await drill.sh(fillSecret);
      }),
  );

  test('the server survives the loss of its volume', async (t) => {
    await isFilled(t);
    await drill.underTraffic(t, async () => {
      await drill.sh(readPage('docs/outages.md').commandsOf('A lost volume')[0]);
      await eventually('a new server has loaded the Secret', () =>
        drill.sh('kubectl -n sigil logs sigil-server-0 | grep "Loaded the state"'),
      );
    });
    await drill.assertSameState();
  });

  const isMoved = prerequisite(
    'the installation drops its volume and keeps its state',
    async (t) => {
      await isFilled(t);
      await drill.underTraffic(t, () => drill.sh(dropVolume.join('\n')));
      await drill.assertSameState();
      await drill.sh('helm test sigil -n sigil');
      const address = await drill.sigil.podOf('sigil', servers, '.status.podIP');
      const metrics = await drill.sh(`curl -sSf http://${address}:9988/metrics`);
      assert.match(metrics, /^spire_server_state_secret_used_ratio\S* 0\.0/m);
      assert.match(metrics, /^spire_server_registrar_view_complete\S* 1$/m);
    },
  );

  test('a running server creates deleted Secrets again, and refuses changes while it may not', async (t) => {
    await isMoved(t);
    await drill.underTraffic(t, async () => {
      await drill.sh(`kubectl -n sigil delete rolebinding sigil-server; ${deleteSecrets}`);
      await assert.rejects(
        drill.sh('sigil unblock spiffe://example.org/ns/shop/sa/blocked'),
        /unable to write the Secret/,
      );
      await drill.untilOutage('A Secret that cannot be written');
      await assertAlert(drill.sigil, 'SigilStateSecretNotWritable');
      await drill.set('');
    });
    await drill.sh('kubectl -n sigil get secret sigil-state-primary sigil-state');
  });

  test("the manual's steps list what a diverged copy holds, and end the warning", async (t) => {
    await isMoved(t);
    const page = readPage('docs/outages.md');
    const section = 'Two copies have diverged';
    // recovery.test.ts lets a server set such a copy aside.
    await drill.sh(`kubectl -n sigil get secret sigil-state-primary -o json |
      jq '.metadata = { name: "sigil-state-diverged-1" }' | kubectl -n sigil create -f -`);
    await drill.untilCheck(page.outputOf(section));
    const listed = await drill.sh(`cd '${drill.sigil.cluster.folder}'
      COPY=sigil-state-diverged-1 BACKUP=diverged.tar
      ${page.commandsOf(section).join('')}`);
    assert.match(listed, /^block\|.*sa\/blocked\nban\|.*join_token.*\nentry\|.*by-hand$/m);
    await drill.untilCheck(/ok +a single history of the state/);
  });

  test('the old server keeps serving after an upgrade to a missing image, until the rollback', async (t) => {
    await isMoved(t);
    const holder = await readHolder(drill);
    await drill.underTraffic(t, async () => {
      await assert.rejects(drill.set('--set server.image.tag=missing --wait --timeout 20s'));
      await drill.untilCheck(/agents that are connected: 2[^]*\n0 missing/);
      await drill.sh(readPage('docs/outages.md').commandsOf('A failed upgrade')[0]);
      await drill.sh('kubectl -n sigil rollout status deployment/sigil-server');
      await drill.sh(
        "while kubectl -n sigil get pods | grep -q 'server.*Terminating'; do sleep 1; done",
      );
    });
    assert.equal(await readHolder(drill), holder);
    await drill.assertSameState();
  });

  test('the check leads to the error of a new server that crashes, and the rollback ends the outage', async (t) => {
    await isMoved(t);
    const page = readPage('docs/outages.md');
    await drill.underTraffic(t, async () => {
      await drill.set(
        '--set server.keyManager.vault.role=sigil,server.keyManager.vault.address=http://127.0.0.1:1',
      );
      await eventually('the advised command prints the cause', async () => {
        const output = await drill.sh('! sigil k8s check 2>&1');
        const warning = page.outputOf('A failed upgrade', 1).exec(output) ?? assert.fail(output);
        assert.match(await drill.sh(warning[0].split('"')[1]), /Vault.*ECONNREFUSED/);
        return true;
      });
      await drill.sh(page.commandsOf('A failed upgrade')[0]);
      await drill.sh(`kubectl -n sigil rollout status deployment/sigil-server
        while kubectl -n sigil get pods | grep -q 'server.*Terminating'; do sleep 1; done`);
    });
    await drill.assertSameState();
  });

  test("a new pod gets its identity after the server's node dies, and the old server ends when it returns", async (t) => {
    await isMoved(t);
    await drill.underTraffic(
      t,
      async () => {
        await drill.loseServerNode();
        const diedAtMs = Date.now();
        await assertAlert(drill.sigil, 'SigilNoServer');
        await drill.allow('near', 'far', 'blocked', 'late');
        await drill.startCaller('late', 'n1');
        await drill.sh('kubectl wait node/n2 --for=condition=Ready=Unknown --timeout=300s');
        await drill.untilCheck(/node.* does not answer/);
        await drill.untilCalls('late', 'answered');
        t.diagnostic(
          `from the node's death to a new pod's first call: ${Math.round((Date.now() - diedAtMs) / 1000)} s`,
        );
        assert.match(
          await drill.sh('sigil policy suggest -n shop 2>&1'),
          /the server was replaced before/,
        );

        const successor = await readHolder(drill);
        await drill.returnNode();
        await eventually('the old pod is gone', async () =>
          when(
            (await drill.sh(`kubectl -n sigil get pods -l ${servers} -o name | wc -l`)) === '1\n',
          ),
        );
        assert.equal(await readHolder(drill), successor);
        await drill.untilCheck(/agents that are connected: 2/);
        await drill.untilCalls('far', 'answered');
      },
      'far',
    );
    await drill.assertSameState();
  });

  test('a backup restores the state after the loss of the Secret and the server', async (t) => {
    await isMoved(t);
    await drill.backUp();
    await drill.underTraffic(t, async () => {
      await loseState(drill);
      await drill.sh(readPage('docs/helm.md').commandsOf('Back up and restore').slice(1).join(''));
    });
    await drill.assertSameState();
  });

  test('a copy of the primary Secret brings the state back after that loss', async (t) => {
    await isMoved(t);
    const copy = await drill.sh('kubectl -n sigil get secret sigil-state-primary -o json');
    const path = join(drill.sigil.cluster.folder, 'copy.json');
    writeFileSync(path, copy);
    await drill.underTraffic(t, async () => {
      await loseState(drill);
      const [putBack] = readPage('docs/helm.md').consoleOf('Back up and restore');
      await drill.sh(`COPY='${path}'\n${putBack}`);
    });
    await drill.assertSameState();
  });

  test('the installation moves back to a volume, and to the Secret again', async (t) => {
    await isMoved(t);
    const [back] = readPage('docs/storage.md').commandsOf('From the Secret to a volume');
    for (const steps of [back, move]) {
      await drill.underTraffic(t, () => drill.sh(steps));
      await drill.assertSameState();
    }
  });

  test('the installation moves from the Secret to PostgreSQL and keeps its state', async (t) => {
    await isMoved(t);
    await drill.underTraffic(t, () => drill.moveToPostgres());
    await drill.assertSameState();
  });
});
