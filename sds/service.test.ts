import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../common/errors/spiffe-error.ts';
import {
  aNode,
  FakePeer,
  fetchSecrets,
  openDelta,
  openSotw,
  summaries,
  summarize,
  type ScriptedStream,
  type SotwRequest,
  type SotwResponse,
} from '../testkit/envoy/envoy-client.ts';
import { sdsFixture } from '../testkit/envoy/envoy-service.ts';
import { FakeClock, settle } from '../testkit/fake-clock.ts';
import { aBundle, anIdentity, aView, canaryKey } from '../testkit/envoy/envoy-views.ts';

const web = 'spiffe://domain.test/web';
const node = aNode({ major: 1, minor: 40 });
const keyMismatch =
  'Failed to load private key from <inline>, Cause: error:0b000074:X.509 certificate routines:OPENSSL_internal:KEY_VALUES_MISMATCH';

function viewOf(serial: number, ...roots: readonly string[]) {
  return aView({
    identities: [anIdentity(web, { serial })],
    bundle: aBundle('domain.test', ...roots),
  });
}

/** Requests the names on the stream, and ACKs the first response. */
async function subscribed(
  stream: ScriptedStream<SotwRequest, SotwResponse>,
  names: readonly string[],
): Promise<SotwResponse> {
  stream.send({ node, resource_names: names });
  const response = await stream.next();
  stream.send({ resource_names: names, response_nonce: response.nonce });
  await settle();
  return response;
}

function namesOf(response: SotwResponse): readonly string[] {
  return summaries(response).map(({ name }) => name);
}

test('SDS serves the available names and pushes a missing one when it appears', async () => {
  const sds = sdsFixture(aView());
  const stream = openSotw(sds.served);
  assert.deepEqual(namesOf(await subscribed(stream, ['default', 'ROOTCA'])), ['ROOTCA']);
  assert.deepEqual(sds.source.wanted, ['default']);
  assert.equal(sds.metrics.value('sds_waiting_names'), 1);
  await sds.publish(viewOf(1));
  assert.deepEqual(namesOf(await stream.next()), ['default']);
  assert.equal(sds.metrics.value('sds_waiting_names'), 0);
});

test('SDS logs why a name is waiting once per process', async () => {
  const sds = sdsFixture(aView());
  const { peer } = new FakePeer(7);
  for (const caller of [peer, peer, new FakePeer(7).peer]) {
    const stream = openSotw(sds.served, caller);
    stream.send({ node, resource_names: ['default'] });
    await settle();
  }
  const lines = sds.log.lines.filter((line) => line.includes('not available yet; waiting'));
  assert.equal(lines.length, 1);
  assert.match(lines[0] ?? '', /no registration entry matches the workload/);
});

for (const isServed of [true, false])
  test(`SDS ${isServed ? 'does not warn of a name that comes' : 'warns of a name that does not come'} within 30 seconds`, async () => {
    const sds = sdsFixture(aView());
    const warnings = () => sds.log.lines.filter((line) => /warn.*Requested secret/.test(line));
    openSotw(sds.served).send({ node, resource_names: ['default'] });
    await settle();
    await sds.clock.advance(29_000);
    assert.deepEqual(warnings(), []);
    if (isServed) await sds.publish(viewOf(1));
    await sds.clock.advance(1_000);
    assert.equal(warnings().length, isServed ? 0 : 1);
  });

test('SDS serves the other names when some are unservable', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  const names = ['file-root:system', 'kubernetes://x', 'default', 'ROOTCA', 'ALL', web];
  assert.deepEqual(namesOf(await subscribed(stream, names)), ['ROOTCA', 'ALL', 'default', web]);
  assert.deepEqual(sds.source.wanted, []);
});

test('SDS attests a caller once per connection, not per stream', async () => {
  const sds = sdsFixture(viewOf(1));
  const { peer } = new FakePeer();
  await Promise.all([1, 2, 3].map(() => subscribed(openSotw(sds.served, peer), ['ROOTCA'])));
  await fetchSecrets(sds.served, { resource_names: ['ROOTCA'] }, peer);
  assert.equal(sds.attested(), 1);
});

test('SDS rejects a caller that fails attestation, and attests it again for the next stream', async () => {
  let attempts = 0;
  const sds = sdsFixture(
    viewOf(1),
    {},
    {
      sourceFor: async () => {
        attempts++;
        throw new SpiffeError('ATTESTATION_FAILED', 'workload attestation failed');
      },
    },
  );
  const { peer } = new FakePeer();
  for (const stream of [openSotw(sds.served, peer), openSotw(sds.served, peer)]) {
    const error = await stream.end;
    assert.ok(error instanceof SpiffeError && error.code === 'ATTESTATION_FAILED');
    await settle();
  }
  assert.ok(attempts >= 1);
  const again = openSotw(sds.served, peer);
  assert.ok((await again.end) instanceof SpiffeError);
  assert.ok(attempts >= 2);
});

test('SDS pushes a changed bundle only to the streams that watch it', async () => {
  const sds = sdsFixture(viewOf(1));
  const { peer } = new FakePeer();
  const certificate = openSotw(sds.served, peer);
  const roots = openSotw(sds.served, peer);
  await subscribed(certificate, ['default']);
  await subscribed(roots, ['ROOTCA']);
  await sds.publish(viewOf(1, 'root', 'new root'));
  assert.deepEqual(namesOf(await roots.next()), ['ROOTCA']);
  await sds.clock.advance(60_000);
  assert.equal(await certificate.unread(), 0);
});

test('SDS pushes nothing when only JWT keys or the sequence number change', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, []);
  const view = viewOf(1);
  await sds.publish({ ...view, bundle: { ...view.bundle, sequenceNumber: 9 } });
  assert.equal(await stream.unread(), 0);
});

test('SDS coalesces the views of one window into one push of the newest', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  for (const serial of [2, 3, 4]) sds.source.publish(viewOf(serial));
  await sds.clock.advance(50);
  const response = await stream.next();
  stream.send({ resource_names: ['default'], response_nonce: response.nonce });
  assert.equal(await stream.unread(), 0);
  const expected = anIdentity(web, { serial: 4 }).svid.chainDer[0] ?? new Uint8Array();
  assert.ok(
    summaries(response)[0]?.pem.includes(Buffer.from(expected).toString('base64').slice(0, 60)),
  );
});

test('SDS pushes a new root immediately, and the certificate that it signed 300 ms later', async () => {
  const sds = sdsFixture(viewOf(1));
  const { peer } = new FakePeer();
  const certificate = openSotw(sds.served, peer);
  const roots = openSotw(sds.served, peer);
  await subscribed(certificate, ['default']);
  await subscribed(roots, ['ROOTCA']);
  sds.source.publish(viewOf(2, 'root', 'new root'));
  await sds.clock.advance(20);
  assert.equal(await roots.unread(), 1);
  await sds.clock.advance(299);
  assert.equal(await certificate.unread(), 0);
  await sds.clock.advance(1);
  assert.equal(await certificate.unread(), 1);
});

test('SDS does not extend the certificate delay when the wall clock jumps back an hour', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  await sds.publish(viewOf(2, 'root', 'new root'));
  sds.clock.jump(-3_600_000);
  await sds.clock.advance(300);
  assert.equal(await stream.unread(), 1);
});

test('SDS sends a certificate whose delay ends in the middle of a state machine step', async () => {
  class CreepingClock extends FakeClock {
    creeps = false;
    #crept = 0;
    override monotonic(): number {
      if (this.creeps) this.#crept++;
      return super.monotonic() + this.#crept;
    }
  }
  const clock = new CreepingClock();
  const sds = sdsFixture(viewOf(1), { certificate_delay: '2ms' }, { clock });
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  clock.creeps = true;
  sds.source.publish(viewOf(2, 'root', 'new root'));
  await clock.advance(20);
  clock.creeps = false;
  await clock.advance(20);
  assert.equal(await stream.unread(), 1);
});

test('SDS rolls a rejected certificate back to the last good one, and still pushes newer versions', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  const first = await subscribed(stream, ['default']);
  await sds.publish(viewOf(2));
  const bad = await stream.next();
  stream.send({
    resource_names: ['default'],
    version_info: first.version_info,
    response_nonce: bad.nonce,
    error_detail: { code: 13, message: keyMismatch },
  });
  const rollback = await stream.next();
  assert.deepEqual(summaries(rollback), summaries(first));
  assert.equal(rollback.version_info, `${first.version_info}-1`);
  stream.send({ resource_names: ['default'], response_nonce: rollback.nonce });
  await sds.clock.advance(60_000);
  assert.equal(await stream.unread(), 0);
  assert.equal(sds.metrics.value('sds_nack_total certificate key_mismatch'), 1);
  await sds.publish(viewOf(3));
  assert.equal(await stream.unread(), 1);
});

test('SDS logs an answer that has the newest nonce, an older version and no error', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  const first = await subscribed(stream, ['default']);
  const logged = () => sds.log.lines.filter((line) => line.includes('another version')).length;
  await sds.publish(viewOf(2));
  const { nonce } = await stream.next();
  assert.equal(logged(), 0);
  stream.send({
    resource_names: ['default'],
    version_info: first.version_info,
    response_nonce: nonce,
  });
  await sds.clock.advance(1);
  assert.equal(await stream.unread(), 0);
  assert.equal(logged(), 1);
});

test('SDS traces a NACK on the bundle’s stream to the certificate of the same Envoy', async () => {
  const sds = sdsFixture(viewOf(1));
  const { peer } = new FakePeer(7);
  const certificate = openSotw(sds.served, peer);
  const roots = openSotw(sds.served, peer);
  const bystander = openSotw(sds.served, new FakePeer(8).peer);
  const first = await subscribed(certificate, ['default']);
  await subscribed(roots, ['ROOTCA']);
  await subscribed(bystander, ['default']);
  await sds.publish(viewOf(2));
  const second = await certificate.next();
  const other = await bystander.next();
  certificate.send({ resource_names: ['default'], response_nonce: second.nonce });
  bystander.send({ resource_names: ['default'], response_nonce: other.nonce });
  await sds.publish(viewOf(2, 'root', 'new root'));
  const rootsNow = await roots.next();
  roots.send({
    resource_names: ['ROOTCA'],
    response_nonce: rootsNow.nonce,
    error_detail: { code: 13, message: keyMismatch },
  });
  assert.deepEqual(summaries(await certificate.next()), summaries(first));
  assert.equal(await roots.unread(), 0);
  assert.equal(await bystander.unread(), 0);
});

test('SDS blames no other secret for a repeated NACK during a rollback', async () => {
  const sds = sdsFixture(viewOf(1));
  const { peer } = new FakePeer(7);
  const certificate = openSotw(sds.served, peer);
  const roots = openSotw(sds.served, peer);
  await subscribed(certificate, ['default']);
  await subscribed(roots, ['ROOTCA']);
  await sds.publish(viewOf(2));
  const bad = await certificate.next();
  const refusal = { code: 13, message: keyMismatch };
  certificate.send({
    resource_names: ['default'],
    response_nonce: bad.nonce,
    error_detail: refusal,
  });
  await sds.publish(viewOf(2, 'root', 'new root'));
  const refused = await roots.next();
  roots.send({
    resource_names: ['ROOTCA'],
    response_nonce: refused.nonce,
    error_detail: refusal,
  });
  assert.equal(await certificate.unread(), 1);
  assert.equal(await roots.unread(), 0);
});

test('SDS keeps the stream open and counts a lost name', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  await sds.publish(aView());
  assert.equal(await stream.unread(), 0);
  assert.equal(sds.metrics.value('sds_lost_names'), 1);
  assert.equal(sds.registry.list()[0]?.names[0]?.standing, 'lost');
  await sds.publish(viewOf(2));
  assert.equal(await stream.unread(), 1);
});

test('SDS immediately drops a lost federated bundle from ALL', async () => {
  const sds = sdsFixture(aView({ federated: [aBundle('b.test')] }));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['ALL']);
  await sds.publish(aView());
  assert.deepEqual(summaries(await stream.next())[0]?.trustDomains, ['domain.test']);
});

test('SDS logs an expired X509-SVID once, does not send it, and keeps the stream open', async () => {
  const sds = sdsFixture(undefined);
  const notAfterMs = sds.clock.now() + 15_000;
  sds.source.publish(aView({ identities: [anIdentity(web, { notAfterMs })] }));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  await sds.clock.advance(10_000);
  assert.equal(sds.metrics.value('sds_svid_min_ttl_seconds'), 5);
  await sds.clock.advance(60_000);
  assert.equal(sds.log.lines.filter((line) => line.includes('SVID expired')).length, 1);
  assert.equal(sds.registry.list()[0]?.names[0]?.standing, 'expired');
  assert.equal(await stream.unread(), 0);
});

test('SDS sends no certificate to a process that has exited', async () => {
  const sds = sdsFixture(viewOf(1));
  const process = new FakePeer();
  const stream = openSotw(sds.served, process.peer);
  await subscribed(stream, ['default']);
  process.die();
  await sds.publish(viewOf(2));
  assert.ok((await stream.end) instanceof SpiffeError);
  assert.equal(await stream.unread(), 0);
  await assert.rejects(fetchSecrets(sds.served, { resource_names: ['default'] }, process.peer), {
    code: 'CANCELLED',
  });
});

test('SDS ends the streams of a closed connection and resets their timers and gauges', async () => {
  const sds = sdsFixture(viewOf(1));
  const process = new FakePeer();
  const streams = [openSotw(sds.served, process.peer), openSotw(sds.served, process.peer)];
  for (const stream of streams) stream.send({ node, resource_names: ['default', 'late'] });
  await settle();
  process.hangUp();
  await Promise.all(streams.map((stream) => stream.end));
  await sds.clock.advance(10_000);
  assert.equal(sds.registry.size, 0);
  assert.equal(sds.clock.pending, 0);
  for (const gauge of ['sds_streams sotw', 'sds_connections', 'sds_waiting_names']) {
    assert.equal(sds.metrics.value(gauge), 0, gauge);
  }
});

test('SDS ends a half-closed stream with OK', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  stream.halfClose();
  assert.equal(await stream.end, undefined);
});

test('SDS queues nothing for a client that stops reading, and closes its stream after 30 s', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  stream.stopReading();
  for (let serial = 2; serial < 100; serial++) await sds.publish(viewOf(serial));
  assert.equal(sds.metrics.value('sds_blocked_streams'), 1);
  assert.equal(stream.wire.length, 1);
  await sds.clock.advance(30_000);
  const error = await stream.end;
  assert.ok(error instanceof SpiffeError && error.code === 'UNAVAILABLE');
});

test('SDS stalls a stream that does not ACK, and resumes it on the next ACK', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  stream.send({ node, resource_names: ['default'] });
  const response = await stream.next();
  await sds.clock.advance(30_000);
  assert.equal(sds.metrics.value('sds_stalled_streams'), 1);
  await sds.publish(viewOf(2));
  assert.equal(await stream.unread(), 0);
  stream.send({ resource_names: ['default'], response_nonce: response.nonce });
  assert.equal(await stream.unread(), 1);
  assert.equal(sds.metrics.value('sds_stalled_streams'), 0);
});

test('SDS pauses all streams of a connection while it has too many unread bytes', async () => {
  const sds = sdsFixture(viewOf(1), { limits: { outstanding_bytes: 1 } });
  const { peer } = new FakePeer();
  const slow = openSotw(sds.served, peer);
  slow.stopReading();
  slow.send({ node, resource_names: ['ROOTCA'] });
  await settle();
  const other = openSotw(sds.served, peer);
  other.send({ node, resource_names: ['default'] });
  assert.equal(await other.unread(), 0);
  slow.resumeReading();
  assert.equal(await other.unread(), 1);
});

const limits: readonly [string, object, number][] = [
  ['streams_per_connection', { streams_per_connection: 2 }, 2],
  ['streams_per_process', { streams_per_process: 2 }, 2],
  ['streams_total', { streams_total: 2 }, 2],
  ['opens_per_connection_per_second', { opens_per_connection_per_second: 2 }, 2],
];

for (const [name, config, allowed] of limits) {
  test(`SDS rejects a stream over the ${name} limit and keeps serving the others`, async () => {
    const sds = sdsFixture(viewOf(1), { limits: config });
    const { peer } = new FakePeer();
    for (let at = 0; at < allowed; at++) await subscribed(openSotw(sds.served, peer), ['ROOTCA']);
    const error = await openSotw(sds.served, peer).end;
    assert.ok(error instanceof SpiffeError && error.code === 'RESOURCE_EXHAUSTED');
    assert.match(error.message, new RegExp(name));
    assert.equal(sds.registry.size, allowed);
  });
}

test('SDS ends a stream that sends requests too fast, but does not count ACKs', async () => {
  const sds = sdsFixture(viewOf(1), { limits: { requests_per_second: 1, requests_burst: 2 } });
  const acking = openSotw(sds.served);
  await subscribed(acking, ['default']);
  for (let serial = 2; serial < 9; serial++) {
    await sds.publish(viewOf(serial));
    const response = await acking.next();
    acking.send({ resource_names: ['default'], response_nonce: response.nonce });
  }
  const flooding = openSotw(sds.served);
  flooding.send({ node, resource_names: ['default'] });
  for (let at = 0; at < 3; at++) flooding.send({ resource_names: [`n${at}`], response_nonce: 'x' });
  const error = await flooding.end;
  assert.ok(error instanceof SpiffeError && error.code === 'RESOURCE_EXHAUSTED');
  assert.equal(sds.registry.size, 1);
});

const malformedRequests: readonly [string, Uint8Array][] = [
  ['invalid protobuf', new Uint8Array([0xff, 0xff, 0xff])],
  ['a broken Node', new Uint8Array([0x12, 0x02, 0x0a, 0x7f])],
  ['a broken error_detail', new Uint8Array([0x32, 0x02, 0x12, 0x7f])],
];

for (const [what, bytes] of malformedRequests) {
  test(`SDS closes only the stream that sends ${what}`, async () => {
    const sds = sdsFixture(viewOf(1));
    const { peer } = new FakePeer();
    const good = openSotw(sds.served, peer);
    await subscribed(good, ['default']);
    const bad = openSotw(sds.served, peer);
    bad.sendBytes(bytes);
    const error = await bad.end;
    assert.ok(error instanceof SpiffeError && error.code === 'INVALID_ARGUMENT');
    await sds.publish(viewOf(2));
    assert.equal(await good.unread(), 1);
  });
}

test('SDS sends one resource per Delta message, including pushes and removals', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openDelta(sds.served);
  stream.send({ node, resource_names_subscribe: ['default', 'ROOTCA', 'file-root:system'] });
  const bundle = await stream.next();
  const certificate = await stream.next();
  const removed = await stream.next();
  assert.deepEqual(
    [bundle, certificate].map(({ resources }) => [
      resources[0]?.name,
      summarize(resources[0]!.resource!).name,
      resources.length,
    ]),
    [
      ['ROOTCA', 'ROOTCA', 1],
      ['default', 'default', 1],
    ],
  );
  assert.deepEqual(removed.removed_resources, ['file-root:system']);
  await sds.publish(aView());
  assert.deepEqual((await stream.next()).removed_resources, ['default']);
  await sds.publish(viewOf(2));
  assert.equal((await stream.next()).resources[0]?.name, 'default');
});

test('SDS returns UNIMPLEMENTED for Delta when enable_delta is false', async () => {
  const sds = sdsFixture(viewOf(1), { enable_delta: false });
  const error = await openDelta(sds.served).end;
  assert.ok(error instanceof SpiffeError && error.code === 'UNIMPLEMENTED');
});

test('SDS makes a fetch wait for the first sync, up to fetch_wait', async () => {
  const sds = sdsFixture(undefined);
  const answered = fetchSecrets(sds.served, { resource_names: ['ROOTCA'] });
  const late = assert.rejects(fetchSecrets(sdsLate.served, { resource_names: ['ROOTCA'] }), {
    code: 'UNAVAILABLE',
  });
  await settle();
  sds.source.publish(viewOf(1));
  assert.deepEqual(namesOf(await answered), ['ROOTCA']);
  await sdsLate.clock.advance(30_000);
  await late;
});

const sdsLate = sdsFixture(undefined);

test('SDS encodes each secret once for 2,000 streams over 20 identities', async () => {
  const identities = (serial: number) =>
    Array.from({ length: 20 }, (_, at) => anIdentity(`spiffe://domain.test/w${at}`, { serial }));
  const sds = sdsFixture(aView({ identities: identities(1) }), {
    limits: { stream_opens_per_second: 0, streams_per_process: 5000 },
  });
  const streams = Array.from({ length: 2000 }, (_, at) => {
    const stream = openSotw(sds.served, new FakePeer(1 + (at % 500)).peer);
    stream.send({ node, resource_names: [`spiffe://domain.test/w${at % 20}`] });
    return stream;
  });
  for (const stream of streams) {
    const response = await nextOf(stream);
    stream.send({ resource_names: namesOf(response), response_nonce: response.nonce });
  }
  assert.equal(sds.metrics.total('sds_encodes_total'), 20);
  await settle();
  sds.source.publish(aView({ identities: identities(2) }));
  await sds.clock.advance(50);
  await settle(100);
  for (const stream of streams) assert.equal(stream.wire.length, 2);
  assert.equal(sds.metrics.total('sds_encodes_total'), 40);
});

async function nextOf(stream: ScriptedStream<SotwRequest, SotwResponse>): Promise<SotwResponse> {
  while (stream.wire.length === 0) await settle(1);
  return stream.next();
}

test('SDS describes a stream in the registry, and puts no key in logs or records', async () => {
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served, new FakePeer(4711).peer);
  const first = await subscribed(stream, ['default', 'late']);
  await sds.publish(viewOf(2));
  const bad = await stream.next();
  stream.send({
    resource_names: ['default', 'late'],
    response_nonce: bad.nonce,
    error_detail: { code: 13, message: `${keyMismatch}\u001b[2J` },
  });
  await settle();
  const [record] = sds.registry.list();
  assert.ok(record !== undefined);
  assert.deepEqual(
    [record.pid, record.uid, record.nodeId, record.cluster, record.envoyVersion, record.protocol],
    [4711, 1000, 'sidecar', 'web', '1.40.0', 'sotw'],
  );
  assert.equal(record.lastNack?.class, 'key_mismatch');
  assert.equal(record.lastNack.text, `${keyMismatch} [2J`);
  const [served, waiting] = record.names;
  assert.equal(served?.versionSent, `${first.version_info}-1`);
  assert.equal(served.versionAcked, first.version_info);
  assert.equal(served.serialNumber, '1');
  assert.equal(served.expiresAtMs, Date.UTC(2030, 0, 1));
  assert.equal(waiting?.standing, 'unservable');
  const text = `${sds.log.lines.join('\n')}${JSON.stringify(sds.registry.list())}`;
  assert.ok(sds.log.lines.length > 3);
  for (const secret of [
    canaryKey,
    Buffer.from(canaryKey).toString('base64').slice(0, 20),
    'BEGIN',
  ]) {
    assert.ok(!text.includes(secret));
  }
});

test('SDS counts and logs a change of the default identity', async () => {
  const other = anIdentity('spiffe://domain.test/a', { entryId: '0' });
  const sds = sdsFixture(viewOf(1));
  const stream = openSotw(sds.served);
  await subscribed(stream, ['default']);
  await sds.publish(aView({ identities: [other, anIdentity(web, { entryId: '1' })] }));
  assert.equal(sds.metrics.value('sds_default_identity_changes_total'), 1);
  assert.ok(sds.log.lines.some((line) => line.includes('Default identity')));
});

test('SDS reports a pending name as removed over Delta only if delta_pending_grace is set', async () => {
  for (const [config, removals] of [
    [{}, 0],
    [{ delta_pending_grace: '10s' }, 1],
  ] as const) {
    const sds = sdsFixture(aView(), config);
    const stream = openDelta(sds.served);
    stream.send({ node, resource_names_subscribe: ['spiffe://domain.test/late'] });
    await settle();
    await sds.clock.advance(3_600_000);
    assert.equal(await stream.unread(), removals);
  }
});
