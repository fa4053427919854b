import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentService } from '../../../common/rpc/services/agent.ts';
import { entryService } from '../../../common/rpc/services/entry.ts';
import { meshService } from '../../../common/rpc/services/server-mesh.ts';
import { svidService } from '../../../common/rpc/services/svid.ts';
import { createCsr } from '../../../common/x509/csr.ts';
import { generateKeyPair } from '../../../common/x509/keys.ts';
import { withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';
import { idOf } from '../../../testkit/mesh/mesh.ts';
import { attestWithToken, startTestServer } from '../../../testkit/server/running-server.ts';

const options = { timeoutMs: 20_000 };
const id = { trust_domain: 'zeta.test', path: '/web' };
const request = { spiffe_id: 'spiffe://zeta.test/web' };

test('mesh block stores the block and says so, although its report exceeds the budget', (t) =>
  withReportingShop(t, async ({ run, mesh, clock }) => {
    const nowMs = clock.monotonic();
    const { mock } = t.mock.method(mesh.sidecars, 'findMissingBlocks', () => undefined);
    t.mock.method(clock, 'monotonic', () => nowMs + 30_000 * mock.callCount());
    const { out, err } = await run(`mesh block $SOCKET -spiffeID ${idOf('gone')}`);
    assert.match(out + err, /Blocked[^]*takes over 20 s; the change is stored all the same/);
    assert.ok(mesh.callers.blocked.has(idOf('gone')));
  }));

test('a block stops all signing for an identity and its rights as an administrator, outlasts a restart, and can be lifted', async (t) => {
  const server = await startTestServer(t);
  await server.admin.unary(agentService.CreateJoinToken, { ttl: 60, token: 'a' }, options);
  const agent = await attestWithToken(server, 'a');
  const entry = {
    ...{ id: 'web', spiffe_id: id, admin: true, x509_svid_ttl: 7_200 },
    parent_id: { ...id, path: '/spire/agent/join_token/a' },
    selectors: [{ type: 'unix', value: 'uid:1' }],
  };
  await server.admin.unary(entryService.BatchCreateEntry, { entries: [entry] }, options);
  const keyPair = await generateKeyPair('ec-p256');
  const csr = createCsr({ ...keyPair, uri: request.spiffe_id });
  const { svid } = await server.admin.unary(svidService.MintX509SVID, { csr }, options);

  const outcomes = async () => {
    const [asAgent, asWeb] = [
      server.dial(agent),
      server.dial({ chainDer: svid!.cert_chain, keyPair }),
    ];
    const params = [{ entry_id: 'web', csr }];
    const results = await Promise.allSettled([
      asAgent
        .unary(entryService.GetAuthorizedEntries, {}, options)
        .then(({ entries }) => assert.equal(entries.length, 1)),
      asAgent
        .unary(svidService.BatchNewX509SVID, { params }, options)
        .then(({ results: [one] }) => assert.ok(one?.svid)),
      asAgent.unary(svidService.NewJWTSVID, { entry_id: 'web', audience: ['a'] }, options),
      server.admin.unary(svidService.MintX509SVID, { csr }, options),
      server.admin.unary(svidService.MintJWTSVID, { id, audience: ['a'] }, options),
      asWeb.unary(entryService.CountEntries, {}, options),
    ]);
    return [...new Set(results.map(({ status }) => status))];
  };
  assert.deepEqual(await outcomes(), ['fulfilled']);
  const block = await server.admin.unary(meshService.BlockIdentity, request, options);
  assert.deepEqual(
    [block.changed, block.x509_svids_expire_at_ms - block.blocked_at_ms],
    [true, 7_200_000],
  );
  assert.deepEqual(await outcomes(), ['rejected']);

  await server.restart();
  assert.deepEqual(await outcomes(), ['rejected']);
  const again = await server.admin.unary(meshService.BlockIdentity, request, options);
  assert.deepEqual([again.changed, again.blocked_at_ms], [false, block.blocked_at_ms]);
  await server.admin.unary(meshService.UnblockIdentity, request, options);
  assert.deepEqual(await outcomes(), ['fulfilled']);
});
