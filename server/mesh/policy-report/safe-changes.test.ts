// What suggest, check and explain say about a change that would break calls later.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../../../common/kube/kube-object.ts';
import { clusterPoliciesPath } from '../../../mesh/policy/resource.ts';
import {
  deploymentPod,
  policyFile,
  webToOrders,
  withReportingShop,
  type Shop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { runFacts, storeFacts } from '../../../testkit/mesh/stored-facts.ts';

const web = { from: [{ serviceAccount: 'web' }], ports: [8080] };
const defaultDeny = meshPolicy('shop/default-deny', [], { podSelector: {} });
const suggest = async ({ run }: Shop) =>
  (await run('mesh policy suggest $SOCKET -namespace shop')).out;
const check = ({ run }: Shop, policies: readonly KubeObject[], flags = '') =>
  run(`mesh policy check $SOCKET ${flags}-f -`, { stdin: policyFile(policies) });
const ownedPod = (name: string, kind: string, owner: string, labels: object) =>
  deploymentPod(`shop/${name}`, {
    address: '10.0.0.9',
    metadata: { labels, ownerReferences: [{ kind, name: owner, controller: true }] },
  });

test("suggest takes a Rollout's selector from its ReplicaSet, and joins the releases that 0.5 stored", (t) =>
  withReportingShop(t, async (shop) => {
    const matchLabels = (hash: string) => ({ service: 'cart', 'rollouts-pod-template-hash': hash });
    await storeFacts(shop, runFacts('shop/ReplicaSet/cart-6f7d1', matchLabels('6f7d1')));
    await shop.after(
      ownedPod('cart-1', 'ReplicaSet', 'cart-6f7d2', { ...matchLabels('6f7d2'), track: 'blue' }),
    );
    shop.cluster.put('/apis/apps/v1/namespaces/shop/replicasets', {
      metadata: { name: 'cart-6f7d2', uid: '' },
      spec: { selector: { matchLabels: matchLabels('6f7d2') } },
    });
    const out = await suggest(shop);
    assert.match(
      out,
      /name: cart, .*\nspec:\n.*\{ matchLabels: \{ service: cart \} \}\n.*\n.*\n.*\n.*web/,
    );
    assert.doesNotMatch(out, /6f7d/);
    for (const name of ['cart', 'cart-6f7d2'])
      assert.equal(
        (await shop.run(`mesh explain $SOCKET -from shop/${name} -to shop/orders`)).code,
        0,
      );
    const pinned = meshPolicy('shop/cart', [web], {
      podSelector: { matchLabels: matchLabels('6f7d2') },
    });
    assert.match((await check(shop, [pinned])).out, /rollouts-pod-template-hash, which changes/);
  }));

test('suggest warns when it joins runs with different names, or relies on an unknown label', (t) =>
  withReportingShop(t, async (shop) => {
    const facts = ['etl-x7k2b', 'mail-x7k2c'].flatMap((name) =>
      runFacts(`shop/Workflow/${name}`, { workflow: name, completed: 'false' }),
    );
    await storeFacts(shop, facts);
    assert.match(
      await suggest(shop),
      /keeps completed; .*\n# WARNING: the selector also matches shop\/Workflow\/mail-x7k2c/,
    );
  }));

test('suggest warns of a port that may be random, and allows the undeclared range after three', (t) =>
  withReportingShop(t, async (shop) => {
    const containers = [{ name: 'app', ports: [{ containerPort: 50_051 }] }];
    await shop.after(deploymentPod('shop/orders-1', { spec: { containers } }));
    await shop.report(webToOrders({ port: 50_051 }));
    assert.doesNotMatch(await suggest(shop), /random/);
    await shop.report(webToOrders({ port: 40_001 }));
    assert.match(await suggest(shop), /whether port 40001 is random[^]*ports: \[40001, 50051\]/);
    await shop.report(webToOrders({ port: 40_002 }), webToOrders({ port: 55_000 }));
    assert.match(
      await suggest(shop),
      /used random ports[^]*ports: \[50051, "32768-50050", "50052-60999"\]/,
    );
  }));

test('suggest names a caller by its account when that is no longer registered', (t) =>
  withReportingShop(t, async (shop) => {
    await shop.report(webToOrders({ address: '', peer_id: idOf('job') }));
    assert.match(
      await suggest(shop),
      /shop\/job is not registered now[^]*\{ serviceAccount: job \}/,
    );
  }));

test('check fails for a policy that goes back to Audit alone, and passes when all do', (t) =>
  withReportingShop(t, async (shop) => {
    await shop.report(webToOrders());
    await shop.apply(meshPolicy('shop/orders', [web]), defaultDeny);
    const audited = meshPolicy('shop/orders', [web], { mode: 'Audit' });
    const { code, out } = await check(shop, [audited]);
    assert.equal(code, 1);
    assert.match(out, /denied: with the modes as written, /);
    const auditedDeny = { ...defaultDeny, spec: { ...defaultDeny.spec, mode: 'Audit' } };
    assert.equal((await check(shop, [audited, auditedDeny])).code, 0);
  }));

test('check fails for what an API server refuses, but only in a cluster', (t) =>
  withReportingShop(t, async (shop) => {
    const ports = Array.from({ length: 129 }, (_, at) => at + 1);
    const labelled = {
      ...defaultDeny,
      metadata: { ...defaultDeny.metadata, labels: { a: 'b c' } },
    };
    const cases = [
      [meshPolicy('shop/orders_api', [web], { podSelector: {} }), /metadata\.name: must be/],
      [meshPolicy('shop/orders', [{ ...web, ports }]), /rules\[0\]\.ports: must have at most 128/],
      [labelled, /metadata\.labels\.a: must be a label value/],
    ] as const;
    for (const [policy, error] of cases) assert.match((await check(shop, [policy])).err, error);
    Object.defineProperty(shop.mesh, 'isKubernetes', { value: false });
    for (const [policy] of cases) assert.equal((await check(shop, [policy])).code, 0);
  }));

test('check names an installed policy that it rests on, and with -complete judges without it', (t) =>
  withReportingShop(t, async (shop) => {
    await shop.report(webToOrders());
    await shop.apply(meshPolicy('shop/orders', [web]), meshPolicy('shop/web', []), defaultDeny);
    const { code, out } = await check(shop, [defaultDeny]);
    assert.deepEqual([code, /the files lack: (.*?);/.exec(out)?.[1]], [0, 'shop/orders']);
    assert.equal((await check(shop, [defaultDeny], '-complete ')).code, 1);
  }));

test('check -complete prunes ClusterMeshPolicies only if the files have one', (t) =>
  withReportingShop(t, async (shop) => {
    const clusterPolicy = (name: string, rules: object[]) => ({
      metadata: { name, uid: name },
      spec: { namespaceSelector: {}, podSelector: {}, mode: 'Enforce', rules },
    });
    await shop.report(webToOrders());
    shop.cluster.put(clusterPoliciesPath, clusterPolicy('baseline', [web]));
    await shop.apply(defaultDeny);
    assert.equal((await check(shop, [defaultDeny], '-complete ')).code, 0);
    assert.equal((await check(shop, [clusterPolicy('other', [])], '-complete ')).code, 1);
  }));

test("explain's policy excludes a workload that has all labels of the called one, and names one that it cannot", (t) =>
  withReportingShop(t, async ({ run, after, apply }) => {
    await after(
      ownedPod('admin-1', 'StatefulSet', 'admin', { app: 'orders', tier: 'admin' }),
      ownedPod('twin-1', 'StatefulSet', 'twin', { app: 'orders' }),
    );
    await apply(meshPolicy('shop/orders', []));
    assert.match(
      (await run('mesh explain $SOCKET -from shop/web -to shop/orders-1')).out,
      /and to shop\/StatefulSet\/twin, .* apply \{.*\{"key":"tier","operator":"NotIn","values":\["admin"\]\}/,
    );
  }));

test('connections advises a new policy in mode Audit while only an audited default-deny selects the pod', (t) =>
  withReportingShop(t, async ({ run, report, apply }) => {
    await apply(meshPolicy('shop/default-deny', [], { podSelector: {}, mode: 'Audit' }));
    await report(webToOrders());
    assert.match(
      (await run('mesh connections $SOCKET')).out,
      /apply \{.*"matchLabels":\{"app":"orders"\}\},"mode":"Audit"/,
    );
  }));

test('suggest keeps the label app of a workload whose name only looks generated', (t) =>
  withReportingShop(t, async (shop) => {
    const names = ['orders-pgsql', 'tenant-10000001'];
    await storeFacts(
      shop,
      names.flatMap((app) => runFacts(`shop/StatefulSet/${app}`, { app, team: 'shop' })),
    );
    const out = await suggest(shop);
    for (const app of names) assert.ok(out.includes(`{ matchLabels: { app: ${app} } }`), out);
  }));

test("advice narrows its selector by the workload's own label if another workload has fewer", (t) =>
  withReportingShop(t, async (shop) => {
    await shop.after(ownedPod('cart-0', 'StatefulSet', 'cart', { app: 'cart', tier: 'front' }));
    await shop.after(ownedPod('cart-admin-0', 'StatefulSet', 'cart-admin', { app: 'cart' }));
    shop.cluster.put('/apis/apps/v1/namespaces/shop/statefulsets', {
      metadata: { name: 'cart', uid: '' },
      spec: { selector: { matchLabels: { app: 'cart' } } },
    });
    await shop.apply(defaultDeny);
    const { out } = await shop.run('mesh explain $SOCKET -from shop/web -to shop/cart');
    assert.match(out, /"key":"tier","operator":"In","values":\["front"\]/);
    assert.doesNotMatch(out, /cart-admin/);
  }));

test("suggest does not give a Rollout the selector of a Deployment's ReplicaSet", (t) =>
  withReportingShop(t, async (shop) => {
    const labels = { app: 'rollout', 'rollouts-pod-template-hash': '6f7d2' };
    await shop.after(ownedPod('cart-1', 'ReplicaSet', 'cart-6f7d2', labels));
    shop.cluster.put('/apis/apps/v1/namespaces/shop/replicasets', {
      metadata: {
        name: 'cart-9b8c7',
        uid: '',
        ownerReferences: [{ kind: 'Deployment', name: 'cart' }],
      },
      spec: { selector: { matchLabels: { app: 'former', 'pod-template-hash': '9b8c7' } } },
    });
    const out = await suggest(shop);
    assert.match(out, /app: rollout/);
    assert.doesNotMatch(out, /former/);
  }));
