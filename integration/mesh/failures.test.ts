// Tests that an application notices a closed port, a silent host and a vanished peer as it would without the mesh. The kernel's
// timers cannot be injected, so the tests that need them run at the same time.
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { markedKey } from '../../mesh/destinations/table.ts';
import { podRowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { run, start } from './failure-peer.ts';
import { shell, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
const families = ['address', 'address6'] as const;
let web: LabPod, unmeshed: LabPod;

/** Returns a pod, with a sidecar unless `mode` is `none`. Its peers count as dead after 10 s. */
async function addPod(mode: 'none' | 'strict' | 'permissive', annotations = {}): Promise<LabPod> {
  const pod = await lab.addPod();
  if (mode === 'none') return pod;
  lab.table.change(families.map((family) => podRowOf(pod[family], 'app')));
  const options = { annotations: { 'sigil/peer-timeout': '10s', ...annotations } };
  await (await lab.inject(pod, 'app', mode, options)).started();
  return pod;
}

async function addServer(mode: Parameters<typeof addPod>[0], annotations = {}) {
  const pod = await addPod(mode, annotations);
  const server = start(pod, 'serve', 7000);
  await server.next();
  return { pod, server };
}

/** Makes the node treat the packets that it forwards to and from a pod by this rule. */
function filterAt({ address, address6 }: LabPod, rule: string): () => void {
  const table = `table inet at_${address.replaceAll('.', '_')}`;
  const sides = ['saddr', 'daddr'].flatMap((side) => [
    `ip ${side} ${address} ${rule};`,
    `ip6 ${side} ${address6} ${rule};`,
  ]);
  shell(`nft '${table} { chain c { type filter hook forward priority 0; ${sides.join('')} }; }'`);
  return () => shell(`nft delete ${table}`);
}

/** Sets how long a pod's conntrack remembers a silent, half-closed connection. */
function shortenHalfClose(pod: LabPod, seconds: number): void {
  pod.shell(
    `cd /proc/sys/net/netfilter; echo ${seconds} | tee nf_conntrack_tcp_timeout_close_wait nf_conntrack_tcp_timeout_fin_wait`,
  );
}

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
  [web, unmeshed] = [await addPod('strict'), await addPod('none')];
});
after(() => lab.stop());

for (const [what, rule, expected] of [
  ['a host that does not answer', 'meta l4proto tcp drop', 'timeout'],
  ['a Service without endpoints', 'meta l4proto tcp reject', 'ECONNREFUSED'],
] as const) {
  test(`connect() to ${what} fails as without the mesh`, async () => {
    const { pod } = await addServer('none');
    filterAt(pod, rule);
    const calls = [unmeshed, web].flatMap((from) =>
      families.map((family) => run(from, 'connect', pod[family], 7000, 2)),
    );
    assert.deepEqual(new Set(await Promise.all(calls)), new Set([expected]));
  });
}

test('a wait loop ends only when the server listens, and a check fails after it has stopped', async () => {
  const pod = await addPod('strict');
  const isOpen = () =>
    web.shell(`busybox nc -w 9 ${pod.address} 7000 -e true 2>&1 && echo open || true`) === 'open\n';
  assert.equal(isOpen(), false);
  const server = start(pod, 'serve', 7000);
  await server.next();
  assert.equal(isOpen(), true);
  server.stop();
  await eventually('the check fails', () => when(!isOpen()));
  assert.equal(isOpen(), false);
});

for (const mode of ['none', 'strict'] as const)
  test(`a one-way sender is refused between two listeners of a receiver ${mode === 'none' ? 'without' : 'with'} a sidecar, and loses nothing`, async () => {
    const pod = await addPod(mode);
    const listen = async (port: number) => {
      const receiver = start(pod, 'receive_once', port);
      assert.equal(await receiver.next(), 'listening');
      return receiver;
    };
    const calls = families.map(async (family, index) => {
      const port = 7000 + index;
      const first = await listen(port);
      const sender = start(web, 'send_each', pod[family], port, 'one', 'two');
      assert.deepEqual([await first.next(), await sender.next()], ['one', 'refused']);
      const second = await listen(port);
      sender.proceed();
      assert.deepEqual([await second.next(), await sender.next()], ['two', 'sent']);
    });
    await Promise.all(calls);
  });

test('a destination in steady use is no longer checked', async () => {
  const { pod } = await addServer('none');
  filterAt(pod, 'tcp flags == syn counter');
  assert.equal(await run(web, 'in_turn', pod.address, 7000, 40), 'hello');
  const table = `at_${pod.address.replaceAll('.', '_')}`;
  // Each check is one more SYN than the 40 of the calls.
  shell(`nft list table inet ${table} | grep -E 'packets 4[4-9] '`);
});

test('the server accepts exactly the calls that start at once, and keeps no half-open socket', async () => {
  const { pod, server } = await addServer('strict');
  for (const family of families)
    assert.equal(await run(web, 'crowd', pod[family], 7000, 50), 'hello');
  assert.equal(pod.shell('ss -Htn state syn-recv'), '');
  server.stop();
  let accepted = 0;
  while ((await server.next()) === 'accepted') accepted++;
  assert.equal(accepted, 100);
});

test('a call succeeds although the check lost its first SYN', async () => {
  const { pod } = await addServer('none');
  filterAt(pod, 'tcp flags == syn quota until 100 bytes drop');
  assert.equal(await run(web, 'crowd', pod.address, 7000, 1), 'hello');
});

test('no SYN with data leaves the pod', async () => {
  const { pod } = await addServer('strict');
  filterAt(pod, 'tcp flags == syn meta length != { 60, 80 } counter');
  for (const family of families)
    assert.equal(await run(web, 'fast_open', pod[family], 7000), 'secret');
  const table = `at_${pod.address.replaceAll('.', '_')}`;
  shell(`! nft list table inet ${table} | grep 'packets [1-9]'`);
});

test("a server that knows the rules cannot connect to the application's socket past the sidecar", async () => {
  const { pod } = await addServer('none');
  pod.shell(`nft 'table inet cheat { chain c { type filter hook output priority 0
    tcp flags == syn | ack tcp ackseq set tcp ackseq ^ 0x80000000; }; }'`);
  const call = start(web, 'outlive', pod.address, 7000, 'write');
  // The sidecar's own handshake is spoiled too, so only a call that bypassed it could be answered.
  await eventually('the sidecar has the call', () =>
    when(web.shell(`ss -Htnp state syn-sent dst ${pod.address}`).includes('envoy')),
  );
  assert.equal(pod.shell('ss -Htn state established'), '');
  call.stop();
});

test('with sigil/connect-check=false, connect() succeeds for a closed port', async () => {
  const pod = await addPod('strict', { 'sigil/connect-check': 'false' });
  assert.match(String(await run(pod, 'connect', unmeshed.address, 7000)), /connected|ECONNRESET/);
});

test('each of 300 downloads and uploads ends with its close', async () => {
  const pod = await addPod('strict');
  await start(pod, 'serve_transfers', 7000).next();
  for (const direction of ['down', 'up'])
    assert.equal(await run(web, 'transfers', pod.address, 7000, direction, 300), 'closed');
});

test('the send buffers of both sidecars start large, and still grow', async () => {
  const { pod } = await addServer('strict');
  const sizes = () =>
    [web.shell(`ss -Htnmp dst ${pod.address}`), pod.shell('ss -Htnmp sport 15038')].map((text) =>
      Math.max(...text.matchAll(/envoy.*\s+skmem.*\btb(\d+)/g).map(([, size]) => Number(size))),
    );
  const idle = start(web, 'outlive', pod.address, 7000, 'read');
  await idle.next();
  assert.deepEqual(sizes(), [425_984, 425_984]);
  // Linux sizes a buffer that may grow by the congestion window.
  web.shell(`ip route add ${pod.address} via 10.211.0.1 initcwnd 200`);
  pod.shell(`ip route add ${web.address} via 10.211.0.1 initcwnd 200`);
  const wide = start(web, 'outlive', pod.address, 7000, 'read');
  await wide.next();
  assert.ok(Math.min(...sizes()) > 425_984, sizes().join());
  for (const call of [idle, wide]) call.stop();
});

test("the kernel's ACK for a sidecar's closed connection reaches the server", async () => {
  const { pod } = await addServer('none');
  // The server repeats its FIN, which the caller's kernel answers from TIME_WAIT.
  pod.shell(`nft 'table inet lose {
    chain o { type filter hook output priority 0; tcp flags & fin == fin ct mark set 1 counter; }
    chain i { type filter hook input priority 0; ct mark 1 tcp flags == ack counter drop; }; }'`);
  const count = (chain: string) =>
    Number(/packets (\d+)/.exec(pod.shell(`nft list chain inet lose ${chain}`))?.[1]);
  assert.equal(await run(web, 'crowd', pod.address, 7000, 1), 'hello');
  await eventually('the server has sent five FINs', () => when(count('o') >= 5));
  assert.ok(count('i') > 1);
});

suite('over time', { concurrency: true }, () => {
  test('by default, an outage of 20 s resets neither idle connections nor one that is written to', async () => {
    const [client, pod] = [await lab.addPod(), await lab.addPod()];
    lab.table.change([podRowOf(pod.address, 'app')]);
    for (const one of [client, pod]) await (await lab.inject(one, 'app', 'strict')).started();
    await start(pod, 'serve', 7000).next();
    const open = async () => {
      const call = start(client, 'outlive', pod.address, 7000, 'write');
      assert.equal(await call.next(), 'hello');
      return call;
    };
    const [idle, written] = [await open(), await open()];
    // The outage starts shortly before the first keepalive, so that it takes four.
    await run(client, 'idle', pod.address, 7000, 11);
    const endOutage = filterAt(pod, 'drop');
    written.proceed();
    await run(pod, 'idle', '127.0.0.1', 7000, 20);
    endOutage();
    idle.proceed();
    assert.deepEqual([await idle.next(), await written.next()], ['hello', 'hello']);
  });

  for (const mode of ['none', 'strict'] as const)
    for (const then of ['read', 'write'])
      test(`a client that waits in a ${then} gets a reset when a server ${mode === 'none' ? 'without' : 'with'} a sidecar vanishes`, async () => {
        const { pod } = await addServer(mode);
        const calls = families.map((family) => start(web, 'outlive', pod[family], 7000, then));
        for (const call of calls) assert.equal(await call.next(), 'hello');
        filterAt(pod, 'drop');
        for (const call of calls) call.proceed();
        for (const call of calls) assert.equal(await call.next(), 'ECONNRESET');
        if (mode === 'none') return;
        await eventually("the server's connections end too", () =>
          when(pod.shell('ss -Htn state established sport 7000') === ''),
        );
      });

  for (const mode of ['none', 'strict'] as const)
    test(`a client that is idle or stalls for three times the timeout is not cut off from a server ${mode === 'none' ? 'without' : 'with'} a sidecar`, async () => {
      const { pod } = await addServer(mode);
      const calls = ['idle', 'stall'].flatMap((how) =>
        families.map((family) => run(web, how, pod[family], 7000, 30)),
      );
      assert.deepEqual(await Promise.all(calls), ['hello', 'hello', 'complete', 'complete']);
    });

  for (const [who, mode] of [
    ['a meshed client', 'strict'],
    ['a plaintext client', 'none'],
  ] as const)
    test(`${who} gets an answer that comes later after its half-close than conntrack would wait`, async () => {
      const [client, { pod, server }] = [await addPod(mode), await addServer('permissive')];
      for (const one of mode === 'none' ? [pod] : [pod, client]) shortenHalfClose(one, 20);
      const call = start(client, 'half_close', pod.address, 7000);
      while ((await server.next()) !== 'waiting');
      assert.equal(await run(client, 'idle', pod.address, 7000, 30), 'hello');
      server.proceed();
      assert.equal(await call.next(), 'late');
    });

  const excluded = (side: string) => ({ [`sigil/exclude-${side}bound-ports`]: '7000' });
  for (const [side, addEnds] of [
    [
      'out',
      async () => [await addPod('strict', excluded('out')), await addServer('none')] as const,
    ],
    ['in', async () => [unmeshed, await addServer('strict', excluded('in'))] as const],
  ] as const)
    test(`an answer on an excluded ${side}bound port arrives after conntrack has forgotten the half-closed connection`, async () => {
      const [client, { pod, server }] = await addEnds();
      const meshed = side === 'out' ? client : pod;
      shortenHalfClose(meshed, 1);
      const call = start(client, 'half_close', pod.address, 7000);
      while ((await server.next()) !== 'waiting');
      await eventually('conntrack forgets it', () =>
        when(!meshed.shell('cat /proc/net/nf_conntrack').includes('port=7000 ')),
      );
      server.proceed();
      assert.equal(await call.next(), 'late');
    });
});
