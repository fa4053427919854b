import { renderBootstrap } from '../../../envoy/bootstrap.ts';
import { withoutFieldNotices } from '../../../mesh/sidecar/sidecar-bootstrap.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import type { RunningAgent } from '../../harness/agent.ts';
import { startEnvoy } from '../../harness/envoy.ts';
import { startHttpService } from '../../harness/http-service.ts';
import { LocalMesh } from '../../harness/local-mesh.ts';
import { upstreamsTo, type SidecarPair } from '../../harness/sidecar-pair.ts';
import type { Workspace } from '../../harness/workspace.ts';

export type Shop = Awaited<ReturnType<typeof describeShop>>;

/** Writes the demo's MeshWorkloads: `orders` answers, `web` and `reports` call it. */
export async function describeShop(workspace: Workspace, trustDomain: string) {
  const mesh = new LocalMesh(workspace, 'shop', trustDomain);
  const ordersPort = await freePort();
  return {
    mesh,
    ordersPort,
    orders: mesh.addWorkload('orders', [ordersPort]),
    web: mesh.addWorkload('web'),
    reports: mesh.addWorkload('reports'),
    /** The TLS handshake of `orders` accepts the whole trust domain, and leaves the decision to policies. */
    peers: `spiffe://${trustDomain}/*`,
  };
}

/** Starts the application `orders`, its Envoy, and the Envoy of `web`. Does not wait for LIVE. */
export async function startWebAndOrders(
  workspace: Workspace,
  agent: RunningAgent,
  shop: Shop,
): Promise<SidecarPair> {
  const { ordersPort, peers } = shop;
  const service = await startHttpService(workspace);
  const orders = await shop.mesh.startEnvoy(
    shop.orders.binary,
    {
      node_id: 'orders',
      socket_path: agent.socketPath,
      inbound: [{ address: '127.0.0.1', port: ordersPort, app_port: service.port, allow: [peers] }],
    },
    withoutFieldNotices,
  );
  const { envoy: web, ports } = await startCaller(workspace, agent, shop, 'web');
  return { webId: shop.web.id, ordersId: shop.orders.id, web, orders, ordersPort, service, ports };
}

/** Starts the Envoy of a workload that calls `orders`. Does not wait for LIVE. */
export async function startCaller(
  workspace: Workspace,
  agent: RunningAgent,
  shop: Shop,
  name: 'web' | 'reports',
) {
  const ports = { pooled: await freePort(), fresh: await freePort() };
  const envoy = await startEnvoy(
    workspace,
    shop[name].binary,
    {
      node_id: name,
      socket_path: agent.socketPath,
      upstreams: upstreamsTo(shop.orders.id, shop.ordersPort, ports),
    },
    renderBootstrap,
    withoutFieldNotices,
  );
  return { envoy, ports };
}
