import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InterceptedCall, Peer } from '../../common/rpc/contract.ts';
import { agentService } from '../../common/rpc/services/agent.ts';
import { bundleService } from '../../common/rpc/services/bundle.ts';
import { nodeTokenService } from '../../common/rpc/services/fleet.ts';
import { svidService } from '../../common/rpc/services/svid.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { FakeClock, settle } from '../../testkit/fake-clock.ts';
import { rateLimitInterceptor } from './rate-limits.ts';
import { TokenBuckets } from './token-bucket.ts';

const closed = new AbortController().signal;
const on = { attestation: true, signing: true };

function remote(address: string): Peer {
  return { kind: 'remote', connectionId: 'c', address, closed };
}

function setUp(switches = on) {
  const clock = new FakeClock();
  const limit = rateLimitInterceptor(switches, clock);
  let passed = 0;
  const call = (path: string, peer: Peer, request?: unknown, signal = closed) => {
    const made: InterceptedCall = {
      path,
      peer,
      metadata: { get: () => [] },
      signal,
      whenOver: () => undefined,
    };
    const next = () => {
      passed++;
      return Promise.resolve();
    };
    return limit(made, next, request);
  };
  return { clock, call, passed: () => passed };
}

const attest = agentService.AttestAgent.path;
const sign = svidService.BatchNewX509SVID.path;

test('the rate limiter passes 50 attestations per address at once and delays only that address after that', async () => {
  const { clock, call, passed } = setUp();
  const calls = Array.from({ length: 52 }, () => call(attest, remote('a')));
  await call(attest, remote('b'));
  await settle();
  assert.equal(passed(), 51);
  await clock.advance(100);
  assert.equal(passed(), 52);
  await clock.advance(100);
  assert.equal(passed(), 53);
  await Promise.all(calls);
});

test('the rate limiter limits agents by SPIFFE ID, not by address', async () => {
  const { clock, call, passed } = setUp();
  const agent = (name: string, address: string): Peer => ({
    kind: 'remote',
    connectionId: 'c',
    address,
    closed,
    identity: {
      spiffeId: parseSpiffeId(`spiffe://zeta.test/spire/agent/${name}`),
      serialNumber: '1',
      notAfterMs: 0,
    },
  });
  const all = { params: Array.from({ length: 500 }) };
  await call(sign, agent('a', '192.0.2.1'), all);
  await call(sign, agent('b', '192.0.2.1'), all);
  const waiting = call(sign, agent('a', '192.0.2.2'), all);
  await settle();
  assert.equal(passed(), 2);
  await clock.advance(1000);
  await waiting;
});

test('the rate limiter rejects a waiting call when the caller cancels', async () => {
  const { clock, call, passed } = setUp();
  await Promise.all(Array.from({ length: 50 }, () => call(attest, remote('a'))));
  const gone = new AbortController();
  const waiting = call(attest, remote('a'), undefined, gone.signal);
  gone.abort(new Error('caller left'));
  await assert.rejects(waiting, { message: 'caller left' });
  await clock.advance(5000);
  assert.equal(passed(), 50);
});

test('the rate limiter allows 20 node tokens at once, then one per second', async () => {
  const { clock, call, passed } = setUp();
  const { path } = nodeTokenService.IssueNodeToken;
  const calls = Array.from({ length: 21 }, () => call(path, remote('a')));
  await settle();
  assert.equal(passed(), 20);
  await clock.advance(1_000);
  await Promise.all(calls);
});

test('the rate limiter does not limit the admin socket', async () => {
  const { call, passed } = setUp();
  const local: Peer = {
    kind: 'local',
    connectionId: 'c',
    pid: 1,
    uid: 0,
    gid: 0,
    isAlive: () => true,
    closed,
  };
  await Promise.all(Array.from({ length: 60 }, () => call(attest, local)));
  assert.equal(passed(), 60);
});

test('the rate limiter charges per certificate: it passes 500 and rejects 501 at once', async () => {
  const { call, passed } = setUp();
  const params = (count: number) => ({ params: Array.from({ length: count }) });
  await assert.rejects(call(sign, remote('a'), params(501)), {
    code: 'RESOURCE_EXHAUSTED',
    message:
      'rejecting request due to certificate signing rate limiting: rate (501) exceeds burst size (500)',
  });
  await call(sign, remote('a'), params(500));
  assert.equal(passed(), 1);
});

test('the rate limiter uses one bucket for signing and renewal', async () => {
  const { clock, call, passed } = setUp();
  await call(sign, remote('a'), { params: Array.from({ length: 500 }) });
  const renewal = call(agentService.RenewAgent.path, remote('a'));
  await settle();
  assert.equal(passed(), 1);
  await clock.advance(2);
  await renewal;
});

for (const [{ path }, burst] of [
  [svidService.NewJWTSVID, 500],
  [bundleService.PublishJWTAuthority, 500],
  [agentService.PostStatus, 10],
] as const) {
  test(`the rate limiter delays ${path} after ${burst} calls`, async () => {
    const { call, passed } = setUp();
    for (let at = 0; at <= burst; at++) void call(path, remote('a'));
    await settle();
    assert.equal(passed(), burst);
  });
}

test('the rate limiter delays no call when it is disabled', async () => {
  const { call, passed } = setUp({ attestation: false, signing: false });
  await Promise.all(Array.from({ length: 51 }, () => call(attest, remote('a'))));
  await call(sign, remote('a'), { params: Array.from({ length: 501 }) });
  assert.equal(passed(), 52);
});

test('TokenBuckets rejects a call that would exceed the maximum wait', async () => {
  const clock = new FakeClock();
  const buckets = new TokenBuckets({ perSecond: 1, burst: 1 }, clock, 2000);
  const takes = [1, 2, 3, 4].map(() => buckets.take('a', 1, closed));
  const refused = assert.rejects(takes[3] ?? Promise.resolve(), { code: 'RESOURCE_EXHAUSTED' });
  await clock.advance(2000);
  await Promise.all(takes.slice(0, 3));
  await refused;
});

test('TokenBuckets drops buckets that have refilled', async () => {
  const clock = new FakeClock();
  const buckets = new TokenBuckets({ perSecond: 1, burst: 1 }, clock);
  for (let at = 0; at < 1024; at++) await buckets.take(String(at), 1, closed);
  await clock.advance(1000);
  await buckets.take('one more', 1, closed);
  assert.equal(buckets.size, 1);
});

test('TokenBuckets keeps an empty bucket when many other keys arrive', async () => {
  const buckets = new TokenBuckets({ perSecond: 1, burst: 1 }, new FakeClock(), 0);
  for (let at = 0; at < 2000; at++) await buckets.take(String(at), 1, closed);
  await assert.rejects(buckets.take('0', 1, closed), { code: 'RESOURCE_EXHAUSTED' });
});

test('TokenBuckets tracks at most 65,536 keys', () => {
  const buckets = new TokenBuckets({ perSecond: 1, burst: 1 }, new FakeClock());
  for (let at = 0; at < 65_540; at++) void buckets.take(String(at), 1, closed);
  assert.equal(buckets.size, 65_536);
});

test('TokenBuckets refunds cancelled calls, so later calls with the same key do not wait for them', async () => {
  const clock = new FakeClock();
  const buckets = new TokenBuckets({ perSecond: 1, burst: 1 }, clock);
  await buckets.take('a', 1, closed);
  const leaving = new AbortController();
  const left = Array.from({ length: 20 }, () => buckets.take('a', 1, leaving.signal));
  leaving.abort(new Error('gone'));
  await Promise.allSettled(left);
  let served = false;
  const honest = buckets.take('a', 1, closed).then(() => (served = true));
  await clock.advance(1_000);
  await honest;
  assert.equal(served, true);
});
