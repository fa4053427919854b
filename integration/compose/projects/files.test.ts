// Compares what `sigil compose` and `compose generate` make of a project's files with what Compose itself does. No service starts.
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { runCliOrFail, sigilFunction } from '../../harness/programs.ts';
import { projectRoot } from '../../harness/project.ts';
import { standIns } from '../harness/compose-project.ts';
import { docker } from '../harness/docker.ts';

/** The folder of the programs under test, from which their images are built. */
const packageRoot = resolve(process.env['SIGIL_TEST_DIST'] ?? join(projectRoot, 'dist'), '..');

interface Config {
  readonly name: string;
  readonly services: Record<
    string,
    { image: string; volumes?: unknown; network_mode?: string; build?: { context: string } }
  >;
}

/** Writes the files, and returns a function that runs commands in their folder. */
function projectOf(files: Readonly<Record<string, string>>) {
  const folder = join(temporaryFolder(), 'deep', 'shop');
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  symlinkSync(folder, join(folder, '../../link'));
  return (commands: string) =>
    runCliOrFail(['bash', '-ec', `${sigilFunction}\ncd ${folder}\n${commands}`]);
}

const serviceOf = (name: string, more = '') => `services: { ${name}: { image: ${name}, ${more} } }`;
const withVolume = 'services: { db: { volumes: ["${DATA:-./data}:/data"] } }';

const cases: Record<string, { files: Record<string, string>; enter?: string; options?: string }> = {
  'an override file': {
    files: { 'docker-compose.yml': serviceOf('db'), 'compose.override.yaml': withVolume },
  },
  'several files with default names': {
    files: {
      'docker-compose.yaml': serviceOf('a'),
      'docker-compose.yml': serviceOf('b'),
      'compose.override.yaml': serviceOf('c'),
      'compose.override.yml': serviceOf('d'),
    },
  },
  'COMPOSE_FILE in .env, with files in another folder': {
    files: {
      '.env': 'COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=a/one.yaml,a/two.yaml\nDATA=./kept',
      'compose.yaml': serviceOf('unused'),
      'a/one.yaml': serviceOf('db'),
      'a/two.yaml': withVolume,
    },
  },
  'a project in a folder above': {
    files: { 'compose.yml': serviceOf('db'), 'compose.override.yml': withVolume, 'src/a': '' },
    enter: 'cd src',
  },
  'a folder behind a symbolic link': {
    files: { 'compose.yaml': serviceOf('db'), 'compose.override.yaml': withVolume },
    enter: 'cd ../../link',
  },
  'named files': {
    files: { 'a.yaml': serviceOf('db'), 'compose.override.yaml': withVolume },
    options: '-f a.yaml',
  },
  'a variable that names a dependency': {
    files: {
      'compose.yaml': `include: [web.yaml]\n${serviceOf('cache')}`,
      'web.yaml': serviceOf('web', 'depends_on: ["${STORE:-cache}"]'),
    },
  },
  'a profile that is off and incomplete': {
    files: {
      'compose.yaml': serviceOf('web'),
      'compose.override.yaml': serviceOf('ops', 'profiles: [a], env_file: [no], depends_on: [no]'),
    },
  },
  'replicas with a variable in a volume': {
    files: { 'compose.yaml': serviceOf('db', 'scale: 2'), 'compose.override.yaml': withVolume },
  },
};

for (const [name, { files, enter = '', options = '' }] of Object.entries(cases)) {
  test(`sigil compose and compose generate mesh the services that Compose finds with ${name}`, async () => {
    const run = projectOf(files);
    const config = async (command: string) =>
      JSON.parse(await run(`${enter}\n${command} config --format json`)) as Config;
    const plain = await config(`docker compose ${options}`);
    const fresh = await config(`sigil compose ${options}`);
    const report = await run(`${enter}\nsigil compose generate ${options}`);
    const kept = await config(/docker compose .*(?= up --wait)/.exec(report)?.[0] ?? '');
    assert.deepEqual([fresh.name, kept.name], [plain.name, plain.name]);
    assert.equal(kept.services['sigil-server']?.build?.context, packageRoot);
    for (const meshed of [fresh, kept]) {
      const own = Object.entries(meshed.services).filter(([key]) => !key.includes('sigil-'));
      assert.deepEqual(
        own.map(([key]) => key).filter((key) => !key.includes('-replica-')),
        Object.keys(plain.services),
      );
      for (const [key, { image, network_mode: mode, volumes }] of own) {
        assert.equal(mode, `service:${key}-sigil-network`);
        assert.deepEqual(volumes, plain.services[image]?.volumes);
      }
    }
  });
}

test('compose generate warns of each difference, with the service and the way around', async () => {
  const run = projectOf({
    'compose.yaml': `services:
      app: { image: a, expose: [3000], labels: [traefik.enable=true] }
      blog: { image: a, environment: [VIRTUAL_HOST=blog.test] }
      fine: { image: a, ports: ["\${PORT:-1}:1"], labels: [traefik.http.services.a.loadbalancer.server.port=1] }
      seed: { image: a, profiles: [seed] }
      web: { image: a, ports: ["\${PORT:-3000}:\${PORT:-3000}"] }`,
    'compose.override.yaml': '',
  });
  const warnings = await run('sigil compose generate -f compose.yaml 2>&1 >/dev/null');
  assert.match(warnings, /compose\.override\.yaml is not used/);
  assert.match(warnings, /app: .*traefik\.http\.services\.app\.loadbalancer\.server\.port=3000/);
  assert.match(warnings, /blog: nginx-proxy/);
  assert.match(warnings, /seed: .*--profile seed down/);
  assert.match(warnings, /web: a variable sets its container port/);
  assert.doesNotMatch(warnings, /fine/);
});

test('sigil compose up names the file and key of an invalid policy, and starts nothing', async () => {
  const run = projectOf({
    'compose.yaml': `x-sigil-mesh: { policies: rules }\n${serviceOf('web')}`,
    'rules/web.yaml': `{ apiVersion: sigil.dev/v1alpha1, kind: MeshPolicy, metadata: { name: web },
      spec: { podSelector: {}, mode: Enforce, rules: [{ from: [{ serviceAcount: web }] }] } }`,
  });
  await assert.rejects(run('sigil compose up'), /:\nError: .*web\.yaml:1: .*serviceAcount.*\n$/);
});

test('compose generate and sigil compose up say what the kernel lacks', async (t) => {
  const image = `sigil-agent:old-kernel-${process.pid}`;
  const run = projectOf({
    'compose.yaml': serviceOf('web'),
    nft: '#!/bin/sh\ncase "$*" in *"socket transparent 0-1"*) exit 1 ;; esac\nexec nft "$@"\n',
    Dockerfile: `FROM ${standIns()['SIGIL_AGENT_IMAGE']}\nCOPY nft /nft\nENV SIGIL_NFT=/nft\n`,
  });
  await run(`chmod +x nft; docker build --quiet --tag ${image} .`);
  t.after(() => docker(['image', 'rm', image]));
  const warning = /^Warning: the kernel has no nft_socket/m;
  assert.match(await run(`sigil compose generate -agentImage ${image} 2>&1`), warning);
  assert.match(await run(`SIGIL_AGENT_IMAGE=${image} sigil compose up none 2>&1 || true`), warning);
  assert.doesNotMatch(await run('sigil compose generate 2>&1'), /kernel/);
});
