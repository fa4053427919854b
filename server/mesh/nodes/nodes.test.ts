import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { KubeApiError } from '../../../common/kube/kube-client.ts';
import { configurationPath } from '../../../mesh/webhook/trust.ts';
import { FakeCluster } from '../../../testkit/kubernetes/fake-cluster.ts';
import { deploymentPod, withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { meshService } from '../../../testkit/mesh/mesh-world.ts';
import { injected } from '../../../testkit/mesh/mesh.ts';
import { objectOf, type TestObject } from '../../../testkit/server/registrar.ts';
import { checkMesh } from '../check.ts';
import { readDataPlanes } from './data-plane.ts';
import { checkNodes } from './node-check.ts';

const { signal } = new AbortController();
const felixPath = '/apis/crd.projectcalico.org/v1/felixconfigurations/default';
const forbidden = new KubeApiError(403, 'forbidden');
const restricted: Record<string, string> = {
  'sigil/mesh': 'strict',
  'pod-security.kubernetes.io/enforce': 'restricted',
};
const timeOf = (ms: number) => new Date(ms).toISOString();
const chainedAt = (ms: number) => ({
  time: timeOf(ms),
  msg: 'chained',
  chained: true,
  rules: 'full',
});
const unchained = { ...chainedAt(0), chained: false, msg: 'not chained: the node has no /bin/sh' };

/** Makes the cluster answer single paths from the returned map, and gives it the webhook's configuration. */
function answersOf(t: TestContext, cluster: FakeCluster) {
  const webhooks = [{ clientConfig: { service: { namespace: 'sigil' } } }];
  const answers = new Map<string, object>([[configurationPath, { webhooks }]]);
  const get = cluster.get.bind(cluster);
  t.mock.method(cluster, 'get', async (path: string, given: AbortSignal) => {
    const answer = answers.get(path.replace(/\?.*/, ''));
    if (answer instanceof Error) throw answer;
    return answer ?? get(path, given);
  });
  return {
    answers,
    /** Runs an installer on a node, whose log ends with this line. */
    install: (node: string, line: object, started = true) => {
      cluster.put('/api/v1/namespaces/sigil/pods', {
        ...objectOf('Pod', `sigil/driver-${node}`, { nodeName: node }),
        status: { initContainerStatuses: [{ name: 'sigil-cni', started }] },
      });
      answers.set(`/api/v1/namespaces/sigil/pods/driver-${node}/log`, line);
    },
  };
}

const checkText = async (cluster: FakeCluster) =>
  (await checkNodes('main', cluster, signal)).map(
    ({ outcome, what, detail }) => `${outcome} ${what} | ${detail}`,
  );

test('k8s check has no warning for healthy nodes, or for an installer that is starting', async (t) => {
  const cluster = new FakeCluster();
  const { install } = answersOf(t, cluster);
  assert.deepEqual(await checkText(cluster), []);
  for (let at = 0; at < 260; at++) install(`n${at}`, chainedAt(0));
  install('unprivileged', { ...chainedAt(0), rules: 'unknown' });
  install('new', forbidden, false);
  assert.deepEqual(await checkText(cluster), [
    'ok nodes on which the CNI plugin is chained: 261 | ',
  ]);
});

test('k8s check names the nodes without the CNI plugin, NAT, client addresses or a readable log', async (t) => {
  const cluster = new FakeCluster();
  const { install } = answersOf(t, cluster);
  for (const node of ['talos-b', 'talos-a']) install(node, unchained);
  install('cos', { ...chainedAt(0), rules: 'none' });
  install('old', { ...chainedAt(0), rules: 'basic' });
  install('far', forbidden);
  const lines = await checkText(cluster);
  assert.equal(lines.length, 4);
  for (const [at, pattern] of [
    /^warning a chained CNI plugin \| Node talos-a, talos-b: not chained: the node has no \/bin\/sh/,
    /^warning nftables with NAT \| Node cos: /,
    /^warning a kernel that keeps client addresses \| Node old: /,
    /^warning a readable log of sigil-cni \| Node far: forbidden/,
  ].entries())
    assert.match(lines[at] ?? '', pattern);
});

test('k8s check stops reading logs when those of a whole batch of nodes fail', async (t) => {
  const cluster = new FakeCluster();
  const { install } = answersOf(t, cluster);
  for (let at = 0; at < 30; at++) install(`n${at}`, at < 25 ? forbidden : chainedAt(0));
  assert.match((await checkText(cluster)).join('\n'), /^warning .* and 20 more: forbidden$/);
});

test("mesh check fails for a node of the namespace's pods only if they could not start there", (t) =>
  withReportingShop(t, async ({ run, after, cluster }) => {
    const { install } = answersOf(t, cluster);
    const nodeLines = async () =>
      (await run('mesh check $SOCKET -namespace shop')).out.match(/^.*Node \w+: lacks [^:]+/gm);
    install('elsewhere', { ...chainedAt(0), rules: 'none' });
    install('n1', { ...unchained, rules: 'none' });
    assert.deepEqual(await nodeLines(), [
      'Either label: Node n1: lacks nftables with NAT',
      'Note: Node n1: lacks a chained CNI plugin',
    ]);
    install('n1', unchained);
    await after(objectOf('Namespace', 'shop', {}, { labels: restricted }));
    assert.deepEqual(await nodeLines(), ['Either label: Node n1: lacks a chained CNI plugin']);
  }));

test("mesh status says what the kernel of a pod's node loses, and reads the nodes again after minutes", (t) =>
  withReportingShop(t, async ({ run, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    const status = async () => (await run('mesh status $SOCKET')).out;
    const loss = /^shop\/web-1: InMesh: .*; on its node, the kernel has no nft_socket$/m;
    install('n1', { ...chainedAt(0), lost: ['the kernel has no nft_socket'] });
    assert.match(await status(), loss);
    install('n1', forbidden);
    assert.match(await status(), loss);
    await clock.advance(300_000);
    assert.doesNotMatch(await status(), /on its node/);
  }));

/** Returns a pod of a Deployment in which only the sidecar has run since `sinceMs`, without passing its startup probe. */
function stuckPod(
  name: string,
  sinceMs: number,
  { status = {}, metadata = {}, spec = {}, labels = restricted } = {},
): TestObject {
  const pod = deploymentPod(`shop/web-${name}`, { mode: 'none', address: '10.0.0.9', spec });
  const state = { running: { startedAt: timeOf(sinceMs) } };
  return {
    ...injected(
      { ...pod, metadata: { ...pod.metadata, creationTimestamp: timeOf(sinceMs), ...metadata } },
      'strict',
      { labels },
    ),
    status: {
      startTime: timeOf(sinceMs),
      initContainerStatuses: [{ name: 'sigil-proxy', started: false, state }],
      ...status,
    },
  };
}

const evictionsOf = ({ posted }: FakeCluster) =>
  (posted as { kind?: string; metadata: { name: string } }[]).filter(
    ({ kind }) => kind === 'Eviction',
  );

test('the server evicts a stuck pod that is older than the chain of its node, and no other pod', (t) =>
  withReportingShop(t, async ({ after, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    const oldMs = clock.now() - 600_000;
    const owned = (kind: string) => ({ ownerReferences: [{ kind, name: 'a', controller: true }] });
    const running = { running: { startedAt: timeOf(clock.now()) } };
    install('n1', chainedAt(oldMs + 2_000));
    install('without-agent', chainedAt(oldMs + 2_000));
    await after(
      objectOf('Node', 'without-agent'),
      stuckPod('missed', oldMs),
      stuckPod('younger', oldMs + 3_000),
      stuckPod('bare', oldMs, { metadata: { ownerReferences: [] } }),
      stuckPod('job', oldMs, { metadata: owned('Job') }),
      stuckPod('operated', oldMs, { metadata: owned('Database') }),
      stuckPod('ending', oldMs, { metadata: { deletionTimestamp: timeOf(oldMs) } }),
      stuckPod('init', oldMs, { labels: {} }),
      stuckPod('nameless', oldMs, {
        metadata: { annotations: { 'sigil/identity': 'spiffe://example.test/none' } },
      }),
      stuckPod('agentless', oldMs, { spec: { nodeName: 'without-agent' } }),
      stuckPod('serving', oldMs, {
        status: { containerStatuses: [{ name: 'app', state: running }] },
      }),
      stuckPod('pulled', clock.now(), { status: { startTime: timeOf(oldMs) } }),
    );
    await clock.advance(60_000);
    const { uid, resourceVersion } = cluster.find('/api/v1/pods', 'shop/web-missed')!.metadata;
    assert.deepEqual(evictionsOf(cluster), [
      {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { namespace: 'shop', name: 'web-missed' },
        deleteOptions: { preconditions: { uid, resourceVersion } },
      },
    ]);
    assert.ok(cluster.requests.includes('/api/v1/namespaces/shop/pods/web-missed/eviction'));
    assert.match(JSON.stringify(cluster.posted), /"MeshReplaced".*not chained on node n1/);
  }));

test('the server evicts nothing until the plugin is chained again, and skips a pod that a budget protects', (t) =>
  withReportingShop(t, async ({ after, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    await after(...['guarded', 'missed'].map((name) => stuckPod(name, clock.now() - 600_000)));
    for (const line of [{ ...unchained, time: timeOf(clock.now()) }, forbidden]) {
      install('n1', line);
      await clock.advance(60_000);
    }
    assert.deepEqual(evictionsOf(cluster), []);
    install('n1', chainedAt(clock.now()));
    cluster.intercept = ({ pathname }) => {
      if (pathname.endsWith('guarded/eviction')) throw new KubeApiError(429, 'disruption budget');
    };
    await clock.advance(60_000);
    assert.deepEqual(
      evictionsOf(cluster).map(({ metadata }) => metadata.name),
      ['web-missed'],
    );
  }));

test('the server evicts no successor of an evicted pod, on any node, whatever the clock of its node', (t) =>
  withReportingShop(t, async ({ after, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    for (const [name, nodeName, behindMs] of [
      ['first', 'n1', 0],
      ['successor', 'n1', 0],
      ['elsewhere', 'n2', 0],
      ['behind', 'n1', 3_600_000],
    ] as const) {
      const metadata = { creationTimestamp: timeOf(clock.now()) };
      await after(stuckPod(name, clock.now() - behindMs, { metadata, spec: { nodeName } }));
      install(nodeName, chainedAt(clock.now() + 2_000));
      await clock.advance(200_000);
    }
    const names = evictionsOf(cluster).map(({ metadata }) => metadata.name);
    assert.deepEqual(new Set(names), new Set(['web-first']));
  }));

test('the server evicts a pod of the same workload again once that workload has recovered', (t) =>
  withReportingShop(t, async ({ after, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    const status = { initContainerStatuses: [{ name: 'sigil-proxy', started: true }] };
    for (const name of ['first', 'later']) {
      await after(stuckPod(name, clock.now()));
      install('n1', chainedAt(clock.now() + 2_000));
      await clock.advance(200_000);
      await after(stuckPod(name, clock.now(), { status }));
      await clock.advance(60_000);
    }
    const names = evictionsOf(cluster).map(({ metadata }) => metadata.name);
    assert.deepEqual(new Set(names), new Set(['web-first', 'web-later']));
  }));

test('the server evicts a pod of a workload that was deleted and created again, but not its successor', (t) =>
  withReportingShop(t, async ({ after, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    for (const [name, uid] of Object.entries({ first: 'a', again: 'b', successor: 'b' })) {
      const ownerReferences = [{ kind: 'StatefulSet', name: 'db', controller: true, uid }];
      await after(stuckPod(name, clock.now(), { metadata: { ownerReferences } }));
      install('n1', chainedAt(clock.now() + 2_000));
      await clock.advance(200_000);
    }
    const names = evictionsOf(cluster).map(({ metadata }) => metadata.name);
    assert.deepEqual(new Set(names), new Set(['web-first', 'web-again']));
  }));

test('the server spares no newer pod after an eviction that a budget refused', (t) =>
  withReportingShop(t, async ({ after, cluster, clock }) => {
    const { install } = answersOf(t, cluster);
    cluster.intercept = ({ pathname }) => {
      if (pathname.endsWith('guarded/eviction')) throw new KubeApiError(429, 'disruption budget');
    };
    for (const name of ['guarded', 'newer']) {
      await after(stuckPod(name, clock.now()));
      install('n1', chainedAt(clock.now() + 2_000));
      await clock.advance(200_000);
    }
    assert.equal(evictionsOf(cluster)[0]?.metadata.name, 'web-newer');
  }));

test('readDataPlanes finds Cilium in any namespace that runs its agents, and in kube-system with the role of 0.2', async (t) => {
  const cluster = new FakeCluster();
  const { answers } = answersOf(t, cluster);
  const configIn = (namespace: string) => ({
    metadata: { namespace },
    data: { 'bpf-lb-sock': 'true' },
  });
  const found = async () =>
    (await readDataPlanes(cluster, signal)).map((one) => `${one.name}: ${one.showClusterIps}`);
  answers.set('/api/v1/configmaps', { items: [configIn('cilium'), configIn('tenant')] });
  answers.set('/api/v1/namespaces/cilium/pods', { items: [{ spec: { hostNetwork: true } }] });
  answers.set('/api/v1/namespaces/tenant/pods', { items: [{ spec: {} }] });
  assert.deepEqual(await found(), ['Cilium in cilium: set socketLB.hostNamespaceOnly=true']);
  answers.set('/api/v1/configmaps', forbidden);
  answers.set('/api/v1/namespaces/kube-system/configmaps/cilium-config', configIn('kube-system'));
  assert.match((await found()).join(), /^Cilium in kube-system: set/);
});

test("k8s check warns of Calico's connect-time load balancer only while it is on", async (t) => {
  const cluster = new FakeCluster();
  const { answers } = answersOf(t, cluster);
  const outcomes = [];
  for (const spec of [
    { bpfEnabled: true },
    { bpfEnabled: true, bpfConnectTimeLoadBalancing: 'Disabled' },
    { bpfEnabled: true, bpfConnectTimeLoadBalancingEnabled: false },
    { bpfConnectTimeLoadBalancing: 'TCP' },
  ]) {
    answers.set(felixPath, { spec });
    const findings = await checkMesh('main', cluster, 0, signal);
    outcomes.push(findings.find(({ about }) => about === 'Calico')?.outcome);
  }
  assert.deepEqual(outcomes, ['warning', undefined, undefined, undefined]);
});

test('mesh explain judges a ClusterIP by the addresses of its pods where eBPF picks the pod', (t) =>
  withReportingShop(t, async ({ after, cluster, onNewServer, run: runBefore }) => {
    const viaClusterIp = async (run: typeof runBefore, from: string) =>
      /10\.96\.0\.5:80\s+.*/.exec(
        (await run(`mesh explain $SOCKET -from shop/${from} -to shop/orders`)).out,
      )?.[0] ?? '';
    await after(
      meshService('shop/orders', '10.96.0.5'),
      deploymentPod('shop/orders-1', { address: '10.0.0.2', mode: 'strict' }),
      deploymentPod('shop/web-old', { address: '10.0.0.3', record: { protocol: 1 } }),
    );
    assert.match(await viaClusterIp(runBefore, 'web-old'), /mtls: /);
    answersOf(t, cluster).answers.set(felixPath, { spec: { bpfEnabled: true } });
    await onNewServer(async ({ run }) => {
      assert.match(await viaClusterIp(run, 'web-1'), /mtls: Calico picks an endpoint/);
      assert.match(await viaClusterIp(run, 'web-old'), /refused: Calico .* version 0\.2/);
      await after(deploymentPod('shop/orders-2', { address: '10.0.0.4', mode: 'none' }));
      assert.match(await viaClusterIp(run, 'web-1'), /plain: Calico .*orders-2 has no sidecar/);
    });
  }));
