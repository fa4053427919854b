// Tests the chain that takes mTLS past the grants listener. Envoy fetches and builds it apart from the listener's other chains.
// `policy.test.ts` tests which connections a policy closes on it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { markedKey, policyKey } from '../../mesh/destinations/table.ts';
import { idOf, rowOf } from '../../testkit/mesh/mesh.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { eventually, when } from '../harness/poll.ts';
import { connect, shell, type LabPod } from './lab-network.ts';
import { Lab, type LabSidecar } from './lab.ts';

const lab = new Lab();

before(async () => {
  lab.table.change([{ key: markedKey, all_sidecars_marked: true }]);
  await lab.startAgent();
});
after(() => lab.stop());

/** Returns a pod for the account, and a meshed client that knows its Service. */
async function addPair(account: string) {
  const [client, server] = [await lab.addPod(), await lab.addPod('application')];
  lab.table.change([rowOf(server.service, 7000, [account])]);
  const caller = await lab.inject(client, `${account}-client`, 'strict');
  await caller.started();
  return { client, server, caller };
}

/** Returns a connection that has passed the sidecar, but not its grants listeners. */
function openDirect(client: LabPod, server: LabPod, sidecar: LabSidecar) {
  const throughGrants = () =>
    sidecar.metric('cluster_upstream_cx_total', '"(grants|unrestricted)"');
  return eventually('a call takes the direct chain', async () => {
    const baseline = await throughGrants();
    const connection = connect(client, server.service, 7000);
    assert.deepEqual([await connection('hello'), await throughGrants()], ['hello', baseline]);
    return connection;
  });
}

test('the direct chain uses a new X509-SVID and bundle, and keeps its connections', async () => {
  const { client, server, caller } = await addPair('rotated');
  const sidecar = await lab.inject(server, 'rotated', 'strict');
  await sidecar.started();
  const early = await openDirect(client, server, sidecar);
  const next = await createTestCa({ trustDomain: 'example.test' });
  await sidecar.useCa(next);
  await eventually('a caller of the old CA fails', async () =>
    when((await connect(client, server.service, 7000)('hello')) === undefined),
  );
  await caller.useCa(next);
  await openDirect(client, server, sidecar);
  assert.equal(await early('after'), 'after');
});

test('a sidecar that started without the agent takes the direct chain once it arrives', async () => {
  const { client, server } = await addPair('late');
  await lab.stopAgent();
  const edit = (argument: string) => argument.replaceAll('"15s"', '"1s"');
  const sidecar = await lab.inject(server, 'late', 'permissive', { edit });
  await sidecar.started();
  await lab.startAgent();
  await openDirect(client, server, sidecar);
});

test('a denied caller that delays its handshake past the first policy is closed', async () => {
  const { client, server } = await addPair('stalled');
  const sidecar = await lab.inject(server, 'stalled', 'strict', { labels: { stalled: '' } });
  await sidecar.started();
  const filterUpdates = () =>
    sidecar.metric('extension_config_discovery_tcp_listener_filter_enforcement_config_reload');
  // The allowed caller shows that the chain is in use, and leaves no denied call in the log.
  const allowed = await lab.addPod();
  await (await lab.inject(allowed, 'allowed', 'strict')).started();
  await openDirect(allowed, server, sidecar);

  shell(
    `nft 'table inet stall { chain c { type filter hook forward priority 0; ip saddr ${client.address} tcp flags & psh != 0 drop; }; }'`,
  );
  const stalled = connect(client, server.service, 7000);
  await eventually('the sidecar waits for the hello', async () =>
    when((await sidecar.metric('listener_downstream_pre_cx_active', '15006')) === 1),
  );
  const baseline = await filterUpdates();
  const selector = [{ key: 'stalled', operator: 'Exists', values: [] }];
  const rules = [{ callers: [idOf('allowed')], ports: [] }];
  lab.table.change([
    { key: policyKey('shop'), enforced: { policies: [{ name: 'first', selector, rules }] } },
  ]);
  await eventually('new calls pass the grants', async () =>
    when((await filterUpdates()) > baseline),
  );
  shell('nft delete table inet stall');

  await lab.logged({ pod: 'shop/stalled', outcome: 'mtls', peer_id: idOf('stalled-client') });
  assert.equal(await stalled(), undefined);
  assert.equal(await connect(client, server.service, 7000)('hello'), undefined);
  assert.equal(await connect(allowed, server.service, 7000)('hello'), 'hello');
});
