// Tests HTTP request rules in a real sidecar, with curl and Node as clients.
import assert from 'node:assert/strict';
import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { type ResolvedRule } from '../../mesh/policy/decision.ts';
import { ruleAllows } from '../../mesh/policy/rule-match.ts';
import { idOf, podRowOf } from '../../testkit/mesh/mesh.ts';
import { seededRandom } from '../../testkit/random.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, type LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();
let web: LabPod, other: LabPod, unmeshed: LabPod, orders: LabPod;
let ordersSidecar: LabSidecar;

/**
 * Responds with the request that it received: HTTP/1.1 and websockets on 8080, HTTP/2 on 9000. Port
 * 7000 is an echo.
 */
const application = `
  const answer = (request, response) => request.resume().on('end', () => {
    if (request.url === '/close') response.setHeader('connection', 'close');
    const { headers, trailers, url, socket } = request;
    response.end(JSON.stringify({ url, headers, trailers, peer: socket.remoteAddress }) + ' '.repeat(url === '/close' ? 3e6 : 0));
  });
  http2.createServer(answer).listen(9000);
  net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(7000);
  http.createServer(answer).listen(8080).on('upgrade', (_, socket) => {
    socket.on('error', () => {}).write('HTTP/1.1 101 Switching Protocols\\r\\nconnection: upgrade\\r\\nupgrade: websocket\\r\\n\\r\\n');
    socket.pipe(socket);
  }).on('clientError', (_, socket) => socket.end('HTTP/1.1 501 Not Implemented\\r\\n\\r\\n'));`;
const annotations = { 'sigil/http-ports': '8080,9000' };

before(async () => {
  [web, other, unmeshed, orders] = [
    await lab.addPod(),
    await lab.addPod(),
    await lab.addPod(),
    await lab.addPod(),
  ];
  orders.spawn(process.execPath, '-e', application);
  lab.table.change([
    { key: markedKey, all_sidecars_marked: true },
    podRowOf(orders.address, 'orders'),
  ]);
  await lab.startAgent();
  ordersSidecar = await lab.inject(orders, 'orders', 'permissive', { annotations });
  for (const one of [
    ordersSidecar,
    await lab.inject(web, 'web', 'strict'),
    await lab.inject(other, 'other', 'strict'),
  ])
    await one.started();
  await eventually('the application listens', () =>
    when(orders.shell('ss -Hltn sport 8080') !== ''),
  );
});
after(() => lab.stop());

async function curl(from: LabPod, path: string, ...flags: string[]) {
  const url = `http://${orders.address}:${flags.includes('--http2-prior-knowledge') ? 9000 : 8080}${path}`;
  const output = await text(
    from.spawn('curl', '-s', '--path-as-is', '-w', '%{http_code}', ...flags, url).stdout,
  );
  return { status: Number(output.slice(-3)), body: output.slice(0, -3) };
}

const received = async (...call: Parameters<typeof curl>) =>
  JSON.parse((await curl(...call)).body) as {
    url: string;
    peer: string;
    headers: Record<string, string>;
  };
const allow = (caller: string, prefix: string, ...methods: string[]): ResolvedRule => ({
  callers: [idOf(caller)],
  ports: [],
  http: [{ methods, path_prefix: prefix }],
});

/** Resolves when the sidecar decides requests by these rules, and has their grants. */
async function apply(mode: 'policies' | 'audited', ...rules: ResolvedRule[]): Promise<void> {
  const marker = `/marker-${String(++applied)}`;
  const all = [
    ...rules,
    { callers: ['plaintext'], ports: [], http: [{ methods: [], path_prefix: marker }] },
  ];
  const reloads = () =>
    ordersSidecar.metric('extension_config_discovery_http_filter_http_policy_config_reload');
  const baseline = await reloads();
  lab.table.change([
    {
      key: policyKey('shop'),
      enforced: { policies: [], [mode]: [{ name: 'orders', selector: [], rules: all }] },
    },
  ]);
  await eventually('Envoy takes the change', async () =>
    when((await reloads()) > baseline && (await curl(unmeshed, marker)).status === 200),
  );
}
let applied = 0;

test("the application gets the caller's address and identity, which no header of the client overrides", async () => {
  const forged = ['sigilcaller: admin', 'SigilCaller: admin', 'connection: sigilcaller'].flatMap(
    (header) => ['-H', header],
  );
  for (const [from, caller] of [
    [web, idOf('web')],
    [unmeshed, 'plaintext'],
  ] as const) {
    for (const flags of [
      forged,
      ['--http1.0', ...forged],
      ['--http2-prior-knowledge', '-H', 'sigilcaller: admin'],
    ]) {
      const { headers, peer } = await received(from, '/', ...flags);
      assert.deepEqual(
        [headers['sigilcaller'], headers['x-forwarded-proto'], peer],
        [caller, 'http', `::ffff:${from.address}`],
      );
    }
  }
});

test('a trailer cannot carry the caller header', async () => {
  const client = `const session = http2.connect('http://${orders.address}:9000');
    const stream = session.request({ ':method': 'POST' }, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ sigilcaller: 'admin', kept: 'yes' })).on('end', () => session.close()).end('a').pipe(process.stdout);`;
  const { trailers } = JSON.parse(await text(web.spawn(process.execPath, '-e', client).stdout)) as {
    trailers: object;
  };
  assert.deepEqual(trailers, { kept: 'yes' });
});

test("a method that no standard defines, such as Varnish's BAN, reaches the application", async () => {
  assert.equal((await curl(web, '/', '-X', 'BAN')).status, 501);
});

test('a large response that closes the connection arrives complete', async () => {
  for (let round = 0; round < 10; round++) assert.ok((await curl(web, '/close')).body.length > 3e6);
});

test('mode Audit passes a request that it would deny, and reports it without the rest of its path', async () => {
  await apply('audited', allow('web', '/public'));
  for (const path of [
    '/public',
    '/admin/reset/token?key=secret',
    '/public:purge',
    '/public;id=secret',
  ])
    assert.equal((await curl(web, path)).status, 200);
  await lab.logged({ outcome: 'would_deny', peer_id: idOf('web'), detail: 'GET /…' });
  assert.deepEqual(
    lab.seen
      .filter((one) => one.outcome === 'would_deny' && one.peer_id !== '')
      .map(({ detail }) => detail),
    ['GET /admin/reset/…', 'GET /public:purge', 'GET /…'],
  );
});

test('a denied request gets 403 with the reason, or status 7 in gRPC, and is reported and counted', async () => {
  await apply('policies', allow('web', '/public', 'GET'));
  assert.equal((await curl(web, '/public/a?b')).status, 200);
  assert.deepEqual(await curl(other, '/public'), {
    status: 403,
    body: `sigil: no policy lets ${idOf('other')} make this request on port 8080\n`,
  });
  const { body } = await curl(
    web,
    '/public',
    '--http2-prior-knowledge',
    '-i',
    '-d',
    '',
    '-H',
    'content-type: application/grpc',
  );
  assert.match(body, /grpc-status: 7\r\ngrpc-message: sigil: no policy lets/);
  await lab.logged({
    outcome: 'denied',
    peer_id: idOf('other'),
    own_id: idOf('orders'),
    port: 8080,
    detail: 'GET /public',
  });
  assert.equal(
    await ordersSidecar.metric('sigil_requests', `caller="${idOf('other')}",status="403"`),
    1,
  );
});

test('an HTTP rule opens no other port and cannot be used to bypass the HTTP filter', async () => {
  assert.equal(await connect(web, orders.address, 7000)('hello'), undefined);
  const passed = () => ordersSidecar.metric('cluster_upstream_cx_total', 'application');
  const baseline = await passed();
  // A hop limit of 192 makes the sidecar inspect the client's own TLS hello.
  const client = `import socket, ssl
s = socket.socket(); s.setsockopt(0, socket.IP_TTL, 192); s.connect(("${orders.address}", 8080)); ssl._create_unverified_context().wrap_socket(s)`;
  await text(unmeshed.spawn('python3', '-c', client).stderr);
  await lab.logged({ outcome: 'refused', address: unmeshed.address, port: 8080 });
  assert.equal(await passed(), baseline);
});

test('paths are normalised before they are matched, and ambiguous ones are refused', async () => {
  const statuses = {
    200: ['/public', '/public/', '//public//a', '/admin/../public', '/public/./a'],
    403: [
      '/publicity',
      '/PUBLIC',
      '/public/../admin',
      '/public/%2e%2e/admin',
      '/public/%2E./admin',
      '/public\\..\\admin',
      '/admin?/public',
      '/public;a',
      '/public/a%2fb',
      '/public%2f..%2fadmin',
      '/public/..%5cadmin',
    ],
    400: ['/public/%2e%2e;x/admin', '/public/%252e%252e/admin', '/public/%00'],
  };
  for (const [status, paths] of Object.entries(statuses))
    for (const path of paths) assert.equal((await curl(web, path)).status, Number(status), path);
  assert.equal((await received(web, '/admin/..//public/./a')).url, '/public/a');
});

test('no encoding of a byte or a dot lets a request leave the allowed prefix, however the application decodes it', async () => {
  const bytes = Array.from({ length: 256 }, (_, byte) => `%${byte.toString(16).padStart(2, '0')}`);
  const dots = ['..', '...', '.%2E', '%c0%ae%c0%ae', '%25c0%25ae', '0x2e0x2e', '..;', '%2e%2e%3b'];
  const slashes = ['/', '//', '\\', '/\\/', '%2F', '%5C', '%c0%af', '%252f', '%255c', '/;/'];
  const paths = [
    ...bytes.flatMap((byte) => [`/public${byte}`, `/public/..${byte}admin`]),
    ...dots.flatMap((dot) => slashes.map((slash) => `/public${slash}${dot}${slash}admin`)),
    ...dots.flatMap((dot) => slashes.map((slash) => `/public/${dot}${slash}admin`)),
  ];
  const urls = paths.map((path) => `http://${orders.address}:8080${path}`);
  const output = await text(web.spawn('curl', '-sg', '--path-as-is', '-w', '\n', ...urls).stdout);
  const passed = output
    .split('\n')
    .flatMap((line) => (line.startsWith('{') ? (JSON.parse(line) as { url: string }).url : []));
  assert.ok(passed.includes('/public/..Aadmin'), 'an encoded letter is decoded and passes');
  const decode = (path: string) =>
    path.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  for (const url of passed) {
    // As a server that decodes twice, takes a backslash for a slash and drops path parameters.
    const path = decode(decode(url))
      .replaceAll('\\', '/')
      .replaceAll(/;[^/]*/g, '');
    assert.match(posix.normalize(path), /^\/public(\/|$)/, url);
  }
});

test('the sidecar decides as ruleAllows does, for random rules and requests', async () => {
  const below = seededRandom(1);
  const some = <T>(all: readonly T[]) => all.filter(() => below(2) === 0);
  const [pods, paths, methods] = [{ web, other }, ['/a', '/a/b', '/ab'], ['GET', 'DELETE']];
  for (let round = 0; round < 6; round++) {
    const rules = [1, 2, 3].map(() => ({
      callers: some(Object.keys(pods)).map((name) => idOf(name)),
      ports: some([8080, 9000]),
      http: some(['', ...paths]).map((prefix) => ({ methods: some(methods), path_prefix: prefix })),
    }));
    await apply('policies', ...rules);
    for (const [name, pod] of Object.entries(pods)) {
      for (const [method, path] of methods.flatMap((one) =>
        paths.map((at) => [one, at] as const),
      )) {
        const isAllowed = rules.some((rule) =>
          ruleAllows(rule, { caller: idOf(name), port: 8080, request: `${method} ${path}` }),
        );
        await eventually(`${name} ${method} ${path} by ${JSON.stringify(rules)}`, async () =>
          when((await curl(pod, path, '-X', method)).status === (isAllowed ? 200 : 403)),
        );
      }
    }
  }
});

test('a policy change closes a websocket that it denies and keeps an allowed one open, even after a denied attempt', async () => {
  await apply('policies', allow('web', '/live'), allow('other', '/live'));
  const open = async (from: LabPod) =>
    eventually('the websocket opens', async () => {
      const socket = connect(from, orders.address, 8080);
      assert.match(
        (await socket(
          'GET /live HTTP/1.1\r\nhost: orders\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r',
        )) ?? '',
        /101/,
      );
      while ((await socket()) !== '');
      return socket;
    });
  const [kept, lost] = [await open(web), await open(other)];
  const upgrade = ['-H', 'connection: upgrade', '-H', 'upgrade: websocket'];
  assert.equal((await curl(web, '/private', ...upgrade)).status, 403);
  await lab.logged({ outcome: 'denied', detail: 'GET /private' });
  await apply('policies', allow('web', '/live', 'GET'), allow('other', '/public'));
  assert.equal(await lost(), undefined);
  assert.equal(await kept('after'), 'after');
  assert.equal((await curl(other, '/public')).status, 200);
});

test('without the agent a new permissive pod serves requests, unless a policy selected it at admission', async () => {
  await lab.stopAgent();
  for (const isSelectedByPolicy of [false, true]) {
    orders = await lab.addPod('application');
    const edit = (argument: string) => argument.replaceAll('"15s"', '"1s"');
    await (
      await lab.inject(orders, 'late', 'permissive', { annotations, edit, isSelectedByPolicy })
    ).started();
    assert.equal((await curl(unmeshed, '/')).status, isSelectedByPolicy ? 403 : 200);
  }
});
