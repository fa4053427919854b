import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { systemClock } from '../../common/clock/clock.ts';
import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { defaultLimits } from '../../common/rpc/limits.ts';
import type { RpcChannel } from '../../common/rpc/client/rpc-channel.ts';
import { RpcError } from '../../common/rpc/client/rpc-error.ts';
import type { TlsCredentials } from '../../common/rpc/server/tls-listener.ts';
import { createTestCa } from '../pki/test-ca.ts';
import { noise } from '../random.ts';
import {
  ask,
  chat,
  connectRaw,
  untilResolved,
  waitForClose,
  http2Preface,
  waitUntilStable,
  textOf,
  type TransportUnderTest,
} from './transport-parts.ts';
import { credentialsOf, handshake, serveTls, verifierOf } from './transport-tls-parts.ts';

const deadline = { timeoutMs: 20_000 };
const ping = Buffer.from('ping');
const host = '127.0.0.1';

/** Declares the contract tests for TLS with SPIFFE identities. */
export function transportTlsSuite(name: string, transport: TransportUnderTest): void {
  suite(`transport contract, ${name}: client identity`, () => clientIdentity(transport));
  suite(`transport contract, ${name}: server identity`, () => serverIdentity(transport));
  suite(`transport contract, ${name}: TLS connections`, () => connections(transport));
}

function clientIdentity(transport: TransportUnderTest): void {
  test('a client without a certificate is served and has no identity', async (context) => {
    const { dial, peers } = await serveTls(context, transport);
    await dial({}).unary(ask, ping, deadline);
    const [peer] = peers;
    assert.ok(peer?.kind === 'remote');
    assert.equal(peer.identity, undefined);
    assert.equal(peer.address, host);
  });

  test('a client is identified by its X509-SVID, including intermediates', async (context) => {
    const { ca, dial, peers } = await serveTls(context, transport);
    const svid = await ca.issue('spiffe://example.org/agent', { viaIntermediate: true });
    await dial({ credentials: () => credentialsOf(svid) }).unary(ask, ping, deadline);
    const [peer] = peers;
    assert.ok(peer?.kind === 'remote');
    assert.equal(peer.identity?.spiffeId, 'spiffe://example.org/agent');
    assert.equal(peer.identity.serialNumber, svid.serialNumber);
    assert.equal(peer.identity.notAfterMs, svid.notAfterMs);
  });

  test('a client is verified once, however many calls it makes', async (context) => {
    const { ca, dial, peers, verified } = await serveTls(context, transport);
    const svid = await ca.issue('spiffe://example.org/agent');
    const channel = dial({ credentials: () => credentialsOf(svid) });
    for (let call = 0; call < 5; call++) await channel.unary(ask, ping, deadline);
    assert.equal(new Set(peers).size, 1);
    assert.equal(peers.length, 5);
    assert.equal(verified.length, 1);
  });

  for (const fault of ['foreign_ca', 'expired', 'bad_signature', 'ca_leaf', 'no_uri'] as const) {
    test(`a client certificate with the defect ${fault} is refused, not treated as anonymous`, async (context) => {
      const { ca, dial, peers } = await serveTls(context, transport);
      const svid = await ca.issue('spiffe://example.org/agent', { fault });
      const channel = dial({ credentials: () => credentialsOf(svid) });
      await assert.rejects(channel.unary(ask, ping, deadline), { code: 'UNAVAILABLE' });
      assert.deepEqual(peers, []);
      await dial({}).unary(ask, ping, deadline);
    });
  }

  test('a client without a certificate gets fewer concurrent calls than one with a certificate', async (context) => {
    const { ca, dial } = await serveTls(context, transport);
    const known = dial({ credentials: () => credentials });
    const credentials = credentialsOf(await ca.issue('spiffe://example.org/agent'));
    const answeredOf = async (channel: RpcChannel) => {
      let answered = 0;
      for (let call = 0; call < 20; call++) {
        const stream = channel.open(chat);
        const answers = stream.messages[Symbol.asyncIterator]();
        const count = () => {
          answered++;
        };
        stream
          .send(ping)
          .then(() => answers.next().then(count), count)
          .catch(count);
      }
      return waitUntilStable(() => answered);
    };
    assert.equal(await answeredOf(known), 20);
    assert.equal(await answeredOf(dial({})), 4);
  });

  test('a new connection presents the current client credentials', async (context) => {
    const { ca, dial, peers } = await serveTls(context, transport);
    const issued: TlsCredentials[] = [];
    const channel = dial({ credentials: () => issued.at(-1) });
    await channel.unary(ask, ping, deadline);
    issued.push(credentialsOf(await ca.issue('spiffe://example.org/agent')));
    await channel.unary(ask, ping, deadline);
    channel.reconnect();
    await channel.unary(ask, ping, deadline);
    const ids = peers.map((peer) => peer.kind === 'remote' && peer.identity?.spiffeId);
    assert.deepEqual(ids, [undefined, undefined, 'spiffe://example.org/agent']);
  });

  test('a call in progress survives a reconnect', async (context) => {
    const { dial } = await serveTls(context, transport);
    const channel = dial({});
    const stream = channel.open(chat, deadline);
    await stream.send(ping);
    channel.reconnect();
    await channel.unary(ask, ping, deadline);
    await stream.send(ping);
    stream.end();
    let messages = 0;
    for await (const message of stream.messages) messages += message.length / ping.length;
    assert.equal(messages, 2);
  });
}

function serverIdentity(transport: TransportUnderTest): void {
  test('a server from an unknown authority is refused with a typed error', async (context) => {
    const { dial, peers } = await serveTls(context, transport);
    const other = await createTestCa({ trustDomain: 'example.org' });
    const channel = dial({ verifyServer: verifierOf(other) });
    const error = await channel.unary(ask, ping, deadline).catch((caught: unknown) => caught);
    assert.ok(error instanceof RpcError && hasCode(error, 'UNKNOWN_AUTHORITY'));
    assert.ok(hasCode(error.cause, 'UNKNOWN_AUTHORITY'));
    assert.equal(error.grpcCode, 'UNAVAILABLE');
    const stream = channel.open(chat, deadline);
    await assert.rejects(stream.messages[Symbol.asyncIterator]().next(), {
      code: 'UNKNOWN_AUTHORITY',
    });
    assert.deepEqual(peers, []);
  });

  test('any error of the verifier refuses the server, and its code is kept', async (context) => {
    const { dial, peers } = await serveTls(context, transport);
    const faults: readonly [unknown, string][] = [
      [new SpiffeError('SPIFFE_ID_MISMATCH', 'unexpected ID'), 'SPIFFE_ID_MISMATCH'],
      [new Error('a bug'), 'INTERNAL'],
    ];
    for (const [fault, code] of faults) {
      const verifyServer = () => {
        throw fault;
      };
      await assert.rejects(dial({ verifyServer }).unary(ask, ping, deadline), { code });
    }
    assert.deepEqual(peers, []);
  });

  test('an unreachable server gives UNAVAILABLE, not the earlier verification error', async (context) => {
    const { dial, stop } = await serveTls(context, transport);
    let refuse = true;
    const channel = dial({
      verifyServer: () => {
        if (refuse) throw new SpiffeError('UNKNOWN_AUTHORITY', 'not ours');
      },
      firstRedialMs: 1,
      maxRedialMs: 1,
    });
    await assert.rejects(channel.unary(ask, ping, deadline), { code: 'UNKNOWN_AUTHORITY' });
    refuse = false;
    await stop();
    await untilResolved(() =>
      assert.rejects(channel.unary(ask, ping, deadline), { code: 'UNAVAILABLE' }),
    );
  });

  test('each handshake serves the current server certificate', async (context) => {
    const ca = await createTestCa({ trustDomain: 'example.org' });
    const [old, fresh] = [
      await ca.issue('spiffe://example.org/spire/server'),
      await ca.issue('spiffe://example.org/spire/server'),
    ];
    let current = credentialsOf(old);
    const { dial } = await serveTls(context, transport, { ca, credentials: () => current });
    const seen: string[] = [];
    const channel = dial({
      verifyServer: ([leaf]) => void seen.push(hex(leaf ?? new Uint8Array())),
    });
    await channel.unary(ask, ping, deadline);
    current = credentialsOf(fresh);
    channel.reconnect();
    await channel.unary(ask, ping, deadline);
    assert.deepEqual(
      seen,
      [old, fresh].map((svid) => hex(svid.chainDer[0] ?? new Uint8Array())),
    );
  });
}

function connections(transport: TransportUnderTest): void {
  test('a peer that never starts TLS is disconnected exactly at the handshake timeout', async (context) => {
    const { address, clock } = await serveTls(context, transport);
    const socket = await connectRaw(context, address);
    await waitUntilStable(() => clock.pending);
    await clock.advance(defaultLimits.tlsHandshakeMs - 1);
    assert.ok(!socket.closed);
    await clock.advance(1);
    await waitForClose(socket);
  });

  test('a peer that is silent after TLS is disconnected exactly at the preface timeout', async (context) => {
    const { address, clock } = await serveTls(context, transport);
    const socket = await handshake(context, address);
    await waitUntilStable(() => clock.pending);
    await clock.advance(defaultLimits.prefaceMs - 1);
    assert.ok(!socket.closed);
    await clock.advance(1);
    await waitForClose(socket);
  });

  const garbage: readonly [string, Buffer][] = [
    ['random bytes', noise(16_384)],
    ['HTTP/2 without TLS', Buffer.from(http2Preface)],
    ['a TLS record of garbage', Buffer.concat([Buffer.from('1603010200', 'hex'), noise(512)])],
  ];
  for (const [what, bytes] of garbage) {
    test(`a peer that sends ${what} is disconnected without affecting others`, async (context) => {
      const { address, dial } = await serveTls(context, transport);
      const socket = await connectRaw(context, address);
      socket.write(bytes);
      await waitForClose(socket);
      assert.equal(textOf(await dial({}).unary(ask, ping, deadline)), 'ping');
    });
  }

  test('garbage inside TLS ends only its own connection', async (context) => {
    const { address, dial } = await serveTls(context, transport);
    const socket = await handshake(context, address);
    socket.write(noise(4096));
    await waitForClose(socket);
    assert.equal(textOf(await dial({}).unary(ask, ping, deadline)), 'ping');
  });

  const outdated: readonly [string, ConnectionOptions][] = [
    ['TLS 1.1', { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' }],
    ['no ALPN', { ALPNProtocols: [] }],
    ['another protocol', { ALPNProtocols: ['http/1.1'] }],
  ];
  for (const [what, options] of outdated) {
    test(`a client with ${what} is refused`, async (context) => {
      const { address, peers } = await serveTls(context, transport);
      const socket = connectTls({
        ...address,
        rejectUnauthorized: false,
        ALPNProtocols: ['h2'],
        ...options,
      });
      context.after(() => socket.destroy());
      socket.on('error', () => undefined).resume();
      await waitForClose(socket);
      assert.deepEqual(peers, []);
    });
  }

  const offers = [
    ['TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256', 'TLS_AES_128_GCM_SHA256'],
    ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384'],
    ['TLS_CHACHA20_POLY1305_SHA256', 'TLS_CHACHA20_POLY1305_SHA256'],
  ] as const;
  for (const [ciphers, chosen] of offers) {
    test(`the server chooses ${chosen} from ${ciphers}`, async (context) => {
      const { address } = await serveTls(context, transport);
      const socket = await handshake(context, address, { ciphers });
      assert.equal(socket.getCipher().standardName, chosen);
    });
  }

  for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
    test(`a ${version} session is never resumed`, async (context) => {
      const { address } = await serveTls(context, transport);
      const sessions: Buffer[] = [];
      const options = { minVersion: version, maxVersion: version } as const;
      const first = await handshake(context, address, options, (session) => sessions.push(session));
      await waitUntilStable(() => sessions.length);
      const session = sessions.at(-1) ?? first.getSession();
      const second = await handshake(context, address, { ...options, ...(session && { session }) });
      assert.ok(!second.isSessionReused());
    });
  }

  test('a connection at its maximum age is closed gracefully and the client reconnects', async (context) => {
    const { dial, peers, clock } = await serveTls(context, transport, { maxConnectionAgeMs: 50 });
    const channel = dial({});
    const ids = () => new Set(peers.map((peer) => peer.connectionId)).size;
    while (ids() < 3) {
      // gRPC retries only once, so a call that hits two closing connections in a row fails
      // unprocessed.
      await channel.unary(ask, ping, deadline).catch((error: unknown) => {
        assert.ok(hasCode(error, 'UNAVAILABLE'), String(error));
      });
      // Some transports have timers of their own.
      await systemClock.sleep(5);
      await clock.advance(5);
    }
    assert.equal(ids(), 3);
  });

  test('shutdown ends peers in every state of their handshake', async (context) => {
    const { address, stop } = await serveTls(context, transport);
    const silent = await connectRaw(context, address);
    const secured = await handshake(context, address);
    await stop();
    await Promise.all([waitForClose(silent), waitForClose(secured)]);
    await assert.rejects(connectRaw(context, address));
  });

  test('listenTls names the address when the port is taken', async (context) => {
    const { address, server, credentials, verifyClient } = await serveTls(context, transport);
    await assert.rejects(server.listenTls({ ...address, credentials, verifyClient }), {
      code: 'UNAVAILABLE',
      message: `unable to listen on ${host}:${address.port}`,
    });
  });
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
