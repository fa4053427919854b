// Tests the mesh behind load balancers: one that rewrites connect(), one that rewrites packets, and HAProxy.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, shell, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
const folder = mkdtempSync(join(tmpdir(), 'sigil-balancers-'));
let web: LabPod, unmeshed: LabPod;

before(async () => {
  const selector = [{ key: 'guarded', operator: 'Exists', values: [] }];
  const rules = [{ callers: ['plaintext', idOf('web')], ports: [7100] }];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    { key: policyKey('shop'), enforced: { policies: [{ name: 'guarded', selector, rules }] } },
  ]);
  await lab.startAgent();
  [web, unmeshed] = [await lab.addPod(), await lab.addPod()];
  await (await lab.inject(web, 'web', 'strict')).started();
});
after(async () => {
  await lab.stop();
  rmSync(folder, { recursive: true });
});

async function addServer(account: string, mode: string, labels = {}) {
  const pod = await lab.addPod('application');
  const sidecar = await lab.inject(pod, account, mode, { labels });
  await sidecar.started();
  return { ...pod, sidecar };
}

function startHaproxy(pod: LabPod, lines: string) {
  const file = join(folder, `haproxy-${pod.address}`);
  const timeouts = 'timeout connect 20s\ntimeout client 60s\ntimeout server 60s';
  writeFileSync(file, `defaults\n${timeouts}\n${lines}\n`);
  const haproxy = pod.spawn('haproxy', '-db', '-f', file);
  return eventually('HAProxy listens', () =>
    pod.shell('ss -Hltnp').includes('haproxy') ? haproxy : undefined,
  );
}

test("a socket load balancer that has the client's address as a frontend changes neither the port nor the client", async (t) => {
  const orders = await addServer('orders', 'permissive', { guarded: '' });
  // The cgroup holds only this sidecar and one client.
  const root = /^\S+ (\S+) cgroup2/m.exec(readFileSync('/proc/mounts', 'utf8'))![1]!;
  const own = root + /^0::(.*)/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))![1]!;
  const cgroup = join(own, `sigil-balancer-${process.pid}`);
  mkdirSync(cgroup);
  writeFileSync(join(cgroup, 'cgroup.procs'), String(orders.sidecar.pid));
  t.after(() => {
    writeFileSync(join(own, 'cgroup.procs'), String(orders.sidecar.pid));
    rmdirSync(cgroup);
  });
  const program = join(folder, 'socket-balancer');
  execFileSync('cc', ['-o', program, join(import.meta.dirname, 'socket-balancer.c')]);

  const ingress = await lab.addPod('application');
  for (const family of ['address', 'address6'] as const) {
    // As if the client were a node with the host port 7100, which leads to port 3306 of another pod.
    execFileSync(program, [cgroup, unmeshed[family], '7100', ingress[family], '3306']);
    const balanced = `echo $$ >${cgroup}/cgroup.procs; exec python3 -c 'import socket; print(socket.create_connection(("${unmeshed[family]}", 7100)).recv(8).decode())'`;
    assert.equal(ingress.shell(balanced), 'greeting\n');
    assert.equal(await connect(unmeshed, orders[family], 7100)(), unmeshed[family]);
  }
});

test('the application sees clients of every first number, whose aliases the sidecar dials', async () => {
  const orders = await addServer('orders', 'permissive');
  const ipv4 = [1, 15, 16, 100, 112, 126, 172, 223, 240].map((first) => `${first}.2.3.4`);
  for (const address of [...ipv4, '2001:db8::', '2fff::a:1', 'fc00::1']) {
    unmeshed.shell(`ip address add ${address} dev eth0 ${address.includes(':') ? 'nodad' : ''}`);
    shell(
      `ip route add ${address} via ${address.includes(':') ? unmeshed.address6 : unmeshed.address}`,
    );
    const to = address.includes(':') ? orders.address6 : orders.address;
    const call = `import socket; print(socket.create_connection(("${to}", 7100), 20, ("${address}", 0)).recv(99).decode(), end="")`;
    assert.equal(await text(unmeshed.spawn('python3', '-c', call).stdout), `${address}\n`);
    unmeshed.shell(`ip address delete ${address}/${address.includes(':') ? 128 : 32} dev eth0`);
  }
});

test('the first mTLS call to each of four pods succeeds through a balancer that rewrites the hop limit, and is logged as mTLS', async () => {
  const pods = [];
  for (let count = 0; count < 4; count++)
    pods.push(await addServer('behind', 'permissive', { guarded: '' }));
  const balancer = '10.211.2.1';
  lab.table.change([rowOf(balancer, 7100, ['behind'])]);
  shell(`nft 'table ip balancer {
    chain choose { type nat hook prerouting priority -100
      ip daddr ${balancer} dnat to numgen inc mod 4 map { ${pods.map((pod, at) => `${at} : ${pod.address}`).join()} }; }
    chain rewrite { type filter hook forward priority 0; ip daddr { ${pods.map((pod) => pod.address).join()} } ip ttl set 255; }
  }'`);
  const caller = await lab.addPod();
  const annotations = { 'sigil/connect-check': 'false' };
  await (await lab.inject(caller, 'web', 'strict', { annotations })).started();
  for (let call = 0; call < pods.length; call++)
    assert.equal(await connect(caller, balancer, 7100)(), caller.address);
  const logged = () => lab.seen.filter(({ pod }) => pod.startsWith('shop/behind'));
  await eventually('each pod logs a call', () =>
    when(new Set(logged().map(({ pod }) => pod)).size === 4),
  );
  assert.deepEqual(new Set(logged().map(({ outcome }) => outcome)), new Set(['mtls']));
});

suite('a client that waits for the greeting', { concurrency: true }, () => {
  test('reaches a permissive pod through a proxy that also carries mTLS', async () => {
    const [db, proxy] = [await addServer('db', 'permissive'), await lab.addPod()];
    await startHaproxy(proxy, `listen db\nbind :3306\nserver db ${db.address}:3306`);
    lab.table.change([rowOf(proxy.service, 3306, ['db'])]);
    await eventually('a call is mTLS', async () => {
      assert.equal(await connect(web, proxy.service, 3306)(), 'greeting');
      return lab.seen.find(({ pod, outcome }) => pod === 'shop/db' && outcome === 'mtls');
    });
    assert.ok(db.shell('nft list set inet sigil unmarked4').includes(proxy.address));
    assert.equal(await connect(unmeshed, proxy.service, 3306)(), 'greeting');
  });

  test('is reported when a strict pod refuses it', async () => {
    const db = await addServer('vault', 'strict');
    assert.equal(await connect(unmeshed, db.address, 3306)(), undefined);
    await lab.logged({ pod: 'shop/vault', outcome: 'refused', port: 3306 });
  });
});

test("HAProxy's health checks take a meshed backend out on whose port nothing listens", async () => {
  const [alive, dead, proxy] = [
    await addServer('backend', 'strict'),
    await lab.addPod(),
    await lab.addPod(),
  ];
  lab.table.change([alive, dead].map(({ address }) => podRowOf(address, 'backend')));
  await (await lab.inject(dead, 'backend', 'strict')).started();
  await (await lab.inject(proxy, 'proxy', 'strict')).started();
  const servers = Object.entries({ alive, dead }).map(
    ([name, { address }]) => `server ${name} ${address}:7000 check inter 200ms`,
  );
  // Without retries, each call to the dead backend would fail.
  const haproxy = await startHaproxy(
    proxy,
    `listen echo\nbind :80\nretries 0\n${servers.join('\n')}`,
  );
  let log = '';
  haproxy.stderr.on('data', (part: Buffer) => (log += part.toString()));
  while (!log.includes('is DOWN')) await once(haproxy.stderr, 'data');
  assert.match(log, /echo\/dead is DOWN.*Connection refused/);
  for (let call = 0; call < 4; call++)
    assert.equal(await connect(proxy, '127.0.0.1', 80)('hello'), 'hello');
});

test("a neighbour cannot reach a pod's loopback address, where its outside APIs listen", async () => {
  const orders = await addServer('orders', 'permissive');
  const standIn = '10.211.3.1';
  // The router acts as a neighbour on the pod's link that writes its own packets.
  const forge = (address: string) =>
    shell(`ip route replace ${standIn} via ${orders.address}; nft 'table ip forged; delete table ip forged; table ip forged {
      chain there { type filter hook postrouting priority 200; ip daddr ${standIn} ip daddr set ${address}; }
      chain back { type filter hook prerouting priority -400; ip saddr ${address} ip saddr set ${standIn}; }
    }'`);
  const call = (seconds: number) =>
    text(
      unmeshed.spawn(
        'python3',
        '-c',
        `import socket; print(len(socket.create_connection(("${standIn}", 7100), ${seconds}).recv(99)) > 0)`,
      ).stdout,
    );
  forge(orders.address);
  assert.equal(await call(20), 'True\n');
  forge('127.0.0.1');
  assert.equal(await call(3), '');
});
