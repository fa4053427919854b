import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { HttpTls } from '../../common/http/http-server.ts';
import { certificatesFromPem } from '../../common/x509/pem.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { checkMesh } from './check.ts';
import { configurationPath, WebhookTrust } from '../../mesh/webhook/trust.ts';

const { signal } = new AbortController();

function cluster() {
  const clock = new FakeClock();
  const secret = { metadata: { resourceVersion: 1 }, data: {} };
  const configuration = {
    metadata: { resourceVersion: 1 },
    webhooks: [{ name: 'a', clientConfig: { caBundle: '' } }],
  };
  const at = (path: string) => (path === configurationPath ? configuration : secret);
  const client = {
    get: async (path: string) => structuredClone(at(path)),
    async mergePatch(path: string, patch: unknown) {
      assert.deepEqual((patch as typeof secret).metadata, at(path).metadata, 'conflict');
      Object.assign(at(path), patch).metadata.resourceVersion++;
    },
  };
  const trusts = ({ certPem }: HttpTls) =>
    certificatesFromPem(atob(configuration.webhooks[0]!.clientConfig.caBundle)).some((ca) =>
      new X509Certificate(certPem).verify(new X509Certificate(ca).publicKey),
    );
  return {
    clock,
    secret,
    configuration,
    client,
    trusts,
    replica: () => new WebhookTrust(client, 'sigil', clock),
  };
}

test('WebhookTrust replicas that start together agree on one CA, and then write nothing', async () => {
  const { replica, trusts, secret, configuration } = cluster();
  const both = [replica(), replica()];
  await Promise.allSettled(both.map((one) => one.reconcile(signal)));
  for (const one of [...both, replica()]) assert.ok(trusts(await one.reconcile(signal)));
  assert.deepEqual(
    [secret.metadata.resourceVersion, configuration.metadata.resourceVersion],
    [2, 2],
  );
});

for (const cause of ['is in its last year', 'is damaged']) {
  test(`WebhookTrust replaces a CA that ${cause}, and keeps it trusted while a replica may still use it`, async () => {
    const { replica, trusts, secret, clock } = cluster();
    const one = replica();
    const old = await one.reconcile(signal);
    if (cause === 'is damaged') secret.data = { ...secret.data, 'ca.key': btoa('no key') };
    else await clock.advance(9.1 * 365 * 86_400_000);
    const fresh = await one.reconcile(signal);
    assert.deepEqual([trusts(old), trusts(fresh)], [true, true]);
    await clock.advance(660_000);
    assert.equal(await one.reconcile(signal), fresh);
    assert.deepEqual([trusts(old), trusts(fresh)], [false, true]);
  });
}

test('k8s check reports an empty caBundle, and Cilium settings that break the mesh', async () => {
  const { replica, client, clock } = cluster();
  const problems = async (data: object) => {
    const api = {
      get: async (path: string) =>
        path.includes('cilium-config')
          ? { items: [{ metadata: { namespace: 'kube-system' }, data }] }
          : client.get(path),
    };
    return (await checkMesh('main', api, clock.now(), signal)).map(({ fix }) => fix).join('');
  };
  assert.match(await problems({}), /read the log of sigil-webhook/);
  await replica().reconcile(signal);
  assert.match(
    await problems({ 'kube-proxy-replacement': 'true', 'cni-exclusive': 'true' }),
    /hostNamespaceOnly.*cni.exclusive/,
  );
  assert.equal(
    await problems({ 'kube-proxy-replacement': 'true', 'bpf-lb-sock-hostns-only': 'true' }),
    '',
  );
});

test('k8s check warns of kube-proxy only in IPVS mode with a round-robin scheduler', async () => {
  for (const [name, mode, scheduler, isSkewed] of [
    ['kube-proxy', 'ipvs', '""', true],
    ['kube-proxy-config', '"ipvs"', 'wrr', true],
    ['kube-proxy', 'ipvs', 'lc', false],
    ['kube-proxy', '""', '""', false],
  ] as const) {
    const data = { config: `ipvs:\n  scheduler: ${scheduler}\nmode: ${mode}\n` };
    const api = {
      get: (path: string) => Promise.resolve(path.endsWith(`/${name}`) ? { data } : {}),
    };
    const findings = await checkMesh('main', api, 0, signal);
    assert.equal(
      JSON.stringify(findings).includes('sigil/connect-check=false'),
      isSkewed,
      data.config,
    );
  }
});

test("k8s check warns when it cannot read kube-proxy's mode", async () => {
  const api = { get: () => Promise.reject(new Error('timed out')) };
  assert.match(
    JSON.stringify(await checkMesh('main', api, 0, signal)),
    /its mode could not be read: timed out/,
  );
});
