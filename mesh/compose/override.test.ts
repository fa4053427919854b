import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, win32 } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { composePath, generateCompose } from './generate.ts';
import { createOverride } from './override.ts';
import { parseProject } from './project.ts';

const options = {
  trustDomain: 'compose.test',
  namespace: 'shop',
  version: '1.0.0',
  policies: './policies',
  images: { server: 'server', agent: 'agent', envoy: 'envoy' },
};

/** `services` are as `docker compose config` prints them. */
function overrideOf(services: Record<string, object>) {
  const withNetwork = Object.entries(services).map(([name, one]) => [
    name,
    { networks: { default: null }, ...one },
  ]);
  const project = parseProject({ name: 'shop', services: Object.fromEntries(withNetwork) });
  const templates = services as Record<string, Record<string, unknown>>;
  const override = createOverride({ ...project, templates, hasIncludes: false }, options);
  const document = parse(override.text, { logLevel: 'error' }) as {
    services: Record<string, { depends_on?: object; environment?: Record<string, string> }>;
  };
  return { ...override, document };
}

test("createOverride passes a service's plaintext networks to its rules", () => {
  const { text } = overrideOf({ web: { labels: { 'sigil/plaintext-networks': '10.0.0.0/8' } } });
  assert.match(text, /hold\W+plaintext=10.0.0.0\/8/);
});

for (const [services, error] of [
  [
    { web: { network_mode: 'host', labels: { 'sigil/plaintext-networks': 'none' } } },
    /^service web: label sigil\/plaintext-networks needs a sidecar/,
  ],
  [{ web: { labels: { 'sigil/mesh': 'strikt' } } }, /^service web: label sigil\/mesh /],
  [
    { web: { labels: { 'sigil/namespace': 'Shop' } } },
    /^service web: label sigil\/namespace must be/,
  ],
  [
    { web: { labels: { 'sigil/pod-labels': 'app' } } },
    /^service web: label sigil\/pod-labels must be/,
  ],
  [
    { web: { labels: { 'sigil/htp-ports': '80' } } },
    /^service web: .*sigil\/htp-ports .*is unknown/,
  ],
  [
    { web: { labels: { 'sigil/identity': 'default' } } },
    /use sigil\/namespace and sigil\/service-account/,
  ],
  [{ web: { expose: ['15001'] } }, /^service web: port 15001 .* is a port of the sidecar/],
  [{ my_web: {}, 'my-web': {} }, /^service my-web: another service is also named my-web/],
  [
    { web: {}, 'web-sigil-proxy': {} },
    /^service web: the mesh needs the service name web-sigil-proxy/,
  ],
  [{ 'sigil-server': {} }, /the mesh needs the service name sigil-server/],
] as const) {
  test(`createOverride refuses ${JSON.stringify(services)}`, () => {
    assert.throws(() => overrideOf(services), { code: 'INVALID_ARGUMENT', message: error });
  });
}

test('createOverride opens only published TCP ports to plaintext, and joins a large range of them', () => {
  const range = Array.from({ length: 1_000 }, (_, index) => ({ target: 30_000 + index }));
  const ports = [{ target: 80 }, { target: 514, protocol: 'udp' }, ...range];
  const labels = { 'sigil/permissive-ports': '9090' };
  const { services } = overrideOf({ web: { ports, labels }, db: { expose: ['5432'] } });
  assert.deepEqual(
    services.map((one) => 'plaintextPorts' in one && one.plaintextPorts),
    ['80,9090,30000-30999', '0'],
  );
});

test('createOverride makes a service wait for every replica of what it depends on', () => {
  const healthy = { condition: 'service_healthy' };
  const { document } = overrideOf({ api: { scale: 2 }, web: { depends_on: { api: healthy } } });
  assert.partialDeepStrictEqual(document.services['web']?.depends_on, {
    api: healthy,
    'api-replica-2': healthy,
    'web-sigil-network': healthy,
  });
});

test("createOverride leaves out a service that runs as the sidecar's user", () => {
  const { document, services } = overrideOf({ web: { user: '1337:1337' } });
  assert.match(JSON.stringify(services), /runs as user 1337/);
  assert.equal(document.services['web'], undefined);
});

test('composePath is relative only inside the project, also on Windows', () => {
  assert.equal(composePath('/shop', '/shop/a$b'), './a$$b');
  assert.equal(composePath('/home/shop', '/home/sigil'), '/home/sigil');
  assert.equal(composePath('D:\\shop', 'D:\\shop\\a\\b', win32), './a/b');
  assert.equal(composePath('D:\\shop', 'C:\\npm\\sigil', win32), 'C:\\npm\\sigil');
});

test('parseProject names a mistyped setting of the mesh', () => {
  const project = { name: 'shop', 'x-sigil-mesh': { namspace: 'a' } };
  assert.throws(() => parseProject(project), /x-sigil-mesh: .*"namspace"/);
});

function generateIn(folder: string, output: string) {
  return generateCompose({
    ...options,
    files: [join(folder, 'compose.yaml')],
    envFiles: [],
    env: { PATH: folder },
    output: join(folder, output),
    policies: join(folder, 'policies'),
  });
}

test('generateCompose never overwrites a file that it did not write', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'compose.yaml'), 'services: {}\n');
  await assert.rejects(generateIn(folder, 'compose.yaml'), /exists and was not written by Sigil/);
  assert.equal(readFileSync(join(folder, 'compose.yaml'), 'utf8'), 'services: {}\n');
  assert.equal(existsSync(join(folder, 'policies')), false);
});

test('generateCompose reports a missing Docker, and writes nothing', async () => {
  const folder = temporaryFolder();
  await assert.rejects(generateIn(folder, 'out.yaml'), /compose\.yaml: docker is not on the PATH/);
  assert.deepEqual(readdirSync(folder), []);
});

test("createOverride keeps server and agent out of a project's network named sigil", () => {
  const project = parseProject({ name: 'shop', networks: { sigil: {} } });
  const { networks, services } = parse(createOverride(project, options).text) as {
    networks: object;
    services: Record<string, { networks?: string[] }>;
  };
  assert.deepEqual(networks, { 'sigil-mesh': { internal: true } });
  for (const name of ['sigil-server', 'sigil-agent'])
    assert.deepEqual(services[name]?.networks, ['sigil-mesh']);
});
