import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { hasCode, SpiffeError } from '../../common/errors/spiffe-error.ts';
import type { RpcChannel } from '../../common/rpc/client/rpc-channel.ts';
import { RpcError } from '../../common/rpc/client/rpc-error.ts';
import type { TlsCredentials } from '../../common/rpc/server/tls-listener.ts';
import { createTestCa } from '../pki/test-ca.ts';
import {
  ask,
  chat,
  untilResolved,
  waitUntilStable,
  type TransportUnderTest,
} from './transport-parts.ts';
import { credentialsOf, serveTls, verifierOf } from './transport-tls-parts.ts';

const deadline = { timeoutMs: 20_000 };
const ping = Buffer.from('ping');
const host = '127.0.0.1';

/** Declares the contract tests for TLS with SPIFFE identities. */
export function transportTlsSuite(name: string, transport: TransportUnderTest): void {
  suite(`transport contract, ${name}: client identity`, () => clientIdentity(transport));
  suite(`transport contract, ${name}: server identity`, () => serverIdentity(transport));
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

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
