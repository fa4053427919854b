// Tests registration against a real API server, with the shipped CRDs and permissions, and with
// Sigil's and SPIRE's agents. There is no kubelet, so the test requests a pod's identities over the
// Delegated Identity API.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, suite, test } from 'node:test';
import { systemClock } from '../../common/clock/clock.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { kubeConfigAccess } from '../../common/kube/kube-config.ts';
import { dialTls, dialUnix, type RpcChannel } from '../../common/rpc/client/rpc-channel.ts';
import { delegatedIdentityService } from '../../common/rpc/services/delegated-identity.ts';
import { entryService } from '../../common/rpc/services/entry.ts';
import { registrarService } from '../../common/rpc/services/server-registrar.ts';
import { svidService } from '../../common/rpc/services/svid.ts';
import { createCsr } from '../../common/x509/csr.ts';
import { generateKeyPair } from '../../common/x509/keys.ts';
import { certificatesToPem } from '../../common/x509/pem.ts';
import { attestWith, type ClientIdentity } from '../../testkit/server/running-server.ts';
import { startAgent } from '../harness/agent.ts';
import { eventually, when } from '../harness/poll.ts';
import { sigilPrograms, type Programs } from '../harness/programs.ts';
import { startServer, type RunningServer } from '../harness/server.ts';
import { Workspace } from '../harness/workspace.ts';
import { reasonToSkip, startCluster, type Cluster } from './cluster/cluster.ts';
import { writeKubeConfig } from './kubeconfig.ts';

const base = new URL('../../manifests/base/', import.meta.url).pathname;
const id = (path: string) => `spiffe://demo.test${path}`;
const limit = { timeoutMs: 60_000 };

suite('registration on a real API server', { skip: reasonToSkip(), timeout: 1_200_000 }, () => {
  let cluster: Cluster;
  let workspace: Workspace;
  let server: RunningServer;
  let api: KubeClient;
  let thief: ClientIdentity;
  const channels: RpcChannel[] = [];

  before(async () => {
    workspace = new Workspace();
    cluster = await startCluster(1);
    await cluster.kubectl('apply', '-k', base);
    await cluster.kubectl('-n', 'sigil', 'delete', 'resourcequota', '--all');
    await cluster.kubectl('-n', 'sigil', 'create', 'serviceaccount', 'tester');
    await cluster.kubectl(
      'create',
      'clusterrolebinding',
      'tester',
      '--clusterrole=cluster-admin',
      '--serviceaccount=sigil:tester',
    );
    for (const name of ['tester', 'sigil-server'])
      await writeKubeConfig(cluster, workspace.path(name), { namespace: 'sigil', name });
    api = new KubeClient({
      access: kubeConfigAccess(workspace.path('tester'), systemClock),
      clock: systemClock,
      ...limit,
    });
    await create('namespaces', 'shop');
    const block = `service_account_allow_list = ["sigil:sigil-agent"], kube_config_file = "${workspace.path('sigil-server')}"`;
    server = await startServer(workspace, {
      programs: sigilPrograms,
      settings: ['registration { cluster "main" {} }', 'ratelimit { attestation = false }'],
      nodeAttestors: [`"k8s_psat" { plugin_data { clusters = { "main" = { ${block} } } } }`],
    });
  });
  after(async () => {
    for (const channel of channels) channel.close();
    await workspace.dispose();
    await cluster.stop();
  });

  const create = (path: string, name: string, spec?: object) =>
    api.post(
      `/api/v1/${path}`,
      { metadata: { name, labels: { app: name } }, spec },
      new AbortController().signal,
    );
  const podSpec = (serviceAccountName: string, nodeName: string) => ({
    serviceAccountName,
    nodeName,
    containers: [{ name: 'main', image: 'localhost/none:1' }],
  });
  const resource = (kind: string, name: string, spec: object) =>
    cluster.apply({ apiVersion: 'spire.spiffe.io/v1alpha1', kind, metadata: { name }, spec });
  const shows = (pattern: RegExp, ...what: readonly string[]) =>
    eventually(String(pattern), async () => {
      assert.match(await cluster.kubectl('get', ...what, '-o', 'wide'), pattern);
      return true;
    });

  /** A service account, and a pod of the same name. */
  async function addWorkload(name: string, node: string): Promise<void> {
    await create('namespaces/shop/serviceaccounts', name);
    await create('namespaces/shop/pods', name, podSpec(name, node));
  }

  /** Returns the token of the node's agent. */
  async function addNode(name: string): Promise<string> {
    await create('nodes', name);
    await create('namespaces/sigil/pods', name, podSpec('sigil-agent', name));
    const bound = ['--bound-object-kind=Pod', `--bound-object-name=${name}`];
    return (
      await cluster.kubectl(
        '-n',
        'sigil',
        'create',
        'token',
        'sigil-agent',
        '--audience=spire-server',
        ...bound,
      )
    ).trim();
  }

  /**
   * Starts an agent. Returns a function that waits until it serves `count` identities to the pods
   * of an account.
   */
  async function addAgent(name: string, programs: Programs, syncInterval: string) {
    const tokenPath = workspace.path(`${name}-token`);
    writeFileSync(tokenPath, await addNode(name));
    const selectors = [`unix:uid:${process.getuid?.() ?? 0}`];
    await server.createEntry({
      spiffeId: id('/delegate'),
      parentId: id(`/spire/nodes/main/${name}`),
      selectors,
    });
    const agent = await startAgent(workspace, server, {
      name,
      programs,
      syncInterval,
      discoverPath: false,
      nodeAttestor: `"k8s_psat" { plugin_data { cluster = "main", token_path = "${tokenPath}" } }`,
      settings: [`authorized_delegates = ["${id('/delegate')}"]`],
    });
    const channel = keep(dialUnix(agent.adminSocketPath));
    return (account: string, count: number) =>
      eventually(`${name} serves ${account}`, async () => {
        const stream = channel.open(delegatedIdentityService.SubscribeToX509SVIDs, limit);
        await stream.send({
          selectors: ['ns:shop', `sa:${account}`].map((value) => ({ type: 'k8s', value })),
        });
        stream.end();
        for await (const { x509_svids: svids } of stream.messages) {
          if (svids.length >= count) return svids.map((one) => one.x509_svid?.id?.path);
        }
        return undefined;
      });
  }

  function keep(channel: RpcChannel): RpcChannel {
    channels.push(channel);
    return channel;
  }

  function dial(client?: ClientIdentity): RpcChannel {
    const credentials = client && {
      chainPem: certificatesToPem(client.chainDer),
      keyPem: client.keyPair.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    };
    return keep(
      dialTls({
        host: '127.0.0.1',
        port: server.port,
        credentials: () => credentials,
        verifyServer: () => undefined,
      }),
    );
  }

  /**
   * Requests every entry as the compromised node, through each API, and asserts that it gets only
   * its own.
   */
  async function assertThiefGetsOnlyItsOwn(): Promise<void> {
    const channel = dial(thief);
    const { entries } = await keep(dialUnix(server.socketPath)).unary(
      entryService.ListEntries,
      {},
      limit,
    );
    const csr = createCsr(await generateKeyPair('ec-p256'));
    const synced = await channel.unary(entryService.GetAuthorizedEntries, {}, limit);
    const x509 = await channel.unary(
      svidService.BatchNewX509SVID,
      { params: entries.map((entry) => ({ entry_id: entry.id, csr })) },
      limit,
    );
    const jwt = await Promise.allSettled(
      entries.map((entry) =>
        channel.unary(svidService.NewJWTSVID, { entry_id: entry.id, audience: ['a'] }, limit),
      ),
    );
    const own = ['/ns/shop/sa/own'];
    assert.ok(entries.length > 50);
    assert.deepEqual(
      synced.entries.map((entry) => entry.spiffe_id?.path),
      own,
    );
    assert.deepEqual(
      x509.results.flatMap(({ svid }) => svid?.id?.path ?? []),
      own,
    );
    assert.deepEqual(
      jwt.flatMap((one) => (one.status === 'fulfilled' ? one.value.svid?.id?.path : [])),
      own,
    );
  }

  test('the Sigil agent serves a new account without waiting for its next poll', async (t) => {
    const served = await addAgent('ours', sigilPrograms, '1h');
    await served('nobody', 0);
    const distancesMs: number[] = [];
    for (let at = 0; at < 100; at++) {
      await addWorkload(`w${at}`, 'ours');
      const scheduledMs = performance.now();
      assert.deepEqual(await served(`w${at}`, 1), [`/ns/shop/sa/w${at}`]);
      distancesMs.push(Math.round(performance.now() - scheduledMs));
    }
    distancesMs.sort((a, b) => a - b);
    t.diagnostic(
      `from the scheduled pod to its X509-SVID: p50 ${distancesMs[49]!} ms, p99 ${distancesMs[98]!} ms`,
    );
  });

  test(
    'a real spire-agent serves only the accounts of its node, ordered after a manually created identity',
    { skip: reasonToSkip({ spire: true }) },
    async () => {
      const served = await addAgent('theirs', (await import('../spire/peers.ts')).spire, '1s');
      await addWorkload('db', 'theirs');
      assert.deepEqual(await served('db', 1), ['/ns/shop/sa/db']);
      await server.createEntry({
        spiffeId: id('/zz'),
        parentId: id('/spire/nodes/main/theirs'),
        selectors: ['k8s:ns:shop'],
      });
      assert.deepEqual(await served('db', 2), ['/zz', '/ns/shop/sa/db']);
      assert.deepEqual(await served('w0', 1), ['/zz']);
    },
  );

  test('a compromised node that requests every entry gets only the identities of its own pods', async () => {
    thief = await attestWith(
      { dial },
      'k8s_psat',
      JSON.stringify({ cluster: 'main', token: await addNode('stolen') }),
    );
    await addWorkload('own', 'stolen');
    const channel = dial(thief);
    const explain = (pod: string) => channel.unary(registrarService.ExplainOwnPod, { pod }, limit);
    await eventually('its pod is registered', async () =>
      when((await explain('shop/own')).verdicts[0]?.reason === 'Registered'),
    );
    await assertThiefGetsOnlyItsOwn();
    await assert.rejects(explain('shop/w0'), /is not known/);
  });

  test('the commands name the source of an entry and the one agent that may serve it', async () => {
    const { stdout } = await server.cli('entry', 'explain', '-spiffeID', id('/ns/shop/sa/own'));
    assert.match(stdout, /registered for ServiceAccount\/shop\/own of cluster main/);
    const [agentId = '', ...others] = stdout.match(/(?<=may be served by )\S+/g) ?? [];
    assert.deepEqual(others, []);
    assert.match(
      (await server.cli('agent', 'authorized-entries', '-spiffeID', agentId)).stdout,
      /^Found 1 entry[^]*sa\/own/,
    );
  });

  test('each kind of resource reports its status, and a broken one does not affect valid ones', async () => {
    const podSelector = { matchLabels: { app: 'w0' } };
    await resource('ClusterSPIFFEID', 'broken', { spiffeIDTemplate: id('/{{ lower "A" }}') });
    await resource('ClusterSPIFFEID', 'good', {
      podSelector,
      ttl: '1h30m',
      spiffeIDTemplate: id('/{{ (index .PodSpec.Containers 0).Name }}'),
    });
    await resource('ClusterStaticEntry', 'static', {
      spiffeID: id('/static'),
      parentID: id('/parent'),
      selectors: ['unix:uid:1'],
    });
    // The server's own port has no certificate that Web PKI accepts.
    await resource('ClusterFederatedTrustDomain', 'partner', {
      trustDomain: 'partner.test',
      bundleEndpointURL: `https://127.0.0.1:${server.port}/`,
      bundleEndpointProfile: { type: 'https_web' },
    });
    await shows(
      /False +InvalidSpec +spec.spiffeIDTemplate: .*"lower"[^]*True +Registered .*demo.test\/main/,
      'clusterspiffeids',
    );
    await shows(/True +Registered/, 'clusterstaticentries');
    await shows(/False +FetchFailed/, 'clusterfederatedtrustdomains');
    await shows(/Warning +InvalidSpec +clusterspiffeid\/broken/, 'events');
  });

  test('the API server refuses resources that violate the CRD validation rules', async () => {
    const spiffeIDTemplate = id('/a');
    const partner = {
      trustDomain: 'a.test',
      bundleEndpointURL: 'https://a.test',
      bundleEndpointProfile: { type: 'https_web' },
    };
    const rows = [
      [
        'ClusterSPIFFEID',
        { spiffeIDTemplate: id('/{{ .A') },
        /spec.spiffeIDTemplate.*does not end/,
      ],
      ['ClusterSPIFFEID', { spiffeIDTemplate, ttl: '1 hour' }, /spec.ttl.*must be a duration/],
      [
        'ClusterSPIFFEID',
        { spiffeIDTemplate, podSelector: { matchExpressions: [{ key: 'a', operator: 'In' }] } },
        /values must be set/,
      ],
      [
        'ClusterStaticEntry',
        { spiffeID: 'a', parentID: id('/a'), selectors: ['a:b'] },
        /spec.spiffeID.*must be a SPIFFE ID/,
      ],
      [
        'ClusterFederatedTrustDomain',
        { ...partner, bundleEndpointURL: 'http://a.test' },
        /must be an https URL/,
      ],
      [
        'ClusterFederatedTrustDomain',
        { ...partner, bundleEndpointProfile: { type: 'https_spiffe' } },
        /endpointSPIFFEID must be set/,
      ],
    ] as const;
    for (const [kind, spec, message] of rows)
      await assert.rejects(resource(kind, 'refused', spec), message);
  });

  test('a server that restarts without the API server is healthy, keeps the placement, and catches up later', async () => {
    await cluster.withoutApiServer(async () => {
      await server.process.stop();
      await server.start();
      await assertThiefGetsOnlyItsOwn();
    });
    await cluster.kubectl('-n', 'shop', 'delete', 'pod', 'own', '--force');
    const channel = dial(thief);
    await eventually('the node loses the entry', async () =>
      when(
        (await channel.unary(entryService.GetAuthorizedEntries, {}, limit)).entries.length === 0,
      ),
    );
  });
});
