import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { systemClock } from '../../common/clock/clock.ts';
import { hasCode } from '../../common/errors/spiffe-error.ts';
import { defaultLimits } from '../../common/rpc/limits.ts';
import { noise } from '../random.ts';
import {
  ask,
  connectRaw,
  waitForClose,
  http2Preface,
  waitUntilStable,
  textOf,
  type TransportUnderTest,
} from './transport-parts.ts';
import { handshake, serveTls } from './transport-tls-parts.ts';

const deadline = { timeoutMs: 20_000 };
const ping = Buffer.from('ping');
const host = '127.0.0.1';

/** Declares the contract tests for how TLS connections start and end. */
export function transportTlsConnectionsSuite(name: string, transport: TransportUnderTest): void {
  suite(`transport contract, ${name}: TLS connections`, () => connections(transport));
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
