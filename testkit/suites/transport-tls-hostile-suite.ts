import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { suite, test, type TestContext } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { defaultLimits } from '../../common/rpc/limits.ts';
import type { RpcChannel } from '../../common/rpc/client/rpc-channel.ts';
import { RecordedMetrics } from '../envoy/envoy-service.ts';
import type { FakeClock } from '../fake-clock.ts';
import { noise } from '../random.ts';
import {
  ask,
  chat,
  connectRaw,
  deadline,
  drain,
  first,
  waitForClose,
  headersFrame,
  http2Preface,
  ping,
  settingsFrame,
  waitUntilStable,
  textOf,
  type TransportUnderTest,
} from './transport-parts.ts';
import {
  clientHello,
  credentialsOf,
  handshake,
  serveTls,
  tlsOverRaw,
} from './transport-tls-parts.ts';

/** Declares the contract tests for hostile peers on a TCP port, below and above TLS. */
export function transportTlsHostileSuite(name: string, transport: TransportUnderTest): void {
  suite(`transport contract, ${name}: hostile TLS peers`, () => {
    slowPeers(transport);
    malformedInput(transport);
    peerLimits(transport);
  });
}

function slowPeers(transport: TransportUnderTest): void {
  test('a TLS handshake sent byte by byte is disconnected at the handshake timeout', async (context) => {
    const { address, clock, dial } = await serveTls(context, transport);
    const socket = await connectRaw(context, address);
    // The start of a 512-byte ClientHello that is never completed.
    socket.write(Buffer.from('160301020001000201fc0303', 'hex'));
    await drip(socket, clock, defaultLimits.tlsHandshakeMs, () => Buffer.of(0));
    await waitForClose(socket);
    await assertServed(dial({}));
  });

  test('an HTTP/2 preface sent byte by byte is disconnected at the preface timeout', async (context) => {
    const { address, clock, dial } = await serveTls(context, transport);
    const socket = await handshake(context, address);
    const bytes = Buffer.from(http2Preface).values();
    await drip(socket, clock, defaultLimits.prefaceMs, () => Buffer.of(bytes.next().value ?? 0));
    await waitForClose(socket);
    await assertServed(dial({}));
  });

  const unfinished: readonly [string, readonly Uint8Array[]][] = [
    ['sends nothing after its preface', []],
    ['begins a call and never sends its message', [headersFrame(ask.path)]],
    ['begins a stream and is silent', [headersFrame(chat.path)]],
  ];
  for (const [what, frames] of unfinished) {
    test(`an unauthenticated peer that ${what} is disconnected at its time limit`, async (context) => {
      const { address, clock, dial } = await serveTls(context, transport);
      const socket = await handshake(context, address);
      answerPings(socket);
      const bytes = [Buffer.from(http2Preface), settingsFrame, ...frames];
      socket.write(Buffer.concat(bytes));
      await waitUntilStable(() => socket.bytesRead);
      for (let waitedMs = 0; waitedMs < defaultLimits.unauthenticatedMs; waitedMs += 10_000) {
        await clock.advance(10_000);
      }
      await waitForClose(socket);
      await assertServed(dial({}));
    });
  }

  test('a half-closed peer is disconnected, during and after the handshake', async (context) => {
    const { address, dial } = await serveTls(context, transport);
    const raw = await connectRaw(context, address);
    const secured = await handshake(context, address);
    raw.end(Buffer.from('1603', 'hex'));
    secured.end();
    await Promise.all([waitForClose(raw), waitForClose(secured)]);
    await assertServed(dial({}));
  });
}

function malformedInput(transport: TransportUnderTest): void {
  test('TLS 1.2 is never renegotiated', async (context) => {
    const { address, dial, clock } = await serveTls(context, transport);
    const socket = await handshake(context, address, {
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.2',
    });
    const { promise, resolve } = Promise.withResolvers<Error | null>();
    socket.renegotiate({ rejectUnauthorized: false }, resolve);
    socket.once('close', () => resolve(new Error('closed')));
    // OpenSSL's client waits silently when renegotiation is refused.
    await waitUntilStable(() => socket.bytesRead);
    await clock.advance(defaultLimits.prefaceMs);
    assert.ok((await promise) instanceof Error);
    await assertServed(dial({}));
  });

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    test(`garbage below ${maxVersion} ends its connection, even if the client ignores the alert`, async (context) => {
      const { address, dial } = await serveTls(context, transport);
      const { raw, secured, stopAnswering } = await tlsOverRaw(context, address, maxVersion);
      secured.write(Buffer.concat([Buffer.from(http2Preface), settingsFrame]));
      await once(secured, 'data');
      stopAnswering();
      raw.write(noise(4096));
      await waitForClose(raw);
      await assertServed(dial({}));
    });
  }

  test('handshakes with one corrupted byte affect only their own connection', async (context) => {
    const { address, dial } = await serveTls(context, transport);
    const hello = await clientHello(context);
    for (let at = 0; at < hello.length; at += 3) {
      const socket = await connectRaw(context, address);
      const corrupted = Buffer.from(hello);
      corrupted.writeUInt8(hello.readUInt8(at) ^ (1 << (at % 8)), at);
      socket.end(corrupted);
      await waitForClose(socket);
    }
    await assertServed(dial({}));
  });
}

function peerLimits(transport: TransportUnderTest): void {
  test('calls beyond calls_per_spiffe_id are refused on all connections, until others end', async (context) => {
    const metrics = new RecordedMetrics();
    const limits = { maxCallsPerSpiffeId: 2 };
    const { ca, dial } = await serveTls(context, transport, { limits, metrics });
    const dialAs = async (id: string) => {
      const credentials = credentialsOf(await ca.issue(id));
      return dial({ credentials: () => credentials });
    };
    const agent = 'spiffe://example.org/agent';
    const [one, two] = [await dialAs(agent), await dialAs(agent)];
    const [shortLived, longLived] = [one.open(chat, deadline), two.open(chat, deadline)];
    for (const stream of [shortLived, longLived]) {
      await stream.send(ping);
      assert.equal(await first(stream.messages), 'ping');
    }
    await assert.rejects(two.unary(ask, ping, deadline), {
      code: 'RESOURCE_EXHAUSTED',
      message: /limit calls_per_spiffe_id of 2 is reached/,
    });
    assert.equal(metrics.total('rpc_limited_calls'), 1);
    await assertServed(await dialAs('spiffe://example.org/other'));
    await assertServed(dial({}));
    shortLived.end();
    await drain(shortLived.messages);
    await assertServed(two);
  });

  test('connections beyond the limit per SPIFFE ID are refused and counted', async (context) => {
    const metrics = new RecordedMetrics();
    const limits = { maxConnectionsPerSpiffeId: 1 };
    const { ca, dial } = await serveTls(context, transport, { limits, metrics });
    const credentials = credentialsOf(await ca.issue('spiffe://example.org/agent'));
    await assertServed(dial({ credentials: () => credentials }));
    const second = dial({ credentials: () => credentials });
    await assert.rejects(second.unary(ask, ping, deadline), { code: 'UNAVAILABLE' });
    assert.ok(metrics.total('rpc_limited_connections') > 0);
  });

  test('connections beyond the handshake rate of an address are refused before TLS, until the budget refills', async (context) => {
    const metrics = new RecordedMetrics();
    const limits = { handshakesBurst: 2, handshakesPerSecond: 1 };
    const { address, clock, dial } = await serveTls(context, transport, { limits, metrics });
    await handshake(context, address);
    const known = dial({});
    await assertServed(known);
    for (let at = 0; at < 20; at++) await waitForClose(await connectRaw(context, address));
    assert.equal(metrics.total('rpc_limited_connections'), 20);
    // Established connections are not affected.
    await assertServed(known);
    await clock.advance(1_000);
    await assertServed(dial({}));
  });

  test('a flood from one address neither blocks other addresses nor disconnects an agent', async (context) => {
    const limits = { maxConnections: 32 };
    const { address, ca, dial, peers } = await serveTls(context, transport, { limits });
    const svid = credentialsOf(await ca.issue('spiffe://example.org/agent'));
    const newcomer = dial({});
    await assertServed(newcomer);
    const agent = dial({ credentials: () => svid });
    const stream = agent.open(chat, deadline);
    await stream.send(ping);
    const answers = stream.messages[Symbol.asyncIterator]();
    await answers.next();
    const flood = await Promise.all(
      Array.from({ length: 200 }, () => connectFrom(context, '127.0.0.2', address)),
    );
    const refused = await waitUntilStable(() => flood.filter((socket) => socket.closed).length);
    assert.ok(refused >= flood.length - limits.maxConnections, `${refused}`);
    await assertServed(newcomer);
    assert.equal(new Set(peers.map(({ connectionId }) => connectionId)).size, 1);
    await assertServed(dial({}));
    await assertServed(dial({ credentials: () => svid }));
    await stream.send(ping);
    assert.equal(textOf((await answers.next()).value as Uint8Array), 'ping');
  });

  test('at the connection limit, a client without a certificate is evicted, but not an older one with a certificate', async (context) => {
    const limits = { maxConnections: 2 };
    const { address, ca, dial, peers } = await serveTls(context, transport, { limits });
    const svid = credentialsOf(await ca.issue('spiffe://example.org/agent'));
    const agent = dial({ credentials: () => svid });
    await assertServed(agent);
    const anonymous = await handshake(context, address);
    anonymous.write(Buffer.concat([Buffer.from(http2Preface), settingsFrame]));
    await once(anonymous, 'data');
    await connectRaw(context, address);
    await waitForClose(anonymous);
    await assertServed(agent);
    assert.equal(new Set(peers.map(({ connectionId }) => connectionId)).size, 1);
  });

  test('a failed handshake counts as a refusal, but a probe that sends nothing does not', async (context) => {
    const metrics = new RecordedMetrics();
    const { address } = await serveTls(context, transport, { metrics });
    await waitForClose((await connectRaw(context, address)).end());
    assert.equal(metrics.total('rpc_refused_connections'), 0);
    await waitForClose((await connectRaw(context, address)).end(http2Preface));
    assert.equal(metrics.total('rpc_refused_connections'), 1);
  });

  test('many peers that idle after TLS do not block others and are disconnected', async (context) => {
    const { address, clock, dial } = await serveTls(context, transport);
    const idle = await Promise.all(Array.from({ length: 200 }, () => handshake(context, address)));
    await assertServed(dial({}));
    await waitUntilStable(() => clock.pending);
    await clock.advance(defaultLimits.prefaceMs);
    await Promise.all(idle.map(waitForClose));
    await assertServed(dial({}));
  });
}

/** Sends one byte at a time for `forMs`. Fails if the connection is closed early. */
async function drip(
  socket: Socket,
  clock: FakeClock,
  forMs: number,
  next: () => Uint8Array,
): Promise<void> {
  await waitUntilStable(() => clock.pending);
  const steps = 10;
  for (let step = 0; step < steps; step++) {
    socket.write(next());
    await waitUntilStable(() => socket.bytesWritten);
    assert.ok(!socket.closed);
    await clock.advance(forMs / steps);
  }
}

/** Acknowledges each PING, to keep the connection alive. */
function answerPings(socket: TLSSocket): void {
  socket.on('data', (bytes: Buffer) => {
    for (let at = 0; at + 9 <= bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
      const isPing = bytes.readUInt8(at + 3) === 6 && bytes.readUInt8(at + 4) === 0;
      if (!isPing) continue;
      const answer = Buffer.from(bytes.subarray(at, at + 17));
      answer.writeUInt8(1, 4);
      socket.write(answer);
    }
  });
}

async function connectFrom(
  context: TestContext,
  localAddress: string,
  to: { readonly host: string; readonly port: number },
): Promise<Socket> {
  const socket = connect({ ...to, localAddress });
  context.after(() => socket.destroy());
  await once(socket, 'connect');
  return socket.on('error', () => undefined).resume();
}

async function assertServed(channel: RpcChannel): Promise<void> {
  assert.equal(textOf(await channel.unary(ask, ping, deadline)), 'ping');
}
