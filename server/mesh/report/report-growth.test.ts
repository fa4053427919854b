// Each test counts the work of every report at one size and at ten times that size.
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { querySpecSchema } from '../../../mesh/query/mesh-query.ts';
import { countCalls } from '../../../testkit/count-calls.ts';
import { deploymentPod, webToOrders } from '../../../testkit/mesh/mesh-reports.ts';
import {
  meshNamespace,
  meshPolicy,
  meshService,
  meshWorld,
} from '../../../testkit/mesh/mesh-world.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { runFacts, storeFacts } from '../../../testkit/mesh/stored-facts.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';
import { answerNamespace } from '../../api/mesh/namespace-answers.ts';
import { listConnections, listPods } from '../../api/mesh/operator-methods.ts';
import { check, parseDrafts } from '../../api/mesh/policy-methods.ts';
import { assessEnforce } from '../../console/survey/enforce.ts';
import { blockReport } from '../policy-report/block-report.ts';
import { enforcementReport } from '../policy-report/enforcement-report.ts';
import { namespaceFindings } from './namespace-findings.ts';
import { inTurns } from './steps.ts';

type World = Awaited<ReturnType<typeof meshWorld>>;

const range = (length: number) => Array.from({ length }, (_, at) => at);
const draftOf = (policy: object) => JSON.stringify({ apiVersion: 'sigil.dev/v1alpha1', ...policy });

/** Adds Deployments, each with a Service, an audited policy and a call from the next one. */
async function addWorkloads({ after, apply, mesh, clock }: World, keys: readonly string[]) {
  const addressOf = (at: number) => `10.1.${at >> 8}.${at & 255}`;
  const identityOf = (key = '') => idOf(key.split('/')[1] ?? '', key.split('/')[0]);
  await after(
    ...keys.flatMap((key, at) => [
      meshNamespace(key.split('/')[0] ?? ''),
      objectOf('ServiceAccount', key),
      deploymentPod(`${key}-1`, { address: addressOf(at) }),
      meshService(key, `10.96.${at >> 8}.${at & 255}`),
    ]),
  );
  await apply(...keys.map((key) => meshPolicy(key, [], { mode: 'Audit' })));
  for (const [at, key] of keys.entries()) {
    const next = (at + 1) % keys.length;
    const call = {
      pod: `${key}-1`,
      own_id: identityOf(key),
      address: addressOf(next),
      peer_id: identityOf(keys[next]),
    };
    mesh.report('uid-n1', { ...webToOrders(call), last_seen_ms: clock.now() });
  }
}

const shapes: Record<string, (world: World, size: number) => Promise<unknown>> = {
  workloads: (world, size) =>
    addWorkloads(
      world,
      range(size).map((at) => `shop/app${at}`),
    ),
  namespaces: (world, size) =>
    addWorkloads(world, ['shop/app0', 'shop/app1', ...range(size).map((at) => `team${at}/app`)]),
  async 'ended pods'(world, size) {
    await addWorkloads(world, ['shop/app0', 'shop/app1']);
    await storeFacts(
      world,
      range(size).flatMap((at) => runFacts(`shop/Pod/batch-${at}`, { app: 'batch' })),
    );
  },
  async 'ended pods with a label of their own'(world, size) {
    await addWorkloads(world, ['shop/app0', 'shop/app1']);
    await storeFacts(
      world,
      range(size).flatMap((at) => runFacts(`shop/Pod/batch-${at}`, { app: 'batch', run: `${at}` })),
    );
  },
};

async function workOfReports(t: TestContext, shape: string, size: number) {
  const world = await meshWorld(t);
  const { mesh, clock } = world;
  await shapes[shape]?.(world, size);
  await mesh.observations.sync('all');
  const ownDrafts = mesh.policies.of('shop').map(({ name }) => meshPolicy(`shop/${name}`, []));
  const policies = [...ownDrafts, meshPolicy('shop/all', [], { podSelector: {} })]
    .map(draftOf)
    .join('\n');
  const spec = { namespaceSelector: {}, podSelector: {}, mode: 'Enforce' };
  const baseline = draftOf({ kind: 'ClusterMeshPolicy', metadata: { name: 'all' }, spec });
  const reports: Record<string, () => Promise<unknown>> = {
    'all pods': () => inTurns(listPods(mesh, '')),
    'all connections': () => inTurns(listConnections(mesh, '', false)),
    'all statuses': () => inTurns(enforcementReport(mesh, '')),
    'a ClusterMeshPolicy': async () =>
      inTurns(check(mesh, 0, await inTurns(parseDrafts([baseline], '')))),
    findings: () => inTurns(namespaceFindings(mesh, 'shop')),
    'may I enforce': () => inTurns(assessEnforce(mesh, 'shop', clock.now())),
    block: () => inTurns(blockReport([mesh], idOf('app0'))),
    'statuses after a new pod': async () => {
      await world.after(deploymentPod('shop/app0-2', { address: '10.2.0.1' }));
      await clock.advance(2_000);
    },
  };
  for (const method of querySpecSchema.shape.method.options) {
    const query = querySpecSchema.parse({ method, policies, from: 'shop/app1', to: 'shop/app0' });
    reports[method] = () => answerNamespace(mesh, 'shop', query, t.signal);
  }
  // The first statuses take several rounds.
  await clock.advance(12_000);
  const work = new Map<string, number>();
  for (const [name, report] of Object.entries(reports)) work.set(name, await countCalls(report));
  return work;
}

for (const shape of Object.keys(shapes))
  test(`ten times the ${shape} cost each report at most twelve times the work`, async (t) => {
    const [small, large] = [await workOfReports(t, shape, 15), await workOfReports(t, shape, 150)];
    const factors = [...small].map(
      ([name, calls]) => [name, (large.get(name) ?? 0) / calls] as const,
    );
    assert.deepEqual(
      factors.filter(([, factor]) => !(factor <= 12)),
      [],
    );
    assert.ok(
      factors.some(([, factor]) => factor > 5),
      'the larger cluster costs more',
    );
  });
