import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeApiError } from '../../../common/kube/kube-client.ts';
import {
  deploymentPod,
  webToOrders,
  withReportingShop,
} from '../../../testkit/mesh/mesh-reports.ts';
import { meshService } from '../../../testkit/mesh/mesh-world.ts';
import { objectOf } from '../../../testkit/server/registrar.ts';

const check = 'mesh check $SOCKET -namespace shop';
const opened = deploymentPod('shop/orders-1', { address: '10.0.0.2' });
const withOpenPort = {
  ...opened,
  metadata: { ...opened.metadata, annotations: { 'sigil/permissive-ports': '8000-8080' } },
};
const metadata = { name: 'guard', uid: '' };

test('mesh check names each client that strict mode would refuse, until its port is permissive', (t) =>
  withReportingShop(t, async ({ run, after, report, cluster }) => {
    const service = { namespace: 'shop', name: 'orders', port: 80 };
    cluster.put('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata,
      webhooks: [
        { name: 'guard.shop.test', clientConfig: { service } },
        { name: 'other.test', clientConfig: { service: { ...service, namespace: 'other' } } },
        { name: 'url.test', clientConfig: {} },
      ],
    });
    cluster.put('/apis/apiregistration.k8s.io/v1/apiservices', { metadata, spec: { service } });
    const exposed = meshService('shop/orders', '10.96.0.5', {
      ports: [{ port: 80, targetPort: 'http', nodePort: 30_080 }],
    });
    await after({
      ...exposed,
      metadata: { ...exposed.metadata, annotations: { 'prometheus.io/scrape': 'true' } },
    });
    await report(webToOrders({ outcome: 'plain', peer_id: '', address: '' }));
    const { code, out } = await run(check);
    assert.equal(code, 1);
    assert.match(
      out
        .match(/^Strict: .*\n {2}fix: .*sigil\/permissive-ports=8080$/gm)
        ?.join()
        .replaceAll('\n', '') ?? '',
      /webhook guard\.shop\.test.*APIService guard.*node ports.*Prometheus.*an unknown client called port 8080/,
    );
    assert.match(out, /Only with strict: 5\./);
    await after(withOpenPort);
    assert.match((await run(check)).out, /Only with strict: 0\./);
  }));

test('mesh check names old nodes, quotas, a broken installation, and what it could not read', (t) =>
  withReportingShop(t, async ({ run, after, cluster }) => {
    await after({ ...objectOf('Node', 'n1'), status: { nodeInfo: { kubeletVersion: 'v1.28.3' } } });
    cluster.put('/api/v1/namespaces/shop/resourcequotas', {
      metadata,
      spec: { hard: { 'limits.cpu': '2', pods: '9' } },
    });
    cluster.intercept = ({ pathname }) => {
      if (pathname.endsWith('/apiservices')) throw new KubeApiError(403, 'forbidden');
    };
    const { out } = await run(check);
    assert.match(
      out,
      /^Either label: shop\/Deployment\/web: runs on node n1, whose kubelet is older/m,
    );
    assert.match(out, /^Either label: .*lacks a webhook that the API server trusts/m);
    assert.match(out, /^Note: ResourceQuota .*guard: each sidecar counts against limits\.cpu$/m);
    assert.match(out, /^Note: \S+apiservices: not checked: forbidden/m);
  }));

test('mesh status and mesh check list the UDP ports of a strict pod as unprotected', (t) =>
  withReportingShop(t, async ({ run, after }) => {
    await after(
      deploymentPod('shop/orders-1', {
        mode: 'strict',
        record: { protocol: 2, permissivePorts: [[443, 443]] },
      }),
      meshService('shop/orders', '10.96.0.5', {
        ports: [{ port: 80 }, { port: 8125, protocol: 'UDP' }],
      }),
    );
    const { out } = await run('mesh status $SOCKET');
    assert.match(
      out,
      /orders-1: .*\n {2}accepts plaintext clients on ports 443\n {2}unprotected, .*: UDP 8125\n/,
    );
    assert.match(out, /With unprotected UDP or SCTP ports: 1\./);
    assert.match(
      (await run(check)).out,
      /^Note: shop\/Deployment\/orders: stays open .* UDP 8125/m,
    );
  }));

test('mesh status names the pods whose applications do not see client addresses', (t) =>
  withReportingShop(t, async ({ run, after, report }) => {
    await after(deploymentPod('shop/web-2', { record: { protocol: 1 } }));
    await report(webToOrders({ hides_client_address: true }));
    const { pods } = JSON.parse((await run('mesh status $SOCKET -output json')).out) as {
      pods: { pod: string; hides_client_address: boolean }[];
    };
    assert.deepEqual(
      pods.filter((one) => one.hides_client_address).map(({ pod }) => pod),
      ['shop/orders-1', 'shop/web-2'],
    );
    assert.match(
      (await run('mesh status $SOCKET')).out,
      /\n {2}the application sees its pod's own address/,
    );
  }));

test('mesh check names the port that a Service asks Prometheus to scrape', (t) =>
  withReportingShop(t, async ({ run, after }) => {
    const service = meshService('shop/orders', '10.96.0.5');
    const annotations = { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '9102' };
    await after({ ...service, metadata: { ...service.metadata, annotations } });
    assert.match((await run(check)).out, /Prometheus.*\n {2}fix: .*permissive-ports=9102$/m);
  }));

test('mesh check fails for a namespace that gets no sidecars because of its name', (t) =>
  withReportingShop(t, async ({ run, after }) => {
    await after(objectOf('Namespace', 'kube-prometheus'));
    const { code, out } = await run('mesh check $SOCKET -namespace kube-prometheus');
    assert.equal(code, 1);
    assert.match(out, /Namespace kube-prometheus: gets no sidecars.*\n {2}fix: move its workloads/);
  }));

test('mesh check, mesh status and a warning event name a pod that conflicts with the sidecar', (t) =>
  withReportingShop(t, async ({ run, after, clock, cluster }) => {
    const spec = { securityContext: { runAsUser: 1337 } };
    await after(deploymentPod('shop/odd-1', { mode: 'none', spec }));
    assert.deepEqual((await run(check)).out.match(/^Strict: \S+|runs as user 1337/gm), [
      'Strict: shop/Deployment/odd:',
      'runs as user 1337',
    ]);
    assert.match(
      (await run('mesh status $SOCKET')).out,
      /odd-1: NotInjected: no sidecar, because .* user 1337.*; choose another runAsUser/,
    );
    await clock.advance(10_000);
    assert.match(JSON.stringify(cluster.posted), /"Warning","reason":"MeshNotInjected".*1337/);
  }));

test('mesh check recommends pooling for an HTTP port with many short connections, and names a wrong annotation', (t) =>
  withReportingShop(t, async ({ run, after, report, clock }) => {
    const serviceWith = (name: string, pooled: string) => {
      const ports = [{ name, port: 80, targetPort: 'http' }];
      const service = meshService('shop/orders', '10.96.0.5', { ports });
      const annotations = { 'sigil/pooled-http-ports': pooled };
      return { ...service, metadata: { ...service.metadata, annotations } };
    };
    const notes = async () => (await run(check)).out.match(/^Note: Service .*\n.*/gm)?.join() ?? '';
    const creationTimestamp = new Date(clock.now() - 2_000_000).toISOString();
    await after({ ...opened, metadata: { ...opened.metadata, creationTimestamp } });
    await after(serviceWith('http', ''));
    await report(webToOrders({ count: 1_500 }));
    assert.equal(await notes(), '');
    await report(webToOrders({ count: 3_000 }));
    assert.match(await notes(), /many short connections.*\n.*sigil\/pooled-http-ports=80,/);
    for (const quiet of [serviceWith('redis', ''), serviceWith('http', 'http')]) {
      await after(quiet);
      assert.equal(await notes(), '');
    }
    await after(serviceWith('redis', '8080'));
    assert.match(await notes(), /has no TCP port 8080/);
  }));
