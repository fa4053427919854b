import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { agentService } from '../../../common/rpc/services/agent.ts';
import { bundleService } from '../../../common/rpc/services/bundle.ts';
import { localAuthorityService as service } from '../../../common/rpc/services/local-authority.ts';
import { certificatesToPem } from '../../../common/x509/pem.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { createTestCa } from '../../../testkit/pki/test-ca.ts';
import {
  activeIds,
  bundledIds,
  joinAgent,
  loseKeys,
  runReplace,
} from '../../../testkit/server/replacement.ts';
import { startTestServer, type TestServer } from '../../../testkit/server/running-server.ts';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { authorityIdOf } from '../../ca/x509-kind.ts';

/** Asserts that the bundle has only the active authorities, and that those are new. */
async function assertReplaced(server: TestServer, before: readonly string[]): Promise<void> {
  const active = await activeIds(server);
  assert.deepEqual(await bundledIds(server), active.toSorted());
  assert.ok(new Set(active).isDisjointFrom(new Set(before)));
}

test('replace revokes the active, prepared, overwritten and lost authorities of both kinds', async (t) => {
  const server = await startTestServer(t);
  await loseKeys(server);
  for (let round = 0; round < 2; round++) {
    await server.admin.unary(service.PrepareX509Authority, {});
    await server.admin.unary(service.PrepareJWTAuthority, {});
  }
  const before = await bundledIds(server);
  assert.equal(before.length, 8);
  const { code, err, waitedMs } = await runReplace(server);
  assert.equal(code, 0, err);
  assert.equal(waitedMs, 300_000, 'the JWT-SVIDs must expire');
  await assertReplaced(server, before);
  await server.restart();
  await assertReplaced(server, before);
});

test('replace activates once the agents have the new root, and revokes once they use it', async (t) => {
  const server = await startTestServer(t);
  const agent = await joinAgent(server);
  const before = await activeIds(server);
  const steps = [
    async () => {
      assert.deepEqual(await activeIds(server), before);
      assert.equal((await agent.report(before[0])).next_in_ms, 0);
    },
    async () => assert.notEqual((await agent.report(before[0])).next_in_ms, 0),
    async () => {
      assert.ok((await bundledIds(server)).includes(before[0]));
      await agent.report((await activeIds(server))[0]);
    },
    async () => {
      const bundled = await bundledIds(server);
      assert.deepEqual([bundled.includes(before[0]), bundled.includes(before[1])], [false, true]);
    },
  ];
  const { code, err } = await runReplace(server, [], async () => steps.shift()?.());
  assert.deepEqual([code, err, steps.length], [0, '', 0]);
  await assertReplaced(server, before);
});

test('replace stops at the timeout, names the silent agent but no banned one, and goes on with -force', async (t) => {
  const server = await startTestServer(t);
  const [silent, banned] = [await joinAgent(server), await joinAgent(server)];
  const id = { trust_domain: 'zeta.test', path: new URL(banned.id).pathname };
  await server.admin.unary(agentService.BanAgent, { id });
  const before = await activeIds(server);

  const stopped = await runReplace(server, ['-timeout=2s']);
  assert.deepEqual([stopped.code, stopped.waitedMs], [1, 2_000]);
  assert.match(
    stopped.out,
    new RegExp(`would be cut off:\n  ${silent.id}: .* must join again.\n$`),
  );
  assert.match(stopped.err, /the old keys are still trusted.*-force/);
  assert.deepEqual(await activeIds(server), before);

  const afterStop = await bundledIds(server);
  const forced = await runReplace(server, ['-timeout=2s', '-force']);
  assert.equal(forced.code, 0, forced.err);
  assert.match(forced.out, new RegExp(`may be cut off:\n  ${silent.id}`));
  await assertReplaced(server, afterStop);
});

test('replace revokes the first keys after more unfinished runs than the journal has entries', async (t) => {
  const server = await startTestServer(t);
  await server.admin.unary(service.PrepareX509Authority, {});
  await joinAgent(server);
  const before = await bundledIds(server);
  for (let run = 0; run < 11; run++)
    assert.equal((await runReplace(server, ['-timeout=0s'])).code, 1);
  assert.equal((await runReplace(server, ['-now'])).code, 0);
  await assertReplaced(server, before);
});

test('replace finishes after an interruption between the two revocations, and a restart', async (t) => {
  const server = await startTestServer(t);
  const first = await runReplace(server, [], () => Promise.reject(new Error('interrupted')));
  assert.equal(first.code, 1);
  assert.match(first.out, /Revoked X.509.*\nWaiting 5m0s for the old JWT-SVIDs/);
  await server.restart();
  const before = await bundledIds(server);
  assert.equal((await runReplace(server)).code, 0);
  await assertReplaced(server, before);
});

test('replace lets federated trust domains fetch the new root first, unless -now is given', async (t) => {
  const endpoint = `address = "127.0.0.1" port = ${await freePort()} profile "https_spiffe" {}`;
  const server = await startTestServer(t, {
    server: `federation { bundle_endpoint { ${endpoint} } }`,
  });
  const { out } = await runReplace(server);
  assert.match(out, /Waiting 5m20s for federated trust domains[^\n]*\nActivated/);

  await joinAgent(server);
  const before = await bundledIds(server);
  const { code, waitedMs } = await runReplace(server, ['-now']);
  assert.deepEqual([code, waitedMs], [0, 10_000]);
  await assertReplaced(server, before);
});

test('replace keeps and names a root that no server of the database created', async (t) => {
  const server = await startTestServer(t, { server: 'disable_jwt_svids = true' });
  const { rootDer } = await createTestCa({ trustDomain: 'zeta.test' });
  await server.admin.unary(bundleService.AppendBundle, { x509_authorities: [{ asn1: rootDer }] });
  const { code, out, waitedMs } = await runReplace(server);
  assert.deepEqual([code, waitedMs], [0, 0]);
  assert.match(out, new RegExp(`Kept X.509 authority ${authorityIdOf(rootDer)}: no server`));
  assert.equal((await bundledIds(server)).length, 2);
});

test('replace changes nothing below an upstream authority, or with a negative timeout', async (t) => {
  const { rootDer, keyPair } = await createTestCa({ trustDomain: 'zeta.test' });
  const path = `${temporaryFolder()}/upstream`;
  writeFileSync(`${path}.crt`, certificatesToPem([rootDer]));
  writeFileSync(`${path}.key`, keyPair.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const plugins = `UpstreamAuthority "disk" { plugin_data { cert_file_path = "${path}.crt", key_file_path = "${path}.key" } }`;
  const server = await startTestServer(t, { plugins });
  const before = await bundledIds(server);
  assert.match((await runReplace(server)).err, /an upstream authority signs this server's CA/);
  assert.match((await runReplace(server, ['-timeout=-1s'])).err, /-timeout must not be negative/);
  assert.deepEqual(await bundledIds(server), before);
});
