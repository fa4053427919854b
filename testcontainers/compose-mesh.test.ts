// Runs with `npm run test:compose`, which brings the Docker engine and the images.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, when } from '../integration/harness/poll.ts';
import { startComposeMesh } from './sigil.ts';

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

function start(policies: string) {
  process.env['TESTCONTAINERS_RYUK_DISABLED'] = 'true';
  return startComposeMesh({
    files: [join(import.meta.dirname, '../integration/compose/projects/orders/compose.yaml')],
    policies,
    images: envoy === undefined ? {} : { envoy },
    dockerSocketPath: process.env['DOCKER_HOST']?.replace('unix://', '') ?? '/var/run/docker.sock',
  });
}

const withTypo = policies.replace('plaintext: true', 'serviceAcount: web');
const typoError = /policies\.yaml:\d+: spec\.rules\[0\]\.from\[0\].*serviceAcount/;

test('startComposeMesh rejects a policy with a typo, and names the file and the key', async () => {
  await assert.rejects(start(withTypo), typoError);
});

test('startComposeMesh enforces its policy from the first call, publishes ports, and changes policies', async () => {
  await using mesh = await start(policies);
  const answer = await fetch(`http://${mesh.address('orders', 8080)}`);
  assert.equal(await answer.text(), '3 orders');

  const call = 'fetch("http://orders:8080").then(() => "open", () => "closed").then(console.log)';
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
