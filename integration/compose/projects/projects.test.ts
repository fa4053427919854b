// Tests `sigil-agent compose generate` on typical projects, with real programs.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { eventually, when } from '../../harness/poll.ts';
import { prerequisite } from '../../harness/prerequisite.ts';
import { runCliOrFail } from '../../harness/programs.ts';
import { projectRoot } from '../../harness/project.ts';
import { standIns } from '../harness/compose-project.ts';
import { docker } from '../harness/docker.ts';
import { MeshedProject } from './meshed-project.ts';

suite('a web server with a cache and a database', { timeout: 600_000 }, () => {
  let project: MeshedProject;
  after(() => project.remove());
  const visit = () => project.get('web', 8080);
  const policyFile = (name: string) => join(project.folder, 'sigil-policies', name);
  const idOf = (service: string) => project.compose(['ps', '--all', '--quiet', service]);
  /** Pings the cache from the service `migrate`, which normally never calls it. */
  const pingFromJob = () =>
    project.compose([
      ...['run', '--rm', '--no-deps', '--entrypoint', 'bash', 'migrate', '-c'],
      'exec 3<>/dev/tcp/cache/6379; printf "PING\\r\\n" >&3; head -c 5 <&3 || true',
    ]);

  const shopRuns = prerequisite(
    'compose generate and up turn the unchanged file into a mesh with a proved mTLS call',
    async (t) => {
      const startedMs = performance.now();
      project = await MeshedProject.generate('shop');
      await project.up();
      assert.equal(await visit(), 'visit 1');
      await project.prove('shop/web', 'shop/cache');
      t.diagnostic(`proved after ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
      // The job's only connection ended during `up`, which may be longer ago than the default of -since.
      await project.prove('shop/migrate', 'shop/db', '-since', '10m');
      assert.match(project.report, /web +spiffe:\/\/compose.test\/ns\/shop\/sa\/web \(.* 8080\)/);
      assert.doesNotMatch(project.generated, /for-this-test-only/);
    },
  );

  test("the console's link opens a traffic page with the services", async (t) => {
    await shopRuns(t);
    const [link = ''] = /http:\S+/.exec(await project.logged('sigil-console', /http:/)) ?? [];
    const login = await fetch(link, { redirect: 'manual' });
    const cookie = login.headers.getSetCookie().join('; ');
    const page = await (await fetch(new URL('/traffic', link), { headers: { cookie } })).text();
    assert.match(page, /shop\/web[^]*shop\/cache/);
    assert.doesNotMatch(page, /runs no mesh|No agent/);
  });

  test('a service is found by its container name and its host name, and keeps the host name', async (t) => {
    await shopRuns(t);
    assert.equal(await project.exec('cache', 'hostname'), 'redis-host');
    const address = await project.addressOf('cache-sigil-network');
    for (const name of [`${project.name}_redis`, 'redis-host'])
      assert.equal((await project.exec('web', 'getent', 'hosts', name)).split(' ')[0], address);
  });

  test('only the containers that set the rules have NET_ADMIN', async (t) => {
    await shopRuns(t);
    const ids = (await project.compose(['ps', '--all', '--quiet'])).split('\n');
    const format =
      '{{index .Config.Labels "com.docker.compose.service"}} {{.HostConfig.CapAdd}} {{.HostConfig.Privileged}}';
    const lines = (await docker(['inspect', '--format', format, ...ids])).split('\n');
    assert.deepEqual(
      lines.flatMap((line) => (/NET_ADMIN|true$/.test(line) ? line.split(' ', 1) : [])).sort(),
      ['cache', 'db', 'migrate', 'web'].map((name) => `${name}-sigil-network`),
    );
  });

  const policiesApply = prerequisite(
    'suggested policies keep the observed calls and deny another, with the reason',
    async (t) => {
      await shopRuns(t);
      assert.equal(await pingFromJob(), '+PONG');
      const suggested = await eventually('the call of the job is on record', async () => {
        const text = await project.mesh('policy suggest -namespace shop');
        return text.split('serviceAccount: migrate').length === 3 ? text : undefined;
      });
      const [cache = '', db = '', web = ''] = ['cache', 'db', 'web'].map((name) =>
        suggested.split('---').find((one) => one.includes(`{ name: ${name},`)),
      );
      assert.match(web, /# WARNING: plaintext calls came from/, 'the host called it');
      const narrowed = [cache.replace(/.*serviceAccount: migrate.*\n/, ''), db]
        .join('---')
        .replaceAll('mode: Audit', 'mode: Enforce');
      writeFileSync(policyFile('shop.yaml'), narrowed);
      await eventually('the job is denied', async () => when((await pingFromJob()) === ''));
      assert.match(await visit(), /^visit/, narrowed);
      await eventually('the denial is explained', async () => {
        const text = await project.mesh('explain -from shop/migrate -to shop/cache').catch(String);
        assert.match(text, /denied[^]*serviceAccount: migrate/);
        return true;
      });
    },
  );

  test('an invalid policy file is reported, and the last valid policies stay in force', async (t) => {
    await policiesApply(t);
    writeFileSync(policyFile('typo.yaml'), 'kind: MeshPolicy\nspec: [\n');
    await project.logged('sigil-server', /typo\.yaml:\d/);
    await assert.rejects(project.mesh('status'), /typo\.yaml:\d/);
    assert.equal(await pingFromJob(), '');
    rmSync(policyFile('typo.yaml'));
    await eventually('the files count again', () => project.mesh('status'));
  });

  test('a healthy container pauses between its health checks', async (t) => {
    await shopRuns(t);
    for (const service of ['sigil-server', 'sigil-agent', 'cache-sigil-network']) {
      const id = await idOf(service);
      await eventually(`the check of ${service} pauses`, async () => {
        assert.match(await docker(['top', id]), / sleep 28$/m);
        return true;
      });
    }
  });

  test('a service that is restarted or recreated alone stays in the mesh', async (t) => {
    await policiesApply(t);
    await docker(['restart', await idOf('cache')]);
    await project.compose(['up', '--wait', '--no-deps', '--force-recreate', 'web']);
    await project.healthy('cache');
    assert.match(await visit(), /^visit/);
    assert.equal(await pingFromJob(), '');
  });

  test('a service does not start while the container that holds its rules is stopped', async (t) => {
    await shopRuns(t);
    await project.compose(['stop', 'cache', 'cache-sigil-proxy', 'cache-sigil-network']);
    await assert.rejects(docker(['start', await idOf('cache')]), /cannot join network/);
    await project.up('cache');
  });

  test('a restart of the whole project starts each service after its rules and its sidecar', async (t) => {
    await policiesApply(t);
    const startOf = async (service: string) =>
      Date.parse(
        await docker(['inspect', '--format', '{{.State.StartedAt}}', await idOf(service)]),
      );
    await project.compose(['restart', '--timeout', '3']);
    for (const service of ['web', 'cache', 'db']) {
      const marker = ['stat', '--format', '%.3Y', '/tmp/rules-are-set'];
      const rulesMs = 1000 * Number(await project.exec(`${service}-sigil-network`, ...marker));
      assert.ok(rulesMs < (await startOf(service)), service);
    }
    await eventually('calls work again', async () => when((await visit()).startsWith('visit')));
    assert.equal(await pingFromJob(), '');
  });
});

suite('workers behind a queue', { timeout: 600_000 }, () => {
  let project: MeshedProject;
  before(async () => (project = await MeshedProject.generate('queue')));
  after(() => project.remove());

  test('a service in a profile starts its dependencies, and both replicas answer it over mTLS', async () => {
    const answers = (await project.compose(['run', '--rm', 'submit'])).split('\n');
    assert.deepEqual(
      answers.map((line) => line.replace(/ \w+$/, '')),
      Array(2).fill('done a-secret-of-the-worker $5'),
    );
    await project.prove('queue/job-worker', 'queue/nats');
    await project.prove('queue/submit', 'queue/nats');
    assert.doesNotMatch(await project.mesh('connections'), /plain|refused/);
  });
});

suite('a reverse proxy on two networks', { timeout: 600_000 }, () => {
  let project: MeshedProject;
  before(async () => {
    project = await MeshedProject.generate('proxy');
    await project.up();
  });
  after(() => project.remove());
  const curl = (service: string, url: string) => project.exec(service, 'curl', '-sSm', '20', url);

  test("the proxy reaches backends by alias and by link, and an HTTP port receives the caller's ID", async () => {
    const caller = 'spiffe://compose.test/ns/proxy/sa/proxy';
    assert.equal(await project.get('proxy', 80, '/api/1'), `/api/1 for '${caller}'`);
    assert.equal(await project.get('proxy', 80, '/files/a'), "/files/a for ''");
    await project.prove('proxy/proxy', 'billing/api');
    assert.match(project.report, /api +spiffe:\/\/compose.test\/ns\/billing\/sa\/invoices\n/);
    assert.match(await project.exec('proxy', 'getent', 'hosts', 'legacy'), /^192\.0\.2\.7 /);
  });

  test('a published port accepts mTLS from services, and networks still isolate services', async () => {
    assert.equal(await curl('visitor', 'http://proxy/files/b'), "/files/b for ''");
    await project.prove('proxy/visitor', 'proxy/proxy');
    await assert.rejects(project.exec('visitor', 'getent', 'hosts', 'files'));
  });

  test('services that are left out are named with the reason, and strict ports refuse them', async () => {
    assert.match(project.report, /monitor +left out: it has network_mode host/);
    assert.match(project.report, /stranger +left out: it has the label sigil\/mesh=disabled/);
    await assert.rejects(curl('stranger', 'http://files:8080/'), /curl: \(5[26]\)/);
  });

  test("a container of another project with a sidecar's service name gets no identity", async () => {
    const labelled = (name: string) =>
      docker([
        ...['run', '--rm', '--volume', `${project.name}_sigil-agent-socket:/run/sigil:ro`],
        ...['--label', `com.docker.compose.project=${name}`],
        ...['--label', 'com.docker.compose.service=files-sigil-proxy'],
        ...[
          standIns()['SIGIL_AGENT_IMAGE'] ?? '',
          'api',
          'fetch',
          'x509',
          '-timeout',
          '2m',
          '-socketPath',
          '/run/sigil/api.sock',
        ],
      ]);
    assert.match(await labelled(project.name), /ns\/proxy\/sa\/files/);
    await assert.rejects(labelled('other'), /no identity issued/);
  });
});

suite('Redis with a replica', { timeout: 600_000 }, () => {
  let project: MeshedProject;
  before(async () => (project = await MeshedProject.generate('replication')));
  after(() => project.remove());

  test('a test service decides the exit code, and the primary sees the real address of its replica', async () => {
    await project.up();
    const address = await project.addressOf('replica-sigil-network');
    await eventually('the replica is online', async () => {
      const info = await project.exec('exporter', 'redis-cli', 'info', 'replication');
      return when(info.includes(`ip=${address},port=6379,state=online`));
    });
    await project.prove('replication/replica', 'replication/primary');
    assert.match(project.report, /exporter +left out: it shares the network of primary/);
    assert.match(await project.compose(['up', '--exit-code-from', 'tests', 'tests']), /hello/);
  });
});

test('compose generate prints the variable to set when DOCKER_HOST names another socket', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'compose.yaml'), 'services: { web: { image: nginx } }\n');
  const socket = join(folder, 'my docker.sock');
  // The check of the kernel must reach none of these sockets.
  const onlyCompose = `#!/bin/sh\n[ "$1" = compose ] && PATH='${process.env['PATH']}' exec docker "$@"\n`;
  writeFileSync(join(folder, 'docker'), onlyCompose, { mode: 0o755 });
  const path = `PATH=${folder}:${process.env['PATH']}`;
  const generate = (...variables: readonly string[]) =>
    runCliOrFail([
      ...['env', '-u', 'DOCKER_HOST', '-u', 'SIGIL_DOCKER_SOCKET', path, ...variables],
      ...[process.execPath, join(projectRoot, 'agent/main.ts'), 'compose', 'generate'],
      ...['-f', join(folder, 'compose.yaml'), '-o', join(folder, 'compose.sigil.yaml')],
    ]);
  const host = `DOCKER_HOST=unix://${socket}`;
  assert.ok((await generate(host)).includes(`\n  export SIGIL_DOCKER_SOCKET='${socket}'\n`));
  assert.doesNotMatch(await generate(host, `SIGIL_DOCKER_SOCKET=${socket}`), /DOCKER_SOCKET/);
  assert.doesNotMatch(await generate(), /DOCKER_SOCKET/);
  assert.doesNotMatch(await generate('DOCKER_HOST=unix:///var/run/docker.sock'), /DOCKER_SOCKET/);
});
