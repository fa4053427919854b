// Runs with `npm run test:compose`, which builds the images from the Dockerfile.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { createSbom } from '../../scripts/bundle/sbom.ts';
import { defaultImages } from '../../testcontainers/containers.ts';
import { docker } from '../compose/harness/docker.ts';
import { runCliOrFail } from '../harness/programs.ts';
import { projectRoot } from '../harness/project.ts';

const npmTimeoutMs = 900_000;

test('the agent image starts from bytecode without loading TLS, also as user nobody in a read-only container', async () => {
  const script = `const vm = require('node:vm');
    vm.Script = class extends vm.Script {
      runInThisContext() {
        console.log('refused:', this.cachedDataRejected);
        return super.runInThisContext();
      }
    };
    process.on('exit', () => {
      console.log('TLS:', process.moduleLoadList.includes('NativeModule tls'));
      process.exitCode = 0;
    });
    process.argv = ['node', 'sigil-agent', 'run', '-config', '/no/such.conf'];
    require('/usr/local/bin/sigil-agent');`;
  const container = ['run', '--rm', '--read-only', '--user=65534', '--entrypoint=node'];
  const output = await docker([...container, defaultImages.agent, '-e', script]);
  assert.match(output, /^(refused: false\n){2,}TLS: false$/m);
});

for (const program of ['server', 'agent'] as const) {
  const image = defaultImages[program];
  const inImage = (...command: readonly string[]) =>
    docker(['run', '--rm', '--entrypoint', 'sh', image, '-c', command.join(' ')]);

  test(`the ${program} image validates its sample configuration, and trusts public CAs`, async () => {
    const sample = `/opt/sigil/docs/configuration/${program}_minimal.conf`;
    assert.match(await docker(['run', '--rm', image, 'validate', '-config', sample]), /valid/i);
    const roots = await inImage('grep -c BEGIN /etc/ssl/certs/ca-certificates.crt');
    assert.ok(Number(roots) > 100, `${roots} CA certificates`);
  });

  test(`the ${program} image reports missing native code at startup and in k8s check`, async () => {
    const sample = `-config /opt/sigil/docs/configuration/${program}_minimal.conf`;
    const inPod = ['run', '--rm', '--network=none', '--env=KUBERNETES_SERVICE_HOST=127.0.0.1'];
    const hidden = '--tmpfs=/opt/sigil/node_modules/@koromix';
    const run = (command: string, ...flags: readonly string[]) => {
      const script = `timeout 60 sigil-${program} ${command} ${sample} 2>&1; echo "exit $?"`;
      return docker([...inPod, ...flags, '--entrypoint=sh', image, '-c', script]);
    };
    assert.match(await run('run', hidden), /koffi cannot be loaded.*--omit=optional[^]*exit 1\b/);
    assert.match(
      await run('k8s check', hidden),
      /missing +the native code[^]*load-images[^]*exit 1\b/,
    );
    assert.match(await run('k8s check'), /ok +the native code[^]*exit 0/);
  });

  test(`the ${program} image contains LICENSE and NOTICE`, async () => {
    assert.match(await inImage('ls /opt/sigil'), /^LICENSE$[^]*^NOTICE$/m);
  });

  test(`the ${program} image has an SBOM that lists exactly its installed packages`, async () => {
    const sbom = JSON.parse(await inImage('cat /opt/sigil/dist/sbom.cdx.json')) as ReturnType<
      typeof createSbom
    >;
    const listed = sbom.components
      .filter(({ properties }) => properties.some(({ value }) => value === 'installed'))
      .map(({ name, version }) => `${name}@${version}`)
      .filter((one) => !one.startsWith('node-linux-'));
    const present = await inImage(
      `find /opt/sigil/node_modules -name package.json | grep -E 'node_modules/(@[^/]+/)?[^/]+/package.json' |`,
      `xargs -n 1000 node -e 'for (const one of process.argv.slice(1).map(require)) console.log(one.name + "@" + one.version)'`,
    );
    assert.deepEqual([...new Set(listed).symmetricDifference(new Set(present.split('\n')))], []);
  });

  test(`the ${program} image contains no build tools or tests`, async () => {
    const packages = await inImage('ls /opt/sigil/node_modules');
    assert.match(packages, /^koffi$/m);
    assert.doesNotMatch(packages, /^(typescript|oxlint|testcontainers|node-linux-.*)$/m);
    assert.equal(await inImage('find /opt/sigil -name "*.test.*" -path "*sigil/dist*"'), '');
  });
}

test('npm ci for arm64 installs the binary of each native package', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sigil-arm64-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const name of ['package.json', 'package-lock.json'])
    cpSync(join(projectRoot, name), join(folder, name));
  const platform = ['--os=linux', '--cpu=arm64', '--libc=glibc'];
  const quiet = ['--omit=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'];
  await runCliOrFail(['npm', 'ci', '--prefix', folder, ...platform, ...quiet], npmTimeoutMs);
  type Texts = string | readonly string[];
  const lock = JSON.parse(readFileSync(join(folder, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { cpu?: Texts; os?: Texts; dev?: boolean }>;
  };
  const isFor = (texts: Texts = [], wanted: string) => [texts].flat().includes(wanted);
  const wanted = Object.entries(lock.packages)
    .filter(([path, { cpu, dev, os }]) => {
      return dev !== true && !path.includes('musl') && isFor(cpu, 'arm64') && isFor(os, 'linux');
    })
    .map(([path]) => path);
  const koffi = readdirSync(join(folder, 'node_modules/@koromix'));
  assert.deepEqual(koffi, ['koffi-linux-arm64']);
  for (const path of wanted) assert.ok(readdirSync(join(folder, path)).length > 0, path);
});
