import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { parseTrustDomain } from '../../common/spiffe/trust-domain.ts';
import { meshPoliciesPath } from '../../mesh/policy/resource.ts';
import { bundleOf } from '../../testkit/database/registration.ts';
import { meshPod, meshPolicy, meshService, meshWorld } from '../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { objectOf, settingsOf, type TestObject } from '../../testkit/server/registrar.ts';
import { objectsOfManifests } from '../cluster/manifest-objects.ts';
import { explainWithPolicies } from './policy-report/explain-policies.ts';
import { findMeshStatus } from './report/pod-mesh-status.ts';

const partnerId = 'spiffe://partner.test/orders';
const remote = { spiffe_ids: [partnerId], addresses: ['192.0.2.1'], ports: [443] };

/** The cluster federates with partner.test, whose bundle the server lacks at first. */
async function shop(t: TestContext, service: object = {}) {
  const world = await meshWorld(t, { service }, { federates_with: ['partner.test'] });
  const { clock, mesh, store } = world;
  await world.after(meshPod('shop/web-1'));
  return {
    ...world,
    addBundle: async () => {
      await store.bundles.set(bundleOf('partner.test'), 0);
      await clock.advance(6_000);
    },
    explain: (from: string, to: string) => {
      const { pods, services } = mesh.objects;
      return explainWithPolicies(mesh, pods.get(from)!, services.get(to) ?? pods.get(to)!)
        .map(({ outcome, message }) => `${outcome}: ${message}`)
        .join('\n');
    },
  };
}

/** Returns the node and the pod that stand for the virtual machine `shop/report`. */
function machine(): TestObject[] {
  const document = {
    apiVersion: 'sigil.dev/v1alpha1',
    kind: 'MeshWorkload',
    metadata: { name: 'report', namespace: 'shop', labels: { app: 'report' } },
    spec: {
      ...{
        serviceAccount: 'report',
        agent: 'spiffe://example.test/vm',
        selectors: ['unix:uid:1337'],
      },
      ...{ addresses: ['192.0.2.7'], ports: [8080], networks: ['10.96.0.0/24'] },
    },
  };
  const context = {
    cluster: 'prod',
    isKubernetes: true,
    trustDomain: 'example.test',
    version: '1',
  };
  return [...objectsOfManifests([{ source: '', modifiedMs: 0, document }], context).values()].map(
    ({ kind, object }) => ({ ...object, kind }) as TestObject,
  );
}

test('federates_with blocks no entry while the bundle is missing, and follows the bundle', async (t) => {
  const { after, addBundle, stored, store, clock } = await shop(t);
  await after(...machine());
  const domains = async () =>
    (await stored())
      .filter(({ spiffeId }) => spiffeId.includes('/sa/'))
      .map((one) => one.federatesWith.join());
  assert.deepEqual(await domains(), ['', '']);
  await addBundle();
  assert.deepEqual(await domains(), ['partner.test', 'partner.test']);
  await store.bundles.delete(parseTrustDomain('partner.test'), 'delete', 0);
  await clock.advance(6_000);
  assert.deepEqual(await domains(), ['', '']);
});

test('the configuration rejects federating with the local trust domain, and a service that sidecars could not verify', () => {
  const withService = (more: object) => () =>
    settingsOf({ mesh: { service: { 'far/orders': { ...remote, ...more } } } });
  assert.throws(() => settingsOf({ federates_with: ['example.test'] }), /own trust domain/);
  assert.throws(
    withService({ spiffe_ids: [partnerId, idOf('web')] }),
    /"far\/orders": spiffe_ids must be of one trust domain/,
  );
  assert.throws(withService({ addresses: [] }), /ports needs addresses/);
});

test('a configured service with ports is a destination whether or not the cluster has that Service', async (t) => {
  const { after, remove } = await shop(t, { 'shop/far': remote });
  assert.deepEqual(await after(), { '192.0.2.1_443': 'orders' });
  const both = { '192.0.2.1_443': 'orders', '10.96.0.9_80': 'orders' };
  assert.deepEqual(
    await after(meshService('shop/far', '10.96.0.9', { selector: undefined })),
    both,
  );
  remove('Service', 'shop/far');
  assert.equal((await after())['192.0.2.1_443'], 'orders');
});

test('mesh explain reports a missing bundle, and a local pod behind a Service of another trust domain', async (t) => {
  const { after, addBundle, explain } = await shop(t, { 'shop/far': remote });
  assert.match(
    explain('shop/web-1', 'shop/far'),
    /^reset: pod shop\/web-1 has no bundle of partner.test/,
  );
  await addBundle();
  assert.match(
    explain('shop/web-1', 'shop/far'),
    /^mtls: .* accepts only spiffe:\/\/partner.test\/orders$/,
  );
  const table = await after(meshService('shop/far', '10.96.0.9'), meshPod('shop/far-1'));
  assert.equal(table['10.96.0.9_80'], 'orders');
  assert.match(explain('shop/web-1', 'shop/far'), /^reset: .* selects pod shop\/far-1/);
});

test("a policy's status gives the reason why a foreign caller is refused, until it is fixed", async (t) => {
  const { after, addBundle, apply, clock, cluster } = await shop(t);
  const warnings = async () => {
    await clock.advance(5_000);
    return String(cluster.find(meshPoliciesPath(''), 'shop/orders')?.status?.['warnings']);
  };
  await apply(meshPolicy('shop/orders', [{ from: [{ spiffeID: partnerId }] }]));
  await after(meshPod('shop/orders-1', { mode: 'strict' }));
  assert.match(await warnings(), /annotate it with sigil\/federated-callers=true/);
  await after(
    meshPod('shop/orders-1', {
      mode: 'strict',
      annotations: { 'sigil/federated-callers': 'true' },
    }),
  );
  assert.match(await warnings(), /has no bundle of partner.test/);
  await addBundle();
  assert.equal(await warnings(), '');
});

test("mesh explain applies a virtual machine's networks and ports, and its policy behind a Service", async (t) => {
  const { after, apply, explain, mesh } = await shop(t, {
    'shop/report': { spiffe_ids: [idOf('report')] },
  });
  await after(
    ...machine(),
    objectOf('ServiceAccount', 'shop/report'),
    meshService('shop/report', '10.96.0.7', { selector: undefined }),
    meshService('shop/web', '10.96.0.6'),
    meshService('shop/orders', '10.96.1.5'),
    meshPod('shop/orders-1'),
  );
  assert.equal(mesh.builder.table.get('pod/192.0.2.7')?.pod?.plaintext_ports, '1-8079,8081-65535');
  assert.match(explain('shop/external:report', 'shop/web'), /^mtls/);
  assert.match(explain('shop/external:report', 'shop/orders'), /^plain: .*spec.networks/);
  assert.match(explain('shop/web-1', 'shop/report'), /^mtls/);
  await apply(meshPolicy('shop/report', []));
  assert.match(explain('shop/web-1', 'shop/report'), /^denied/);
});

test('mesh status says that it knows a virtual machine only from its file, and that its agent is not connected', async (t) => {
  const { after, mesh } = await shop(t);
  await after(...machine(), objectOf('ServiceAccount', 'shop/report'));
  const pod = mesh.objects.pods.get('shop/external:report')!;
  const statusWith = (isServed: boolean) =>
    findMeshStatus(
      {
        objects: mesh.objects,
        callers: { blocked: new Set() },
        sidecars: mesh.sidecars,
        version: '1',
        isServed: () => isServed,
      },
      pod,
    )?.message ?? '';
  assert.match(statusWith(true), /^strict, as \S+, according to its MeshWorkload$/);
  assert.match(statusWith(false), /; its agent is not connected to this server$/);
});
