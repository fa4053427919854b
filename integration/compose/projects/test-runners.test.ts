// Runs the examples of docs/testing.md as a user would: from the tarball, in a fresh project, with
// the newest Testcontainers 12, under each runner that the page names.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { packTarball } from '../../harness/installed.ts';
import { runCliOrFail } from '../../harness/programs.ts';
import { projectRoot } from '../../harness/project.ts';
import { Workspace } from '../../harness/workspace.ts';
import { standIns } from '../harness/compose-project.ts';

const read = (path: string) => readFileSync(join(projectRoot, path), 'utf8');
const page = read('docs/testing.md');
const examples = [...page.matchAll(/ as `(\S+\.mjs)`\.\n\n```js\n.*\n([^]*?)^```$/gm)];
const runners = [...page.matchAll(/^\| (.+?) +\| `(import .+)` +\| `(.+)` +\|$/gm)];
const envoy = standIns()['SIGIL_ENVOY_IMAGE'] ?? '';
const dockerSocketPath =
  process.env['DOCKER_HOST']?.replace('unix://', '') ?? '/var/run/docker.sock';
const workspace = new Workspace();

function sh(commands: string): Promise<string> {
  return runCliOrFail(
    [
      // With NODE_TEST_CONTEXT, an inner `node --test` would run no file.
      ...['env', '-C', workspace.folder, '-u', 'NODE_TEST_CONTEXT', 'NO_COLOR=1'],
      ...['TESTCONTAINERS_RYUK_DISABLED=true', 'npm_config_audit=false'],
      ...[`SIGIL_ENVOY_IMAGE=${envoy}`, `SIGIL_DOCKER_SOCKET=${dockerSocketPath}`],
      ...['bash', '-ec', `exec 2>&1\n${commands}`],
    ],
    900_000,
  );
}

function commandsAfter(heading: string, text: string): string {
  const section = text.split(`\n## ${heading}\n`)[1] ?? '';
  return /^```sh\n([^]*?)^```$/m.exec(section)?.[1] ?? assert.fail(heading);
}

before(async () => {
  assert.deepEqual([examples.length, runners.length], [2, 3]);
  await packTarball(workspace);
  await sh(`npm init --yes\n${commandsAfter('Install', page)}`);
  await sh('npm install --save-dev vitest@5.1.2 jest@30.5.2');
  await sh(commandsAfter('Write a project', read('docs/tutorials/compose.md')));
  mkdirSync(workspace.path('sigil-policies'));
  const policies = read('integration/compose/projects/orders/policies.yaml');
  writeFileSync(
    workspace.path('sigil-policies/shop.yaml'),
    policies.replaceAll('Audit', 'Enforce'),
  );
});
after(() => workspace.dispose());

for (const [, runner, firstLine, command = ''] of runners) {
  test(`the manual's examples pass under ${runner}`, async () => {
    // `startSigil` reads no variables, so it gets the suite's image and socket as options.
    const options = JSON.stringify({ images: { envoy }, dockerSocketPath });
    for (const [, name = '', body = ''] of examples) {
      const source = body.replace('startSigil({', `startSigil({ ...${options},`);
      writeFileSync(workspace.path(name), `${firstLine}\n${source}`);
    }
    assert.match(await sh(command), /pass 2$|Tests:? +2 passed/m);
  });
}
