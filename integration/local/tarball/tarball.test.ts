import assert from 'node:assert/strict';
import {
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePort } from '../../../testkit/network/free-port.ts';
import { serveWeb } from '../../../testkit/network/web-service.ts';
import { endpoints, entra, ids } from '../../attestors/clouds/azure.ts';
import { startAgent } from '../../harness/agent.ts';
import { installPackage, packTarball, type Installed } from '../../harness/installed.ts';
import { bundledPackages } from '../../../scripts/bundle/bundled-packages.ts';
import type { createSbom } from '../../../scripts/bundle/sbom.ts';
import { eventually } from '../../harness/poll.ts';
import { runCli, runCliOrFail } from '../../harness/programs.ts';
import { startServer } from '../../harness/server.ts';
import { inWorkspace, projectRoot, Workspace } from '../../harness/workspace.ts';
import { blockOf } from '../../spire/attested-nodes.ts';
import { firstIdentity, followFirstIdentity } from '../manual/follow.ts';
import { assertServes } from './serve.ts';

let workspace: Workspace;
let tarball: string;
let installed: Installed;

before(async () => {
  workspace = new Workspace();
  tarball = await packTarball(workspace);
  installed = await installPackage(workspace, tarball);
});
after(() => workspace.dispose());

test('the installed programs are executable and list their commands', async () => {
  for (const [name, word] of [
    ['sigil-server', 'entry'],
    ['sigil-agent', 'healthcheck'],
    ['sigil', 'explain'],
    ['kubectl-sigil', 'explain'],
  ] as const) {
    assert.ok((statSync(join(installed.bin, name)).mode & 0o111) !== 0);
    const { stdout, stderr } = await runCli([join(installed.bin, name), '--help']);
    assert.match(stdout + stderr, new RegExp(word));
  }
});

test('the package holds JavaScript and no TypeScript source, bytecode, test or test data', () => {
  const files = readdirSync(installed.root, { recursive: true, encoding: 'utf8' });
  assert.ok(files.includes(join('dist', 'agent', 'main.js')));
  const unwanted = files.filter((one) => {
    return (
      /(\.test\.|testdata|testkit|integration|bundle\/bytecode)/.test(one) ||
      /(?<!\.d)\.ts$/.test(one)
    );
  });
  assert.deepEqual(unwanted, []);
  const main = readFileSync(join(installed.root, 'dist', 'agent', 'main.js'), 'utf8');
  assert.ok(!/from '\..*\.ts'/.test(main), 'imports name .js files');
});

test('each program is bundled, with the licences of what is in it', () => {
  for (const program of ['agent', 'server']) {
    const licenses = readFileSync(join(installed.root, 'dist', program, 'bundle/LICENSES'), 'utf8');
    assert.match(licenses, /^# @grpc\/grpc-js .*\s+Apache License/m);
  }
});

test("the package's SBOM lists the bundled and the installed libraries, and no stub or development tool", () => {
  const read = (path: string) => readFileSync(join(installed.root, path), 'utf8');
  const { components } = JSON.parse(read('dist/sbom.cdx.json')) as ReturnType<typeof createSbom>;
  const deliveryOf = (wanted: string) =>
    components
      .filter(({ name }) => name === wanted)
      .flatMap(({ properties }) => properties.map(({ value }) => value));
  const { dependencies } = JSON.parse(read('package.json')) as { dependencies: object };
  for (const name of [...bundledPackages, 'find-my-way'])
    assert.ok(deliveryOf(name).includes('bundled'), name);
  for (const name of [...Object.keys(dependencies), 'pg-protocol'])
    assert.ok(deliveryOf(name).includes('installed'), name);
  assert.deepEqual(['oxlint', 'testcontainers', 'light-my-request', 'ajv'].flatMap(deliveryOf), []);
});

test('the package includes each page and configuration that its README names', async () => {
  const readme = readFileSync(join(installed.root, 'README.md'), 'utf8');
  const names = [...readme.matchAll(/docs\/[\w./-]*\w/g)].map(([name]) => name);
  assert.ok(names.includes('docs/configuration.md'));
  const missing = names.filter((name) => !existsSync(join(installed.root, name)));
  assert.deepEqual(missing, []);
  const config = join(installed.root, 'docs/configuration/server_minimal.conf');
  await runCliOrFail([...installed.programs.server, 'validate', '-config', config]);
});

test('the install takes at most 130 MB beside Node', async (t) => {
  const modules = dirname(installed.root);
  const usage = await runCliOrFail([
    'du',
    '-s',
    '--block-size=1MB',
    '--exclude=node-linux-*',
    modules,
  ]);
  const megabytes = Number.parseInt(usage, 10);
  t.diagnostic(
    `tarball: ${Math.ceil(statSync(tarball).size / 1e6)} MB; installed, without Node: ${megabytes} MB`,
  );
  assert.ok(megabytes <= 130, `${megabytes} MB`);
});

test("the install leaves the project's node alone, and the programs still find their own", () =>
  inWorkspace(async (mesh) => {
    assert.ok(!readdirSync(installed.bin).includes('node'));
    const node = join(await installNode(mesh, '20.20.2'), 'node');
    const { stdout, stderr } = await runCli([node, join(installed.bin, 'sigil-agent'), '--help']);
    assert.match(stdout + stderr, /healthcheck/);
  }));

test('every library that a bundle loads is installed with the package', () => {
  const { resolve } = createRequire(join(installed.root, 'package.json'));
  const names = globSync(`${installed.root}/dist/*/bundle/*.cjs`).flatMap((path) =>
    [...readFileSync(path, 'utf8').matchAll(/\brequire\([`'"]([\w@][\w/.:-]*)[`'"]\)/g)].map(
      ([, name = '']) => name,
    ),
  );
  assert.ok(names.includes('@aws-sdk/client-ec2'));
  for (const name of new Set(names)) resolve(name);
});

test('the installed programs attest by azure_msi and call AWS Secrets Manager, with nothing added', () =>
  inWorkspace(async (cloud) => {
    const { programs } = installed;
    const app = { subscription_id: ids.subscription, app_id: 'sigil', app_secret: 'right' };
    const nodeAttestors = [blockOf('azure_msi', { ...endpoints, tenants: { [ids.tenant]: app } })];
    const server = await startServer(cloud, { programs, nodeAttestors });
    const metadata = await serveWeb(async ({ query }) => {
      const claims = { aud: query.get('resource'), tid: ids.tenant, sub: ids.principal };
      return { access_token: await entra.sign(claims) };
    });
    const targets: unknown[] = [];
    const endpoint = await serveWeb(({ headers }) => targets.push(headers['x-amz-target']));
    const aws = { endpoint, region: 'eu-west-1', access_key_id: 'a', secret_access_key: 'b' };
    await startAgent(cloud, server, {
      programs,
      nodeAttestor: blockOf('azure_msi', { metadata_endpoint: metadata }),
      plugins: [`SVIDStore ${blockOf('aws_secretsmanager', aws)}`],
    });
    const parent = `spiffe://demo.test/spire/agent/azure_msi/${ids.tenant}/${ids.principal}`;
    await server.json(
      ...['entry', 'create', '-spiffeID', 'spiffe://demo.test/stored', '-parentID', parent],
      ...['-storeSVID', '-selector', 'aws_secretsmanager:secretname:stored'],
    );
    assert.match(String(await eventually('AWS is called', () => targets[0])), /^secretsmanager\./);
  }));

test("sigil/testing loads with only testcontainers added, and its declarations check the manual's samples", async () => {
  const link = join(dirname(installed.root), 'testcontainers');
  symlinkSync(join(projectRoot, 'node_modules/testcontainers'), link);
  const script = "console.log(Object.keys(await import('sigil/testing')))";
  const project = dirname(dirname(link));
  const inProject = ['env', '-C', project, process.execPath];
  assert.match(
    await runCliOrFail([...inProject, '--input-type=module', '-e', script]),
    /startComposeMesh/,
  );
  const oldNode = join(await installNode(workspace, '20.20.2'), 'node');
  const { stderr } = await runCli([
    'env',
    '-C',
    project,
    oldNode,
    '--input-type=module',
    '-e',
    script,
  ]);
  assert.match(stderr, /sigil\/testing needs Node 22 or newer, this is 20\./);

  const page = readFileSync(join(installed.root, 'docs/testing.md'), 'utf8');
  const samples = page.match(/(?<=^```js\n)[^]*?(?=^```)/gm) ?? assert.fail('no samples');
  // A missing declaration file would turn the bootstrap's type into `any`, and the error would be absent.
  const mistake = `import { startSigil } from 'sigil/testing';
    // @ts-expect-error
    await (await startSigil()).startEnvoy({ alias: 'a', labels: {}, bootstrap: { node_id: 1 } });`;
  const files = [...samples, mistake].map((source, index) => {
    writeFileSync(join(project, `sample-${index}.mts`), source);
    return `sample-${index}.mts`;
  });
  await runCliOrFail([
    ...[...inProject, join(projectRoot, 'node_modules/typescript/bin/tsc'), ...files],
    ...['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'esnext'],
    ...['--types', 'node', '--typeRoots', join(projectRoot, 'node_modules/@types')],
  ]);
});

test('the script of docs/install.md gives a first identity from the installed package', () =>
  inWorkspace(async (empty) => {
    assert.match(await followFirstIdentity(empty, await freePort(), installed.bin), firstIdentity);
  }));

test('two Envoys get identities from programs that were installed into a folder', () =>
  inWorkspace(async (mesh) => {
    await assertServes(mesh, installed);
  }));

test('programs installed with -g under an older Node run on the Node that came with them', () =>
  inWorkspace(async (mesh) => {
    const nodeFolder = await installNode(mesh, '20.20.2');
    const old = await installPackage(mesh, tarball, { isGlobal: true, nodeFolder });
    const { server, agent } = await assertServes(mesh, old);
    const own = join(old.root, 'node_modules', `node-linux-${process.arch}`, 'bin', 'node');
    for (const one of [server, agent]) {
      // The started process is the one that serves, so signals and exit codes are its own.
      assert.equal(readlinkSync(`/proc/${one.process.pid}/exe`), own);
    }
    await server.process.stop();
    assert.match(server.process.output, /Server stopped gracefully/);
    const refused = await runCli([...old.programs.agent, 'nonsense']);
    assert.equal(refused.code, 127);
  }));

test('a Node that is too old to switch to the bundled one prints the required version in one line', () =>
  inWorkspace(async (mesh) => {
    const node = join(await installNode(mesh, '12.22.12'), 'node');
    for (const program of ['agent', 'server']) {
      const main = join(installed.root, 'dist', program, 'main.js');
      const minVersion = packageJson().engines.node.replace('>=', '');
      assert.deepEqual(await runCli([node, main, 'run']), {
        code: 1,
        stdout: '',
        stderr: `sigil-${program} needs Node ${minVersion} or newer, this is 12.22.12\n`,
      });
    }
  }));

function packageJson(): { engines: { node: string } } {
  return JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')) as {
    engines: { node: string };
  };
}

/**
 * Installs another Node version from the same npm packages as Sigil's own, and returns the folder
 * of `node`.
 */
async function installNode(into: Workspace, version: string): Promise<string> {
  const name = `node-linux-${process.arch}`;
  const prefix = into.path(`node-${version}`);
  await runCliOrFail(['npm', 'install', '--prefix', prefix, `${name}@${version}`]);
  return join(prefix, 'node_modules', name, 'bin');
}
