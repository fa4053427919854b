// Tests that a pod's rules keep plaintext for a strict port, or for an unlisted network, off its network interface.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { markedKey, scopeKey } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { run, start } from './failure-peer.ts';
import { shell, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
const [node, balancer, excluded, outOfScope] = [
  '10.211.0.1',
  '10.211.2.1',
  '10.211.9.1',
  '10.211.3.1',
];
const exclusions = {
  'sigil/exclude-outbound-ports': '81',
  'sigil/exclude-outbound-networks': `${excluded}/32`,
};
/** The table lacks `unknown`. `limited` may send plaintext only to the Service of `outside`. */
let web: LabPod, limited: LabPod, orders: LabPod, unknown: LabPod, outside: LabPod;

const call = (from: LabPod, host: string, port = 80) => run(from, 'watched_call', host, port);

async function addMeshed(
  account: string,
  options: Parameters<Lab['inject']>[3] = {},
  mode = 'strict',
) {
  const pod = await lab.addPod();
  await (await lab.inject(pod, account, mode, options)).started();
  await start(pod, 'serve', 80).next();
  return pod;
}

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
  outside = await lab.addPod();
  orders = await addMeshed('orders', {
    annotations: { 'sigil/exclude-inbound-ports': '82', 'sigil/permissive-ports': '83' },
  });
  lab.table.change([
    podRowOf(orders.address, 'orders', '82'),
    rowOf(orders.service, 80, ['orders']),
    rowOf(outOfScope, 80, ['orders'], 'billing'),
    { key: scopeKey('shop'), scope: { namespaces: ['shop'] } },
  ]);
  unknown = await addMeshed('unknown');
  web = await addMeshed('web', { annotations: exclusions });
  const listed = `${outside.service}/32,${outside.service6}/128`;
  limited = await addMeshed(
    'limited',
    { annotations: { ...exclusions, 'sigil/plaintext-networks': listed } },
    'permissive',
  );
  for (const port of [53, 81, 82, 83]) await start(orders, 'serve', port).next();
  for (const port of [53, 80, 81]) await start(outside, 'serve', port).next();
  shell(`nft 'table inet proxy {
    chain pre {
      ip daddr ${node} tcp dport 30080 dnat ip to ${orders.address}:80
      ip daddr { ${balancer}, ${excluded}, ${outOfScope} } dnat ip to ${orders.address}
    }
    chain post { meta l4proto tcp ct original proto-dst 30080 snat ip to ${node}; }
    chain hops { type filter hook forward priority 0; ct original ip daddr ${balancer} ip ttl set 255; }; }'`);
});
after(() => lab.stop());

for (const [way, target] of Object.entries<() => [string, number?]>({
  'a pod that the table lacks': () => [unknown.address],
  'a pod that the table lacks, over IPv6': () => [unknown.address6],
  'a Service that the table lacks': () => [unknown.service],
  'a node port': () => [node, 30_080],
  'a load balancer that forwards packets': () => [balancer],
  'a namespace outside sigil/mesh-namespaces': () => [outOfScope],
  'an excluded outbound port': () => [orders.address, 81],
  'an excluded outbound network': () => [excluded],
  'port 53': () => [orders.address, 53],
}))
  test(`no plaintext leaves for a strict port at ${way}`, async () => {
    assert.equal(await call(web, ...target()), 'failed, hidden');
  });

test('mTLS works, and plaintext still reaches permissive ports, excluded ports and outside hosts', async () => {
  assert.equal(await call(web, orders.service), 'answered, hidden');
  for (const port of [82, 83]) assert.equal(await call(web, balancer, port), 'answered, readable');
  assert.equal(await call(web, outside.address), 'answered, readable');
});

test('a SPIFFE client reaches a strict port through, past and without a sidecar', async () => {
  const options = JSON.stringify({
    ...(await lab.credentialsOf(idOf('web'))),
    rejectUnauthorized: false,
  });
  for (const [from, port] of [
    [web, 80],
    [web, 81],
    [limited, 80],
    [outside, 80],
  ] as const) {
    const client = `const call = tls.connect(${port}, '${balancer}', ${options}, () => call.write('hello'));
      call.on('data', (data) => process.stdout.write(data, () => process.exit()))`;
    assert.equal(await text(from.spawn(process.execPath, '-e', client).stdout), 'hello');
  }
});

test('a server whose SYN-ACK has only half of the mark is not taken for a strict port', async () => {
  for (const [fields, expected] of [
    ['tcp window set 61463', 'answered, readable'],
    ['tcp urgptr set 21319', 'answered, readable'],
    ['tcp window set 61463 tcp urgptr set 21319', 'failed, hidden'],
  ]) {
    outside.shell(
      `nft 'table inet odd { chain c { type filter hook output priority 0; tcp flags & syn == syn ${fields}; }; }'`,
    );
    const result = await call(web, outside.address);
    outside.shell('nft delete table inet odd');
    assert.equal(result, expected);
  }
});

for (const [what, options] of [
  ['sigil/strict-mark=false', { annotations: { 'sigil/strict-mark': 'false' } }],
  ['the sidecar and rules of 0.4', { release: '0.4', rules: '0.4' }],
  ['a kernel without conntrack marks', { kernelLacks: 'mark' }],
] as const)
  test(`a pod with ${what} neither sets nor obeys the mark, and has mTLS in both directions`, async () => {
    const pod = await addMeshed('other', options);
    lab.table.change([podRowOf(pod.address, 'other')]);
    assert.equal(await call(pod, unknown.service), 'failed, readable');
    assert.equal(await call(web, pod.service), 'failed, readable');
    assert.equal(await call(pod, orders.service), 'answered, hidden');
    assert.equal(await call(web, pod.address), 'answered, hidden');
  });

test('sigil/plaintext-networks lets plaintext reach only its networks and DNS', async () => {
  for (const host of [outside.service, outside.service6])
    assert.equal(await call(limited, host), 'answered, readable');
  assert.equal(await call(limited, outside.address, 53), 'answered, readable');
  for (const host of [outside.address, outside.address6])
    for (const port of [80, 81]) assert.equal(await call(limited, host, port), 'failed, hidden');
  assert.equal(await call(limited, orders.address, 82), 'failed, hidden');
});

test('sigil/plaintext-networks affects neither mTLS, nor calls within the pod, nor its plaintext clients', async () => {
  for (const host of [orders.service, '127.0.0.2', limited.address])
    assert.equal(await call(limited, host), 'answered, hidden');
  for (const host of [limited.address, limited.address6])
    assert.equal(await call(outside, host), 'answered, readable');
});

test("sigil/plaintext-networks holds after conntrack has forgotten the sidecar's connection", async () => {
  const pod = await addMeshed('forgetful', { annotations: { 'sigil/plaintext-networks': 'none' } });
  // The application's connection to the sidecar has a keepalive every 2 s, and so stays.
  pod.shell('echo 4 >/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established');
  const paused = start(pod, 'watched_call', outside.address, 80, 'pause');
  const isTracked = () => pod.shell('cat /proc/net/nf_conntrack').includes('zone-orig=1337');
  await eventually('the sidecar connects', () => when(isTracked()));
  await eventually('conntrack forgets that', () => when(!isTracked()));
  paused.proceed();
  assert.equal(await paused.next(), 'failed, hidden');
});

test('only sigil/plaintext-networks keeps plaintext from a TCP proxy in front of a strict port', async () => {
  const proxy = `net.createServer((client) => stream.pipeline(client, net.connect(80, '${orders.address}'), client, () => {}))
    .listen(90, () => console.log())`;
  await once(outside.spawn(process.execPath, '-e', proxy).stdout, 'data');
  assert.equal(await call(web, outside.address, 90), 'failed, readable');
  assert.equal(await call(limited, outside.address, 90), 'failed, hidden');
});

test('a pod with sigil/plaintext-networks does not start with earlier rules, or on a kernel that refuses them', async () => {
  const annotations = { 'sigil/plaintext-networks': 'none' };
  for (const rules of ['0.2', '0.3', '0.4'] as const)
    await assert.rejects(addMeshed('old', { annotations, rules }), /argument must be/);
  await assert.rejects(
    addMeshed('old', { annotations, kernelLacks: 'mark' }),
    /sigil\/plaintext-networks needs/,
  );
});

test('a strict pod reports a withheld call as refused', async () => {
  for (const [account, host] of Object.entries({ unknown: unknown.address, orders: balancer })) {
    await call(web, host);
    await lab.logged({
      pod: `shop/${account}`,
      outcome: 'refused',
      address: web.address,
      port: 80,
    });
  }
});

test('no plaintext leaves for a strict port while the server or the agent is down', async () => {
  const reused = await lab.addPod();
  await start(reused, 'serve', 80).next();
  assert.equal(await call(web, reused.address), 'answered, readable');
  await (await lab.inject(reused, 'reused', 'strict')).started();
  await start(unknown, 'serve', 84).next();
  lab.tableAgeMs = 20_000;
  for (const host of [unknown.address, unknown.service])
    assert.equal(await call(web, host, 84), 'failed, hidden');
  await lab.stopAgent();
  for (const host of [reused.address, reused.service, reused.address6])
    assert.equal(await call(web, host), 'failed, hidden');
});
