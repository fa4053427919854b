import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { warningsIn } from '../../harness/log-warnings.ts';
import { eventually, when } from '../../harness/poll.ts';
import { prerequisite } from '../../harness/prerequisite.ts';
import { ComposeProject } from '../harness/compose-project.ts';
import { docker, tryDocker } from '../harness/docker.ts';
import { fetchPage, WebTraffic } from '../harness/web-traffic.ts';

const verifiedResponse = {
  status: 200,
  body: '{"frontend":"spiffe://compose.test/frontend","backend":"spiffe://compose.test/backend"}',
};
const mesh = new ComposeProject('sigil-mesh', {
  files: ['compose/console-port.yml', 'integration/compose/mesh/third.yml'],
});
const defaultServices = ['frontend', 'frontend-sidecar', 'backend', 'backend-sidecar', 'console'];
let frontend = '';

before(async () => {
  await mesh.up(...defaultServices);
  frontend = `http://${await mesh.addressOf('frontend')}:8080/`;
});

after(async () => {
  assert.deepEqual(await mesh.down(), [], 'something of the project is left behind');
});

test('two containers connect with mTLS, and each verifies the other', async () => {
  assert.deepEqual(
    await fetchPage(`http://${await mesh.published('frontend', 8080)}/`),
    verifiedResponse,
  );
});

test('no container logs a warning at its start', async () => {
  assert.deepEqual(warningsIn(await mesh.compose(['logs'])), []);
});

test('the console, with its port published, prints a link that shows the identities', async () => {
  const [, path = ''] = /localhost:\d+(\S+)/.exec(await mesh.logged('console', /is at/)) ?? [];
  const origin = `http://${await mesh.published('console', 8090)}`;
  const { headers } = await fetch(origin + path, { redirect: 'manual' });
  const cookie = headers.get('set-cookie')?.split(';')[0] ?? '';
  const page = await fetch(`${origin}/identities`, { headers: { cookie } });
  assert.match(await page.text(), /compose.test%2Fbackend/);
});

test('a second `docker compose up --wait` changes nothing', async () => {
  const before = await mesh.compose(['ps', '--quiet', ...defaultServices]);
  await mesh.up(...defaultServices);
  assert.equal(await mesh.compose(['ps', '--quiet', ...defaultServices]), before);
  assert.deepEqual(await fetchPage(frontend), verifiedResponse);
});

test('no container is privileged, and only the agent mounts the Docker socket', async () => {
  const ids = (await mesh.compose(['ps', '--all', '--quiet'])).split('\n');
  const { stdout } = await tryDocker(['inspect', ...ids]);
  const containers = JSON.parse(stdout) as {
    Name: string;
    HostConfig: { Privileged: boolean; CapDrop: string[] };
    Mounts: { Destination: string; RW: boolean }[];
  }[];
  assert.deepEqual(
    containers.filter(({ HostConfig }) => HostConfig.Privileged),
    [],
  );
  assert.ok(containers.every(({ HostConfig }) => HostConfig.CapDrop.includes('ALL')));
  const engine = containers.flatMap(({ Name, Mounts }) =>
    Mounts.filter(({ Destination }) => Destination.endsWith('docker.sock')).map(({ RW }) => [
      Name,
      RW,
    ]),
  );
  assert.deepEqual(engine, [[`/${mesh.name}-agent-1`, false]]);
});

const thirdIsRefused = prerequisite(
  'a container with an unregistered label is refused, and the agent logs the reason',
  async () => {
    await mesh.compose(['up', '--detach', '--pull', 'never', 'third-sidecar']);
    const line = await mesh.logged('agent', /Requested secret is not available yet; waiting/);
    assert.match(line, /reason="no registration entry matches the workload"/);
    const third = `http://${await mesh.addressOf('third')}:8080/`;
    const { status, body } = await eventually('the third listens', () => fetchPage(third));
    assert.equal(status, 502);
    assert.doesNotMatch(body, /spiffe:/);
  },
);

test('sigil-agent explain names the entry that nearly matches, and the label that differs', async (t) => {
  await thirdIsRefused(t);
  const id = await mesh.compose(['ps', '--quiet', 'third-sidecar']);
  const pid = await docker(['inspect', '--format', '{{.State.Pid}}', id]);
  const text = await mesh.compose([
    ...['exec', '--no-TTY', 'agent', 'sigil-agent', 'explain', '-pid', pid],
    ...['-socketPath', '/tmp/sigil-agent/private/admin.sock'],
  ]);
  assert.match(text, /It gets no identity/);
  assert.match(text, /docker:label:dev\.sigil\.app:third/);
  assert.match(text, /lacks {2}docker:label:dev\.sigil\.app:frontend, but has/);
});

test('sigil-agent status names the trust domain', async () => {
  const text = await mesh.compose([
    ...['exec', '--no-TTY', 'agent', 'sigil-agent', 'status'],
    ...['-socketPath', '/tmp/sigil-agent/private/admin.sock'],
  ]);
  assert.match(text, /spiffe:\/\/compose\.test/);
});

test('a recreated container gains and loses its identity with its label', async (t) => {
  await thirdIsRefused(t);
  const relabel = (label: string) =>
    mesh.compose(['up', '--detach', '--pull', 'never', '--no-deps', 'third-sidecar'], {
      THIRD_LABEL: label,
    });
  const third = `http://${await mesh.addressOf('third')}:8080/`;
  await relabel('frontend');
  await eventually('the third is served', async () =>
    when((await fetchPage(third)).status === 200),
  );
  assert.deepEqual(await fetchPage(third), verifiedResponse);
  await relabel('third');
  const { status } = await fetchPage(third);
  assert.equal(status, 502);
  await sleep(2_000);
  assert.equal((await fetchPage(third)).status, 502);
});

for (const service of ['agent', 'server']) {
  for (const [duration, downMs] of [
    ['briefly', 200],
    ['for a while', 3_000],
  ] as const) {
    test(`no request fails while the ${service} is down ${duration}`, async (t) => {
      const traffic = new WebTraffic(frontend);
      t.after(() => traffic.stop());
      await mesh.compose(['kill', service]);
      await sleep(downMs);
      await mesh.compose(['start', service]);
      await mesh.healthy(service);
      assert.deepEqual(await traffic.stop(), []);
    });
  }
}

const control = process.env['SIGIL_DOCKERD'];
test(
  'no request fails while the Docker daemon restarts, and new containers are attested afterwards',
  { skip: control === undefined && !process.env['CI'] && 'the engine is not ours to restart' },
  async (t) => {
    assert.ok(control, 'stop the running Docker engine, so that the suite starts one of its own');
    // A synchronous call would pause the traffic, which this process sends.
    const run = async (action: string) => {
      const child = spawn(control, [action], { stdio: 'ignore' });
      assert.deepEqual(await once(child, 'exit'), [0, null]);
    };
    const traffic = new WebTraffic(frontend);
    t.after(() => traffic.stop());
    // 300 requests take at least 6 s, so they include one of Envoy's DNS lookups, which happen every 5 s.
    const send300 = () => {
      const sent = traffic.requests;
      return eventually('300 more requests', () => when(traffic.requests > sent + 300));
    };
    await run('stop');
    await send300();
    await run('start');
    await eventually('the daemon answers', async () =>
      when((await tryDocker(['version'])).code === 0),
    );
    await send300();
    assert.deepEqual(await traffic.stop(), []);
    // A recreated sidecar makes the agent query the restarted daemon.
    const up = ['up', '--detach', '--pull', 'never', '--no-deps', '--force-recreate'];
    await mesh.compose([...up, 'frontend-sidecar']);
    await eventually('the new sidecar is served', async () =>
      when((await fetchPage(frontend)).status === 200),
    );
    assert.deepEqual(await fetchPage(frontend), verifiedResponse);
  },
);
