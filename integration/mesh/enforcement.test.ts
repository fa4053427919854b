// Installs the chart with its default values on two nodes, and follows a policy through edits and outages.
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { box, enforcingPolicy, namespace, object, podSpec, workload } from './objects.ts';

const skip = reasonToSkip({ like: 'kubeadm' });
const onNode = (node: string) => ({ nodeSelector: { 'kubernetes.io/hostname': node } });

suite('an enforced policy on a kubeadm-like cluster', { skip, timeout: 1_200_000 }, () => {
  let sigil: Deployment;
  const sh = (commands: string) => sigil.follow(`PATH='${dirname(helmPath())}':$PATH\n${commands}`);
  const call = (from: string, host = 'orders', path = '') =>
    sh(
      `kubectl -n shop exec deployment/${from} -- timeout 30 wget -qO- http://${host}:8080/${path} || echo failed`,
    );
  const conditionIs = (reason: string) =>
    sh(`kubectl -n shop wait meshpolicy/orders --timeout=300s \
      --for='jsonpath={.status.conditions[?(@.type=="Enforced")].reason}=${reason}'`);

  /** Applies a policy, and waits for it with the manual's command. */
  async function allowOnly(serviceAccount: string): Promise<void> {
    await sigil.cluster.apply(enforcingPolicy('shop/orders', { serviceAccount }));
    const commands = readPage('docs/mesh-policy.md').commandsOf('Three steps').join('');
    await sh(/^kubectl .* wait .*/m.exec(commands)?.[0] ?? assert.fail(commands));
  }

  before(async () => {
    sigil = await Deployment.startLikeKubeadm([]);
    const [, install = ''] = readPage('docs/tutorials/kubernetes.md').commandsOf('Install Sigil');
    await sh(`${install.trim()} --timeout 10m`);
    await sigil.cluster.apply(
      ...namespace('shop', 'restricted', 'strict'),
      ...workload('shop/orders', [box()], { pod: onNode('n2') }),
      ...['web', 'report'].flatMap((name) =>
        workload(`shop/${name}`, [box()], { pod: onNode('n1') }),
      ),
    );
    await sh('kubectl -n shop rollout status deployments --timeout=400s');
    for (const from of ['web', 'report'])
      await eventually(`${from} reaches orders`, async () =>
        when(/^orders-/.test(await call(from))),
      );
  });
  after(() => sigil.stop());

  const isEnforced = prerequisite(
    'as soon as kubectl wait returns after an edit, only the allowed caller is answered',
    async () => {
      for (const [allowed, denied] of [
        ['web', 'report'],
        ['report', 'web'],
        ['web', 'report'],
      ] as const) {
        await allowOnly(allowed);
        const answers = await Promise.all([call(allowed), call(denied)]);
        assert.match(answers.join(''), /^orders-\S+\nfailed\n$/);
      }
      const status = await sigil.server('mesh', 'status', '-namespace', 'shop');
      assert.equal(status.match(/: InMesh: .* \(Envoy 1\.\d+\.\d+\)$/gm)?.length, 3, status);
    },
  );

  test('a strict pod that starts during a restart of the server gets no plaintext from a strict caller', async (t) => {
    await isEnforced(t);
    const capture = `${sigil.cluster.folder}/restart.pcap`;
    // The capture sees every packet between the nodes.
    const tcpdump =
      await sh(`tcpdump -Z root -U --immediate-mode -i nodebr -w ${capture} port 8080 >/dev/null 2>${capture}.log &
      until grep -q listening ${capture}.log; do sleep 0.1; done; echo $!`);
    const replicas = (count: number) =>
      sh(`kubectl -n sigil scale statefulset sigil-server --replicas=${count}`);
    const metrics = `http://${await sigil.podOf('shop', 'app=web', '.status.podIP')}:15021/metrics`;
    const asked = () => sh(`curl -s ${metrics} | grep on_demand_cluster_attempt || true`);

    // The pod exists only after the agents have lost the server. The server returns as soon as the call is made.
    const askedBefore = await asked();
    await replicas(0);
    await sh('kubectl -n sigil wait --for=delete pod/sigil-server-0 --timeout=100s');
    const spec = podSpec([box()], { serviceAccountName: 'orders', nodeName: 'n2' });
    await sigil.cluster.apply(object('Pod', 'shop/late', spec, { labels: { late: 'true' } }));
    const address =
      await sh(`kubectl -n shop wait --for=jsonpath={.status.podIP} pod/late --timeout=100s >/dev/null
      kubectl -n shop get pod late -o jsonpath={.status.podIP}`);
    const first = call('web', address, 'index.html?secret');
    await eventually('the call asks the agent', async () => when((await asked()) !== askedBefore));
    await replicas(1);
    t.diagnostic(`the first call: ${(await first).trim()}`);
    await eventually('web reaches the new pod', async () =>
      when((await call('web', address, 'index.html?secret')) === 'late\n'),
    );

    const hex = await sh(`kill ${tcpdump.trim()}; od -An -v -tx1 ${capture}`);
    const packets = Buffer.from(hex.replaceAll(/\s/g, ''), 'hex');
    assert.deepEqual([packets.includes('\x05sigil'), packets.includes('secret')], [true, false]);
  });

  test("without the pod's agent the status says so, the policy holds, and an edit is enforced when the agent returns", async (t) => {
    await isEnforced(t);
    const placeAgents = (selector: string) =>
      sh(
        `kubectl -n sigil patch daemonset sigil-agent -p '{"spec":{"template":{"spec":{"nodeSelector":${selector}}},"updateStrategy":{"type":"OnDelete"}}}'`,
      );
    await placeAgents('{"kubernetes.io/hostname":"n1"}');
    await conditionIs('AgentDisconnected');
    assert.match(
      (await Promise.all([call('web'), call('report')])).join(''),
      /^orders-\S+\nfailed\n$/,
    );
    await placeAgents('null');
    await allowOnly('report');
    assert.match(await call('report'), /^orders-/);
  });
});
