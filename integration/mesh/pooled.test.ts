// Tests the calling side of the annotation sigil/pooled-http-ports.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { eventually, when } from '../harness/poll.ts';
import type { LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';
import { curl, route, serve, startTraffic } from './traffic.ts';

const lab = new Lab();
const service = '10.211.2.1';
let web: LabPod, webSidecar: LabSidecar;
/** `a` reads HTTP on port 8080, and the others have TCP ports. */
const pods = {} as Record<'a' | 'b' | 'c' | 'd', LabPod>;

const rowsOf = (address: string, isPooled: boolean, account = 'orders') =>
  [8080, 9000].map((port) => rowOf(address, port, [account], 'shop', { is_pooled: isPooled }));
const pooledRequests = () => webSidecar.metric('http_downstream_rq_total', '"out_http"');

/** Resolves when new connections to the address are pooled, or are not. */
function untilPooled(address: string, isPooled = true) {
  return eventually(`pooling is ${String(isPooled)}`, async () => {
    const connections = () => webSidecar.metric('http_downstream_cx_total', '"out_http"');
    const before = await connections();
    await curl(web, `http://${address}:8080`);
    return when((await connections()) > before === isPooled);
  });
}

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
  web = await lab.addPod();
  webSidecar = await lab.inject(web, 'web', 'strict');
  for (const name of ['a', 'b', 'c', 'd'] as const) {
    pods[name] = await lab.addPod();
    const annotations = name === 'a' ? { 'sigil/http-ports': '8080' } : {};
    const sidecar = await lab.inject(pods[name], 'orders', 'permissive', { annotations });
    await Promise.all([serve(pods[name], name), sidecar.started()]);
  }
  await webSidecar.started();
});
after(() => lab.stop());

test("requests on new connections share one mTLS connection, with the caller's address and identity", async () => {
  for (const [address, from] of [
    [pods.a.service, `::ffff:${web.address}`],
    [pods.a.service6, web.address6],
  ] as const) {
    const host = address.includes(':') ? `[${address}]` : address;
    lab.table.change(rowsOf(address, true));
    await untilPooled(host);
    assert.equal(await curl(web, `http://${host}:8080/peer`), `${from} ${idOf('web')}`);
    const ports = await curl(
      web,
      '-H',
      'connection: close',
      '-w',
      ' ',
      `http://${host}:8080/port#[1-20]`,
    );
    // The pool closes a connection that is idle for a second, which a busy machine can cause.
    assert.ok(new Set(ports.trim().split(' ')).size <= 3, ports);
  }
  await lab.logged({ outcome: 'mtls', peer_id: idOf('web'), address: web.address, port: 8080 });
});

test('a request that the application has seen is not sent again', async () => {
  for (const { service: address } of [pods.a, pods.b]) {
    lab.table.change(rowsOf(address, true));
    await untilPooled(address);
    const url = `http://${address}:8080`;
    assert.match(await curl(web, '-w', '%{http_code}', url, `${url}/crash`), /503$/);
    assert.equal(await curl(web, `${url}/crashes`), '1');
  }
});

test("a header cannot choose another destination's pool", async () => {
  const forged = ['-H', `sigilcluster: ${pods.a.service}:8080/pool`];
  assert.equal(await curl(web, ...forged, `http://${pods.b.service}:8080`), 'b');
});

test('a pod with another identity gets no request, and the caller reports it', async () => {
  lab.table.change(rowsOf(pods.c.service, true, 'other'));
  await untilPooled(pods.c.service);
  assert.match(await curl(web, '-w', '%{http_code}', `http://${pods.c.service}:8080`), /503$/);
  await lab.logged({ outcome: 'unreachable', address: pods.c.service, port: 8080 });
});

test('adding and removing the annotation under traffic fails no request, nor does leaving the table', async (t) => {
  const { service: address } = pods.d;
  lab.table.change(rowsOf(address, false));
  const first = startTraffic(t, web, address);
  await first.continues();
  lab.table.change(rowsOf(address, true));
  await untilPooled(address);
  // These clients keep connections that are pooled.
  const second = startTraffic(t, web, address);
  await second.continues();
  lab.table.change(rowsOf(address, false));
  await untilPooled(address, false);
  await second.continues();
  lab.table.change(rowsOf(address, false).map(({ key }) => ({ key })));
  await lab.logged({ outcome: 'plain', address: web.address, port: 9000 });
  const before = await pooledRequests();
  await Promise.all([first.continues(), second.continues()]);
  assert.ok((await pooledRequests()) > before);
});

test("one gRPC client's calls reach all of three pods, and a fourth that joins while the agent is down", async (t) => {
  route(service, [pods.a, pods.b, pods.c]);
  lab.table.change(rowsOf(service, true));
  await untilPooled(service);
  const traffic = startTraffic(t, web, service);
  await traffic.reaches('grpc', 'a', 'b', 'c');
  await lab.stopAgent();
  route(service, Object.values(pods));
  await traffic.reaches('grpc', 'd');
  await lab.startAgent();
  await traffic.continues();
});

test('a policy that denies the caller closes its pooled connections', async () => {
  const policy = { name: 'none', selector: [], rules: [] };
  lab.table.change([{ key: policyKey('shop'), enforced: { policies: [policy] } }]);
  await eventually('the requests fail', async () =>
    when((await curl(web, '-w', '%{http_code}', `http://${pods.b.service}:8080`)).endsWith('503')),
  );
  await lab.logged({ outcome: 'denied', peer_id: idOf('web'), port: 8080 });
});

test('a strict sidecar starts and calls without a pool when its agent is of 0.3', async () => {
  lab.table.change([{ key: policyKey('shop') }]);
  await lab.stopAgent();
  await lab.startAgent({ release: '0.3' });
  const [client, server] = [await lab.addPod(), await lab.addPod()];
  lab.table.change(rowsOf(server.service, true));
  await serve(server, 'late');
  await (await lab.inject(server, 'orders', 'strict')).started();
  await (await lab.inject(client, 'web', 'strict')).started();
  assert.equal(await curl(client, `http://${server.service}:8080`), 'late');
});
