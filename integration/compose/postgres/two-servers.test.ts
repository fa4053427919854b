import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually, when } from '../../harness/poll.ts';
import { ComposeProject } from '../harness/compose-project.ts';
import { docker } from '../harness/docker.ts';
import { fetchPage, WebTraffic } from '../harness/web-traffic.ts';

const verifiedResponse = {
  status: 200,
  body: '{"frontend":"spiffe://compose.test/frontend","backend":"spiffe://compose.test/backend"}',
};
const mesh = new ComposeProject('sigil-postgres', { envFiles: ['compose/postgres.env'] });
let frontend = '';

before(async () => {
  await mesh.up();
  // Other projects run beside this one. They must not take the CPU that the traffic needs.
  const serving = ['frontend', 'frontend-sidecar', 'backend', 'backend-sidecar'];
  const ids = (await mesh.compose(['ps', '--quiet', ...serving])).split('\n');
  await docker(['update', '--cpu-shares', '10240', ...ids]);
  frontend = `http://${await mesh.addressOf('frontend')}:8080/`;
});

after(async () => {
  assert.deepEqual(await mesh.down(), [], 'something of the project is left behind');
});

test('two servers over PostgreSQL serve the mesh', async () => {
  assert.deepEqual(await fetchPage(frontend), verifiedResponse);
  const names = await mesh.compose(['ps', '--format', '{{.Service}}']);
  for (const name of ['server', 'server-2', 'postgres'])
    assert.ok(names.split('\n').includes(name));
});

for (const lost of ['server', 'server-2']) {
  test(`requests succeed and new identities are signed while ${lost} is down`, async (t) => {
    const traffic = new WebTraffic(frontend);
    t.after(() => traffic.stop());
    await mesh.compose(['kill', lost]);
    // An entry that no agent has seen needs a server to sync from and to sign.
    const survivor = lost === 'server' ? 'server-2' : 'server';
    const entry = `new-${lost}`;
    await mesh.compose([
      ...['exec', '--no-TTY', survivor, 'sigil-server', 'entry', 'create'],
      ...['-socketPath', '/run/sigil/api.sock', '-entryID', entry],
      ...['-parentID', 'spiffe://compose.test/node/agent'],
      ...['-spiffeID', `spiffe://compose.test/${entry}`],
      ...['-selector', 'docker:label:dev.sigil.app:frontend'],
    ]);
    const line = await mesh.logged('agent', new RegExp(`Creating X509-SVID.*entry_id=${entry}`));
    assert.match(line, /level=info/);
    await mesh.compose(['start', lost]);
    await mesh.healthy(lost);
    await eventually('the mesh answers', async () =>
      when((await fetchPage(frontend)).status === 200),
    );
    assert.deepEqual(await traffic.stop(), []);
  });
}
