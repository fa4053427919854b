// Follows docs/kubernetes.md word for word on a kubeadm-like cluster. Each test starts from the page's installation and
// restores it, so any of them can run alone.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, suite, test } from 'node:test';
import type { Finding } from '../../common/catalog/finding.ts';
import { readPage } from '../harness/page.ts';
import { eventually, when } from '../harness/poll.ts';
import { reasonToSkip } from './cluster/cluster.ts';
import { waitForAgentLog, Deployment } from './deployment.ts';
import { bindRule } from './follow-fix.ts';

const { commandsOf, tableOf } = readPage('docs/kubernetes.md');
const verifiedPeers = {
  server: 'spiffe://example.org/ns/sigil-example/sa/orders',
  caller: 'spiffe://example.org/ns/sigil-example/sa/web',
};
const socketFolder = '/run/spire/agent-sockets';
const skip = reasonToSkip({ like: 'kubeadm' });

suite('Sigil on a kubeadm-like cluster', { skip, timeout: 2_400_000 }, () => {
  let sigil: Deployment;
  before(async () => {
    sigil = await Deployment.startLikeKubeadm();
  });
  after(() => sigil.stop());

  const [load = '', install = '', example = '', ...more] = commandsOf('Install');
  /** The last line that the page's commands printed. Undefined while the installation may be incomplete. */
  let answer: string | undefined;
  beforeEach(async () => {
    if (answer !== undefined) return;
    await sigil.follow(install);
    answer = (await sigil.follow(example)).trim().split('\n').at(-1);
  });
  afterEach((t) => {
    if (!(t as { passed?: boolean }).passed) answer = undefined;
  });

  test("the page's commands install Sigil and two services that use mTLS at the restricted Pod Security level", () => {
    assert.match(load, /^bash scripts\/load-images\.sh kind\n$/, 'the images are there already');
    assert.deepEqual(more, []);
    assert.deepEqual(JSON.parse(answer ?? ''), verifiedPeers);
  });

  test('kubectl logs and exec reach the agent without a container name', async () => {
    const log = await sigil.follow('kubectl -n sigil logs ds/sigil-agent');
    assert.match(log, /"msg":/);
    const output = await sigil.follow(
      'kubectl -n sigil exec ds/sigil-agent -- sigil-agent healthcheck',
    );
    assert.match(output, /healthy/i);
  });

  test("the agent has the kubelet's copied certificate and cannot see the kubelet's keys", async () => {
    const look = 'ls /run/sigil/kubelet; ls /pki /var/lib/kubelet/pki 2>/dev/null || true';
    const seen = await sigil.kubectl(
      '-n',
      'sigil',
      'exec',
      'ds/sigil-agent',
      '--',
      'sh',
      '-c',
      look,
    );
    assert.equal(seen.trim(), 'kubelet.crt');
    const copier = ['exec', 'ds/sigil-agent', '-c', 'kubelet-certificate', '--', 'sh', '-c'];
    const keys =
      'id -u; for file in /pki/*; do cat $file >/dev/null 2>&1 && echo $file; done; true';
    assert.equal(await sigil.kubectl('-n', 'sigil', ...copier, keys), '65532\n/pki/kubelet.crt\n');
  });

  test('restarted agents create a new socket, and pods with the CSI volume reconnect to it', async () => {
    await sigil.kubectl('-n', 'sigil', 'rollout', 'restart', 'daemonset/sigil-agent');
    await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
    for (const app of ['web', 'orders']) {
      const agent = await agentOf(app);
      await eventually(`the Envoy of ${app} is connected to the new agent`, async () => {
        const words = ['--', 'sigil-agent', 'sds', 'list', '-output', 'json'];
        const output = await sigil.kubectl('-n', 'sigil', 'exec', agent, ...words);
        return when(
          output.includes(`"node_id": "${app}"`) || output.includes(`"node_id":"${app}"`),
        );
      });
    }
    assert.deepEqual(await sigil.ask(), verifiedPeers);
  });

  /** The agent on the node of an application. */
  async function agentOf(app: string): Promise<string> {
    const node = await sigil.podOf('sigil-example', `app=${app}`, '.spec.nodeName');
    const agents = ['get', 'pods', '-l', 'app.kubernetes.io/name=sigil-agent', '-o', 'name'];
    const there = ['--field-selector', `spec.nodeName=${node}`];
    return (await sigil.kubectl('-n', 'sigil', ...agents, ...there)).trim();
  }

  test('each Pod Security level admits the volumes that the page lists', async () => {
    const volumes = {
      csi: { csi: { driver: 'csi.spiffe.io', readOnly: true } },
      hostPath: { hostPath: { path: socketFolder, type: 'Directory' } },
    };
    const rows = tableOf('The socket in a pod');
    assert.equal(rows.length, 3);
    for (const [level = '', ...answers] of rows) {
      const name = level.replaceAll('`', '');
      await sigil.createNamespace(name, { 'pod-security.kubernetes.io/enforce': name });
      const admitted = await Promise.all(
        Object.values(volumes).map((volume) => isAdmitted(name, volume)),
      );
      assert.deepEqual(
        admitted.map((yes) => (yes ? 'yes' : 'no')),
        answers,
        name,
      );
    }
  });

  async function isAdmitted(namespace: string, volume: object): Promise<boolean> {
    const container = {
      name: 'app',
      image: 'node',
      securityContext: {
        allowPrivilegeEscalation: false,
        runAsNonRoot: true,
        capabilities: { drop: ['ALL'] },
        seccompProfile: { type: 'RuntimeDefault' },
      },
    };
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'asks', namespace },
      spec: { containers: [container], volumes: [{ name: 'sigil', ...volume }] },
    };
    try {
      await sigil.follow(
        `kubectl create --dry-run=server -f - <<'POD'\n${JSON.stringify(pod)}\nPOD`,
      );
      return true;
    } catch (error) {
      assert.match(String(error), /violates PodSecurity "[^"]+": [^]*hostPath/);
      return false;
    }
  }

  /** Returns the `missing` findings of `k8s check` from each agent that responds. */
  async function missing(): Promise<readonly (readonly Finding[])[]> {
    const list = ['get', 'pods', '-l', 'app.kubernetes.io/name=sigil-agent', '-o', 'name'];
    const pods = (await sigil.kubectl('-n', 'sigil', ...list)).trim().split('\n');
    const words = ['-config', '/etc/sigil/agent.conf', '-expandEnv', '-output', 'json'];
    const command = ['--', 'sigil-agent', 'k8s', 'check', ...words];
    const output = await Promise.all(
      pods.map((pod) =>
        sigil
          .kubectl('-n', 'sigil', 'exec', pod, ...command)
          .catch((error: unknown) => String((error as { stdout?: unknown }).stdout)),
      ),
    );
    return output
      .filter((text) => text.startsWith('{'))
      .map((text) => (JSON.parse(text) as { findings: readonly Finding[] }).findings)
      .map((findings) => findings.filter(({ outcome }) => outcome === 'missing'));
  }

  /** Waits until this is an agent's only `missing` finding, and returns the suggested fix. */
  const untilReported = (what: string, fix: RegExp) =>
    eventually(`k8s check tells ${String(fix)}`, async () => {
      const found = await missing();
      const alone = found.find(([first, ...more]) => first !== undefined && more.length === 0);
      const reported = alone?.find(
        (finding) => finding.what.includes(what) && fix.test(finding.fix),
      );
      if (reported === undefined) throw new Error(JSON.stringify(found));
      return reported.fix;
    });

  const untilHealthy = async () => {
    await sigil.rolledOut('sigil', 'daemonset/sigil-agent');
    await eventually('nothing is missing', async () => {
      const found = await missing();
      return when(found.length === 2 && found.flat().length === 0);
    });
    await sigil.kubectl('-n', 'sigil-example', 'delete', 'pod', '-l', 'app=web');
    assert.deepEqual(await sigil.ask(), verifiedPeers, 'a new pod gets its identity');
  };
  const base = 'kubectl apply -k manifests/base';
  const patchAgent = (spec: object) =>
    sigil.kubectl(
      ...['-n', 'sigil', 'patch', 'daemonset', 'sigil-agent'],
      ...['-p', JSON.stringify({ spec: { template: { spec } } })],
    );

  test('k8s check finds a missing permission, and its suggested rule fixes it', async () => {
    await sigil.kubectl('delete', 'clusterrole', 'sigil-agent');
    const fix = await untilReported(
      'the pods of the kubelet',
      /^bind a ClusterRole with the rule /,
    );
    await bindRule(sigil.cluster, fix, 'sigil-agent');
    await untilHealthy();
    await sigil.follow(base);
  });

  test('k8s check finds an unverifiable kubelet, and providing its certificate fixes it', async () => {
    await patchAgent({ containers: [{ name: 'kubelet-certificate', $patch: 'delete' }] });
    await untilReported('the pods of the kubelet', /^bring the kubelet's own certificate into /);
    await sigil.follow(base);
    await untilHealthy();
  });

  test('an agent without a mounted service account names the missing file, and mounting it fixes it', async () => {
    await patchAgent({ automountServiceAccountToken: false });
    await waitForAgentLog(sigil, /unable to load kubelet CA: [^,]*serviceaccount\/ca\.crt/);
    await patchAgent({ automountServiceAccountToken: true });
    await untilHealthy();
  });

  /** Returns the page's remedy for a Kubernetes message. */
  function remedyFor(symptom: string): string {
    const row = tableOf('From symptom to cause').find(([cell = '']) => cell.includes(symptom));
    return /`(kubectl [^`]+)`/.exec(row?.[1] ?? '')?.[1] ?? '';
  }

  test('k8s check of both programs warns of a missing quota while their pods run, and its suggested command fixes it', async () => {
    for (const program of ['server', 'agent'] as const) {
      const check = () =>
        sigil[program]('k8s', 'check', '-config', `/etc/sigil/${program}.conf`, '-expandEnv');
      await sigil.kubectl('-n', 'sigil', 'delete', 'resourcequota', 'sigil-critical-pods');
      const [, fix] = /warning +a ResourceQuota .*\n.*\n +fix: (.+)/.exec(await check()) ?? [];
      await sigil.follow(fix ?? assert.fail('no warning'));
      assert.match(await check(), /ok +a ResourceQuota/);
    }
  });

  test("no agent pod is created without the quota, and the page's command fixes it", async () => {
    const agents = ['-n', 'sigil', 'pod', '-l', 'app.kubernetes.io/name=sigil-agent'];
    await sigil.kubectl('-n', 'sigil', 'delete', 'resourcequota', 'sigil-critical-pods');
    await sigil.kubectl('delete', ...agents);
    const symptom = 'insufficient quota to match these scopes';
    await eventually(symptom, async () =>
      when((await sigil.kubectl('-n', 'sigil', 'get', 'events')).includes(symptom)),
    );
    await sigil.follow(remedyFor(symptom));
    // The DaemonSet controller doubles its delay after each failure, up to 17 minutes, and does not
    // watch quotas. Any change of the DaemonSet makes it try at once.
    const annotate = ['-n', 'sigil', 'annotate', '--overwrite', 'daemonset/sigil-agent'];
    await eventually('both agent pods are created', async () => {
      await sigil.kubectl(...annotate, `retried-at=${Date.now()}`);
      const names = await sigil.kubectl('get', ...agents, '-o', 'name');
      return when(names.match(/^pod\//gm)?.length === 2);
    });
    await untilHealthy();
  });

  const [releaseResources = '', restartAgents = ''] = commandsOf('Overlays');
  const apply = async (folder: string) => {
    await sigil.follow(`kubectl apply -k manifests/${folder}`);
    await sigil.rolledOut('sigil', 'statefulset/sigil-server');
  };
  const createSecret = (name: string, literal: string) =>
    sigil.kubectl('-n', 'sigil', 'create', 'secret', 'generic', name, `--from-literal=${literal}`);

  test('hardened applies over the running base, and its agents enroll once the profile is bound', async () => {
    await createSecret('sigil-pepper', `k1=${'k'.repeat(32)}`);
    await apply('overlays/hardened');
    await sigil.follow(
      'kubectl -n sigil wait --for=condition=complete job/sigil-profile --timeout=5m',
    );
    await sigil.server('enrollment', 'profile', 'bind', '-name', 'agents', '-yes');
    await eventually('both agents are enrolled', async () => {
      const status = await sigil.server('agent', 'status', '-output', 'json');
      return when(status.match(/"profile": ?"agents"/g)?.length === 2);
    });
    await untilHealthy();
    await apply('base');
  });

  for (const overlay of ['ha', 'dev']) {
    test(`${overlay} applies over the running base with the commands of the page, and new pods get identities`, async () => {
      if (overlay === 'ha') {
        await sigil.follow('kubectl apply -f integration/kubernetes/overlay/ha/postgres.yaml');
        const text =
          'host=postgres.database.svc dbname=sigil user=sigil password=sigil sslmode=disable';
        await createSecret('sigil-database', `connection_string=${text}`);
        await sigil.rolledOut('database', 'deployment/postgres');
      }
      await sigil.follow(releaseResources);
      await apply(`overlays/${overlay}`);
      await sigil.follow(restartAgents);
      await untilHealthy();
      await sigil.follow(releaseResources);
      await apply('base');
    });
  }

  test("removing the CSI driver too early blocks pod termination, the page's command finds those pods, and reinstalling it frees them", async () => {
    answer = undefined;
    const [uninstall = ''] = commandsOf('Uninstall');
    const [removeExample = '', find = '', removeDriver = '', removeBase = ''] =
      uninstall.split('\n');
    assert.match(await sigil.follow(find), /^sigil-example\/orders-.+\nsigil-example\/web-.+\n$/);
    const running = 'jsonpath={.items[*].status.containerStatuses[*].state.running}';
    await sigil.follow(removeDriver);
    const drivers = ['pods', '-l', 'app.kubernetes.io/name=spiffe-csi-driver', '-o', 'name'];
    await eventually("the driver's pods are gone", async () =>
      when((await sigil.kubectl('-n', 'kube-system', 'get', ...drivers)) === ''),
    );
    await sigil.follow(`${removeExample} --wait=false`);
    await eventually('the containers ended', async () =>
      when((await sigil.kubectl('-n', 'sigil-example', 'get', 'pods', '-o', running)) === ''),
    );
    assert.match(await sigil.follow(find), /^sigil-example\/orders-.+\nsigil-example\/web-.+\n$/);
    await sigil.follow('kubectl apply -k manifests/csi-driver');
    await eventually('nobody uses it', async () => when((await sigil.follow(find)) === ''), {
      everyMs: 500,
    });
    await sigil.follow(removeDriver);
    await sigil.follow(removeBase);
  });
});
