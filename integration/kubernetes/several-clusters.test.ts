// Installs "Several clusters" of docs/helm.md on two real API servers. No kubelet runs the pods, so
// the test starts the server of one cluster and an agent of the other from their ConfigMaps, and
// requests identities over the Delegated Identity API.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, suite, test } from 'node:test';
import type { Finding } from '../../common/catalog/finding.ts';
import { dialUnix } from '../../common/rpc/client/rpc-channel.ts';
import { delegatedIdentityService } from '../../common/rpc/services/delegated-identity.ts';
import { chartFolder, helmPath } from '../../scripts/chart/render.ts';
import { freePort } from '../../testkit/network/free-port.ts';
import { eventually } from '../harness/poll.ts';
import { sigilPrograms, runCli, runCliOrFail } from '../harness/programs.ts';
import { Workspace } from '../harness/workspace.ts';
import { reasonToSkip, startCluster, type Cluster } from './cluster/cluster.ts';
import { agentsCluster, serversCluster } from './helm/rendered.ts';
import { writeKubeConfig } from './kubeconfig.ts';

const delegate = 'spiffe://example.org/delegate';
const kubectl = (cluster: Cluster, line: string) => cluster.kubectl(...line.split(' '));
const dataOf = async (cluster: Cluster, name: string) =>
  JSON.parse(
    await kubectl(cluster, `-n sigil get configmap ${name} -o jsonpath={.data}`),
  ) as Record<string, string>;
const pod = (namespace: string, name: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace, name },
  spec: {
    serviceAccountName: name,
    nodeName: 'n1',
    containers: [{ name, image: 'localhost/none:1' }],
  },
});

suite('the chart in two clusters', { skip: reasonToSkip(), timeout: 1_200_000 }, () => {
  const workspace = new Workspace();
  const socketPath = workspace.path('server.sock');
  let main: Cluster;
  let paris: Cluster;
  let port: number;
  let serverConfig: string;

  function write(name: string, text: string): string {
    const path = workspace.path(name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  }

  /** Both clusters have a node n1 with the workload shop/web. */
  async function install(name: string, values: object): Promise<Cluster> {
    const cluster = await startCluster(1);
    workspace.defer(() => cluster.stop());
    const flags = ['--kubeconfig', cluster.kubeconfig, '-n', 'sigil', '--create-namespace'];
    const path = write(`clusters/${name}/values.json`, JSON.stringify(values));
    await runCliOrFail([helmPath(), 'install', 'sigil', chartFolder, '-f', path, ...flags]);
    await writeKubeConfig(cluster, workspace.path('clusters', name, 'kubeconfig'), {
      namespace: 'sigil',
      name: 'sigil-server',
    });
    await cluster.apply(
      { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' } },
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'shop', name: 'web' } },
      pod('shop', 'web'),
      pod('sigil', 'sigil-agent'),
    );
    return cluster;
  }

  /** The configuration of a pod, with folders and addresses of this test. */
  async function configOf(cluster: Cluster, program: string): Promise<string> {
    const settings = await dataOf(cluster, 'sigil-settings');
    return Object.values(await dataOf(cluster, `sigil-${program}`))
      .join('')
      .replaceAll(/\$\{(\w+)\}/g, (_, name: string) => String(settings[name]))
      .replaceAll(/"\/(run|var\/lib|tmp)\/[\w-]+/g, `"${workspace.folder}`)
      .replaceAll(/_address = .*/g, '_address = "127.0.0.1"')
      .replace('"8081"', `"${port}"`)
      .replace(/health_checks[^}]+\}/, '');
  }

  before(async () => {
    main = await install('main', serversCluster);
    paris = await install('paris', agentsCluster);
    port = await freePort();
    // Replaces the service account that the server's pod would mount.
    const own = workspace.path('clusters/main/kubeconfig');
    const text = (await configOf(main, 'server'))
      .replace('server {', `$&\nsocket_path = "${socketPath}"`)
      .replace('service_account_allow_list', `kube_config_file = "${own}"\n$&`)
      .replace('configmap_name', `kubeconfig_path = "${own}"\n$&`);
    serverConfig = write('server.conf', text);
    workspace.start('server', [...sigilPrograms.server, 'run', '-config', serverConfig]);
  });
  after(() => workspace.dispose());

  const server = (line: string) =>
    runCliOrFail([...sigilPrograms.server, ...line.split(' '), '-socketPath', socketPath]);

  async function startAgentOfParis() {
    const bundle = await eventually('the bundle is published there', async () => {
      workspace.processes[0]?.assertRunning();
      return (await dataOf(paris, 'sigil-bundle'))['bundle.crt'];
    });
    write('bundle/bundle.crt', bundle);
    const token = await kubectl(
      paris,
      '-n sigil create token sigil-agent --audience=spire-server --bound-object-kind=Pod --bound-object-name=sigil-agent',
    );
    const text = (await configOf(paris, 'agent'))
      .replace('agent {', `$&\nauthorized_delegates = ["${delegate}"]`)
      .replace('cluster =', `token_path = "${write('token', token.trim())}"\n$&`)
      .replace(/WorkloadAttestor "k8s"[^}]+/, 'WorkloadAttestor "unix" { plugin_data {');
    return workspace.start('agent', [
      ...sigilPrograms.agent,
      'run',
      '-config',
      write('agent.conf', text),
    ]);
  }

  test("an agent of the second cluster attests and serves only that cluster's identity to its workload", async (t) => {
    const agent = await startAgentOfParis();
    await eventually('both workloads are registered', async () => {
      const entries = await server('entry show');
      for (const name of ['main', 'paris'])
        assert.ok(entries.includes(`/${name}/ns/shop/sa/web`), entries);
      return true;
    });
    await server(
      `entry create -spiffeID ${delegate} -parentID spiffe://example.org/spire/nodes/paris/n1 -selector unix:uid:${process.getuid?.() ?? 0}`,
    );
    const channel = dialUnix(workspace.path('private/admin.sock'));
    t.after(() => channel.close());
    const paths = await eventually('the agent serves the workload', async () => {
      agent.assertRunning();
      const stream = channel.open(delegatedIdentityService.SubscribeToX509SVIDs, {
        timeoutMs: 60_000,
      });
      await stream.send({
        selectors: ['ns:shop', 'sa:web'].map((value) => ({ type: 'k8s', value })),
      });
      stream.end();
      for await (const { x509_svids: svids } of stream.messages) {
        if (svids.length > 0) return svids.map((one) => one.x509_svid?.id?.path);
      }
      return undefined;
    });
    assert.deepEqual(paths, ['/paris/ns/shop/sa/web']);
  });

  test('both webhooks name identities by the template of the server', async () => {
    const template = /account_id_template = "(.+)"/.exec(await configOf(main, 'server'))?.[1];
    for (const cluster of [main, paris]) {
      const args = await kubectl(
        cluster,
        '-n sigil get deployment sigil-webhook -o jsonpath={..args}',
      );
      assert.ok(args.includes(`"-accountIDTemplate=${String(template)}"`), args);
    }
  });

  test('the server has all permissions that it needs in the second cluster', async () => {
    const check = [
      ...sigilPrograms.server,
      'k8s',
      'check',
      '-config',
      serverConfig,
      '-output',
      'json',
    ];
    // On a starved machine, loading the client for kubeconfigs can outlast the first call.
    await eventually('the check misses no right', async () => {
      const { findings } = JSON.parse((await runCli(check)).stdout) as {
        findings: readonly Finding[];
      };
      const there = findings.filter((finding) => JSON.stringify(finding).includes('paris'));
      assert.partialDeepStrictEqual(there, [{ what: 'watch pods' }]);
      // No pod runs here, so the webhook has made no CA.
      assert.deepEqual(
        there.filter(({ outcome }) => outcome !== 'ok').map(({ detail }) => detail),
        ['its caBundle has no valid certificate'],
      );
      return true;
    });
  });
});
