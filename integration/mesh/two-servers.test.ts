// Tests two clusters of one trust domain that have a server each, below one upstream CA. Each cluster consists of one machine.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { prerequisite } from '../harness/prerequisite.ts';
import { startServer } from '../harness/server.ts';
import { Workspace } from '../harness/workspace.ts';
import { createUpstream, writeFiles } from '../spire/disk-upstream.ts';
import type { LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';
import { machineWorkload, VirtualMachine } from './virtual-machine.ts';

const lab = new Lab();
const workspace = new Workspace();
const node = '10.211.0.1';
const idOf = (name: string) => `spiffe://demo.test/ns/shop/sa/${name}`;
const pods = { web: await lab.addPod('application'), orders: await lab.addPod('application') };
const { root, ca } = await createUpstream('company');
const upstream = writeFiles(workspace, ca, [root]);
let web: Awaited<ReturnType<typeof startCluster>>;
let orders: typeof web;

/** Starts a server, and a machine that calls `peer` of the other cluster. */
async function startCluster(name: 'web' | 'orders', peer: typeof name, port: number) {
  const { address, netns }: LabPod = pods[name];
  const spec = { addresses: [address], ports: [8080], networks: ['10.211.1.0/24'] };
  const workload = machineWorkload('demo.test', `shop/${name}`, spec);
  const folder = workspace.path(`${name}-manifests`);
  mkdirSync(folder);
  writeFileSync(`${folder}/workload.json`, JSON.stringify(workload));
  const registration = `registration { cluster "${name}" {
    kubernetes = false
    mesh {
      manifests = ["${folder}"]
      service "far/${peer}" { spiffe_ids = ["${idOf(peer)}"], addresses = ["${pods[peer].service}"], ports = [8080] }
    }
  } }`;
  const server = await startServer(workspace, {
    ...{ name: `${name}-server`, bindAddress: node, port },
    plugins: [upstream],
    settings: [registration],
  });
  const vm = await VirtualMachine.start(workspace, name, netns);
  vm.configureAgent({
    trustDomain: 'demo.test',
    server: [node, port],
    bundlePem: await server.bundlePem(),
    joinToken: await server.joinToken(workload.spec.agent),
  });
  await vm.join(workload);
  return { server, vm, workload, folder };
}

before(async () => {
  [web, orders] = await Promise.all([
    startCluster('web', 'orders', 8081),
    startCluster('orders', 'web', 8082),
  ]);
});
after(async () => {
  await workspace.dispose();
  await lab.stop();
});

const callsPass = prerequisite(
  'without a policy, each cluster accepts the callers of the other',
  async () => {
    await web.vm.waitForAnswer(pods.orders.service, 8080, /answer/);
    await orders.vm.waitForAnswer(pods.web.service, 8080, /answer/);
    assert.equal(await web.vm.get(pods.orders.address, 8080), 'failed', 'plaintext is refused');
  },
);

test("a policy admits the other cluster's caller only while an entry has its ID", async (t) => {
  await callsPass(t);
  const rules = [{ from: [{ spiffeID: idOf('web') }] }];
  const spec = { podSelector: {}, mode: 'Enforce', rules };
  writeFileSync(
    `${orders.folder}/policy.json`,
    JSON.stringify({ ...orders.workload, kind: 'MeshPolicy', spec }),
  );
  await web.vm.waitForAnswer(pods.orders.service, 8080, /failed/);
  const id = await orders.server.createEntry({
    spiffeId: idOf('web'),
    parentId: 'spiffe://demo.test/remote',
    selectors: ['remote:web'],
  });
  await web.vm.waitForAnswer(pods.orders.service, 8080, /answer/);
  await orders.server.json('entry', 'delete', '-entryID', id);
  await web.vm.waitForAnswer(pods.orders.service, 8080, /failed/);
});
