// Tests what a sidecar and its rules do together: refuse a blocked server, and remember a policy across a restart.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { blockedKey, markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, podRowOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import { run, start } from './failure-peer.ts';
import { shell, type LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

const lab = new Lab();
/** A Service that selects `stolen` and `honest`, and leads to the second. */
const mixed = '10.211.2.1';
let web: Meshed, stolen: Meshed, honest: Meshed;

type Meshed = Awaited<ReturnType<typeof addMeshed>>;

async function addMeshed(account: string, options: Parameters<Lab['inject']>[3] = {}) {
  const pod = await lab.addPod();
  lab.table.change([
    podRowOf(pod.address, account),
    podRowOf(pod.address6, account),
    rowOf(pod.service, 80, [account]),
  ]);
  const sidecar = await lab.inject(pod, account, 'permissive', options);
  await sidecar.started();
  await start(pod, 'serve', 80).next();
  return { ...pod, sidecar, account, options };
}

const call = (from: LabPod, host: string, port = 80) => run(from, 'watched_call', host, port);
const callBecomes = (expected: string, from: LabPod, host: string) =>
  eventually(`a call is ${expected}`, async () => when((await call(from, host)) === expected));
const block = (...accounts: string[]) =>
  lab.table.change([{ key: blockedKey, blocked_ids: accounts.map((one) => idOf(one)) }]);
const rulesHave = (pod: LabPod, element: RegExp) =>
  eventually(`the rules have ${String(element)}`, () =>
    when(element.test(pod.shell('nft list table inet sigil_guard'))),
  );

/** Opens a call from web. The returned function uses it again. */
async function open(host: string) {
  const held = start(web, 'outlive', host, 80, 'write');
  assert.equal(await held.next(), 'hello');
  return () => (held.proceed(), held.next());
}

before(async () => {
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    rowOf(mixed, 80, ['honest', 'stolen']),
  ]);
  await lab.startAgent();
  [stolen, honest, web] = [
    await addMeshed('stolen'),
    await addMeshed('honest'),
    await addMeshed('web'),
  ];
  shell(`nft add rule inet proxy pre ip daddr ${mixed} dnat ip to ${honest.address}`);
});
after(() => lab.stop());

test('a block closes open calls to its identity and fails new ones, without plaintext, until it is lifted', async () => {
  const hosts = [stolen.service, stolen.address, stolen.address6];
  const [lost, kept] = [await Promise.all(hosts.map(open)), await open(honest.service)];
  block('stolen');
  for (const host of hosts) await rulesHave(web, new RegExp(`${host} .*expires`));
  for (const use of lost) assert.equal(await use(), 'ECONNRESET');
  assert.equal(await kept(), 'hello');
  for (const host of hosts) assert.equal(await call(web, host), 'failed, hidden');
  await lab.logged({ pod: 'shop/web', outcome: 'unreachable', address: stolen.service });
  block();
  for (const host of hosts) await callBecomes('answered, hidden', web, host);
});

test('a Service with a blocked identity stays usable through its other identities', async () => {
  block('stolen');
  await callBecomes('failed, hidden', web, stolen.service);
  const use = await open(mixed);
  await rulesHave(web, new RegExp(`${mixed} .*expires`));
  assert.equal(await use(), 'hello');
});

test('sidecars of 0.2 and 0.4 refuse a blocked server too', async () => {
  block();
  const callers = [
    await addMeshed('legacy'),
    await addMeshed('old', { release: '0.4', rules: '0.4' }),
  ];
  lab.table.change([{ key: markedKey }]);
  for (const pod of callers) await callBecomes('answered, hidden', pod, stolen.service);
  block('stolen');
  for (const pod of callers) await callBecomes('failed, hidden', pod, stolen.service);
});

test('a restarted agent lifts no block of a server before its table is current', async () => {
  block('stolen');
  await callBecomes('failed, hidden', web, stolen.service);
  await lab.stopAgent();
  block('honest');
  lab.tableAgeMs = Infinity;
  await lab.startAgent();
  await callBecomes('failed, hidden', web, honest.service);
  assert.equal(await call(web, stolen.service), 'failed, hidden');
  lab.tableAgeMs = 0;
  await callBecomes('answered, hidden', web, stolen.service);
});

test('after a restart of its sidecar without the agent, only a pod that never had a policy serves', async () => {
  const labels = { guarded: '' };
  const guarded = [
    await addMeshed('guarded', { labels }),
    await addMeshed('hiding', { labels, annotations: { 'sigil/client-address': 'false' } }),
  ];
  const selector = [{ key: 'guarded', operator: 'Exists', values: [] }];
  const policies = [{ name: 'guarded', selector, rules: [{ callers: [idOf('web')], ports: [] }] }];
  lab.table.change([{ key: policyKey('shop'), enforced: { policies } }]);
  for (const pod of guarded) await rulesHave(pod, /elements = { tcp }/);

  await lab.stopAgent();
  const edit = (argument: string) => argument.replaceAll('"15s"', '"1s"');
  await Promise.all(
    [...guarded, honest].map(async (pod) => {
      pod.sidecar.stop();
      await eventually('the sidecar exits', () => when(!existsSync(`/proc/${pod.sidecar.pid}`)));
      const options = { ...pod.options, edit, rules: 'none' } as const;
      await (await lab.inject(pod, pod.account, 'permissive', options)).started();
    }),
  );
  const client = await lab.addPod();
  for (const family of ['address', 'address6'] as const) {
    for (const pod of guarded) assert.equal(await call(client, pod[family]), 'failed, readable');
    assert.equal(await call(client, honest[family]), 'answered, readable');
  }
  await lab.startAgent();
  for (const pod of guarded) await callBecomes('answered, hidden', web, pod.service);
});
