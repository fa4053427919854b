// The chart's admission policy for queries, and the claims of servers, at a real API server.
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { systemClock as clock } from '../../common/clock/clock.ts';
import { KubeClient } from '../../common/kube/kube-client.ts';
import { kubeConfigAccess } from '../../common/kube/kube-config.ts';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { silentLogger as log } from '../../common/log/logger.ts';
import { queriesPath } from '../../mesh/query/mesh-query.ts';
import { chartFolder, render } from '../../scripts/chart/render.ts';
import { QueryResponder } from '../../server/mesh/query/query-responder.ts';
import { eventually, when } from '../harness/poll.ts';
import { reasonToSkip, startCluster, type Cluster } from './cluster/cluster.ts';

void suite('mesh queries', { skip: reasonToSkip() }, () => {
  const { signal } = new AbortController();
  const path = queriesPath('default');
  let cluster: Cluster;
  let client: KubeClient;
  const create = (metadata: object, spec: object = {}, query = '?dryRun=All') =>
    client.post(
      path + query,
      {
        apiVersion: 'sigil.dev/v1alpha1',
        kind: 'MeshQuery',
        metadata: { name: 'slot-0', ...metadata },
        spec: { method: 'ListPods', ...spec },
      },
      signal,
    );

  before(async () => {
    cluster = await startCluster(1);
    client = new KubeClient({
      access: kubeConfigAccess(cluster.kubeconfig),
      clock,
      timeoutMs: 60_000,
    });
    await cluster.kubectl('create', '-R', '-f', `${chartFolder}/files/crds`);
    await cluster.kubectl('wait', '--for=condition=Established', 'crd', '--all');
    const values = { trustDomain: 'example.org', clusterName: 'test', mesh: { enabled: true } };
    const objects = render(
      values,
      '--api-versions',
      'admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy',
    );
    await cluster.apply(
      ...objects
        .filter(({ name }) => name === 'sigil-mesh-queries')
        .map(({ document }) => document.toJS() as object),
    );
    await eventually('the policy is in effect', async () => {
      await assert.rejects(create({ finalizers: ['example.org/keep'] }), /no finalizers/);
      return true;
    });
  });
  after(() => cluster.stop());

  test('the API server refuses a query with an owner, or with too many bytes', async () => {
    const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: '1' };
    const labels = Object.fromEntries(Array.from({ length: 33 }, (_, at) => [`key${at}`, '']));
    await assert.rejects(create({ ownerReferences: [owner] }), /no ownerReferences/);
    await assert.rejects(create({}, { policies: '€'.repeat(174_763) }), /at most 512 KiB/);
    await assert.rejects(create({ labels }), /at most 32 labels/);
    await assert.rejects(create({ annotations: { a: 'x'.repeat(4_097) } }), /4 KiB each/);
  });

  test('the API server accepts the largest query of the command, also with what a webhook adds', async () => {
    const added = { labels: { team: 'shop' }, annotations: { by: 'a webhook' } };
    assert.ok(await create(added, { policies: 'x'.repeat(512 * 1024) }));
  });

  test('of two servers, only one computes a query, and its answer is stored', async (t) => {
    let computed = 0;
    const answer = () => Promise.resolve(Uint8Array.of(++computed));
    await create({}, {}, '');
    const servers = [1, 2].map(() => new QueryResponder({ client, answer, clock, log }));
    for (const server of servers) void server.run(t.signal);
    await eventually('the query has an answer', async () => {
      const { status } = (await client.get(`${path}/slot-0`, signal)) as KubeObject;
      return when(status?.['answer'] !== undefined);
    });
    await eventually('the query is deleted', async () =>
      when((await cluster.kubectl('get', 'meshqueries', '-o', 'name')) === ''),
    );
    assert.equal(computed, 1);
  });
});
