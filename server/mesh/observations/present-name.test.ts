// Version 0.5 stored the calls of an Argo Rollout under the name of each release's ReplicaSet.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { querySpecSchema } from '../../../mesh/query/mesh-query.ts';
import {
  deploymentPod,
  policyFile,
  withReportingShop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshNamespace, meshPod, meshPolicy } from '../../../testkit/mesh/mesh-world.ts';
import { callFact, runFacts, storeFacts } from '../../../testkit/mesh/stored-facts.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';
import { answerNamespace } from '../../api/mesh/namespace-answers.ts';

const [oldHash, newHash] = ['6f7d58c9b4', '79c5bd648f'];
const labelsOf = (hash: string) => ({ app: 'orders', 'rollouts-pod-template-hash': hash });

/** Returns the service account of the Rollout `cart`, and a pod of its new release. */
function rollout(namespace: string) {
  const ownerReferences = [{ kind: 'ReplicaSet', name: `cart-${newHash}`, controller: true }];
  const metadata = { labels: labelsOf(newHash), ownerReferences };
  return [
    objectOf('ServiceAccount', `${namespace}/cart`),
    deploymentPod(`${namespace}/cart-1`, { address: '10.0.0.9', metadata }),
  ];
}

test('check fails when it switches the route of a plaintext call to an earlier release', (t) =>
  withReportingShop(t, async (shop) => {
    const withoutSidecar = meshPod('shop/orders-2', { mode: 'none', address: '10.0.0.8' });
    await shop.after(...rollout('shop'), withoutSidecar);
    // It selects another backend of the Service, so only the route concerns the Rollout.
    const podSelector = { matchLabels: { app: 'orders', 'pod-template-hash': 'abc' } };
    const stdin = policyFile([meshPolicy('shop/orders', [], { podSelector })]);
    const check = () => shop.run('mesh policy check $SOCKET -f -', { stdin });
    assert.equal((await check()).code, 0);

    const workload = `shop/ReplicaSet/cart-${oldHash}`;
    const call = callFact('shop/Deployment/web', workload, 'cart');
    await storeFacts(shop, [
      { ...call, from: { ...call.from, spiffe_id: '' }, outcome: 'plain' },
      { kind: 'workload', workload, labels: labelsOf(oldHash), httpPorts: [] },
    ]);
    const { code, out } = await check();
    assert.equal(code, 1, out);
  }));

const peer = `bank/ReplicaSet/cart-${oldHash}`;
for (const { from, to, facts } of [
  { from: 'shop/web', to: 'bank/cart', facts: runFacts(peer, labelsOf(oldHash)) },
  { from: 'bank/cart', to: 'shop/orders', facts: [callFact(peer, 'shop/Deployment/orders')] },
])
  test(`a team can explain the call from ${from} to ${to} that an earlier release had`, (t) =>
    withReportingShop(t, async (shop) => {
      await shop.after(meshNamespace('bank'), ...rollout('bank'));
      const query = querySpecSchema.parse({ method: 'ExplainCall', from, to });
      const explain = async () => {
        await shop.mesh.observations.sync('all');
        return answerNamespace(shop.mesh, 'shop', query, t.signal);
      };
      // These only have a similar name.
      await storeFacts(shop, [
        ...runFacts('bank/ReplicaSet/cart-44556677', { app: 'other' }),
        callFact('bank/ReplicaSet/cart-worker', 'shop/Deployment/orders'),
      ]);
      await assert.rejects(explain, { code: 'PERMISSION_DENIED' });
      await storeFacts(shop, facts);
      await assert.doesNotReject(explain);
    }));

test('explain finds the last call of a Rollout without pods in an earlier release', (t) =>
  withReportingShop(t, async (shop) => {
    await storeFacts(shop, runFacts(`shop/ReplicaSet/cart-${oldHash}`, labelsOf(oldHash)));
    await shop.mesh.observations.sync('all');
    const { err } = await shop.run('mesh explain $SOCKET -from shop/web -to shop/cart');
    assert.match(err, /it has ended or is scaled to zero/);
  }));
