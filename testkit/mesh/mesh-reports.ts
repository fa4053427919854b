import type { TestContext } from 'node:test';
import type { KubeObject } from '../../common/kube/kube-object.ts';
import { meshBlockMethods } from '../../server/api/mesh/block-methods.ts';
import { meshOperatorMethods } from '../../server/api/mesh/operator-methods.ts';
import { meshPolicyMethods } from '../../server/api/mesh/policy-methods.ts';
import { BlockIndex } from '../../server/cache/block-index.ts';
import { meshCommands } from '../../server/cli/mesh/mesh-commands.ts';
import type { ClusterMesh } from '../../server/mesh/cluster-mesh.ts';
import type { ReportedTotal } from '../../server/mesh/report/connection-log.ts';
import { withCliFixture, type CliFixture } from '../cli-fixture.ts';
import { meshPod, meshService, meshWorld } from './mesh-world.ts';
import { idOf } from './mesh.ts';
import { objectOf } from '../server/registrar.ts';

type Total = Omit<ReportedTotal, 'last_seen_ms'>;
type UseCli = (fixture: CliFixture) => Promise<void>;
export type Shop = Awaited<ReturnType<typeof meshWorld>> &
  CliFixture & {
    /** Reports totals as just seen by the agent of n1, and stores them. */
    readonly report: (...totals: readonly Total[]) => Promise<void>;
    /** Starts another server on the same database, to which no agent is connected. */
    readonly onNewServer: (use: UseCli) => Promise<void>;
  };

/** Returns one mTLS connection from web-1 to port 8080 of orders-1. `more` overrides fields. */
export function webToOrders(more: Partial<Total> = {}): Total {
  return {
    pod: 'shop/orders-1',
    outcome: 'mtls',
    address: '10.0.0.1',
    port: 8080,
    own_id: idOf('orders'),
    peer_id: idOf('web'),
    detail: '',
    count: 1,
    added: 1,
    ...more,
  };
}

/** Returns the text of a file with these policies. One without a namespace is a ClusterMeshPolicy. */
export function policyFile(policies: readonly KubeObject[]): string {
  const kindOf = ({ metadata }: KubeObject) =>
    metadata.namespace ? 'MeshPolicy' : 'ClusterMeshPolicy';
  return policies
    .map((one) => JSON.stringify({ apiVersion: 'sigil.dev/v1alpha1', kind: kindOf(one), ...one }))
    .join('\n---\n');
}

/** Returns a pod whose sidecar enforces policies. Its name starts with that of its Deployment. */
export function deploymentPod(key: string, options: Parameters<typeof meshPod>[1] = {}) {
  const [, app = ''] = key.split(/[/-]/);
  const metadata = {
    labels: { app, 'pod-template-hash': 'abc' },
    ownerReferences: [{ kind: 'ReplicaSet', name: `${app}-abc`, controller: true }],
  };
  return meshPod(key, { metadata, record: { protocol: 2, waitsForPolicy: true }, ...options });
}

/**
 * Runs `use` with the Deployments shop/web (10.0.0.1, 10.0.0.11) and shop/orders, and with the mesh
 * commands of the server that their agent is connected to.
 */
export async function withReportingShop(
  t: TestContext,
  use: (shop: Shop) => Promise<void>,
): Promise<void> {
  const world = await meshWorld(t);
  const { mesh, clock } = world;
  await world.after(
    ...['shop/web', 'shop/orders'].map((key) => objectOf('ServiceAccount', key)),
    meshService('shop/orders', '10.96.0.5'),
    deploymentPod('shop/orders-1', { address: '10.0.0.2' }),
    deploymentPod('shop/web-1', { address: '10.0.0.1' }),
    deploymentPod('shop/web-2', { address: '10.0.0.11' }),
  );
  mesh.watches.set('uid-n1', new AbortController());
  await clock.advance(4_000);
  const blocks = new BlockIndex(world.store.blocks);
  blocks.follow((ids) => mesh.setBlocked(ids));
  const blockMethods = meshBlockMethods({
    ...{ meshes: [mesh], store: world.store, blocks, clock, log: mesh.log, audit: { add() {} } },
    entries: { withSpiffeId: () => [] },
    follower: { catchUp: () => blocks.reload() },
    config: { trustDomain: mesh.trustDomain, x509SvidTtlMs: 3_600_000, jwtSvidTtlMs: 300_000 },
  });
  const withCli = (server: ClusterMesh, useCli: UseCli) =>
    withCliFixture(
      meshCommands,
      [...meshOperatorMethods([server]), ...meshPolicyMethods([server]), ...blockMethods],
      useCli,
    );
  const report: Shop['report'] = async (...totals) => {
    await clock.advance(1);
    for (const total of totals) mesh.report('uid-n1', { ...total, last_seen_ms: clock.now() });
    await mesh.observations.sync('all');
  };
  const onNewServer: Shop['onNewServer'] = async (useCli) => {
    const server = await world.startServer();
    await clock.advance(2_000);
    await withCli(server, useCli);
  };
  await withCli(mesh, (fixture) => use({ ...world, ...fixture, report, onNewServer }));
}
