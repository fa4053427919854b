import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { InterceptedCall } from '../../common/rpc/contract.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import type { TrustDomain } from '../../common/spiffe/trust-domain.ts';
import { noMetrics } from '../../common/telemetry/metrics.ts';
import { createPrometheusMetrics } from '../../common/telemetry/prometheus.ts';
import { certificatesToPem } from '../../common/x509/pem.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { zetaTest } from '../../testkit/database/registration.ts';
import { createTestCa, type Fault } from '../../testkit/pki/test-ca.ts';
import { clientVerifier } from './client-verifier.ts';
import { serverChecks } from './health-checks.ts';
import { metricName, rpcMetrics } from './rpc-metrics.ts';
import { httpsCredentials, serverCredentials } from '../../common/rpc/server/svid-credentials.ts';

const clock = new FakeClock();
const own = await createTestCa({ trustDomain: 'zeta.test', clock });
const federatedCa = await createTestCa({ trustDomain: 'partner.test', clock });
const verify = clientVerifier({
  trustDomain: zetaTest,
  bundles: new Map([
    [zetaTest, own.bundle],
    ['partner.test' as TrustDomain, federatedCa.bundle],
  ]),
  adminIds: new Set([parseSpiffeId('spiffe://partner.test/ops')]),
  clock,
});

test('clientVerifier returns the identity of a client from the local trust domain', async () => {
  const { id, chainDer, serialNumber, notAfterMs } = await own.issue(
    'spiffe://zeta.test/spire/agent/a/b',
  );
  assert.deepEqual(verify(chainDer), { spiffeId: id, serialNumber, notAfterMs });
});

test('clientVerifier accepts a federated client only when it is in admin_ids', async () => {
  assert.equal(
    verify((await federatedCa.issue('spiffe://partner.test/ops')).chainDer).spiffeId,
    'spiffe://partner.test/ops',
  );
  const { chainDer } = await federatedCa.issue('spiffe://partner.test/web');
  assert.throws(() => verify(chainDer), { code: 'UNAUTHENTICATED' });
});

test('clientVerifier rejects a local SPIFFE ID signed by a federated CA', async () => {
  const impostor = await createTestCa({ trustDomain: 'zeta.test', clock, upstream: federatedCa });
  const { chainDer } = await impostor.issue('spiffe://zeta.test/admin');
  assert.throws(() => verify(chainDer), { code: 'UNKNOWN_AUTHORITY' });
});

const faults: readonly Fault[] = [
  'expired',
  'not_yet_valid',
  'foreign_ca',
  'ca_leaf',
  'two_uris',
  'no_uri',
  'bad_signature',
];
for (const fault of faults) {
  test(`clientVerifier rejects a certificate with the defect ${fault}`, async () => {
    const { chainDer } = await own.issue('spiffe://zeta.test/web', { fault });
    assert.throws(() => verify(chainDer), SpiffeError);
  });
}

test('clientVerifier rejects a client from a trust domain without a bundle', async () => {
  const stranger = await createTestCa({ trustDomain: 'stranger.test', clock });
  const { chainDer } = await stranger.issue('spiffe://stranger.test/web');
  assert.throws(() => verify(chainDer), { code: 'UNKNOWN_AUTHORITY' });
});

const names = [
  ['/spire.api.server.agent.v1.Agent/AttestAgent', 'rpc.agent.v1.agent.attest_agent'],
  ['/spire.api.server.svid.v1.SVID/BatchNewX509SVID', 'rpc.svid.v1.svid.batch_new_x509_svid'],
  ['/spire.api.server.svid.v1.SVID/NewDownstreamX509CA', 'rpc.svid.v1.svid.new_downstream_x509_ca'],
  ['/grpc.health.v1.Health/Check', 'rpc.grpc.health.v1.health.check'],
] as const;
for (const [path, name] of names) {
  test(`metricName maps ${path} to ${name}`, () => {
    assert.equal(metricName(path), name);
  });
}

test("rpcMetrics counts a call by status under SPIRE's metric name", async () => {
  const metrics = createPrometheusMetrics({ prefix: 'spire_server' });
  const measure = rpcMetrics(metrics, clock);
  const { signal } = new AbortController();
  const peer = { kind: 'remote', connectionId: 'c', address: 'a', closed: signal } as const;
  const call: InterceptedCall = {
    path: '/spire.api.server.agent.v1.Agent/BanAgent',
    peer,
    metadata: { get: () => [] },
    signal,
    whenOver: () => undefined,
  };
  await measure(call, () => Promise.resolve());
  const refusal = new SpiffeError('PERMISSION_DENIED', 'no');
  await assert.rejects(
    measure(call, () => Promise.reject(refusal)),
    refusal,
  );
  const text = await metrics.render();
  assert.match(text, /^spire_server_rpc_agent_v1_agent_ban_agent\{status="OK"\} 1$/m);
  assert.match(text, /^spire_server_rpc_agent_v1_agent_ban_agent\{status="PermissionDenied"\} 1$/m);
});

test('rpcMetrics creates the instruments of a method once', async () => {
  const made: string[] = [];
  const counting = {
    ...noMetrics,
    counter: (name: string) => (made.push(name), { inc: () => undefined }),
    histogram: (name: string) => (made.push(name), { observe: () => undefined }),
  };
  const measure = rpcMetrics(counting, clock);
  const { signal } = new AbortController();
  const peer = { kind: 'remote', connectionId: 'c', address: 'a', closed: signal } as const;
  const call: InterceptedCall = {
    path: '/a.B/CallIt',
    peer,
    metadata: { get: () => [] },
    signal,
    whenOver: () => undefined,
  };
  for (let round = 0; round < 3; round++) await measure(call, () => Promise.resolve());
  assert.deepEqual(made, ['rpc.a.b.call_it', 'rpc.a.b.call_it.elapsed_time']);
});

test('serverChecks reports not ready with the reason, but live, during an outage', async () => {
  const checks = serverChecks({
    hasBundle: () => false,
    checkSigner: () => undefined,
    checkKeys: () => Promise.reject(new Error('sealed')),
    rotationFailure: () => new Error('disk full'),
    datastoreFailure: () => undefined,
    writeFailure: () => undefined,
    pingDatastore: () => Promise.reject(new Error('locked')),
    clock: new FakeClock(),
  });
  const states = Object.fromEntries(
    await Promise.all(
      Object.entries(checks).map(async ([name, check]) => [name, await check()] as const),
    ),
  );
  const broken = (err: string) => ({ live: true, ready: false, readyDetails: { err } });
  assert.deepEqual(states, {
    server: broken('bundle not found'),
    'server.ca': { ...broken('sealed'), ready: true },
    'server.ca.rotator': { ...broken('disk full'), serving: true },
    'catalog.datastore': { ...broken('locked'), serving: true },
  });
});

test('serverChecks reports a known outage without pinging the database', async () => {
  const checks = serverChecks({
    hasBundle: () => true,
    checkSigner: () => undefined,
    checkKeys: () => Promise.resolve(),
    rotationFailure: () => undefined,
    datastoreFailure: () => 'database is not reachable',
    writeFailure: () => undefined,
    pingDatastore: () => Promise.reject(new Error('was asked')),
    clock: new FakeClock(),
  });
  assert.deepEqual(await checks['catalog.datastore']?.(), {
    live: true,
    ready: false,
    serving: true,
    readyDetails: { err: 'database is not reachable' },
  });
});

test('serverCredentials encodes the X509-SVID once for gRPC and HTTPS, and again after a rotation', async () => {
  const svidOf = async () => {
    const { certificateDer, keyPair } = await createTestCa({ trustDomain: 'zeta.test', clock });
    return { chainDer: [certificateDer], keyPair };
  };
  let svid = await svidOf();
  const credentials = serverCredentials(() => svid);
  const https = httpsCredentials(credentials);
  const [first, firstHttps] = [credentials(), https()];
  assert.equal(credentials(), first);
  assert.equal(https(), firstHttps);
  assert.deepEqual(firstHttps, { certPem: first.chainPem, keyPem: first.keyPem });
  svid = await svidOf();
  assert.equal(credentials().chainPem, certificatesToPem(svid.chainDer));
  assert.equal(https().certPem, credentials().chainPem);
});

test('serverChecks reports not ready after 3 s when the database hangs', async () => {
  const clock = new FakeClock();
  const checks = serverChecks({
    hasBundle: () => true,
    checkSigner: () => undefined,
    checkKeys: () => Promise.resolve(),
    rotationFailure: () => undefined,
    datastoreFailure: () => undefined,
    writeFailure: () => undefined,
    pingDatastore: () => new Promise(() => undefined),
    clock,
  });
  const state = checks['catalog.datastore']?.();
  await clock.advance(3000);
  assert.deepEqual(await state, {
    live: true,
    ready: false,
    serving: true,
    readyDetails: { err: 'database does not answer' },
  });
});
