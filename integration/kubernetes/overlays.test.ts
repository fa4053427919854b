// Runs the overlays as pods: Sigil agents under a real SPIRE server, then migrated to two Sigil
// servers on PostgreSQL.
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { eventually } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from './cluster/cluster.ts';
import { Deployment } from './deployment.ts';
import { underExampleTraffic } from './traffic.ts';

const webId = 'spiffe://example.org/ns/sigil-example/sa/web';
const ordersId = 'spiffe://example.org/ns/sigil-example/sa/orders';
const verifiedPeers = { server: ordersId, caller: webId };

suite('the overlays', { skip: reasonToSkip({ spire: true }), timeout: 1_200_000 }, () => {
  let deployed: Deployment;
  before(async () => {
    deployed = await Deployment.start(['postgres', 'spire'], 2);
  });
  after(() => deployed.stop());

  const spire = (...args: readonly string[]) =>
    deployed.kubectl(
      ...['-n', 'spire', 'exec', 'deployment/spire-server', '--', 'spire-server', ...args],
    );

  const runsUnderSpire = prerequisite(
    'existing-spire over a running base: Sigil agents attest to a SPIRE server and serve its SVIDs',
    async () => {
      await deployed.apply('overlay/system');
      await deployed.rolledOut('sigil', 'daemonset/sigil-agent');
      await deployed.kubectl('-n', 'sigil', 'delete', 'statefulset', 'sigil-server');
      await deployed.apply('overlay/existing-spire');
      await deployed.rolledOut('spire', 'deployment/spire-server');
      await deployed.rolledOut('sigil', 'daemonset/sigil-agent');
      assert.match(
        await spire('agent', 'list'),
        /spiffe:\/\/example\.org\/spire\/agent\/k8s_psat\/demo-cluster\//,
      );
      const agents = 'spiffe://example.org/cluster/demo-cluster';
      const node = ['-node', '-spiffeID', agents, '-selector', 'k8s_psat:cluster:demo-cluster'];
      await spire('entry', 'create', ...node);
      for (const account of ['web', 'orders']) {
        await spire(
          ...['entry', 'create', '-parentID', agents],
          ...['-spiffeID', `spiffe://example.org/ns/sigil-example/sa/${account}`],
          ...['-selector', 'k8s:ns:sigil-example', '-selector', `k8s:sa:${account}`],
        );
      }
      await deployed.apply('overlay/example');
      assert.deepEqual(await deployed.ask(), verifiedPeers);
    },
  );

  const hasTwoServers = prerequisite(
    'ha: two servers share a database, and agents migrated from SPIRE serve their SVIDs',
    async (t) => {
      await runsUnderSpire(t);
      await deployed.kubectl('delete', 'namespace', 'spire', '--wait=false');
      const text =
        'host=postgres.database.svc dbname=sigil user=sigil password=sigil sslmode=disable';
      await deployed.kubectl(
        ...['-n', 'sigil', 'create', 'secret', 'generic', 'sigil-database'],
        `--from-literal=connection_string=${text}`,
      );
      // As in the manual, this consents to a root other than SPIRE's.
      await deployed.follow(`kubectl -n spire delete statefulsets,deployments --all --cascade=foreground
        kubectl -n sigil patch configmap sigil-bundle -p '{"data":null}'`);
      await deployed.apply('overlay/ha');
      await deployed.rolledOut('database', 'deployment/postgres');
      await deployed.rolledOut('sigil', 'statefulset/sigil-server');
      await deployed.rolledOut('sigil', 'daemonset/sigil-agent');
      const second = (...args: readonly string[]) =>
        deployed.kubectl('-n', 'sigil', 'exec', 'sigil-server-1', '--', 'sigil-server', ...args);
      await eventually('the example is registered', async () => {
        const entries = await second('entry', 'show');
        assert.ok(entries.includes(webId) && entries.includes(ordersId), entries);
        return true;
      });
      // Until then, requests pass with the X509-SVIDs of SPIRE, and fail while only one Envoy has switched.
      for (const app of ['web', 'orders']) await deployed.untilServed(app);
      const bundle = await second('bundle', 'show');
      assert.equal(bundle.match(/BEGIN CERTIFICATE/g)?.length, 2, 'each server has its own CA');
      assert.deepEqual(await deployed.ask(), verifiedPeers);
      assert.match(await second('agent', 'list'), /k8s_psat\/main\//);
    },
  );

  test('ha: no request fails while one server is down and the agents are replaced', async (t) => {
    await hasTwoServers(t);
    const scale = (replicas: number) =>
      deployed.kubectl(
        ...['-n', 'sigil', 'scale', 'statefulset/sigil-server', `--replicas=${replicas}`],
      );
    await underExampleTraffic(deployed, async () => {
      await scale(1);
      await deployed.rolledOut('sigil', 'statefulset/sigil-server');
      await deployed.kubectl('-n', 'sigil', 'rollout', 'restart', 'daemonset/sigil-agent');
      await deployed.rolledOut('sigil', 'daemonset/sigil-agent');
      await scale(2);
      await deployed.rolledOut('sigil', 'statefulset/sigil-server');
    });
    assert.deepEqual(await deployed.ask(), verifiedPeers);
  });
});
