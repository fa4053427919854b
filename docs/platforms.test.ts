// Gives `k8s check` a cluster of each platform in the table of platforms.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeApiError } from '../common/kube/kube-client.ts';
import { certificatesToPem } from '../common/x509/pem.ts';
import { readPage } from '../integration/harness/page.ts';
import { configurationPath } from '../mesh/webhook/trust.ts';
import { checkMesh } from '../server/mesh/check.ts';
import { checkNodes } from '../server/mesh/nodes/node-check.ts';
import { createTestCa } from '../testkit/pki/test-ca.ts';

interface Sample {
  readonly name?: string;
  readonly labels?: object;
  readonly spec?: object;
  readonly status?: object;
  /** Fields of the installer's last log line. */
  readonly log?: object;
  readonly driver?: object;
  /** The API server's answers, by path. */
  readonly answers?: object;
}

const proxyPath = '/api/v1/namespaces/sigil/services/https:sigil-webhook:443/proxy/ready';
const unchained = (msg: string) => ({ log: { chained: false, msg: `not chained: ${msg}` } });
const runtime = (name: string) => ({ status: { nodeInfo: { containerRuntimeVersion: name } } });
const cilium = (data: object) => ({
  answers: { '/api/v1/configmaps': { items: [{ metadata: { namespace: 'kube-system' }, data }] } },
});
const calico = (group: string) => ({
  answers: { [`/apis/${group}/felixconfigurations/default`]: { spec: { bpfEnabled: true } } },
});

/** By the start of the row's first cell. */
const samples: Record<string, readonly Sample[]> = {
  kubeadm: [
    runtime('containerd://2.1.0'),
    { spec: { providerID: 'aws:///a/i-1', podCIDR: '10.1.0.0/24' } },
    { labels: { 'kubernetes.io/os': 'windows' }, ...runtime('docker://20.10') },
    { log: { selinux: true }, driver: { securityContext: { seLinuxOptions: { type: 'spc_t' } } } },
    cilium({ 'kube-proxy-replacement': 'true', 'bpf-lb-sock-hostns-only': 'true' }),
  ],
  'EKS and AKS': ['aws:///a/i-1', 'azure:///a'].map((providerID) => ({ spec: { providerID } })),
  'EKS with security': [{ status: { allocatable: { 'vpc.amazonaws.com/pod-eni': '9' } } }],
  'Private GKE': [{ answers: { [proxyPath]: undefined } }],
  'GKE Autopilot': [{ name: 'gk3-a' }, { labels: { 'eks.amazonaws.com/compute-type': 'fargate' } }],
  'GKE, k3s': [unchained('the folder of plugins lacks flannel')],
  OpenShift: [{ labels: { 'node.openshift.io/os_id': 'rhcos' } }],
  'Cilium with its socket': [cilium({ 'kube-proxy-replacement': 'true' })],
  'Cilium with its default': [cilium({ 'cni-exclusive': 'true' })],
  Calico: ['crd.projectcalico.org/v1', 'projectcalico.org/v3'].map(calico),
  Multus: [unchained('the first CNI configuration must be a .conflist, and is 00-multus.conf')],
  Bottlerocket: [unchained('the node has no /bin/sh')],
  'cri-dockerd': ['docker://28.1.1', 'cri-o://1.33.0'].map(runtime),
  Kata: [
    { labels: { 'katacontainers.io/kata-runtime': 'true' } },
    { labels: { 'sandbox.gke.io/runtime': 'gvisor' } },
    { status: { runtimeHandlers: [{ name: 'runc' }, { name: 'kata-qemu' }] } },
  ],
  SELinux: [{ log: { selinux: true } }],
  'kube-proxy in IPVS': [
    {
      answers: {
        '/api/v1/namespaces/kube-system/configmaps/kube-proxy': { data: { config: 'mode: ipvs' } },
      },
    },
  ],
  'A firewall between pods': [{}],
  'A firewall that drops': [{}],
  'Linux 5.10': [{}],
  'A kernel without `nft_socket`': [
    { log: { rules: 'no-socket', lost: ['the kernel has no nft_socket'] } },
  ],
  'Linux before 5.7': [{ log: { rules: 'basic' } }],
  "A kernel without nftables' `fib`": [{ log: { rules: 'basic' } }],
  'A kernel without conntrack zones': [{ log: { lost: ['the kernel has no conntrack zones'] } }],
  'A kernel without nftables NAT': [{ log: { rules: 'none' } }],
  'Pods whose first address': [{}],
  'Docker Desktop': [{}],
};

const ca = await createTestCa({ trustDomain: 'example.test' });
const caBundle = btoa(certificatesToPem((await ca.issue('spiffe://example.test/a')).chainDer));

async function problemsOf({ name = 'n1', labels, spec, status, log, driver, answers }: Sample) {
  const listOf = (item: object) => ({ metadata: {}, items: [item] });
  const all: Record<string, unknown> = {
    [configurationPath]: {
      webhooks: [{ clientConfig: { caBundle, service: { namespace: 'sigil' } } }],
    },
    [proxyPath]: 'ok',
    '/api/v1/nodes': listOf({ metadata: { name, labels }, spec, status }),
    '/api/v1/namespaces/sigil/pods': listOf({
      metadata: { name: 'driver' },
      spec: { nodeName: name, ...driver },
      status: { initContainerStatuses: [{ name: 'sigil-cni', started: true }] },
    }),
    '/api/v1/namespaces/sigil/pods/driver/log': {
      ...{ time: '2030-01-01T00:00:00Z', msg: 'chained', chained: true, rules: 'full' },
      ...log,
    },
    ...answers,
  };
  const get = (path: string) => {
    const answer = all[path.replace(/\?.*/, '')];
    return answer ? Promise.resolve(answer) : Promise.reject(new KubeApiError(404, path));
  };
  const { signal } = new AbortController();
  return [
    ...(await checkMesh('main', { get }, 0, signal)),
    ...(await checkNodes('main', { get }, signal)),
  ].filter(({ outcome }) => outcome !== 'ok');
}

const rows = readPage('docs/platforms.md')
  .tableOf('The platforms')
  .map(([platform = '', , , named = '']) => ({ platform, named }));

test('each row of the table of platforms has samples, and each sample a row', () => {
  const keys = Object.keys(samples);
  assert.deepEqual(
    rows.map(({ platform }) => keys.find((key) => platform.startsWith(key)) ?? platform),
    keys,
  );
});

for (const [at, { platform, named }] of rows.entries())
  test(`k8s check names what the table says for: ${platform}`, async () => {
    for (const sample of Object.values(samples)[at] ?? []) {
      const found = (await problemsOf(sample)).map(({ what }) => `\`${what}\``);
      assert.equal(found.join() || 'Nothing', named, JSON.stringify(sample));
    }
  });

test('k8s check does not blame the folders of the CNI plugin for Multus or a missing shell', async () => {
  const blamesFolders = async (key: string) =>
    (await problemsOf(samples[key]?.[0] ?? {}))[0]?.fix.includes('binDir');
  const blamed = await Promise.all(['GKE, k3s', 'Multus', 'Bottlerocket'].map(blamesFolders));
  assert.deepEqual(blamed, [true, false, false]);
});
