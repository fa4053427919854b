// Starts the Compose file of each release, then upgrades to the current one. Each test builds on the one before.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { eventually, when } from '../../harness/poll.ts';
import { projectRoot } from '../../harness/project.ts';
import {
  addDroppedLibraries,
  previous,
  releases,
  whyNoPrevious,
} from '../../spire/previous-release.ts';
import { ComposeProject, standIns } from '../harness/compose-project.ts';
import { docker } from '../harness/docker.ts';
import { fetchPage } from '../harness/web-traffic.ts';

suite('an upgrade from 0.1 under Compose', { skip: whyNoPrevious() ?? false }, () => {
  const old = { SIGIL_SERVER_IMAGE: `sigil-server:previous-${process.pid}` };
  const project = (env = {}, main = 'docker-compose.yml') =>
    new ComposeProject('sigil-update', { env, main });

  before(async () => {
    const folder = temporaryFolder();
    const parts = 'common compose docker-compose.yml package.json proto server';
    execFileSync('sh', ['-c', `git archive ${previous.commit} ${parts} | tar -x -C "$0"`, folder], {
      cwd: projectRoot,
    });
    addDroppedLibraries(folder);
    // Build the previous release's server from its sources, with the current dependencies.
    writeFileSync(
      join(folder, 'Dockerfile'),
      `FROM ${standIns()['SIGIL_SERVER_IMAGE']}
      USER 0
      COPY . /opt/sigil/previous
      RUN chmod 755 /opt/sigil/previous/server/main.ts && rmdir /run/sigil-console && ln -sf /opt/sigil/previous/server/main.ts /usr/local/bin/sigil-server
      USER 65532:65532`,
    );
    await docker(['build', '--tag', old.SIGIL_SERVER_IMAGE, folder]);
    const released = project(old, join(folder, 'docker-compose.yml'));
    await released.up('server');
    const entry =
      '-spiffeID spiffe://compose.test/mine -parentID spiffe://compose.test/node -selector unix:uid:1';
    await released.compose(
      `exec --no-TTY server sigil-server entry create ${entry} -socketPath /run/sigil/api.sock`.split(
        ' ',
      ),
    );
  });

  after(async () => {
    assert.deepEqual(await project().down(), []);
    await docker(['image', 'rm', old.SIGIL_SERVER_IMAGE]);
  });

  test('the server runs from the old image set in a variable, and the console logs that the image lacks it', async () => {
    await project(old).up('console');
    await project(old).logged('console', /This image has no console/);
  });

  test('the new console falls back to a free port, and shows entries from before the upgrade', async (t) => {
    const other = createServer().listen(0, '127.0.0.1');
    t.after(() => other.close());
    await once(other, 'listening');
    const updated = project({ SIGIL_CONSOLE_PORT: String((other.address() as AddressInfo).port) });
    await updated.up('console');
    const link = (await updated.logged('console', /is at/)).replace(/.* /, '');
    const { headers } = await fetch(link, { redirect: 'manual' });
    const cookie = headers.get('set-cookie')?.split(';')[0] ?? '';
    const page = await fetch(new URL('/identities', link), { headers: { cookie } });
    assert.match(await page.text(), /compose.test%2Fmine/);
  });
});

for (const { version, commit } of releases.slice(1))
  test(`an upgrade from ${version} under Compose keeps the CA and the agent, and new sidecars get identities`, async (t) => {
    const folder = temporaryFolder();
    execFileSync('sh', ['-c', `git archive ${commit} | tar -x -C "$0"`, folder], {
      cwd: projectRoot,
    });
    const images = standIns();
    const imageOf = (program: string) => `sigil-${program}:release-${version}`;
    const released = new ComposeProject('sigil-update-release', {
      main: join(folder, 'docker-compose.yml'),
      env: { SIGIL_SERVER_IMAGE: imageOf('server'), SIGIL_AGENT_IMAGE: imageOf('agent') },
    });
    const current = new ComposeProject('sigil-update-release');
    t.after(async () => assert.deepEqual(await current.down(), []));
    const run = async (project: ComposeProject) => {
      await project.up('frontend', 'frontend-sidecar', 'backend', 'backend-sidecar');
      const url = `http://${await project.addressOf('frontend')}:8080/`;
      await eventually('a call passes both sidecars', async () =>
        when((await fetchPage(url)).status === 200),
      );
      const server = (words: string) =>
        project.compose(`exec --no-TTY server sigil-server ${words}`.split(' '));
      const socket = '-socketPath /run/sigil/api.sock';
      return {
        image: await docker([
          'inspect',
          '--format',
          '{{.Config.Image}}',
          await project.compose(['ps', '--quiet', 'server']),
        ]),
        bundle: await server(`bundle show ${socket}`),
        agents: (await server(`agent list ${socket}`)).match(/spiffe:\S+/g),
      };
    };
    const old = await run(released);
    const upgraded = await run(current);
    assert.equal(old.image, imageOf('server'));
    assert.equal(old.agents?.length, 1);
    assert.deepEqual(upgraded, { ...old, image: images['SIGIL_SERVER_IMAGE'] });
  });
