import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meshService as methods } from '../../../common/rpc/services/server-mesh.ts';
import { querySpecSchema } from '../../../mesh/query/mesh-query.ts';
import {
  deploymentPod,
  webToOrders,
  withReportingShop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshNamespace, meshPolicy, meshService } from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';
import { answerNamespace } from '../../api/mesh/namespace-answers.ts';

const explain = 'mesh explain $SOCKET -from shop/web -to shop/orders';
const unready = deploymentPod('shop/orders-1', { address: '10.0.0.2', isReady: false });

test('explain says that no pod of a Service is ready, unless the Service publishes such pods', (t) =>
  withReportingShop(t, async ({ after, run }) => {
    await after(unready);
    assert.match((await run(explain)).out, /:80\n {2}reset: no pod of the Service is ready/);
    await after(meshService('shop/orders', '10.96.0.5', { publishNotReadyAddresses: true }));
    assert.match((await run(explain)).out, /:80\n {2}mtls: /);
  }));

test('explain says that a call will be denied once a pod of the Service is ready', (t) =>
  withReportingShop(t, async ({ after, apply, run }) => {
    await after(unready);
    await apply(meshPolicy('shop/orders', []));
    assert.match((await run(explain)).out, /is ready. Once one is, the call is denied/);
  }));

const crashed = (terminated: object) => ({
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: { terminated },
});
for (const [cause, container] of [
  [
    'cannot get its image (ImagePullBackOff)',
    { state: { waiting: { reason: 'ImagePullBackOff' } } },
  ],
  ['was killed for lack of memory (OOMKilled)', crashed({ reason: 'OOMKilled', exitCode: 137 })],
  ['exited with code 1', crashed({ reason: 'Error', exitCode: 1 })],
] as const)
  test(`status and explain say that a sidecar ${cause}`, (t) =>
    withReportingShop(t, async ({ after, run }) => {
      const initContainerStatuses = [{ name: 'sigil-proxy', ...container }];
      await after({ ...unready, status: { ...unready.status, initContainerStatuses } });
      for (const { out } of [await run('mesh status $SOCKET'), await run(explain)])
        assert.ok(out.includes(`container sigil-proxy ${cause}`) && !out.includes('SELinux'), out);
    }));

test("connections marks the plaintext calls that the caller's own rules reset", (t) =>
  withReportingShop(t, async ({ after, run, report }) => {
    const annotations = { 'sigil/plaintext-networks': '10.5.0.0/16' };
    await after(deploymentPod('shop/web-1', { annotations }));
    await report(
      ...['10.5.0.1', '10.6.0.1', ''].map((address, at) =>
        webToOrders({
          pod: 'shop/web-1',
          outcome: 'sent_plain',
          peer_id: '',
          address,
          port: at + 1,
        }),
      ),
    );
    const { out } = await run('mesh connections $SOCKET');
    assert.deepEqual(out.match(/\d(?=: sent_plain \(reset by)/g)?.sort(), ['2', '3']);
  }));

test('a team sees the call of a job that ended before the report, and can name its CronJob', (t) =>
  withReportingShop(t, async ({ after, apply, report, mesh }) => {
    const ownerReferences = [{ kind: 'Job', name: 'nightly-29000000', controller: true }];
    const job = deploymentPod('shop/nightly-29000000-a', {
      address: '10.0.0.7',
      metadata: { ownerReferences },
    });
    const ask = (spec: object) =>
      answerNamespace(mesh, 'shop', querySpecSchema.parse(spec), t.signal);
    const question = { method: 'ExplainCall', from: 'shop/nightly', to: 'shop/orders' };
    await after(
      meshNamespace('bank'),
      objectOf('ServiceAccount', 'shop/nightly'),
      deploymentPod('bank/api-1'),
      job,
    );
    await apply(meshPolicy('bank/api', []));
    assert.equal(
      methods.ExplainCall.response.decode(await ask(question)).verdicts[0]?.outcome,
      'mtls',
    );

    await after({ ...job, status: { phase: 'Succeeded' } });
    const denied = { pod: 'bank/api-1', own_id: '', outcome: 'denied', address: '10.0.0.7' };
    await report(
      webToOrders({ ...denied, peer_id: idOf('nightly') }),
      webToOrders({ ...denied, peer_id: idOf('other', 'bank') }),
    );
    const { connections } = methods.ListConnections.response.decode(
      await ask({ method: 'ListConnections' }),
    );
    assert.deepEqual(
      connections.map(({ from }) => from?.spiffe_id),
      [idOf('nightly')],
    );
    await assert.rejects(
      ask({ ...question, to: 'bank/api' }),
      /has ended .*CronJob\/nightly -> .*: denied.*ask its team to add/,
    );
  }));
