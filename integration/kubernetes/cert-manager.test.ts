// cert-manager's own controllers on a real API server; the test is the approver.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { type Clock, systemClock } from '../../common/clock/clock.ts';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { createCsr } from '../../common/x509/csr.ts';
import { generateKeyPair } from '../../common/x509/keys.ts';
import { verifiedPaths } from '../../common/x509/path.ts';
import { certificatesFromPem } from '../../common/x509/pem.ts';
import { certManager } from '../../server/plugins/UpstreamAuthority/cert-manager/cert-manager.ts';
import { signal, trustDomain } from '../attestors/exchange.ts';
import { eventually } from '../local/harness/poll.ts';
import { projectRoot } from '../local/harness/project.ts';
import { startServer } from '../local/harness/server.ts';
import { createWebPki } from '../local/harness/web-pki.ts';
import { Workspace } from '../local/harness/workspace.ts';
import { blockOf } from '../spire/attested-nodes.ts';
import { reasonToSkip, startCluster, type Cluster } from './cluster/cluster.ts';
import { writeKubeConfig } from './kubeconfig.ts';

suite('the upstream authority cert-manager', { skip: reasonToSkip(), timeout: 1_800_000 }, () => {
  const workspace = new Workspace();
  const data = {
    namespace: 'default',
    issuer_name: 'company',
    kube_config_file: workspace.path('sigil'),
  };
  const { rootPath } = createWebPki(workspace, 'company');
  let cluster: Cluster;
  const kubectl = (line: string, ...more: string[]) => cluster.kubectl(...line.split(' '), ...more);
  const requests = async () => (await kubectl('get certificaterequests -o name')).trim();

  before(async () => {
    const built = execFileSync('bash', [join(projectRoot, 'scripts/setup-cert-manager.sh')], {
      encoding: 'utf8',
    }).trim();
    cluster = await startCluster(1);
    workspace.defer(() => cluster.stop());
    await kubectl('create -f', join(built, 'crds'));
    await eventually('the kinds are served', () =>
      kubectl('get issuers,clusterissuers,certificaterequests'),
    );
    await kubectl(
      'create clusterrole sigil --verb=create,get,list,delete --resource=certificaterequests',
    );
    for (const name of ['sigil', 'cluster-admin']) {
      await kubectl(`create serviceaccount ${name}`);
      await kubectl(
        `create clusterrolebinding test-${name} --clusterrole=${name} --serviceaccount=default:${name}`,
      );
      await writeKubeConfig(cluster, workspace.path(name), { namespace: 'default', name });
    }
    await kubectl(
      'create secret tls root --cert',
      rootPath,
      '--key',
      workspace.path('company-root.key'),
    );
    await cluster.apply({
      apiVersion: 'cert-manager.io/v1',
      kind: 'Issuer',
      metadata: { name: 'company' },
      spec: { ca: { secretName: 'root' } },
    });
    workspace.start('cert-manager', [join(built, 'certmanager'), workspace.path('cluster-admin')]);
    await kubectl('wait --for=condition=Ready issuer/company --timeout=300s');
  });
  after(() => workspace.dispose());

  async function decide(type: 'Approved' | 'Denied') {
    const name = await eventually(
      'there is a request',
      async () => (await requests()) || undefined,
    );
    await kubectl(
      `patch ${name} --subresource=status --type=merge -p`,
      JSON.stringify({
        status: { conditions: [{ type, status: 'True', reason: 'test', message: 'by policy' }] },
      }),
    );
  }

  async function mint(clock: Clock, csrDer?: Uint8Array) {
    const upstream = await certManager.create(certManager.config.parse(data), {
      trustDomain,
      clock,
    });
    return upstream.mintX509Ca(
      { csrDer: csrDer ?? createCsr(await generateKeyPair('ec-p256')), preferredTtlMs: 3_600_000 },
      signal,
    );
  }

  test('the server signs below the root of the issuer, and leaves no request', async () => {
    const [server] = await Promise.all([
      startServer(workspace, {
        caTtl: '12h',
        plugins: [`UpstreamAuthority ${blockOf('cert-manager', data)}`],
      }),
      decide('Approved'),
    ]);
    assert.equal((await server.bundlePem()).trim(), readFileSync(rootPath, 'utf8').trim());
    const { stdout } = await server.cli('x509', 'mint', '-spiffeID', 'spiffe://demo.test/web');
    const [leaf, ca, root] = certificatesFromPem(stdout).map(parseCertificate);
    assert.equal(verifiedPaths(leaf!, [ca!], [root!], Date.now())[0]?.length, 3);
    assert.equal(Math.round((ca!.notAfterMs - ca!.notBeforeMs) / 3_600_000), 12);
    assert.equal(await requests(), '');
  });

  test('a request that is denied, fails or stays pending says why, and is deleted', async () => {
    const patient = { ...systemClock, monotonic: () => 0 };
    await Promise.all([
      assert.rejects(mint(patient), { code: 'PERMISSION_DENIED', message: /by policy/ }),
      decide('Denied'),
    ]);
    await Promise.all([
      assert.rejects(mint(patient, Buffer.of(1)), { code: 'FAILED_PRECONDITION' }),
      decide('Approved'),
    ]);
    await assert.rejects(
      mint({ ...systemClock, monotonic: () => performance.now() * 1000 }),
      /nobody approved/,
    );
    assert.equal(await requests(), '');
  });
});
