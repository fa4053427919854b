import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { buffer } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { markedKey, Table, type Row } from '../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, shell, type LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();
let web: LabPod, unmeshed: LabPod, permissivePod: LabPod, strict: LabPod;
let webSidecar: LabSidecar, permissiveSidecar: LabSidecar;

before(async () => {
  [web, unmeshed] = [await lab.addPod(), await lab.addPod()];
  [permissivePod, strict] = [await lab.addPod('application'), await lab.addPod('application')];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    ...[7000, 7100, 3306].map((port) => rowOf(permissivePod.service, port, ['lenient'])),
    ...[7000, 3306, 7001].map((port) => rowOf(strict.service, port, ['other', 'strict'])),
    rowOf(strict.address6, 7000, ['strict']),
    rowOf(strict.address, 7000, ['other']),
  ]);
  await lab.startAgent();
  webSidecar = await lab.inject(web, 'web', 'strict');
  permissiveSidecar = await lab.inject(permissivePod, 'lenient', 'permissive');
  const others = [
    permissiveSidecar,
    await lab.inject(strict, 'strict', 'strict', {
      annotations: {
        'sigil/exclude-inbound-ports': '9090',
        'sigil/permissive-ports': '7100',
        'prometheus.io/scrape': 'true',
        'prometheus.io/port': '8080',
      },
      container: {
        livenessProbe: { httpGet: { port: 8080, path: 'a b?cost=$(POD_IP)&%REQ(x)%' } },
        readinessProbe: { tcpSocket: { port: 7000 } },
        startupProbe: { tcpSocket: { port: 7001 } },
        lifecycle: {
          preStop: { httpGet: { port: 8080, path: '/moved' } },
          postStart: { httpGet: { port: 7000, scheme: 'HTTPS' } },
        },
      },
    }),
  ];
  for (const one of [webSidecar, ...others]) await one.started();
});
after(() => lab.stop());

async function changeTable(rows: readonly Row[]): Promise<void> {
  const updates = () => webSidecar.metric('cluster_manager_cds_update_success');
  const baseline = await updates();
  lab.table.change(rows);
  await eventually('Envoy takes the change', async () => when((await updates()) > baseline));
}

test('a call to a ClusterIP is mTLS, and the log names both identities while it is open', async () => {
  assert.equal(await connect(web, permissivePod.service, 7000)('hello'), 'hello');
  await lab.logged({
    pod: 'shop/lenient',
    outcome: 'mtls',
    port: 7000,
    peer_id: idOf('web'),
    own_id: idOf('lenient'),
    detail: 'TLS 1.3',
    count: 1,
  });
});

test('a call succeeds with any of the listed identities, also over IPv6', async () => {
  assert.equal(await connect(web, strict.service, 7000)('over four'), 'over four');
  assert.equal(await connect(web, strict.address6, 7000)('over six'), 'over six');
});

test('a pod with another identity behind the address is refused', async () => {
  assert.equal(await connect(web, strict.address, 7000)('secret'), undefined);
  // Once for each attempt.
  assert.equal(await webSidecar.metric('cluster_ssl_fail_verify_san'), 3);
  assert.match(
    (await lab.logged({ outcome: 'handshake_failed', address: web.address })).detail,
    /ALERT/,
  );
});

test('a call to a destination without identities is refused', async () => {
  await changeTable([rowOf(permissivePod.address6, 7000, [])]);
  await eventually('the call is refused', async () =>
    when((await connect(web, permissivePod.address6, 7000)('secret')) === undefined),
  );
});

test('a plaintext client reaches a permissive pod but not a strict one', async () => {
  assert.equal(await connect(unmeshed, permissivePod.address, 7000)('hello'), 'hello');
  assert.equal(await connect(unmeshed, strict.address, 7000)('hello'), undefined);
  await lab.logged({ pod: 'shop/lenient', outcome: 'plain', address: unmeshed.address });
  await lab.logged({ pod: 'shop/strict', outcome: 'refused', address: unmeshed.address });
});

test('an accepted plaintext request is not logged as a failure', async () => {
  assert.match(
    String(
      await buffer(
        unmeshed.spawn('busybox', 'wget', '-qO-', `http://${permissivePod.address}:8080/`).stdout,
      ),
    ),
    /answer/,
  );
  await lab.logged({ port: 8080, outcome: 'plain', detail: '' });
  // Cause a later line in the failure log, to be sure that any earlier one has arrived.
  await connect(unmeshed, strict.address, 3306)('hello');
  await lab.logged({ port: 3306, outcome: 'refused' });
  assert.deepEqual(
    lab.seen.filter(({ port }) => port === 8080).map(({ outcome }) => outcome),
    ['plain'],
  );
});

test('a server-first protocol works over mTLS in both modes, and no plaintext client waits for the TLS inspector', async () => {
  for (const [name, pod] of Object.entries({ lenient: permissivePod, strict })) {
    assert.equal(await connect(web, pod.service, 3306)(), 'greeting');
    await lab.logged({ pod: `shop/${name}`, outcome: 'mtls', port: 3306 });
  }
  assert.equal(await connect(unmeshed, strict.service, 3306)('hello'), undefined);
  for (const port of [3306, 7100])
    assert.ok(await connect(unmeshed, permissivePod.address, port)());
  assert.equal(await permissiveSidecar.metric('listener_downstream_pre_cx_timeout'), 0);
});

test('a strict pod accepts plaintext clients on its permissive ports, and mTLS too', async () => {
  assert.equal(await connect(unmeshed, strict.address, 7100)(), unmeshed.address);
  await changeTable([rowOf(strict.service, 7100, ['strict'])]);
  await eventually('the call is mTLS', async () => {
    assert.equal(await connect(web, strict.service, 7100)(), web.address);
    return lab.seen.find(
      ({ pod, port, outcome }) => `${pod} ${port} ${outcome}` === 'shop/strict 7100 mtls',
    );
  });
});

test('a call outside the mesh is logged as plaintext by the caller', async () => {
  assert.equal(await connect(web, permissivePod.address, 7000)('hello'), 'hello');
  await lab.logged({
    pod: 'shop/web',
    outcome: 'sent_plain',
    address: permissivePod.address,
    port: 7000,
  });
});

test('the counters of connections and bytes keep the names of release 0.2', async () => {
  const read = (prefix: string) =>
    Promise.all(
      ['total', 'rx_bytes_total', 'tx_bytes_total'].map((name) =>
        webSidecar.metric(`tcp_downstream_cx_${name}`, `envoy_tcp_prefix="${prefix}"`),
      ),
    );
  const readBoth = async () => [...(await read('out_mesh')), ...(await read('out_plain'))];
  for (const [call, change] of [
    [() => connect(web, permissivePod.service, 3306)(), [1, 0, 'greeting\n'.length, 0, 0, 0]],
    [() => connect(web, permissivePod.address, 7000)('hello'), [0, 0, 0, 1, 6, 6]],
  ] as const) {
    const expected = (await readBoth()).map((value, at) => value + (change[at] ?? 0)).join();
    await call();
    // Envoy counts bytes after it has sent them.
    await eventually(`the counters are ${expected}`, async () =>
      when((await readBoth()).join() === expected),
    );
  }
  assert.deepEqual(await read('out'), [0, 0, 0]);
  assert.ok((await permissiveSidecar.metric('cluster_upstream_cx_total', '"application"')) > 0);
});

test("a called sidecar's TLS counters equal those of release 0.2, whichever chain a call takes", async () => {
  const pods = {
    legacy: await lab.addPod('application'),
    counted: await lab.addPod('application'),
  };
  const annotations = { 'sigil/http-ports': '8080' };
  const counters = [];
  for (const [name, pod] of Object.entries(pods)) {
    const sidecar = await lab.inject(pod, name, 'strict', { annotations });
    await sidecar.started();
    await changeTable([7000, 8080].map((port) => rowOf(pod.service, port, [name])));
    const read = async () => {
      const page = await (await fetch(`http://${pod.address}:15021/metrics`)).text();
      return page.match(/^(# TYPE )?envoy_listener_ssl_(?!certificate).*/gm)?.toSorted();
    };
    assert.equal(await connect(web, pod.service, 7000)('hello'), 'hello');
    const afterOne = await read();
    assert.match(String(await connect(web, pod.service, 8080)('GET / HTTP/1.0\r\n\r')), / 200 OK/);
    assert.equal(await sidecar.metric('ssl_handshake'), 0);
    counters.push([afterOne, await read()]);
  }
  assert.deepEqual(counters[1], counters[0]);
  assert.match(String(counters[1]), /envoy_listener_ssl_handshake\S+ 2/);
});

test('the application sees its own address when the pod opts out or has the rules of 0.2, and the log records that', async () => {
  await lab.logged({ pod: 'shop/lenient', hides_client_address: false });
  const variants = {
    'opt-out': { annotations: { 'sigil/client-address': 'false' } },
    'old-rules': { rules: '0.2' },
  } as const;
  for (const [name, options] of Object.entries(variants)) {
    const pod = await lab.addPod('application');
    await (await lab.inject(pod, name, 'permissive', options)).started();
    await changeTable([rowOf(pod.service, 7100, [name])]);
    await eventually('the call is mTLS', async () => {
      assert.equal(await connect(web, pod.service, 7100)(), pod.address);
      return lab.seen.find(
        (one) => one.pod === `shop/${name}` && one.outcome === 'mtls' && one.hides_client_address,
      );
    });
    assert.equal(await connect(unmeshed, pod.address, 7000)('plaintext'), 'plaintext');
  }
});

test('no call fails where the network removes both marks of mTLS, with or without TCP timestamps', async (t) => {
  t.after(() => shell('nft delete table inet scrub'));
  for (const [timestamps, port, first] of [
    [1, 7000, 'hello'],
    [0, 3306, undefined],
  ] as const) {
    const pod = await lab.addPod();
    pod.shell(`echo ${timestamps} >/proc/sys/net/ipv4/tcp_timestamps`);
    shell(
      `nft 'table inet scrub { chain c { type filter hook forward priority 0; ip saddr ${pod.address} ip ttl set 64 tcp flags == syn tcp window set 64240; }; }'`,
    );
    await (await lab.inject(pod, `scrubbed${port}`, 'strict')).started();
    for (let call = 0; call < 2; call++)
      assert.equal(await connect(pod, permissivePod.service, port)(first), first ?? 'greeting');
    await lab.logged({ outcome: 'mtls', peer_id: idOf(`scrubbed${port}`) });
    assert.match(
      permissivePod.shell('nft list set inet sigil unmarked4'),
      new RegExp(`${pod.address} `),
    );
  }
});

test("clients do not share the called pod's source ports", async () => {
  const pod = await lab.addPod('application');
  await (await lab.inject(pod, 'narrow', 'permissive')).started();
  pod.shell('echo 40000 40099 >/proc/sys/net/ipv4/ip_local_port_range');
  const calls = `import socket
held = [socket.create_connection(("${pod.address}", 7000), 20) for _ in range(80)]
print(sum(s.send(b"x") and len(s.recv(1)) for s in held), end="", flush=True)
input()`;
  for (const client of [unmeshed, await lab.addPod(), await lab.addPod()])
    assert.equal(String(await once(client.spawn('python3', '-c', calls).stdout, 'data')), '80');
});

test('a call from the source port of a sidecar connection that was just reset still passes the sidecar', async () => {
  const [client, server] = [await lab.addPod(), await lab.addPod()];
  lab.table.change([rowOf(server.service, 7000, ['resetting'])]);
  for (const one of [
    await lab.inject(client, 'reusing', 'strict'),
    await lab.inject(server, 'resetting', 'strict'),
  ])
    await one.started();
  const reset = `net.createServer((socket) => socket.on('data', (data) => (data.includes('r') ? socket.resetAndDestroy() : socket.write(data)))).listen(7000, console.log)`;
  await once(server.spawn(process.execPath, '-e', reset).stdout, 'data');
  // conntrack keeps a reset connection for 10 s, and would take the application's new one for it.
  const calls = `import re, socket, subprocess
def call(port=0):
  s = socket.create_connection(("${server.service}", 7000), 20, ("", port)); s.send(b"x"); assert s.recv(1) == b"x"; return s
first = call()
ports = re.findall(r"${client.address}:(\\d+)", subprocess.getoutput("ss -Htn dst ${server.service}"))
[port] = {int(one) for one in ports} - {first.getsockname()[1]}
first.send(b"r")
try: first.recv(1)
except ConnectionResetError: call(port); print("passed", end="")`;
  const { stdout, stderr } = client.spawn('python3', '-c', calls);
  assert.deepEqual((await Promise.all([buffer(stdout), buffer(stderr)])).map(String), [
    'passed',
    '',
  ]);
});

test('a call from the source port of an unanswered sidecar connection still passes the sidecar', async () => {
  const [client, server] = [await lab.addPod(), await lab.addPod('application')];
  lab.table.change([rowOf(server.service, 7000, ['late'])]);
  for (const one of [
    await lab.inject(client, 'early', 'strict'),
    await lab.inject(server, 'late', 'strict'),
  ])
    await one.started();
  const call = async (port: string) => {
    const script = `import socket
s = socket.create_connection(("${server.service}", 7000), 20, ("", ${port})); s.send(b"x"); print(s.recv(1).decode(), end="")`;
    return String(await buffer(client.spawn('python3', '-c', script).stdout));
  };
  // Reject calls as kube-proxy does for a Service without endpoints, and record their source ports. The pod's conntrack
  // keeps the sidecar's attempts for 2 minutes.
  shell(`nft 'table ip no_endpoints {
    set ports { type inet_service; flags dynamic; }
    chain pre { type filter hook prerouting priority -200; ip daddr ${server.service} add @ports { tcp sport } reject; }
  }'`);
  assert.equal(await call('0'), '');
  const rejected = execFileSync('nft', ['list set ip no_endpoints ports'], { encoding: 'utf8' });
  const port = /elements = \{ (\d+)/.exec(rejected)?.[1] ?? assert.fail(rejected);
  shell('nft delete table ip no_endpoints');
  assert.equal(await call(port), 'x');
});

test('a nested container calls out of a strict pod, and a port that the pod publishes for it refuses plaintext', async () => {
  for (const mode of ['strict', 'permissive']) {
    const [pod, nested] = [await lab.addPod(), await lab.addPod('application')];
    await (await lab.inject(pod, `docker-${mode}`, mode)).started();
    nested.shell('ip link delete eth0');
    pod.shell(`ip link add docker0 up type veth peer name eth0 netns ${nested.netns}; ip address add 172.17.0.1/24 dev docker0
      echo 1 >/proc/sys/net/ipv4/ip_forward
      nft 'table ip docker { chain pre { type nat hook prerouting priority -100; tcp dport 8000 dnat to 172.17.0.2:7000; }
        chain post { type nat hook postrouting priority 100; ip saddr 172.17.0.0/24 masquerade; }; }'`);
    nested.shell(
      'ip link set eth0 up; ip address add 172.17.0.2/24 dev eth0; ip route add default via 172.17.0.1',
    );
    assert.equal(await connect(nested, permissivePod.address, 7100)(), pod.address);
    assert.equal(
      await connect(unmeshed, pod.address, 8000)('published'),
      mode === 'strict' ? undefined : 'published',
    );
  }
});

test('a client that sends a megabyte and half-closes gets the whole echo', async () => {
  for (const bytes of [1, 1_000_000]) {
    const { stdin, stdout } = web.spawn('busybox', 'nc', strict.service, '7000');
    stdin.end(Buffer.alloc(bytes));
    assert.equal((await buffer(stdout)).length, bytes);
  }
});

test('a caller without the connect check logs a port on which the application does not listen as unreachable', async () => {
  const pod = await lab.addPod();
  const annotations = { 'sigil/connect-check': 'false' };
  await (await lab.inject(pod, 'unchecked', 'strict', { annotations })).started();
  assert.equal(await connect(pod, strict.service, 7001)('hello'), undefined);
  await lab.logged({
    pod: 'shop/unchecked',
    outcome: 'unreachable',
    address: strict.service,
    port: 7001,
  });
});

test('under the rules of 0.2, the called sidecar logs a closed port with both identities', async () => {
  const pod = await lab.addPod();
  await (await lab.inject(pod, 'empty', 'strict', { rules: '0.2' })).started();
  await changeTable([rowOf(pod.service, 7002, ['empty'])]);
  assert.equal(await connect(web, pod.service, 7002)('hello'), undefined);
  await lab.logged({
    outcome: 'port_closed',
    own_id: idOf('empty'),
    peer_id: idOf('web'),
    port: 7002,
  });
});

test('a pod calls itself by its Service, its address and loopback', async () => {
  for (const address of [strict.service, strict.address, '127.0.0.1'])
    assert.equal(await connect(strict, address, 7000)('me'), 'me');
});

test('a call to a port of the sidecar itself is refused, and does not loop', async () => {
  const admin = connect(permissivePod, '127.0.0.1', 15001);
  assert.equal(
    await admin('POST /quitquitquit HTTP/1.1\r\nhost: a\r\n\r'),
    'HTTP/1.1 403 Forbidden',
  );
  for (const port of [15006, 15037, 15038, 15039])
    assert.equal(await connect(web, permissivePod.address, port)('loop'), undefined);
});

test('a strict pod accepts plaintext only for its probes, its scrape and an excluded port', async () => {
  const get = (rest: string, method = 'GET') =>
    fetch(`http://${strict.address}:${rest}`, { method, redirect: 'manual' });
  const text = async (rest: string) => (await get(rest)).text();
  assert.equal(
    await text('15021/probe/app/livenessProbe'),
    'answer to /a%20b?cost=$(POD_IP)&%REQ(x)%\n',
  );
  assert.equal(await text('15021/application/metrics?name=up'), 'answer to /metrics\n');
  assert.equal(await text('9090/open'), 'answer to /open\n');
  assert.equal((await get('15021/probe/app/readinessProbe')).status, 200);
  assert.equal((await get('15021/probe/app/startupProbe')).status, 503);
  const moved = await get('15021/probe/app/preStop');
  assert.deepEqual(
    [moved.status, moved.headers.get('location'), await moved.text()],
    [200, null, 'answer to /moved\n'],
  );
  for (const path of [
    'probe/app/preStop/more',
    'probe/app/preStop?more',
    'metrics?filter=x',
    'config_dump',
  ])
    assert.equal((await get(`15021/${path}`)).status, 404, path);
  assert.equal((await get('15021/probe/app/preStop', 'POST')).status, 404);
  await assert.rejects(get('8080/'));
});

test('excluded ports and networks bypass the sidecar', async () => {
  const pod = await lab.addPod();
  const annotations = {
    'sigil/exclude-outbound-ports': '3300-3310,3306',
    'sigil/exclude-outbound-networks': '10.211.1.7/24, 10.211.1.0/25, FD00::/16',
  };
  (await lab.inject(pod, 'bypass', 'strict', { annotations })).stop();
  assert.equal(await connect(pod, permissivePod.address, 3306)(), 'greeting');
  assert.equal(await connect(pod, permissivePod.service, 7000)('over four'), 'over four');
  assert.equal(await connect(pod, permissivePod.address6, 7000)('over six'), 'over six');
  assert.equal(await connect(pod, permissivePod.address, 7000)('caught'), undefined);
});

test('without the rules the startup probe fails, although Envoy is ready', async () => {
  const pod = await lab.addPod();
  await lab.inject(pod, 'bare', 'strict', { rules: 'none' });
  await eventually('Envoy is ready', async () =>
    when((await fetch(`http://${pod.address}:15021/ready`)).ok),
  );
  await assert.rejects(fetch(`http://${pod.address}:15020/ready`));
});

test('changed identities and a removal apply immediately to new connections, and open ones stay', async () => {
  const pod = await lab.addPod();
  const sidecar = await lab.inject(pod, 'patient', 'strict');
  await sidecar.started();
  const open = connect(pod, strict.address6, 7000);
  assert.equal(await open('before'), 'before');
  const row = rowOf(strict.address6, 7000, ['strict']);
  for (const [change, answer] of [
    [rowOf(strict.address6, 7000, ['other']), undefined],
    [row, 'a new call'],
    [{ key: row.key }, undefined],
    [row, 'a new call'],
  ] as const) {
    lab.table.change([change]);
    await eventually('the worker has the change', async () =>
      when((await connect(pod, strict.address6, 7000)('a new call')) === answer),
    );
  }
  assert.equal(await open('after'), 'after');
});

test('an agent restart closes no connection, and removes destinations that were deleted meanwhile', async () => {
  const open = connect(web, strict.service, 7000);
  assert.equal(await open('before'), 'before');
  const counts = () =>
    Promise.all(
      ['listener_manager_listener_modified', 'cluster_manager_cluster_modified'].map((name) =>
        webSidecar.metric(name),
      ),
    );
  const [listeners, clusters = 0] = await counts();
  const rows = [...lab.table.keys()].flatMap((key) =>
    key.endsWith('_7001') ? [] : structuredClone(lab.table.get(key)!),
  );
  await lab.stopAgent();
  lab.table = new Table();
  await lab.startAgent();
  assert.equal(await connect(web, strict.service, 7000)('without a table'), 'without a table');
  await changeTable(rows);
  // The deleted destination is plaintext until it is removed.
  assert.deepEqual(await counts(), [listeners, clusters + 1]);
  assert.equal(await open('after'), 'after');
  assert.deepEqual(
    lab.log.lines.filter((line) => line.includes('refused its configuration')),
    [],
  );
});

test('a sidecar uses a new X509-SVID and bundle, and keeps its connections', async () => {
  const [client, server] = [await lab.addPod(), await lab.addPod('application')];
  await changeTable([rowOf(server.service, 7000, ['rotated'])]);
  const caller = await lab.inject(client, 'rotated-client', 'strict');
  const called = await lab.inject(server, 'rotated', 'strict');
  await Promise.all([caller.started(), called.started()]);
  const call = () => connect(client, server.service, 7000);
  const early = call();
  assert.equal(await early('hello'), 'hello');
  const next = await createTestCa({ trustDomain: 'example.test' });
  await called.useCa(next);
  await eventually('a caller of the old CA fails', async () => when((await call()('a')) !== 'a'));
  await caller.useCa(next);
  await eventually('a caller of the new CA passes', async () => when((await call()('b')) === 'b'));
  assert.equal(await early('after'), 'after');
});
