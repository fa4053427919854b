/** Builds each way from a client to a server that the differential suite compares. */
import { renderBootstrap } from '../../../envoy/bootstrap.ts';
import { markedKey } from '../../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../../testkit/mesh/mesh.ts';
import { eventually, when } from '../../harness/poll.ts';
import type { LabPod } from '../lab-network.ts';
import type { Lab } from '../lab.ts';
import { curl } from '../traffic.ts';

const meshWays = [
  'a TCP port',
  'an HTTP port',
  'a pool to a TCP port',
  'a pool to an HTTP port',
] as const;
export const ways = [...meshWays, 'a generated pair'] as const;
export type Way = (typeof ways)[number];

export interface Ends {
  readonly client: LabPod;
  readonly server: LabPod;
  /** The address at which the client reaches the server's ports. */
  readonly host: string;
}

export type AllEnds = Record<'direct' | Way, Ends>;

/**
 * Starts the lab's agent, and a server for each way with `serve`. It must answer HTTP/1.1 on the
 * first of `ports`. Resolves when all ways carry requests.
 */
export async function startWays(
  lab: Lab,
  ports: readonly [number, ...number[]],
  serve: (pod: LabPod) => Promise<unknown>,
): Promise<AllEnds> {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
  const endsFrom = async (client: LabPod): Promise<Ends> => {
    const server = await lab.addPod();
    await serve(server);
    return { client, server, host: server.service };
  };
  const all = { direct: await endsFrom(await lab.addPod()) } as AllEnds;

  const web = await lab.addPod();
  for (const way of meshWays) {
    const { server } = (all[way] = await endsFrom(web));
    const more = { is_pooled: way.includes('pool') };
    lab.table.change(ports.map((port) => rowOf(server.service, port, ['api'], 'shop', more)));
    const annotations = way.includes('HTTP') ? { 'sigil/http-ports': ports.join() } : {};
    await (await lab.inject(server, 'api', 'strict', { annotations })).started();
  }
  const webSidecar = await lab.inject(web, 'web', 'strict');
  await webSidecar.started();
  const pooledConnections = () => webSidecar.metric('http_downstream_cx_total', '"out_http"');
  for (const way of meshWays.filter((name) => name.includes('pool')))
    await eventually(`${way} is in use`, async () => {
      const earlier = await pooledConnections();
      await curl(web, `http://${all[way].host}:${ports[0]}`);
      return when((await pooledConnections()) > earlier);
    });

  all['a generated pair'] = await startPair(lab, await endsFrom(await lab.addPod()), ports);
  return all;
}

/** The port on which the server's generated sidecar takes the calls for an application's port. */
const inboundPortOf = (port: number) => port + 10_000;

/** Starts two Envoys with the defaults of `envoy bootstrap`. */
async function startPair(lab: Lab, ends: Ends, ports: readonly number[]): Promise<Ends> {
  const inbound = ports.map((port) => ({
    port: inboundPortOf(port),
    app_port: port,
    allow: [idOf('web')],
  }));
  const upstreams = ports.map((port) => ({
    port,
    host: ends.host,
    remote_port: inboundPortOf(port),
    expect: [idOf('api')],
  }));
  await lab.startOwnEnvoy(ends.server, 'api', (socket_path) =>
    renderBootstrap({ node_id: 'api', socket_path, inbound }),
  );
  await lab.startOwnEnvoy(ends.client, 'web', (socket_path) =>
    renderBootstrap({ node_id: 'web', socket_path, upstreams }),
  );
  await eventually('the generated pair carries a request', async () =>
    when((await curl(ends.client, '-i', `http://127.0.0.1:${ports[0]}`)).includes('200 OK')),
  );
  return { ...ends, host: '127.0.0.1' };
}
