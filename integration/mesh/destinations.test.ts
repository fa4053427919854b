// Tests how a sidecar learns its destinations in a large cluster, without the agent, and alongside
// sidecars of release 0.2.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { systemClock } from '../../common/clock/clock.ts';
import { markedKey, podKey, scopeKey } from '../../mesh/destinations/table.ts';
import { maxSurplusClusters } from '../../mesh/xds/fetched-destinations.ts';
import { lingerMs, minGenerationMs } from '../../mesh/xds/outbound-session.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, type LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();
let skippedMs = 0;
/** Its timers are real, because Envoy's are. */
const clock = { ...systemClock, monotonic: () => systemClock.monotonic() + skippedMs };
const otherServices = Array.from({ length: 5_000 }, (_, at) =>
  rowOf(`10.96.${at >> 8}.${at & 255}`, 80, ['other'], `team-${at % 50}`),
);
let web: LabPod, orders: LabPod, ledger: LabPod, permissivePod: LabPod, outside: LabPod;
let webSidecar: LabSidecar;
const clusters = () => webSidecar.metric('cluster_manager_active_clusters');

/** Advances the agent's clock, and makes the agent re-evaluate each sidecar. */
function skip(ms: number): void {
  skippedMs += ms;
  lab.table.change([{ key: scopeKey('unused'), scope: { namespaces: [String(skippedMs)] } }]);
}

before(async () => {
  web = await lab.addPod('application');
  const application = () => lab.addPod('application');
  [orders, ledger, permissivePod, outside] = [
    await application(),
    await application(),
    await application(),
    await application(),
  ];
  lab.table.change([
    ...otherServices,
    rowOf(orders.service, 7000, ['orders']),
    rowOf(ledger.service, 7000, ['ledger'], 'bank'),
    podRowOf(orders.address, 'orders', '9090'),
    podRowOf(orders.address6, 'orders'),
    podRowOf(permissivePod.address, 'lenient'),
  ]);
  await lab.startAgent({ meshClock: clock });
  webSidecar = await lab.inject(web, 'web', 'permissive');
  const others = [
    await lab.inject(orders, 'orders', 'strict', {
      annotations: { 'sigil/exclude-inbound-ports': '9090' },
    }),
    await lab.inject(ledger, 'ledger', 'strict', { namespace: 'bank' }),
    await lab.inject(permissivePod, 'lenient', 'permissive'),
  ];
  for (const one of [webSidecar, ...others]) await one.started();
});
after(() => lab.stop());

test('a sidecar holds only its own namespace of 5,000 Services, and fetches another at the first call', async () => {
  const held = await clusters();
  assert.ok(held < 20, String(held));
  assert.equal(await connect(web, ledger.service, 7000)('hello'), 'hello');
  assert.equal(await clusters(), held + 1);
});

test("a call to a pod's own address is mTLS with its exact identity, unless the port is excluded", async () => {
  for (const address of [orders.address, orders.address6])
    assert.equal(await connect(web, address, 7000)('hello'), 'hello');
  await lab.logged({
    pod: 'shop/orders',
    outcome: 'mtls',
    peer_id: idOf('web'),
    address: web.address6,
  });
  assert.match((await connect(web, orders.address, 9090)('GET / HTTP/1.0\r\n\r')) ?? '', /200 OK/);
  await lab.logged({ pod: 'shop/web', outcome: 'sent_plain', port: 9090 });
});

test("a fetched address tracks its pod's changes: to another identity, out of the mesh and back", async () => {
  const answers = (wanted: string | undefined) =>
    eventually(`the answer is ${String(wanted)}`, async () =>
      when((await connect(web, orders.address, 7000)('hello')) === wanted),
    );
  for (const row of [podRowOf(orders.address, 'other'), { key: podKey(orders.address) }]) {
    lab.table.change([row]);
    await answers(undefined);
    lab.table.change([podRowOf(orders.address, 'orders')]);
    await answers('hello');
  }
});

test('the clusters of addresses that are gone are freed, and open connections stay', async () => {
  const open = connect(web, ledger.service, 7000);
  assert.equal(await open('before'), 'before');
  const held = await clusters();
  // A call to a closed port would not reach the sidecar.
  outside.shell(
    "nft 'table ip open { chain c { type nat hook prerouting priority 0; tcp dport 1000-1999 redirect to :3306; }; }'",
  );
  for (let port = 1000; port < 1000 + maxSurplusClusters; port++)
    await connect(web, outside.address, port)();
  assert.ok(
    (await webSidecar.metric('cluster_manager_cluster_added')) >= held + maxSurplusClusters,
  );
  skip(minGenerationMs);
  await eventually('they are removed', async () => {
    skip(lingerMs);
    return when((await clusters()) < held);
  });
  assert.equal(await open('after'), 'after');
  for (const address of [ledger.service, outside.address])
    assert.equal(await connect(web, address, 7000)('again'), 'again');
});

test('sidecars of 0.2 and current ones call each other with mTLS in both modes, from the first call', async () => {
  assert.equal(lab.table.get(markedKey), undefined);
  lab.table.change([
    ...otherServices.map(({ key }) => ({ key })),
    rowOf(permissivePod.service, 7000, ['lenient']),
  ]);
  for (const mode of ['permissive', 'strict']) {
    const pod = await lab.addPod('application');
    lab.table.change([podRowOf(pod.address, 'legacy')]);
    await (
      await lab.inject(pod, 'legacy', mode, { rules: mode === 'strict' ? '0.2' : 'current' })
    ).started();
    for (const to of [orders, permissivePod])
      assert.equal(await connect(pod, to.service, 7000)('from old'), 'from old');
    await lab.logged({ pod: 'shop/lenient', outcome: 'mtls', address: pod.address });
    assert.equal(await connect(web, pod.address, 7000)('to old'), 'to old');
    await eventually('the old sidecar logs mTLS', () =>
      lab.seen.find((one) => one.own_id === idOf('legacy') && one.outcome === 'mtls'),
    );
    lab.seen.length = 0;
  }
});

test('a permissive pod stops inspecting when the last sidecar of 0.2 is gone, and keeps its connections', async () => {
  const open = connect(outside, permissivePod.address, 7000);
  assert.equal(await open('before'), 'before');
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  // The inspector loses a message of one byte that is followed by the end of the stream.
  const send = `python3 -c 'import socket; s = socket.create_connection(("${permissivePod.address}", 7000)); s.send(b"x"); s.shutdown(1); print(s.recv(1))'`;
  await eventually('one byte arrives', async () =>
    when((await outside.spawn('sh', '-c', send).stdout.toArray()).join() === "b'x'\n"),
  );
  assert.equal(await open('after'), 'after');
});

test('40 clients that stop reading a large answer keep each sidecar within its memory request', async (t) => {
  const server = await lab.addPod('application');
  lab.table.change([rowOf(server.service, 8080, ['bulk'])]);
  const called = await lab.inject(server, 'bulk', 'strict');
  await called.started();
  const sidecars = [called, webSidecar];
  const privateMib = ({ pid }: LabSidecar) =>
    Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
  const before = sidecars.map(privateMib);
  const script = `import socket, sys
clients = [socket.create_connection(("${server.service}", 8080)) for _ in range(40)]
for client in clients: client.sendall(b"GET /bulk HTTP/1.0\\r\\n\\r\\n")
sys.stdin.read()`;
  const clients = web.spawn('python3', '-c', script);
  t.after(() => clients.kill());
  // Envoy pauses and resumes many times while the kernel's buffers grow, and its own are fullest at the end.
  let lastBytes = 0;
  await eventually(
    'both sidecars have stopped reading each answer',
    async () => {
      const flow = (name: string) =>
        webSidecar.metric(`cluster_upstream_flow_control_${name}_reading_total`, '"mesh"');
      const resumed = await flow('resumed');
      const paused = (await flow('paused')) - resumed;
      const previous = lastBytes;
      lastBytes = await called.metric('cluster_upstream_cx_rx_bytes_total', '"application"');
      return when(paused >= 40 && lastBytes === previous);
    },
    { everyMs: 1_000 },
  );
  const growth = sidecars.map((one, at) => privateMib(one) - (before[at] ?? 0));
  t.diagnostic(`MiB: ${growth.map(Math.round).join(' and ')}`);
  // A sidecar requests 48 MiB, and takes 21 when it is idle.
  assert.ok(
    growth.every((mib) => mib < 48 - 21),
    growth.join(),
  );
  called.stop();
});

test('without the agent, known destinations stay mTLS, a first call waits for it, and later a permissive sidecar calls an unknown pod in plaintext', async () => {
  assert.equal(await connect(web, orders.address, 7000)('known'), 'known');
  const reloads = () =>
    webSidecar.metric(
      'extension_config_discovery_network_filter_expiring_pod_networks_config_reload',
    );
  const baseline = await reloads();
  await lab.stopAgent();
  // A database in the pods' subnet, as on AWS and Azure. Its first call must outwait the restart.
  const uptime = () => webSidecar.metric('server_uptime');
  const [waiting, sinceSeconds] = [connect(web, outside.address, 3306)(), await uptime()];
  for (const { service } of [orders, ledger])
    assert.equal(await connect(web, service, 7000)('prefetched'), 'prefetched');
  assert.equal(await connect(web, outside.service, 7100)(), web.address);
  await eventually('the pod networks expire', async () => when((await reloads()) > baseline), {
    everyMs: 500,
  });
  assert.equal(await connect(web, orders.address, 7000)('still known'), 'still known');
  const plaintext = () => webSidecar.metric('cluster_upstream_cx_total', '"passthrough"');
  const before = await plaintext();
  assert.equal(await connect(web, permissivePod.address, 7100)(), web.address);
  assert.equal(await plaintext(), before + 1);
  await eventually('20 s have passed', async () => when((await uptime()) > sinceSeconds + 20), {
    everyMs: 500,
  });
  await lab.startAgent({ meshClock: clock });
  assert.equal(await waiting, 'greeting');
  await eventually('the pod is called with mTLS', async () => {
    await connect(web, permissivePod.address, 7100)();
    return lab.seen.find(({ port, outcome }) => port === 7100 && outcome === 'mtls');
  });
});
