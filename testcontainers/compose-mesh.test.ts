// Runs with `npm run test:compose`, which brings the Docker engine and the images.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, when } from '../integration/harness/poll.ts';
import { temporaryFolder } from '../testkit/temporary-folder.ts';
import { startComposeMesh, type ComposeMeshOptions } from './sigil.ts';

/** What the suite has for the official image of Envoy. */
const envoy = /^SIGIL_ENVOY_IMAGE=(.*)$/m.exec(
  readFileSync(process.env['SIGIL_IMAGES'] ?? '', 'utf8'),
)?.[1];

const policies = `
apiVersion: sigil.dev/v1alpha1
kind: MeshPolicy
metadata: { name: orders }
spec:
  podSelector: { matchLabels: { app: orders } }
  mode: Enforce
  rules:
    - from: [{ plaintext: true }]
`;

const orders = join(import.meta.dirname, '../integration/compose/projects/orders/compose.yaml');

function start(options: Partial<ComposeMeshOptions>) {
  process.env['TESTCONTAINERS_RYUK_DISABLED'] = 'true';
  return startComposeMesh({
    files: [orders],
    ...options,
    images: envoy === undefined ? {} : { envoy },
    dockerSocketPath: process.env['DOCKER_HOST']?.replace('unix://', '') ?? '/var/run/docker.sock',
  });
}

const call = 'fetch("http://orders:8080").then(() => "open", () => "closed").then(console.log)';
const withTypo = policies.replace('plaintext: true', 'serviceAcount: web');
const typoError = /policies\.yaml:\d+: spec\.rules\[0\]\.from\[0\].*serviceAcount/;

test('startComposeMesh rejects a policy with a typo, and names the file and the key', async () => {
  await assert.rejects(start({ policies: withTypo }), typoError);
});

test('startComposeMesh enforces its policy from the first call, publishes ports, and changes policies', async () => {
  await using mesh = await start({ policies });
  const answer = await fetch(`http://${mesh.address('orders', 8080)}`);
  assert.equal(await answer.text(), '3 orders');

  assert.equal((await mesh.container('web').exec(['node', '-e', call])).stdout, 'closed\n');
  // The agent reports at most every 5 s, which is all that the proof below waits.
  await eventually('the denial is reported', async () =>
    when((await mesh.server('mesh', 'connections')).includes('denied')),
  );
  await assert.rejects(
    mesh.server('mesh', 'prove', '-from', 'shop/web', '-to', 'shop/orders', '-wait', '5s'),
    /denied/,
  );

  const fromWeb = async () => (await mesh.container('web').exec(['node', '-e', call])).stdout;
  await mesh.setPolicies(policies.replace('plaintext: true', 'serviceAccount: web'));
  assert.equal(await fromWeb(), 'open\n');
  await assert.rejects(mesh.setPolicies(withTypo), typoError);
  assert.equal(await fromWeb(), 'open\n');
  await mesh.setPolicies(policies);
  assert.equal(await fromWeb(), 'closed\n');
});

/** Writes a project with a trust domain of its own, and a policy in a subfolder that only its owner can read. */
function writeProject() {
  const folder = temporaryFolder();
  const [file, policyFile] = [join(folder, 'compose.yaml'), join(folder, 'rules/shop/orders.yml')];
  const settings = 'x-sigil-mesh: { trustDomain: shop.test, policies: rules }';
  writeFileSync(file, `${readFileSync(orders, 'utf8')}${settings}\n`);
  mkdirSync(join(folder, 'rules/shop'), { recursive: true });
  writeFileSync(policyFile, policies, { mode: 0o600 });
  return { files: [file] as const, policyFile };
}

test("useProjectSettings applies the project's trust domain, and a copy of its policies", async () => {
  const { files, policyFile } = writeProject();
  await using mesh = await start({ files, useProjectSettings: true });
  const fromWeb = async () => (await mesh.container('web').exec(['node', '-e', call])).stdout;
  assert.match(await mesh.server('entry', 'show'), /spiffe:\/\/shop\.test\/ns\/shop\/sa\/web/);
  assert.equal(await fromWeb(), 'closed\n');
  await assert.rejects(mesh.setPolicies(withTypo), typoError);
  assert.equal(await fromWeb(), 'closed\n');
  await mesh.setPolicies('');
  assert.equal(await fromWeb(), 'open\n');
  assert.equal(readFileSync(policyFile, 'utf8'), policies);
});

test("startComposeMesh ignores the project's settings by default, and warns of its policies", async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning', () => undefined);
  await using mesh = await start({ files: writeProject().files });
  const warnings = emitWarning.mock.calls.map(({ arguments: [text] }) => String(text));
  assert.match(warnings.join('\n'), /ignores \S+rules; pass useProjectSettings/);
  assert.match(await mesh.server('entry', 'show'), /spiffe:\/\/test\.sigil\/ns\/shop\/sa\/web/);
  assert.equal((await mesh.container('web').exec(['node', '-e', call])).stdout, 'open\n');
});
