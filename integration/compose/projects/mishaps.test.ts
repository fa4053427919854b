// What `sigil compose` does when a project's folder, files or engine are not as they should be.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { eventually } from '../../harness/poll.ts';
import { prerequisite } from '../../harness/prerequisite.ts';
import { runCliOrFail, sigilFunction } from '../../harness/programs.ts';
import { standIns } from '../harness/compose-project.ts';

const folder = join(temporaryFolder(), 'project');
const project = `name: mishaps
services:
  orders:
    image: node:24-bookworm-slim
    init: true
    command: [node, -e, "http.createServer((_, answer) => answer.end()).listen(8080, () => console.log('listening'))"]
    ports: ['8080']
`;
const denyAll = `{ apiVersion: sigil.dev/v1alpha1, kind: MeshPolicy, metadata: { name: deny }, spec: { podSelector: {}, mode: Enforce } }`;
mkdirSync(join(folder, 'sigil-policies'), { recursive: true });
const write = (name: string, text: string) =>
  writeFileSync(join(folder, name), text, { mode: 0o755 });

/** Returns both streams. */
const sh = (commands: string) =>
  runCliOrFail([
    ...['env', `SIGIL_ENVOY_IMAGE=${standIns()['SIGIL_ENVOY_IMAGE']}`, 'KUBECONFIG=/none'],
    `SIGIL_DOCKER_SOCKET=${process.env['DOCKER_HOST']?.replace('unix://', '') ?? ''}`,
    ...['bash', '-ec', `${sigilFunction}\ncd ${folder}\nexec 2>&1\n${commands}`],
  ]);
const until = (commands: string, expected: RegExp) =>
  eventually(`${commands} prints ${expected}`, async () => {
    assert.match(await sh(`${commands} || true`), expected);
    return true;
  });
const call = `curl -sm 20 "$(docker port mishaps-orders-sigil-network-1 8080 | sed 's/.*:/127.0.0.1:/;q')" && echo answered || echo denied`;

after(() => runCliOrFail(['docker', 'compose', '-p', 'mishaps', 'down', '--volumes']));

const isUp = prerequisite('a project has one agent and no alarm after down and up', async () => {
  write('compose.yaml', project);
  await sh('sigil compose up --wait sigil-agent; sigil compose down');
  assert.doesNotMatch(await sh('sigil compose up --wait'), /is shared|Podman/);
  await until('docker exec mishaps-sigil-server-1 sigil-server agent count', /^1 attested agent/);
  const link = /http:\S+/.exec(await sh('sigil console'))?.[0] ?? assert.fail();
  await until(
    `curl -sL -b jar -c jar '${link}' ${new URL(link).origin}`,
    /Everything is well[^]*1 of 1 agent reporting/,
  );
});

test('block asks for its target outside the folder of a running project, and names it', async (t) => {
  await isUp(t);
  const id = 'spiffe://compose.test/ns/mishaps/sa/other';
  assert.match(await sh(`cd ..; ! sigil block ${id}`), /mishaps.*--project or --context/);
  assert.match(
    await sh(`sigil unblock ${id} --project mishaps`),
    /^Using the Compose project mishaps/,
  );
});

test('the last policies hold when their folder is replaced, and up applies the new folder', async (t) => {
  await isUp(t);
  await until(call, /answered/);
  write('sigil-policies/deny.yaml', denyAll);
  await until(call, /denied/);
  assert.match(
    await sh('mv sigil-policies old; mkdir sigil-policies; sigil status'),
    /may be behind/,
  );
  await sh('rm -r old');
  await until('sigil policy status', /the mounted folder was deleted/);
  assert.match(await sh(call), /denied/);

  assert.match(
    await sh('rmdir sigil-policies; ! sigil compose restart sigil-server'),
    /sigil-policies is missing, so nothing was restarted/,
  );
  assert.match(await sh('! sigil compose up none'), /policies is gone[^]*no policy applies/);
  assert.doesNotMatch(await sh('sigil compose up --wait; sigil status'), /may be behind/);
  await until(call, /answered/);
});

test('Docker does not restart the server without the folder of policies, and creates none', async (t) => {
  await isUp(t);
  write('sigil-policies/deny.yaml', denyAll);
  await until(call, /denied/);
  assert.match(
    await sh('rm -r sigil-policies; ! docker restart mishaps-sigil-server-1'),
    /sigil-policies/,
  );
  assert.equal(existsSync(join(folder, 'sigil-policies')), false);
  assert.match(await sh(call), /denied/);
  assert.match(await sh('! sigil policy status'), /sigil-policies is missing; restore the folder/);

  assert.match(
    await sh('umask 077; sigil compose up --wait'),
    /policies is gone[^]*no policy applies/,
  );
  await until(call, /answered/);
});

test('suggest writes a new file of policies under a strict umask', async (t) => {
  await isUp(t);
  t.after(() => sh('rm sigil-policies/suggested.yaml'));
  await sh('umask 077; sigil policy suggest >sigil-policies/suggested.yaml');
  await sh('chmod -R a+rX sigil-policies');
  await until('sigil policy status', /default-deny/);
});

test('up names a folder or file of policies that the server cannot read, and the remedy', async (t) => {
  await isUp(t);
  write('sigil-policies/empty.yaml', '');
  for (const path of ['sigil-policies', 'sigil-policies/empty.yaml']) {
    const output = await sh(`chmod 750 ${path}; ! sigil compose up --wait`);
    const [, unreadable, remedy = ''] = /cannot read (\S+); run: (.*)/.exec(output) ?? [];
    assert.equal(unreadable, join(folder, path), output);
    await sh(remedy);
  }
  await sh('sigil compose up --wait');
});

test('up warns of the strict services on a network that another project uses', async (t) => {
  await isUp(t);
  write(
    'other.yaml',
    `services: { a: { image: a }, b: { image: a, labels: { sigil/mesh: permissive } }, c: { image: a, networks: [edge] } }
networks: { default: { name: mishaps_default }, edge: { external: true } }`,
  );
  // Compose refuses the unknown service after Sigil has warned.
  const output = await sh('! sigil compose -f other.yaml up none');
  assert.match(output, /network mishaps_default is shared.* of a; add the label/);
  assert.match(output, /network edge is shared.* of c; add the label/);
});

test('logs, ps, stop and down cover the whole project while its files are invalid', async (t) => {
  await isUp(t);
  const filter = '-q --filter label=com.docker.compose.project=mishaps';
  write('compose.yaml', `${project}x-sigil-mesh: { namespce: shop }\n`);
  assert.match(await sh('! sigil compose up --wait'), /^Error: .*namespce/);
  assert.match(await sh('sigil compose logs orders'), /^Warning: .*namespce[^]*listening/);
  write('.env', 'A="');
  assert.match(await sh('sigil compose -p mishaps ps; rm .env'), /orders-sigil-proxy/);
  write('compose.yaml', `${project}    labels: { sigil/http-ports: 'no!' }\n`);
  await sh('sigil compose stop');
  assert.equal(await sh(`docker ps ${filter}`), '');
  write('compose.yaml', `${project}  [`);
  await sh('sigil compose -f compose.yaml down --volumes');
  assert.equal(
    await sh(`for kind in 'ps -a' 'volume ls' 'network ls'; do docker $kind ${filter}; done`),
    '',
  );
});

test('up says first that docker is Podman, and that it lacks Compose', async () => {
  write(
    'docker',
    `#!/bin/sh
case $* in
  version | --version) echo 'Client: Podman Engine' ;;
  'compose version') echo 'Error: unrecognized command' >&2; exit 125 ;;
  *) echo 'Error: unknown flag: --file' >&2; exit 125 ;;
esac`,
  );
  assert.match(
    await sh('PATH=$PWD:$PATH; ! sigil compose up'),
    /^Warning: the engine is Podman.*\nError: "docker compose" is missing/,
  );
});
