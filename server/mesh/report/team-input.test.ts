import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageOf } from '../../../common/errors/spiffe-error.ts';
import { meshService as methods } from '../../../common/rpc/services/server-mesh.ts';
import { querySpecSchema } from '../../../mesh/query/mesh-query.ts';
import {
  deploymentPod,
  webToOrders,
  withReportingShop,
  type Shop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshNamespace, meshPolicy, meshService } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../../testkit/random.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';
import { answerNamespace } from '../../api/mesh/namespace-answers.ts';

const hidden = ['bank/vault', 'bank/ledger', 'zoo/keeper'];
const draft = JSON.stringify({
  apiVersion: 'sigil.dev/v1alpha1',
  metadata: { name: 'draft' },
  spec: { podSelector: {}, mode: 'Enforce', rules: [{ from: [{ namespace: 'zoo' }] }] },
});
const questions = [
  ...querySpecSchema.shape.method.options.map((method) => ({ method, policies: draft })),
  { method: 'ListConnections', workloads: true },
  ...[
    'bank/api',
    'bank/api-1',
    'bank/members',
    ...hidden,
    ...hidden.map((key) => `${key}-1`),
  ].flatMap((other) => [
    { method: 'ExplainCall', from: 'shop/web', to: other },
    { method: 'ExplainCall', from: other, to: 'shop/orders' },
  ]),
].map((question) => querySpecSchema.parse(question));

/** Returns every answer to the team of shop, without what depends on the time. */
async function answersOf({ mesh }: Shop, signal: AbortSignal): Promise<string[]> {
  const answers = [];
  for (const spec of questions)
    answers.push(
      await answerNamespace(mesh, 'shop', spec, signal).then(
        (bytes) =>
          JSON.stringify(methods[spec.method].response.decode(bytes)).replace(
            /"watched_ms":\d+/g,
            '',
          ),
        messageOf,
      ),
    );
  return answers;
}

for (const allowsWeb of [true, false])
  test(`no private change in other namespaces changes an answer to a team whose call is ${allowsWeb ? 'allowed' : 'denied'}`, (t) =>
    withReportingShop(t, async (shop) => {
      const { after, apply, remove, report } = shop;
      const below = seededRandom(allowsWeb ? 1 : 2);
      const pick = <T>(items: readonly T[]) => items[below(items.length)] as T;
      const addressOf = (key: string) => `10.0.2.${hidden.indexOf(key) + 1}`;
      const identityOf = (key: string) => idOf(key.split('/')[1] ?? '', key.split('/')[0]);
      const thirdParty = () => {
        const [namespace, serviceAccount] = pick(hidden).split('/');
        return { from: [{ namespace, serviceAccount }], ports: [8080 + below(2)] };
      };
      const forWeb = allowsWeb ? [{ from: [{ namespace: 'shop', serviceAccount: 'web' }] }] : [];
      const ofApi = { podSelector: { matchLabels: { app: 'api' } } };
      await after(
        ...['bank', 'zoo'].map((name) => meshNamespace(name)),
        ...['bank/api', ...hidden].map((key) => objectOf('ServiceAccount', key)),
        deploymentPod('bank/api-1', { address: '10.0.0.5' }),
        meshService('bank/api', '10.96.0.77'),
        // It selects the peer, and any hidden pod of its namespace.
        meshService('bank/members', 'None', { selector: { 'pod-template-hash': 'abc' } }),
        meshService('shop/web', '10.96.0.6', { ports: [{ port: 80, nodePort: 30_015 }] }),
      );
      await apply(meshPolicy('bank/api', forWeb));
      await report(
        webToOrders({ pod: 'bank/api-1', own_id: idOf('api', 'bank') }),
        webToOrders({ address: '10.0.0.5', peer_id: idOf('api', 'bank') }),
      );
      const changes: (() => unknown)[] = [
        (key = pick(hidden)) =>
          after(
            deploymentPod(`${key}-1`, {
              address: addressOf(key),
              mode: pick(['strict', 'permissive', 'none']),
            }),
          ),
        () => remove('Pod', `${pick(hidden)}-1`),
        () => apply(meshPolicy(pick(hidden), [thirdParty()], { mode: pick(['Audit', 'Enforce']) })),
        () => apply(meshPolicy(`bank/${pick(['a', 'z'])}${below(9)}`, [thirdParty()], ofApi)),
        () =>
          apply(
            meshPolicy('bank/api', [...Array.from({ length: below(3) }, thirdParty), ...forWeb]),
          ),
        (key = pick(hidden)) =>
          report(
            webToOrders({
              ...{ pod: 'bank/api-1', own_id: idOf('api', 'bank'), overflowed: below(2) === 0 },
              ...{ address: addressOf(key), peer_id: identityOf(key), port: 8080 + below(3) },
              outcome: pick(['mtls', 'denied', 'port_closed']),
            }),
          ),
        ...[
          { address: '192.168.5.5', port: 30_015 },
          { address: '10.96.0.77', port: 80 },
        ].map((to) => () => {
          const pod = `${pick(['bank/api', pick(hidden)])}-1`;
          return report(
            webToOrders({ pod, outcome: 'sent_plain', own_id: '', peer_id: '', ...to }),
          );
        }),
      ];

      const expected = await answersOf(shop, t.signal);
      assert.match(
        expected.join(),
        allowsWeb ? /by a policy of namespace bank/ : /no policy of namespace bank/,
      );
      for (let step = 0; step < 32; step++) {
        await changes[step % changes.length]?.();
        await pick(changes)();
        await after();
        assert.deepEqual(await answersOf(shop, t.signal), expected, `step ${step}`);
      }
    }));
