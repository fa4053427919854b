// Lists every port and route of a strict pod under an enforcing policy, and checks what a plaintext client and a denied identity
// can deliver to the application through each.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { adminPages } from '../../mesh/sidecar/admin-pages.ts';
import { idOf, podRowOf } from '../../testkit/mesh/mesh.ts';
import type { Fault } from '../../testkit/pki/test-ca.ts';
import { eventually, when } from '../harness/poll.ts';
import type { LabPod } from './lab-network.ts';
import { Lab } from './lab.ts';

/** The ports of the application: HTTP with and without `sigil/http-ports`, and four that a sidecar might have used. */
const httpPorts = [8080, 8081, 15020, 15025, 15037, 15039];
const grpcPort = 9000;

/** Prints each request that it gets as a line of JSON. */
const recorder = `
  const record = (request, response) => {
    const parts = [];
    request.on('data', (part) => parts.push(part)).on('end', () => {
      const { method, url, headers, trailers } = request;
      const own = Object.entries({ ...headers, ...trailers }).filter(([name]) => !/^:(method|path|scheme)$/.test(name));
      console.log(JSON.stringify({ line: method + ' ' + url, headers: Object.fromEntries(own), body: Buffer.concat(parts).toString('hex') }));
      response.end();
    });
  };
  for (const port of [${httpPorts.join()}]) http.createServer(record).listen(port);
  http2.createServer(record).listen(${grpcPort}, () => console.log('{}'));`;

interface Delivered {
  readonly line: string;
  readonly headers: Record<string, string>;
  readonly body: string;
}

const lab = new Lab();
const delivered: Delivered[] = [];
let pod: LabPod, allowed: LabPod, stranger: LabPod, denied: LabPod;
let bootstrap = '';

before(async () => {
  [pod, allowed] = [await lab.addPod(), await lab.addPod()];
  [stranger, denied] = [await lab.addPod(), await lab.addPod()];
  const lines = createInterface(pod.spawn(process.execPath, '-e', recorder).stdout);
  await once(lines, 'line');
  lines.on('line', (line) => delivered.push(JSON.parse(line) as Delivered));
  const rules = [{ callers: [idOf('allowed')], ports: [] }];
  const selector = [{ key: 'guarded', operator: 'Exists', values: [] }];
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    { key: policyKey('shop'), enforced: { policies: [{ name: 'a', selector, rules }] } },
    podRowOf(pod.address, 'guarded'),
  ]);
  await lab.startAgent();
  const httpGet = (path: string, more = {}) => ({ httpGet: { port: 8080, path, ...more } });
  const sidecars = [
    await lab.inject(pod, 'guarded', 'strict', {
      labels: { guarded: '' },
      annotations: {
        'sigil/http-ports': '8080',
        'prometheus.io/scrape': 'true',
        'prometheus.io/port': '8080',
        'prometheus.io/param_format': 'text',
      },
      container: {
        livenessProbe: httpGet('/live', { httpHeaders: [{ name: 'X-Token', value: 'own' }] }),
        readinessProbe: { grpc: { port: grpcPort, service: 'db' } },
        startupProbe: { tcpSocket: { port: 8081 } },
        lifecycle: { preStop: httpGet('/stop') },
      },
      edit: (argument) => (argument.startsWith('{') ? (bootstrap = argument) : argument),
    }),
    await lab.inject(allowed, 'allowed', 'strict'),
    await lab.inject(denied, 'denied', 'strict'),
  ];
  for (const one of sidecars) await one.started();
});
after(() => lab.stop());

async function curl(from: LabPod, target: string, flags: string[] = [], input = Buffer.of()) {
  const url = `http://${pod.address}:${target}`;
  const { stdin, stdout } = from.spawn('curl', '-sm20', '--noproxy', '*', ...flags, url);
  stdin.on('error', () => undefined).end(input);
  return text(stdout);
}

/** Returns what the application gets while `send` runs. An allowed call marks the end. */
async function deliveredBy(send: () => Promise<unknown>): Promise<Delivered[]> {
  await send();
  await curl(allowed, '8081/end');
  await eventually('the last call arrives', () => when(delivered.at(-1)?.line === 'GET /end'));
  return delivered.splice(0).slice(0, -1);
}

const headerFlags = (...headers: string[]) => headers.flatMap((header) => ['-H', header]);
const forged = headerFlags(
  `sigilcaller: ${idOf('allowed')}`,
  'host: admin',
  'x-token: guess',
  'x-forwarded-proto: https',
  'x-http-method-override: DELETE',
  'user-agent: ${jndi:ldap://a}',
  'accept: <script>',
);

test('the sidecar has only the ports and routes that this file covers', () => {
  const listening = pod.shell('ss -Hltnp').matchAll(/(\S+):(\d+) .*"envoy"/g);
  const ports = listening.filter(([, host]) => host !== '127.0.0.1' && host !== '[::1]');
  assert.deepEqual(
    new Set(ports.map(([, , port]) => Number(port))),
    new Set([15006, 15021, 15022, 15038]),
  );
  assert.deepEqual(
    [...bootstrap.matchAll(/"match":\{"path":"(.*?)"/g)]
      .map(([, path]) => path?.replace(/[\da-f]{32}/, 'SECRET'))
      .sort(),
    [
      '/application/metrics',
      // It leads to the sidecar alone; see http-lifecycle.test.ts.
      '/drain/SECRET',
      '/grpc.health.v1.Health/Check',
      '/metrics',
      '/probe/app/livenessProbe',
      '/probe/app/preStop',
      '/ready',
    ],
  );
});

for (const [who, from] of [
  ['a plaintext client', () => stranger],
  ['a denied identity', () => denied],
] as const) {
  test(`${who} delivers nothing to a port of the application or of the inbound listener`, async () => {
    const closedPort = 7;
    const ports = [...httpPorts, grpcPort, closedPort, 15001, 15006, 15038];
    const all = () =>
      Promise.all(
        ports.flatMap((port) => [
          curl(from(), `${port}/`, forged),
          curl(from(), `${port}/`, ['--http2-prior-knowledge']),
        ]),
      );
    assert.deepEqual(await deliveredBy(all), []);
  });

  for (const [route, line] of Object.entries({
    '/probe/app/livenessProbe': 'GET /live',
    '/probe/app/preStop': 'GET /stop',
    '/application/metrics': 'GET /metrics?format=text',
    '/probe/app/startupProbe': undefined,
    '/metrics': undefined,
    '/ready': undefined,
  })) {
    test(`${who} delivers ${line ? `only ${line}` : 'nothing'} through ${route}`, async () => {
      const send = async () => {
        for (const port of [15020, 15021]) {
          const target = `${port}${route}`;
          for (const version of ['--http1.1', '--http2-prior-knowledge']) {
            const ask = (...flags: string[]) =>
              curl(from(), target, [version, ...forged, ...flags]);
            await ask();
            await ask('-X', 'DELETE');
            await ask('-X', 'GET', '-d', 'x');
            await ask('-X', 'GET', '-d', 'x'.repeat(10_000), '-H', 'transfer-encoding: chunked');
          }
          await curl(from(), `${target}/more`, forged);
          await curl(from(), `${target}?target=elsewhere`, forged);
        }
      };
      const declared = { line, headers: { host: `${pod.address}:8080` }, body: '' };
      const distinct = new Set((await deliveredBy(send)).map((one) => JSON.stringify(one)));
      assert.deepEqual([...distinct], line ? [JSON.stringify(declared)] : []);
    });
  }

  test(`${who} delivers only the declared check through the port of a gRPC probe`, async () => {
    const [declared, other] = ['00000000040a026462', '00000000040a026463'];
    const flags = ['--http2-prior-knowledge', '--data-binary', '@-', ...forged];
    const ask = (path: string, body: string) =>
      curl(
        from(),
        `15022${path}`,
        [...flags, '-H', 'content-type: application/grpc'],
        Buffer.from(body, 'hex'),
      );
    const check = '/grpc.health.v1.Health/Check';
    const send = async () => {
      for (const body of [declared, other, declared + declared, '']) await ask(check, body);
      for (const path of [`${check}?more`, '/grpc.health.v1.Health/Watch'])
        await ask(path, declared);
    };
    assert.deepEqual(await deliveredBy(send), [
      {
        line: `POST ${check}`,
        headers: { ':authority': `${pod.address}:${grpcPort}`, 'content-type': 'application/grpc' },
        body: declared,
      },
    ]);
  });
}

test("the application gets the headers of the kubelet, of the probe, and of Prometheus' protocol", async () => {
  const kubelet = { 'user-agent': 'kube-probe/1.37', accept: '*/*', 'x-token': 'own' };
  const prometheus = {
    'user-agent': 'Prometheus/3.5.0',
    accept: 'application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5,*/*;q=0.1',
    'accept-encoding': 'gzip',
    authorization: 'Bearer a.b-c_d=',
    'x-prometheus-scrape-timeout-seconds': '10',
  };
  for (const [route, headers] of [
    ['/probe/app/livenessProbe', kubelet],
    ['/application/metrics', prometheus],
  ] as const) {
    const flags = headerFlags(...Object.entries(headers).map((pair) => pair.join(': ')));
    const [request] = await deliveredBy(() => curl(stranger, `15021${route}`, flags));
    assert.deepEqual(request?.headers, { host: `${pod.address}:8080`, ...headers });
  }
});

test('a certificate with an allowed ID delivers nothing unless it is a valid X509-SVID', async () => {
  const call = async (fault?: Fault) => {
    const credentials = await lab.credentialsOf(idOf('allowed'), fault);
    const options = { ...credentials, ALPNProtocols: ['sigil'], rejectUnauthorized: false };
    const socket = connectTls({ host: pod.address, port: 8081, ...options });
    socket.write('GET /direct HTTP/1.0\r\n\r\n');
    await text(socket).catch(String);
  };
  assert.equal((await deliveredBy(() => call())).length, 1);
  // Envoy's ordinary validator would accept the first three.
  for (const fault of ['ca_leaf', 'cert_sign', 'crl_sign', 'foreign_ca', 'expired'] as const)
    assert.deepEqual(await deliveredBy(() => call(fault)), [], fault);
});

test("the application can read the sidecar's metrics, certificates and served resources, and can use no other page of its admin interface", () => {
  const statusOf = (request: string) => {
    const [method, path] = request.split(' ');
    const flags =
      "--noproxy '*' -so /dev/null -w '%{http_code}' --abstract-unix-socket sigil-proxy";
    return pod.shell(`curl ${flags} -X ${method} 'http://admin${path}'`);
  };
  const open = [
    'GET /stats/prometheus?usedonly',
    'GET /config_dump?resource=dynamic_active_secrets',
    'GET /config_dump?resource=dynamic_listeners',
  ];
  const closed = [
    ...['/logging?level=trace', '/quitquitquit', '/drain_listeners', '/runtime_modify?a=b'].map(
      (path) => `POST ${path}`,
    ),
    ...[
      '/',
      '/config_dump',
      '/config_dump?resource=static_listeners',
      '/config_dump?mask=bootstrap',
      '/heap_dump',
      '/stats/prometheus/../../clusters',
    ].map((path) => `GET ${path}`),
  ];
  assert.deepEqual(
    [open.map(statusOf), closed.map(statusOf)],
    [open.map(() => '200'), closed.map(() => '403')],
  );
});

test('a connection to 127.0.0.1:15001 reaches no further page by POST or by a second request', () => {
  const flags = "--noproxy '*' -so /dev/null -w '%{http_code}/%{num_connects} '";
  const requests = [
    `GET ${adminPages.listeners}`,
    'GET /config_dump',
    'POST /quitquitquit',
    'POST /healthcheck/fail',
    `GET ${adminPages.filters},bootstrap`,
  ];
  const words = requests.map(
    (one) => `${flags} -X ${one.replace(' ', " 'http://127.0.0.1:15001")}'`,
  );
  assert.equal(pod.shell(`curl ${words.join(' --next ')}`), '200/1 403/0 403/0 403/0 403/0 ');
  // Envoy reads a form as further parameters.
  for (const path of Object.values(adminPages)) {
    const form = "-d 'resource=static_listeners&mask=bootstrap'";
    assert.doesNotMatch(
      pod.shell(`curl --noproxy '*' -s ${form} 'http://127.0.0.1:15001${path}'`),
      /\/drain\//,
    );
  }
});

for (const excluded of ['', '15001'])
  test(`no other pod reads an admin page of a permissive pod whose probe and scrape name port 15001${excluded && ', which is excluded'}`, async () => {
    const open = await lab.addPod();
    const path = adminPages.listeners;
    lab.table.change([podRowOf(open.address, 'open', excluded)]);
    const sidecar = await lab.inject(open, 'open', 'permissive', {
      annotations: {
        'sigil/exclude-inbound-ports': excluded,
        'prometheus.io/scrape': 'true',
        'prometheus.io/port': '15001',
        'prometheus.io/path': path,
      },
      container: { livenessProbe: { httpGet: { port: 15001, path } } },
    });
    await sidecar.started();
    const get = (from: LabPod, ...urls: string[]) =>
      text(from.spawn('curl', '-gsfm20', '--noproxy', '*', ...urls).stdout);
    assert.match(await get(open, `http://127.0.0.1:15001${path}`), /"grants"/);
    const targets = [
      ...[15001, 15020, 15021].map((port) => `${port}${path}`),
      '15021/probe/app/livenessProbe',
      '15021/application/metrics',
    ];
    const urls = [open.address, `[${open.address6}]`].flatMap((host) =>
      targets.map((one) => `http://${host}:${one}`),
    );
    assert.deepEqual(await Promise.all([stranger, allowed].map((from) => get(from, ...urls))), [
      '',
      '',
    ]);
  });
