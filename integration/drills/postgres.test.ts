import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { readPage } from '../harness/page.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { assertAlert } from './alerts.ts';
import { Drill } from './drill.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const restartAgents = `kubectl -n sigil rollout restart daemonset/sigil-agent
  kubectl -n sigil rollout status daemonset/sigil-agent --timeout=300s`;
/** Longer than the lifetime of every X509-SVID, and of an agent's connection. */
const outageMs = 200_000;

/** Without the database, a team still learns why a call is denied, and no report that needs the database passes. */
async function assertTeamReports(drill: Drill): Promise<void> {
  const kubeconfig = join(drill.sigil.cluster.folder, 'team.kubeconfig');
  await drill.sh(`kubectl -n shop create rolebinding team --clusterrole view --user team
    kubectl config view --raw --flatten --minify -o json | jq '.users[0].user.as = "team"' >'${kubeconfig}'`);
  const ask = (words: string) =>
    drill.sh(`KUBECONFIG='${kubeconfig}' sigil ${words} -n shop 2>&1 || echo FAILED`);
  assert.match(await ask('status'), /blocked-.* is blocked/);
  assert.match(await ask('explain dropped orders'), /no rule of policy shop\/orders/);
  for (const words of ['policy suggest', 'policy status'])
    assert.match(await ask(words), /its database now[^]*FAILED/);
}

suite('servers on PostgreSQL', { skip, timeout: 2_400_000 }, () => {
  let drill: Drill;
  before(async () => {
    drill = await Drill.start();
    await drill.install();
  });
  after(() => drill.stop());

  const isMoved = prerequisite(
    'an installation of 0.4 moves from its volume to PostgreSQL and keeps its state',
    async (t) => {
      await drill.underTraffic(t, async () => {
        await drill.upgrade();
        await drill.moveToPostgres();
      });
      await drill.assertSameState();
    },
  );

  test('two servers serve restarted agents and changed policies while PostgreSQL is down', async (t) => {
    await isMoved(t);
    await drill.underTraffic(t, async () => {
      await drill.set(
        `--set-literal 'server.extraConfig=agent_ttl = "1m", default_x509_svid_ttl = "2m"' --wait`,
      );
      await drill.sh(readPage('docs/storage.md').commandsOf('To PostgreSQL')[2]);
      await drill.allow('near', 'far', 'blocked', 'dropped');
      await drill.startCaller('dropped', 'n2');
      await drill.untilCalls('dropped', 'answered');

      await drill.sh('kubectl -n database scale deployment postgres --replicas=0');
      await drill.untilCheck(
        /missing +a datastore that answers\n.*\n.*bring the database back[^]*FAILED/,
      );
      await drill.untilOutage('When the database is unreachable');
      await drill.sh(restartAgents);
      await sleep(outageMs);
      await assertAlert(drill.sigil, 'SigilDatastoreUnreachable');
      await drill.allow('near', 'far', 'blocked');
      await drill.untilCalls('dropped', 'failed');
      assert.doesNotMatch(
        await drill.sh('kubectl -n shop get meshpolicies -o yaml'),
        /AgentDisconnected/,
      );
      await assertTeamReports(drill);
      await drill.sh('kubectl -n database scale deployment postgres --replicas=1');
    });
  });

  test("the checks warn when Sigil's database joins the mesh", async (t) => {
    await isMoved(t);
    const warning = /serves Sigil's database[^]*sigil\/exclude-inbound-ports=5432/;
    assert.match(await drill.sh('sigil check -n database'), warning);
    await drill.sh(`kubectl label namespace database sigil/mesh=permissive
      kubectl -n database scale deployment postgres --replicas=0
      kubectl -n database delete pods --all --ignore-not-found
      kubectl -n database scale deployment postgres --replicas=1`);
    await drill.untilCheck(warning);
  });
});
