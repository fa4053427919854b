import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { withRpcClient } from '../../../common/cli/rpc-client.ts';
import { systemClock } from '../../../common/clock/clock.ts';
import { trustDomainService } from '../../../common/rpc/services/trust-domain.ts';
import { certificatesToPem } from '../../../common/x509/pem.ts';
import { loadServerConfig } from '../../../testkit/load-config.ts';
import { freePort } from '../../../testkit/network/free-port.ts';
import { createTestCa } from '../../../testkit/pki/test-ca.ts';
import { joinAgent, recordLevel, runReplace } from '../../../testkit/server/replacement.ts';
import { startTestServer, type TestServer } from '../../../testkit/server/running-server.ts';
import { checkTrust } from './trust-findings.ts';

const long = 'ca_ttl = "87600h"\nsingle_use_agent_ttl = "2160h"';

/** Returns the text of each finding that is not `ok`, and asserts that it is only a warning. */
async function warningsOf({ folder }: TestServer): Promise<string[]> {
  const config = loadServerConfig({ path: join(folder, 'server.conf') });
  const findings = await withRpcClient(
    { socketPath: config.socketPath, peer: 'server' },
    (client) => checkTrust(config, client),
  );
  assert.ok(findings.every(({ outcome }) => outcome !== 'missing'));
  return findings
    .filter(({ outcome }) => outcome === 'warning')
    .map(({ what, detail, fix }) => `${what}: ${detail}. ${fix}`);
}

async function assertWarning(server: TestServer, pattern: RegExp): Promise<void> {
  const warnings = await warningsOf(server);
  assert.equal(warnings.length, 1, warnings.join('\n'));
  assert.match(warnings.join(), pattern);
}

test('checkTrust warns of short lifetimes once an agent cannot attest again', async (t) => {
  const server = await startTestServer(t);
  assert.deepEqual(await warningsOf(server), []);
  await joinAgent(server);
  await assertWarning(server, /again: 1\. .* after 27m0s offline.*server\.lifetimes=long/);
});

test('checkTrust warns of a short root with a bundle endpoint, and of nothing with long lifetimes', async (t) => {
  const endpoint = async () =>
    `federation { bundle_endpoint { address = "127.0.0.1" port = ${await freePort()} profile "https_spiffe" {} } }`;
  const short = await startTestServer(t, { server: await endpoint() });
  await assertWarning(short, /ca_ttl is 24h0m0s: .* for 8h0m0s .*server\.lifetimes=long/);
  const lasting = await startTestServer(t, { server: `${long}\n${await endpoint()}` });
  await joinAgent(lasting);
  assert.deepEqual(await warningsOf(lasting), []);
});

test('checkTrust names a federation whose last fetch failed', async (t) => {
  const relationship = `bundle_endpoint_url = "https://127.0.0.1:${await freePort()}"
    bundle_endpoint_profile "https_web" {}`;
  const server = await startTestServer(t, {
    server: `${long}\nfederation { federates_with "partner.test" { ${relationship} } }`,
  });
  await assert.rejects(
    server.admin.unary(trustDomainService.RefreshBundle, { trust_domain: 'partner.test' }),
  );
  await assertWarning(server, /federation with partner\.test: the last fetch failed: .*refused/i);
});

test('checkTrust names the agents whose clocks are off, until they report the right time', async (t) => {
  const server = await startTestServer(t, { server: long });
  const [slow, fast, old] = [
    await joinAgent(server),
    await joinAgent(server),
    await joinAgent(server),
  ];
  await slow.report('', { sent_at_ms: systemClock.now() - 150_000 });
  await fast.report('', { sent_at_ms: systemClock.now() + 90_000 });
  await old.report('');
  await assertWarning(
    server,
    new RegExp(`${slow.id} is 2m\\d+s behind, ${fast.id} is 1m\\d+s ahead\\.`),
  );
  for (const agent of [slow, fast]) await agent.report('', { sent_at_ms: systemClock.now() });
  assert.deepEqual(await warningsOf(server), []);
});

test('checkTrust and the log name an active CA that differs from the configuration, until it is replaced', async (t) => {
  const { log, lines } = recordLevel('warn');
  const options = { server: long, log };
  const server = await startTestServer(t, options);
  assert.equal(lines.length, 0);
  options.server = 'ca_key_type = "ec-p384"\njwt_key_type = "ec-p256"';
  await server.restart();
  await assertWarning(
    server,
    /lasts 87600h0m0s, but ca_ttl is 24h0m0s; the active CA is of type ec-p256, but ca_key_type is ec-p384\. wait/,
  );
  assert.equal(lines.filter(({ message }) => /only at the next rotation/.test(message)).length, 2);
  await runReplace(server);
  assert.deepEqual(await warningsOf(server), []);
});

test('checkTrust warns that an upstream authority does not sign the active CA yet', async (t) => {
  const options = { server: long, plugins: '' };
  const server = await startTestServer(t, options);
  const { rootDer, keyPair } = await createTestCa({ trustDomain: 'zeta.test' });
  const path = join(server.folder, 'upstream');
  writeFileSync(`${path}.crt`, certificatesToPem([rootDer]));
  writeFileSync(`${path}.key`, keyPair.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  options.plugins = `UpstreamAuthority "disk" { plugin_data { cert_file_path = "${path}.crt", key_file_path = "${path}.key" } }`;
  await server.restart();
  await assertWarning(server, /the active CA is self-signed, but an upstream authority/);
});
