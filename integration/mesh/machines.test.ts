// Tests virtual machines and further clusters, with real servers, agents, Envoys and systemd. Each cluster consists of one machine,
// and they call each other through a TCP load balancer.
//
//   machine  trust domain  cluster  accepts federated callers
//   web      east.test     shop     yes
//   report   east.test     annex    no, and it is permissive
//   orders   west.test     shop     yes
//
// The test itself holds the CA of third.test, whose bundle the servers lack at first.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import { after, afterEach, before, test } from 'node:test';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { certificatesToPem } from '../../common/x509/pem.ts';
import { socketAddress } from '../../envoy/messages.ts';
import { staticCluster, tcpProxy } from '../../mesh/sidecar/parts.ts';
import { envoyBinary } from '../../testkit/envoy/envoy-binary.ts';
import { issueWithUris } from '../../testkit/pki/any-uris.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { eventually, when } from '../harness/poll.ts';
import { prerequisite } from '../harness/prerequisite.ts';
import { startServer, type RunningServer } from '../harness/server.ts';
import { Workspace } from '../harness/workspace.ts';
import { run } from './failure-peer.ts';
import { connect } from './lab-network.ts';
import { Lab } from './lab.ts';
import { replaceCa } from './replace-ca.ts';
import { machineWorkload, VirtualMachine } from './virtual-machine.ts';

const lab = new Lab();
const workspace = new Workspace();
const node = '10.211.0.1';
const ids = {
  web: 'spiffe://east.test/ns/shop/sa/web',
  report: 'spiffe://east.test/ns/annex/sa/report',
  orders: 'spiffe://west.test/ns/shop/sa/orders',
  third: 'spiffe://third.test/api',
};
/** The ports of the load balancer, and those at which the test answers. */
const at = { web: 9001, webHttp: 9002, report: 9003, orders: 9004, third: 9005, impostor: 9006 };
const thirdCa = await createTestCa({ trustDomain: 'third.test' });
const balancer = await lab.addPod();
const federated = {
  annotations: { 'sigil/federated-callers': 'true', 'sigil/http-ports': '9090' },
};
const web = await addMachine('east.test', 'shop/web', federated);
const report = await addMachine('east.test', 'annex/report', {
  labels: { 'sigil/mesh': 'permissive' },
  annotations: { 'sigil/plaintext-networks': '10.211.0.0/24' },
});
const orders = await addMachine('west.test', 'shop/orders', federated);
let east: RunningServer;
let west: RunningServer;

async function addMachine(trustDomain: string, key: string, metadata: object) {
  const [cluster = '', name = ''] = key.split('/');
  const pod = await lab.addPod('application');
  pod.spawn('busybox', 'nc', '-ll', '-p', '22', '-e', 'cat');
  const spec = { addresses: [pod.address], ports: [7100, 8080, 9090], networks: ['10.211.0.0/24'] };
  const workload = machineWorkload(trustDomain, key, spec, metadata);
  const folder = workspace.path(`${trustDomain}-${cluster}`);
  mkdirSync(folder);
  writeFileSync(`${folder}/workload.json`, JSON.stringify(workload));
  /** Replaces the machine's policy. Without callers it has none. */
  const allow = (...callers: readonly string[]) => {
    const rules = [{ from: callers.map((spiffeID) => ({ spiffeID })), ports: [8080, 9090] }];
    const policy = {
      ...workload,
      kind: 'MeshPolicy',
      spec: { podSelector: {}, mode: 'Enforce', rules },
    };
    writeFileSync(`${folder}/policy.json`, JSON.stringify(callers.length > 0 ? policy : null));
  };
  const vm = await VirtualMachine.start(workspace, name, pod.netns);
  return { ...pod, vm, workload, folder, allow };
}

function service(key: string, id: string, ports: readonly number[], address = balancer.address) {
  return `service "${key}" { spiffe_ids = ["${id}"], addresses = ["${address}"], ports = [${ports.join()}] }`;
}

function cluster(
  { folder, workload }: typeof web,
  partners: readonly string[],
  ...services: readonly string[]
) {
  return `cluster "${String(workload.metadata.namespace)}" {
    kubernetes = false
    federates_with = ${JSON.stringify(partners)}
    mesh { manifests = ["${folder}"]\n${services.join('\n')} }
  }`;
}

function startDomain(trustDomain: string, port: number, ...clusters: readonly string[]) {
  const settings = [
    `registration { shared_identities = true\n${clusters.join('\n')} }`,
    `federation { bundle_endpoint { address = "${node}", port = ${port + 1}, profile "https_spiffe" {} } }`,
  ];
  return startServer(workspace, {
    name: trustDomain,
    trustDomain,
    bindAddress: node,
    port,
    settings,
  });
}

async function federate(server: RunningServer, partner: RunningServer): Promise<void> {
  const path = workspace.path(`${partner.trustDomain}.pem`);
  writeFileSync(path, await partner.bundlePem());
  await server.json(
    ...[
      'federation',
      'create',
      '-trustDomain',
      partner.trustDomain,
      '-trustDomainBundlePath',
      path,
    ],
    ...[
      '-bundleEndpointURL',
      `https://${node}:${partner.port + 1}`,
      '-bundleEndpointProfile',
      'https_spiffe',
    ],
    ...['-endpointSpiffeID', `spiffe://${partner.trustDomain}/spire/server`],
  );
}

async function configureAgent(
  { vm, workload }: typeof web,
  server: RunningServer,
  token?: string,
): Promise<void> {
  const [bundlePem, joinToken] = [
    await server.bundlePem(),
    token ?? (await server.joinToken(workload.spec.agent)),
  ];
  vm.configureAgent({
    trustDomain: server.trustDomain,
    server: [node, server.port],
    bundlePem,
    joinToken,
  });
}

/** A plain Envoy opens connections of its own, so they have its address and the usual hop limit. */
function startBalancer(): void {
  const routes = [
    [at.web, web, 8080],
    [at.webHttp, web, 9090],
    [at.report, report, 8080],
    [at.orders, orders, 8080],
  ] as const;
  const resources = {
    listeners: routes.map(([port]) => ({
      address: socketAddress('0.0.0.0', port),
      filter_chains: [{ filters: [tcpProxy(`to${port}`, 'tcp')] }],
    })),
    clusters: routes.map(([port, { address }, target]) =>
      staticCluster(`to${port}`, socketAddress(address, target)),
    ),
  };
  const config = JSON.stringify({ static_resources: resources });
  balancer.spawn(
    envoyBinary(),
    '--disable-hot-restart',
    '--concurrency',
    '1',
    '-l',
    'error',
    '--config-yaml',
    config,
  );
}

/** Returns a certificate of the CA of third.test, with any URIs. */
async function signedByThird(...uris: readonly string[]) {
  return { ...(await issueWithUris(thirdCa, uris)), ALPNProtocols: ['sigil'] };
}

/** Calls a port of web as a sidecar of third.test would, and returns what arrives. */
async function callWebAs(port: number, ...uris: readonly string[]): Promise<string> {
  const socket = connectTls({
    ...(await signedByThird(...uris)),
    host: web.address,
    port,
    rejectUnauthorized: false,
  });
  let answer = '';
  socket.on('data', (part: Buffer) => (answer += part.toString())).write('GET / HTTP/1.0\r\n\r\n');
  await new Promise((resolve) => socket.on('error', resolve).on('close', resolve));
  return answer;
}

const call = (from: typeof web, port: number) => from.vm.get(balancer.address, port);
const waitFor = (from: typeof web, port: number, pattern: RegExp) =>
  from.vm.waitForAnswer(balancer.address, port, pattern);
const waitForOutput = (server: RunningServer, words: string, pattern: RegExp) =>
  eventually(words, async () => {
    const { stdout, stderr } = await server.cli(...words.split(' '));
    assert.match(stdout + stderr, pattern);
    return true;
  });
const traces = ({ vm }: typeof web) =>
  vm.shell(`nft list tables; find /etc/systemd /etc/sigil-mesh -name '*sigil*' 2>/dev/null || true
    systemctl list-units --all --no-legend 'sigil*'`);

before(async () => {
  startBalancer();
  [east, west] = await Promise.all([
    startDomain(
      'east.test',
      8081,
      cluster(
        web,
        ['west.test', 'third.test'],
        service('west/orders', ids.orders, [at.orders]),
        service('annex/report', ids.report, [at.report]),
        service('third/api', ids.third, [at.third], node),
        service('west/impostor', ids.orders, [at.impostor], node),
      ),
      cluster(report, ['west.test'], service('shop/web', ids.web, [at.web, at.webHttp])),
    ),
    startDomain(
      'west.test',
      8091,
      cluster(
        orders,
        ['east.test'],
        service('east/web', ids.web, [at.web, at.webHttp]),
        service('east/report', ids.report, [at.report]),
      ),
    ),
  ]);
  await Promise.all([federate(east, west), federate(west, east)]);
  await Promise.all([
    configureAgent(web, east, 'unknown-token'),
    configureAgent(report, east),
    configureAgent(orders, west),
  ]);
});
afterEach((t) => {
  if ((t as { passed?: boolean }).passed) return;
  for (const { vm } of [web, report, orders]) console.log(vm.log.slice(-1500));
});
after(async () => {
  await workspace.dispose();
  await lab.stop();
});

test('mesh install changes nothing when a prerequisite is missing, and sets no rules before the sidecar is ready', async () => {
  const { vm, workload } = web;
  assert.match((await vm.install(workload, '-envoy', '/bin/true')).stderr, /must be Envoy 1.40/);
  await vm.shell('echo alice:x:1337:100::/:/bin/sh >>/etc/passwd');
  assert.match((await vm.install(workload)).stderr, /alice has the passwd ID 1337/);
  await vm.shell("sed -i '$d' /etc/passwd");
  assert.equal(await traces(web), '');
  assert.match((await vm.install(workload, '-wait', '0s')).stderr, /the sidecar is not ready/);
  assert.equal(await vm.shell('nft list tables'), '');
});

const isInstalled = prerequisite(
  'mesh install closes the named ports to plaintext, and leaves other ports and open connections alone',
  async () => {
    await configureAgent(web, east);
    const sessions = [22, 7000].map((port) => connect(orders, web.address, port));
    for (const say of sessions) assert.equal(await say('before'), 'before');
    await Promise.all([web, report, orders].map(({ vm, workload }) => vm.join(workload)));
    for (const say of sessions) assert.equal(await say('after'), 'after');
    assert.equal(await orders.vm.get(web.address, 8080), 'failed');
    assert.equal(await connect(orders, web.address, 3306)(), 'greeting');
    await waitForOutput(
      east,
      'mesh status -cluster shop',
      /ports 1-7099,7101-8079,8081-9089,9091-65535/,
    );
  },
);

test('a second cluster of the trust domain calls through the load balancer, also a permissive port', async (t) => {
  await isInstalled(t);
  await waitFor(report, at.web, /answer/);
  await waitFor(report, at.webHttp, /answer/);
  assert.match(await call(web, at.report), /answer/);
  await waitForOutput(
    east,
    'mesh connections -cluster annex',
    new RegExp(`mtls.*\n +${ids.web} -> ${ids.report}`),
  );
});

test('a workload without a policy denies a federated caller, on TCP and HTTP ports', async (t) => {
  await isInstalled(t);
  await waitFor(orders, at.webHttp, /no policy lets spiffe:\/\/west.test/);
  assert.equal(await call(orders, at.web), 'failed');
  await waitForOutput(
    east,
    'mesh connections -cluster shop',
    /:8080: denied[^]*only an enforcing policy/,
  );
});

const hasPolicies = prerequisite(
  'a policy admits the federated caller that it names, unless the workload lacks the annotation',
  async (t) => {
    await isInstalled(t);
    report.allow(ids.orders);
    web.allow(ids.orders, ids.third);
    orders.allow(ids.web);
    await waitFor(orders, at.web, /answer/);
    await waitFor(orders, at.webHttp, /answer/);
    await waitFor(web, at.orders, /answer/);
    await waitFor(web, at.report, /failed/);
    assert.deepEqual(
      [await call(report, at.web), await call(orders, at.report)],
      ['failed', 'failed'],
    );
  },
);

const hasThirdBundle = prerequisite(
  'a missing bundle fails only the calls that need it, and they work once it arrives',
  async (t) => {
    await hasPolicies(t);
    for (const [port, id] of [
      [at.third, ids.third],
      [at.impostor, ids.orders],
    ] as const) {
      const server = createTlsServer(await signedByThird(id), (socket) => {
        socket
          .on('error', () => undefined)
          .once('data', () => socket.end('HTTP/1.0 200 OK\r\n\r\nthird'));
      }).listen(port);
      t.after(() => server.close());
    }
    assert.equal(await web.vm.get(node, at.third), 'failed');
    assert.equal(await callWebAs(8080, ids.third), '');
    const path = workspace.path('third.pem');
    writeFileSync(path, certificatesToPem([thirdCa.rootDer]));
    await east.json('bundle', 'set', '-id', 'spiffe://third.test', '-path', path);
    await web.vm.waitForAnswer(node, at.third, /third/);
    await eventually('web accepts third.test', async () =>
      when((await callWebAs(8080, ids.third)).includes('answer')),
    );
    assert.equal(
      await web.vm.get(node, at.impostor),
      'failed',
      'it answered for an ID of west.test',
    );
  },
);

test('a federated CA cannot speak for another trust domain, or reach a port that the policy does not name', async (t) => {
  await hasThirdBundle(t);
  web.allow(ids.orders, ids.third, ids.report);
  await waitFor(report, at.web, /answer/);
  for (const port of [8080, 9090]) {
    assert.match(await callWebAs(port, ids.third), /answer/);
    for (const id of [ids.report, ids.orders]) {
      for (const uris of [[id], [id, ids.third], ['spiffe://third.test/other', id]])
        assert.doesNotMatch(await callWebAs(port, ...uris), /answer/, uris.join());
    }
  }
  assert.equal(await callWebAs(7100, `${ids.third} 8080;`), '');
});

test('no request fails in either direction while each trust domain replaces and revokes its CA', async (t) => {
  await hasPolicies(t);
  const stops = [
    await web.vm.startLoad(`http://${balancer.address}:${at.orders}/`),
    await orders.vm.startLoad(`http://${balancer.address}:${at.web}/`),
  ];
  const adminOf =
    ({ vm }: typeof web) =>
    (path: string) =>
      vm.admin(path);
  const rotate = (
    server: RunningServer,
    own: readonly (typeof web)[],
    partner: RunningServer,
    peer: typeof web,
  ) =>
    replaceCa(
      {
        json: (...words) => server.json(...words),
        sidecars: own.map(adminOf),
        machines: own.map(({ vm }) => vm),
      },
      {
        sidecar: adminOf(peer),
        // The partner would fetch the bundle by itself, but only after minutes.
        refresh: () =>
          eventually('the partner fetches the bundle', async () =>
            when(
              (await partner.cli('federation', 'refresh', '-id', server.trustDomain)).code === 0,
            ),
          ),
      },
    );
  try {
    await rotate(east, [web, report], west, orders);
    await rotate(west, [orders], east, web);
  } finally {
    t.diagnostic(`requests: ${(await Promise.all(stops.map((stop) => stop()))).join(' and ')}`);
  }
  assert.match((await call(web, at.orders)) + (await call(orders, at.web)), /answer[^]*answer/);
});

test('removing the last policy denies the federated caller again', async (t) => {
  await hasPolicies(t);
  web.allow();
  await waitFor(orders, at.web, /failed/);
  assert.match(await call(report, at.web), /answer/);
});

test('connect() on a virtual machine is refused by a closed port in its networks', async (t) => {
  await isInstalled(t);
  const dial = `import socket; print(socket.socket().connect_ex(("${orders.address}", 7999)))`;
  assert.equal(web.shell(`python3 -c '${dial}'`), `${constants.errno.ECONNREFUSED}\n`);
});

test('a machine sends no plaintext to a strict port, and only SSH outside its plaintext networks', async (t) => {
  await isInstalled(t);
  for (const host of [orders.address, orders.service])
    assert.equal(await run(web, 'watched_call', host, 8080), 'failed, hidden');
  assert.equal(await run(report, 'watched_call', orders.service, 7000), 'failed, hidden');
  assert.equal(await run(report, 'watched_call', orders.address, 7000), 'answered, readable');
  assert.equal(await run(report, 'watched_call', orders.service, 22), 'answered, readable');
});

test('a second mesh install keeps the sidecar, and the rules return after the firewall was reloaded', async (t) => {
  await isInstalled(t);
  const { vm, workload } = web;
  const state = () => vm.shell('systemctl show -p MainPID sigil-mesh-sidecar; nft list tables');
  const first = await state();
  await vm.join(workload);
  assert.equal(await state(), first);
  await vm.shell(`cd /etc/systemd/system
    printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=nft flush ruleset\\nExecReload=nft flush ruleset\\n' >nftables.service
    systemctl daemon-reload; systemctl stop sigil-mesh-rules`);
  for (const verb of ['start', 'reload', 'restart']) {
    await vm.shell(`systemctl ${verb} nftables`);
    await eventually(`the rules are back after ${verb}`, async () =>
      when((await state()) === first),
    );
  }
});

test('without the sidecar the named ports stay closed, while SSH, other networks and the agent keep working', async (t) => {
  await isInstalled(t);
  const { vm } = web;
  const tables = () => vm.log.split('The mesh table is complete').length;
  await vm.shell('systemctl stop sigil-mesh-sidecar');
  const known = tables();
  await vm.shell('systemctl restart sigil-mesh-agent');
  await eventually('the agent reaches the server', () => when(tables() > known));
  assert.equal(await connect(web, orders.address, 22)('out'), 'out');
  assert.equal(await connect(orders, web.address, 22)('in'), 'in');
  assert.equal(await connect(web, orders.service, 7000)('elsewhere'), 'elsewhere');
  assert.equal(await connect(web, orders.address, 7000)('redirected'), undefined);
  assert.equal(await orders.vm.get(web.address, 8080), 'failed');
});

test('the enabled units start everything at a boot', async (t) => {
  await isInstalled(t);
  await web.vm.shell(`systemctl stop 'sigil-mesh-*' multi-user.target; test -z "$(nft list tables)"
    systemctl start multi-user.target`);
  await waitFor(report, at.web, /answer/);
});

test('mesh uninstall removes rules, units and files, and can be repeated', async (t) => {
  await isInstalled(t);
  await web.vm.uninstall();
  await web.vm.uninstall();
  assert.equal(await traces(web), '');
  assert.match(await orders.vm.get(web.address, 8080), /answer/);
});
