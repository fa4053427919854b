// Tests what Cilium's socket load balancer and its handling of CNI plugins do to the mesh, with the real Cilium on one node.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { helmPath } from '../../scripts/chart/render.ts';
import { readPage } from '../harness/page.ts';
import { eventually } from '../harness/poll.ts';
import { reasonToSkip } from '../kubernetes/cluster/cluster.ts';
import { Deployment } from '../kubernetes/deployment.ts';
import { box, enforcingPolicy, namespace, object, workload } from '../mesh/objects.ts';

/** The settings of the whole machine that Cilium tries to write. */
const machineSettings = () =>
  [
    'kernel/unprivileged_bpf_disabled',
    'kernel/timer_migration',
    'net/core/bpf_jit_enable',
    'net/core/fb_tunnels_only_for_init_net',
  ]
    .map((name) => `/proc/sys/${name}`)
    .map((path) => existsSync(path) && readFileSync(path, 'utf8'));

/** Answers with `NAME PORT` on two ports. */
const answering = (name: string) =>
  box(`for port in 8080 9000; do
    mkdir /tmp/$port; echo ${name} $port >/tmp/$port/index.html; httpd -p $port -h /tmp/$port; done; exec sleep 9999`);

suite('Cilium', { skip: reasonToSkip({ like: 'kubeadm' }), timeout: 1_200_000 }, () => {
  const settingsBefore = machineSettings();
  let sigil: Deployment;
  const sh = (commands: string) => sigil.follow(`PATH='${dirname(helmPath())}':$PATH\n${commands}`);
  const check = () =>
    sigil.server('k8s', 'check', '-config', '/etc/sigil/server.conf', '-expandEnv');
  const fromWeb = (host: string) =>
    sh(
      `kubectl -n shop exec deployment/web -- timeout 20 wget -qO- http://${host}/ || echo failed`,
    );
  const fromNode = (host: string) =>
    sh(`curl -sm 5 --interface 10.99.0.1 http://${host}/ || echo failed`);
  const until = (ask: () => Promise<string>, pattern: RegExp) =>
    eventually(String(pattern), async () => (assert.match(await ask(), pattern), true), {
      everyMs: 1_000,
    });

  /** Restarts Cilium's agent with these values of its chart, and waits until it has loaded the programs of all pods. */
  async function reconfigure(values: string): Promise<void> {
    const { folder } = sigil.cluster;
    const restored = () =>
      sh(`grep -c 'Finished regenerating restored endpoints' ${folder}/logs/cilium.log || true`);
    const count = Number(await restored());
    await sh(
      `integration/kubernetes/cluster/cilium.sh configure ${folder} ${values}; kill $(cat /run/cilium/cilium.pid)`,
    );
    await until(restored, new RegExp(`^${count + 1}\n`));
  }

  before(async () => {
    process.env['SIGIL_CILIUM'] = 'socketLB.hostNamespaceOnly=true';
    sigil = await Deployment.startLikeKubeadm([], 1);
    const [, install = ''] = readPage('docs/tutorials/kubernetes.md').commandsOf('Install Sigil');
    await sh(`${install.trim()} --timeout 10m`);
    const policy = enforcingPolicy('lobby/guarded');
    const rules = [{ from: [{ plaintext: true }], ports: [8080] }];
    const neverReady = { ...box(), readinessProbe: { exec: { command: ['false'] } } };
    const ports = [{ containerPort: 9000, hostPort: 8080 }];
    await sigil.cluster.apply(
      ...namespace('shop', 'restricted', 'strict'),
      ...namespace('lobby', 'privileged', 'permissive'),
      ...namespace('outside', 'privileged'),
      { ...policy, spec: { ...policy.spec, rules } },
      ...workload('shop/web', [box()]),
      ...workload('shop/decoy', [neverReady]),
      ...workload('lobby/guarded', [answering('guarded')]),
      ...workload('outside/ingress', [{ ...answering('ingress'), ports }]),
    );
    for (const [at, name] of Object.entries({ shop: 'web', lobby: 'guarded', outside: 'ingress' }))
      await sigil.rolledOut(at, `deployment/${name}`);
    await sigil.cluster.apply({
      ...object('EndpointSlice', 'shop/forged', undefined, {
        labels: { 'kubernetes.io/service-name': 'decoy' },
      }),
      apiVersion: 'discovery.k8s.io/v1',
      addressType: 'IPv4',
      ports: [{ port: 8080 }],
      endpoints: [{ addresses: [await sigil.podOf('outside', 'app=ingress', '.status.podIP')] }],
    });
  });
  after(() => sigil.stop());

  /** The node publishes port 8080 of its own address, and calls a pod whose policy allows that port and denies 9000. */
  async function callFromNodeWithHostPort(): Promise<string> {
    const guarded = await sigil.podOf('lobby', 'app=guarded', '.status.podIP');
    await until(() => fromNode('10.99.0.1:8080'), /^ingress 9000/);
    await until(() => fromNode(`${guarded}:9000`), /^failed/);
    return fromNode(`${guarded}:8080`);
  }

  /** Has a strict pod call a strict Service whose only ready endpoint is a pod without a sidecar. */
  async function callForgedEndpoint(): Promise<string> {
    const address = await sh('kubectl -n shop get service decoy -o jsonpath={.spec.clusterIP}');
    await until(() => fromNode(`${address}:8080`), /^ingress 8080/);
    await until(() => fromWeb('web:8080'), /^web-/);
    return fromWeb('decoy:8080');
  }

  suite('with the socket load balancer only on the node', () => {
    test('a node with a host port reaches the port that it called', async () => {
      assert.equal(await callFromNodeWithHostPort(), 'guarded 8080\n');
    });

    test('a strict caller refuses an endpoint without a sidecar, and k8s check has no warning of Cilium', async () => {
      assert.equal(await callForgedEndpoint(), 'failed\n');
      assert.doesNotMatch(await check(), /Cilium/);
    });
  });

  suite('with the socket load balancer in pods', () => {
    before(() => reconfigure('socketLB.hostNamespaceOnly=false'));

    test('a node with a host port reaches the port that it called, and not the one that the policy denies', async () => {
      assert.equal(await callFromNodeWithHostPort(), 'guarded 8080\n');
    });

    test('a strict caller sends plaintext to an endpoint without a sidecar, and k8s check calls that a security problem', async () => {
      assert.equal(await callForgedEndpoint(), 'ingress 8080\n');
      assert.match(await check(), /warning +ClusterIPs that reach the sidecar[^]*security problem/);
    });
  });

  test('with cni.exclusive=true the node counts as not chained, which stops evictions, and k8s check names the cause', async () => {
    await reconfigure('cni.exclusive=true');
    await until(check, /another program removes it/);
    const output = await check();
    assert.match(output, /warning +a CNI configuration that allows chaining/);
    assert.doesNotMatch(output, /nodes on which the CNI plugin is chained/);
  });

  test('changes no setting of the whole machine', () => {
    assert.deepEqual(machineSettings(), settingsBefore);
  });
});
