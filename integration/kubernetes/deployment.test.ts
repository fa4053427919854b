import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { hasPodsApi, reasonToSkip } from './cluster/cluster.ts';
import { waitForAgentLog, Deployment } from './deployment.ts';
import { underExampleTraffic } from './traffic.ts';

const webId = 'spiffe://example.org/ns/sigil-example/sa/web';
const ordersId = 'spiffe://example.org/ns/sigil-example/sa/orders';
const verifiedPeers = { server: ordersId, caller: webId };

const watcher = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'sigil-example', name: 'watcher', labels: { app: 'watcher' } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'main',
        image: 'localhost/sigil:test',
        command: ['sigil-agent', 'api', 'watch'],
        env: [
          {
            name: 'SPIRE_AGENT_PUBLIC_SOCKET',
            value: '/run/spire/agent-sockets/spire-agent.sock',
          },
        ],
        volumeMounts: [{ name: 'sigil', mountPath: '/run/spire/agent-sockets' }],
      },
    ],
    volumes: [{ name: 'sigil', hostPath: { path: '/run/spire/agent-sockets' } }],
  },
};

suite('Sigil deployed from its manifests', { skip: reasonToSkip(), timeout: 1_200_000 }, () => {
  let sigil: Deployment;
  before(async () => {
    sigil = await Deployment.start();
  });
  after(() => sigil.stop());

  const sigilRuns = prerequisite(
    'agents without a trust bundle log that they wait, and attest once it is published',
    async () => {
      await sigil.apply('overlay/system-without-server');
      await waitForAgentLog(sigil, /could not parse trust bundle: [^"]*it is not there yet/);
      await sigil.kubectl('-n', 'sigil', 'scale', 'statefulset/sigil-server', '--replicas=1');
      await sigil.rolledOut('sigil', 'statefulset/sigil-server');
      await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
      const agents = await sigil.server('agent', 'list');
      assert.match(agents, /spiffe:\/\/example\.org\/spire\/agent\/k8s_psat\/main\//);
    },
  );

  const exampleRuns = prerequisite(
    'two pods connect over mTLS with identities from their namespace and service account',
    async (t) => {
      await sigilRuns(t);
      await sigil.apply('overlay/example');
      assert.deepEqual(await sigil.ask(), verifiedPeers);
    },
  );

  test('no request fails during a rolling restart of the agents', async (t) => {
    await exampleRuns(t);
    const before = await sigil.podOf('sigil', 'app.kubernetes.io/name=sigil-agent');
    const restartAgents = async () => {
      await sigil.kubectl('-n', 'sigil', 'rollout', 'restart', 'daemonset/sigil-agent');
      await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
      for (const app of ['web', 'orders']) await sigil.untilServed(app);
    };
    await underExampleTraffic(sigil, restartAgents, { minRequests: 200 });
    assert.notEqual(await sigil.podOf('sigil', 'app.kubernetes.io/name=sigil-agent'), before);
  });

  test('a restarted container gets its identity again', async (t) => {
    await exampleRuns(t);
    const uid = await sigil.podOf('sigil-example', 'app=orders', '.metadata.uid');
    await sigil.killContainer(uid, 'envoy');
    const count = '.status.containerStatuses[?(@.name=="envoy")].restartCount';
    const restarts = () => sigil.podOf('sigil-example', 'app=orders', count);
    await eventually('the kubelet reports the restart', async () =>
      when(Number(await restarts()) > 0),
    );
    assert.deepEqual(await sigil.ask(), verifiedPeers);
    assert.equal(await restarts(), '1');
  });

  test('adding a pod label gives an open stream a new identity, and removing the label withdraws it', async (t) => {
    await exampleRuns(t);
    await sigil.registerNodes();
    await sigil.registerLabel('app', 'watcher', 'watcher');
    await sigil.registerLabel('tier', 'gold', 'gold');
    await sigil.cluster.apply(watcher);
    const updates = async () => {
      const log = await sigil.kubectl('-n', 'sigil-example', 'logs', 'watcher');
      return [...log.matchAll(/SPIFFE ID:\s+spiffe:\/\/example\.org\/(watcher|gold)/g)].map(
        ([, name]) => name,
      );
    };
    const label = (change: string) =>
      sigil.kubectl('-n', 'sigil-example', 'label', 'pod', 'watcher', change);
    await eventually('the first identity', async () => when((await updates()).includes('watcher')));

    const startedMs = performance.now();
    await label('tier=gold');
    await eventually('another one', async () => when((await updates()).includes('gold')));
    const tookMs = performance.now() - startedMs;
    await waitForAgentLog(sigil, /Selectors of the caller changed/);

    const seen = (await updates()).length;
    const removedMs = performance.now();
    await label('tier-');
    await eventually('one more update', async () => when((await updates()).length > seen));
    const lostMs = performance.now() - removedMs;
    assert.deepEqual((await updates()).slice(seen), ['watcher']);
    t.diagnostic(`new name after ${Math.round(tookMs)} ms, lost after ${Math.round(lostMs)} ms`);
  });

  test('deleting a pod disconnects its Envoy, and the replacement is served', async (t) => {
    await exampleRuns(t);
    const before = await sigil.connected('web');
    assert.equal(before.length, 1);
    await sigil.kubectl('-n', 'sigil-example', 'delete', 'pod', '-l', 'app=web');
    assert.deepEqual(await sigil.ask(), verifiedPeers);
    const now = await sigil.connected('web');
    assert.equal(now.length, 1);
    assert.notDeepEqual(now, before);
  });

  test('the agent keeps serving during a kubelet restart and uses the kubelet again afterwards', async (t) => {
    await exampleRuns(t);
    const stayDown = join(sigil.cluster.folder, 'kubelet-stay-down');
    writeFileSync(stayDown, '');
    try {
      await sigil.onNode('bash', '-c', 'kill -9 $(pgrep -x kubelet)');
      // An agent that polls would miss a restart that falls between two polls.
      if (!hasPodsApi)
        await eventually('a poll has failed', () =>
          // kubectl logs needs the kubelet.
          sigil.follow("grep -r 'Failed to list pods from the kubelet' /var/log/pods"),
        );
    } finally {
      rmSync(stayDown);
    }
    assert.deepEqual(await sigil.ask(), verifiedPeers);
    await sigil.kubectl('-n', 'sigil-example', 'delete', 'pod', '-l', 'app=orders');
    assert.deepEqual(await sigil.ask(), verifiedPeers);
    const sources =
      /"kubelet_pods","msg":"Pod source changed"[^]*"pods_api","msg":"Pod source changed"/;
    await waitForAgentLog(
      sigil,
      hasPodsApi ? sources : /Listing pods from the kubelet works again/,
    );
  });

  test("the agent's log names a permission that the server lost, and traffic continues until it is restored", async (t) => {
    await exampleRuns(t);
    await underExampleTraffic(sigil, async () => {
      await sigil.kubectl('delete', 'clusterrolebinding', 'sigil-server');
      try {
        await sigil.kubectl('-n', 'sigil', 'rollout', 'restart', 'daemonset/sigil-agent');
        await waitForAgentLog(sigil, /cannot create resource [^ ]*tokenreviews/);
      } finally {
        await sigil.apply('overlay/system');
      }
      await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
    });
  });

  test('containers keep their identities while the API server is unreachable, and with the Pods API also through a restart', async (t) => {
    await exampleRuns(t);
    const uid = await sigil.podOf('sigil-example', 'app=web', '.metadata.uid');
    const url = await sigil.webUrl();
    const kubeletLog = () => readFileSync(join(sigil.cluster.folder, 'logs/kubelet.log'), 'utf8');
    const logStart = kubeletLog().length;
    await sigil.signalApiServer('STOP');
    try {
      // The kubelet's /pods learns the ID of a new container only from the API server.
      if (hasPodsApi) await sigil.killContainer(uid, 'envoy');
      assert.deepEqual(await sigil.ask(url), verifiedPeers);
      // That takes five requests that time out. By then the kubelet's cached authorizations have expired.
      const untilKubeletGivesUp = async () => {
        await eventually(
          'the kubelet gives up reporting its status',
          () => when(kubeletLog().includes('Unable to update node status', logStart)),
          { everyMs: 500 },
        );
      };
      await underExampleTraffic(sigil, untilKubeletGivesUp, { url, minRequests: 500 });
    } finally {
      await sigil.signalApiServer('CONT');
    }
    await sigil.kubectl('-n', 'sigil-example', 'delete', 'pod', '-l', 'app=orders');
    assert.deepEqual(await sigil.ask(), verifiedPeers);
  });

  test('an agent without hostPID refuses every caller, is not ready, and logs the fix', async (t) => {
    await exampleRuns(t);
    const setHostPid = (hostPID: boolean) =>
      sigil.kubectl(
        ...['-n', 'sigil', 'patch', 'daemonset', 'sigil-agent'],
        ...['-p', JSON.stringify({ spec: { template: { spec: { hostPID } } } })],
      );
    await underExampleTraffic(sigil, async () => {
      await setHostPid(false);
      try {
        await waitForAgentLog(sigil, /the agent needs the host pid namespace[^]*hostPID: true/);
        const words = ['k8s', 'check', '-config', '/etc/sigil/agent.conf', '-expandEnv'];
        await eventually('k8s check says so too', async () => {
          const output = await sigil
            .agent(...words)
            .catch((error: unknown) => (error as { stdout?: string }).stdout ?? '');
          return when(/missing +the node's PID namespace\n.*\n.*hostPID: true/.test(output));
        });
        const ready = '.status.conditions[?(@.type=="Ready")].status';
        await eventually('the agent is not ready', async () =>
          when(
            (await sigil.podOf('sigil', 'app.kubernetes.io/name=sigil-agent', ready)) === 'False',
          ),
        );
      } finally {
        await setHostPid(true);
      }
      await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
    });
  });

  const hasTwoNodes = prerequisite(
    'a second node gets its own agent, and pods on both nodes connect over mTLS',
    async (t) => {
      await exampleRuns(t);
      const startedMs = performance.now();
      const node = await sigil.join();
      t.diagnostic(`${node.name} was ready after ${Math.round(performance.now() - startedMs)} ms`);
      await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
      const place = {
        template: { spec: { nodeSelector: { 'kubernetes.io/hostname': node.name } } },
      };
      await sigil.kubectl(
        ...['-n', 'sigil-example', 'patch', 'deployment', 'web'],
        ...['-p', JSON.stringify({ spec: place })],
      );
      await sigil.rolledOut('sigil-example', 'deployment/web');
      // A rollout ends while the old pod is terminating and may still get requests.
      const onFirst = ['-l', 'app=web', '--field-selector', 'spec.nodeName=n1', '-o', 'name'];
      await eventually('the old pod is gone', async () =>
        when((await sigil.kubectl('-n', 'sigil-example', 'get', 'pod', ...onFirst)) === ''),
      );
      const places = await Promise.all(
        ['web', 'orders'].map((app) =>
          sigil.podOf('sigil-example', `app=${app}`, '.spec.nodeName'),
        ),
      );
      assert.deepEqual(places, ['n2', 'n1']);
      assert.deepEqual(await sigil.ask(), verifiedPeers);
      const agents = JSON.parse(await sigil.server('agent', 'list', '-output', 'json')) as {
        agents: readonly { selectors: readonly { value: string }[] }[];
      };
      const nodes = agents.agents.flatMap(({ selectors }) =>
        selectors.flatMap(({ value }) => /^agent_node_name:(.*)/.exec(value)?.[1] ?? []),
      );
      assert.deepEqual([...new Set(nodes)].sort(), ['n1', 'n2']);
    },
  );

  test('replacing the agent of one node does not affect the pods on either node', async (t) => {
    await hasTwoNodes(t);
    const list = ['-n', 'sigil', 'get', 'pod', '-l', 'app.kubernetes.io/name=sigil-agent'];
    const onSecond = ['--field-selector', 'spec.nodeName=n2', '-o', 'name'];
    const agent = (await sigil.kubectl(...list, ...onSecond)).trim();
    await underExampleTraffic(sigil, async () => {
      await sigil.kubectl('-n', 'sigil', 'delete', agent);
      await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
      await eventually('another one', async () => {
        const now = (await sigil.kubectl(...list, ...onSecond)).trim();
        return when(now !== '' && now !== agent);
      });
    });
    assert.deepEqual(await sigil.ask(), verifiedPeers);
  });
});
