// Tests the installed package outside the checkout, where it also builds the images.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { freePort } from '../../../testkit/network/free-port.ts';
import { installTarball, type Installed } from '../../harness/installed.ts';
import { eventually, when } from '../../harness/poll.ts';
import { prerequisite } from '../../harness/prerequisite.ts';
import { accepts, runCliOrFail } from '../../harness/programs.ts';
import { Workspace } from '../../harness/workspace.ts';
import { standIns } from '../harness/compose-project.ts';
import { leftovers, tryDocker } from '../harness/docker.ts';
import { MeshedProject } from './meshed-project.ts';

const documentsOf = (text: string) => parseAllDocuments(text).map((one) => one.toJS() as unknown);
const workspace = new Workspace();
/** Under the usual version the engine has the images of the checkout, and nothing would be built. */
const version = `0.0.0-package-${process.pid}`;
const images = [`sigil-server:${version}`, `sigil-agent:${version}`];
const removeImages = () => tryDocker(['image', 'rm', '--force', '--no-prune', ...images]);
let installed: Installed;

before(async () => {
  installed = await installTarball(workspace);
  const path = join(installed.root, 'package.json');
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), version }));
});
after(async () => {
  await removeImages();
  await workspace.dispose();
});

function shellIn(folder: string, commands: string): Promise<string> {
  const variables = [
    `PATH=${installed.bin}:${process.env['PATH']}`,
    `SIGIL_ENVOY_IMAGE=${standIns()['SIGIL_ENVOY_IMAGE']}`,
    `SIGIL_DOCKER_SOCKET=${process.env['DOCKER_HOST']?.replace('unix://', '') ?? ''}`,
  ];
  return runCliOrFail(['env', '-C', folder, ...variables, 'bash', '-ec', commands], 900_000);
}

suite('daily work with sigil compose', { timeout: 1_800_000 }, () => {
  const name = `daily-${process.pid}`;
  const folder = workspace.path(name);
  const sh = (commands: string) => shellIn(folder, commands);
  let port: number;
  const choosePort = async () => {
    port = await freePort();
    writeFileSync(join(folder, '.env'), `PORT=${port}\n`);
  };
  const answers = (at: number, text: string) =>
    eventually(`port ${at} answers`, async () => {
      const answer = await fetch(`http://127.0.0.1:${at}`, { headers: { connection: 'close' } });
      return when((await answer.text()) === text);
    });
  after(() => sh('sigil compose down --volumes --remove-orphans --timeout 3'));

  const isUp = prerequisite(
    'up builds the images, uses the override file, and a wait loop waits until its port is open',
    async (t) => {
      cpSync(join(import.meta.dirname, 'daily'), folder, { recursive: true });
      await choosePort();
      const startedMs = performance.now();
      assert.match(await sh('sigil compose up --wait 2>&1'), /^Building sigil-server:.* takes /);
      t.diagnostic(`the first start took ${Math.round((performance.now() - startedMs) / 1000)} s`);
      await eventually('web waits', async () =>
        when((await sh('sigil compose logs web')).split('waiting').length > 2),
      );
      writeFileSync(join(folder, 'data/open'), '');
      await answers(port, 'rows');
      assert.match(await sh('sigil prove web db'), /Proved/);
    },
  );

  test("the commands talk to the folder's project, and print only JSON with -o json", async (t) => {
    await isUp(t);
    const { pods } = JSON.parse(await sh('cd data; kubectl-sigil status -o json')) as { pods: [] };
    assert.equal(pods.length, 2);
    const [link = ''] = /http:\S+/.exec(await sh('sigil console')) ?? [];
    const cookie = (await fetch(link, { redirect: 'manual' })).headers.getSetCookie().join('; ');
    const page = await fetch(new URL('/traffic', link), { headers: { cookie } });
    assert.match(await page.text(), /\/web[^]*\/db/);
    await sh('sigil compose pull sigil-server sigil-console web-sigil-network');
  });

  test("run may listen on the service's own port, and publishes with -p", async (t) => {
    await isUp(t);
    const published = await freePort();
    const once = `http.createServer((_, answer) => answer.end('once', () => setTimeout(process.exit, 500, 7))).listen(${port})`;
    const [output] = await Promise.all([
      sh(
        `sigil compose run --rm -p 127.0.0.1:${published}:${port} web node -e "${once}" || echo $?`,
      ),
      answers(published, 'once'),
    ]);
    assert.equal(output, '7\n');
    assert.equal(await accepts(published), false);
    await answers(port, 'rows');
    assert.equal(await sh('sigil compose run --rm seed'), 'rows\n');
  });

  test('stop frees the port, and up opens the new value of its variable', async (t) => {
    await isUp(t);
    await sh('sigil compose stop web');
    assert.equal(await accepts(port), false);
    await choosePort();
    await sh('sigil compose up --wait --no-deps web');
    await answers(port, 'rows');
    assert.equal(await sh(`sigil compose port web ${port}`), `127.0.0.1:${port}\n`);
  });

  test('run --no-deps works after down, and down leaves nothing, also of a profile', async (t) => {
    await isUp(t);
    await sh('sigil compose up --wait seed-sigil-proxy; sigil compose down --timeout 3');
    await assert.rejects(sh('sigil status'), /is not running; start it with/);
    assert.equal(await sh('sigil compose run --rm --no-deps web echo alone'), 'alone\n');
    await sh('sigil compose down --volumes --timeout 3');
    assert.deepEqual(await leftovers(name), []);
  });
});

test('a file of compose generate builds the images, suggests the policies that the cluster suite applies, and is noticed when stale', async () => {
  await removeImages();
  const project = await MeshedProject.generate('orders', installed.programs.agent);
  try {
    await project.compose(['up', '--wait']);
    await project.prove('shop/web', 'shop/orders');
    const expected = readFileSync(join(project.folder, 'policies.yaml'), 'utf8');
    await eventually('the suggestion has the call', async () => {
      const suggested = await shellIn(project.folder, 'sigil policy suggest');
      assert.deepEqual(documentsOf(suggested), documentsOf(expected));
      return true;
    });
    assert.doesNotMatch(await shellIn(project.folder, 'sigil status 2>&1'), /is newer/);
    utimesSync(join(project.folder, 'compose.sigil.yaml'), 1, 1);
    assert.match(await shellIn(project.folder, 'sigil status 2>&1'), /compose\.yaml is newer/);
  } finally {
    await project.remove();
  }
});
