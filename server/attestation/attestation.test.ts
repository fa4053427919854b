import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { ErrorCode } from '../../common/errors/codes.ts';
import { hasCode, messageOf, SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger, type Logger } from '../../common/log/logger.ts';
import { parseSpiffeId, type SpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { noMetrics } from '../../common/telemetry/metrics.ts';
import { createCsr } from '../../common/x509/csr.ts';
import { generateKeyPair } from '../../common/x509/keys.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { memoryDatastore } from '../../testkit/database/memory-datastore.ts';
import { noContact, zetaTest } from '../../testkit/database/registration.ts';
import { joinToken } from '../plugins/NodeAttestor/join_token/join-token.ts';
import { ChangeFollower } from '../cache/change-follower.ts';
import { agentMirror, type AgentIndex } from '../cache/agent-index.ts';
import { DatastoreContact } from '../cache/datastore-contact.ts';
import type { AgentSvid } from './agent-svid.ts';
import { Agents } from './agents.ts';
import { Attestation } from './attestation.ts';
import { Extensions } from './extensions.ts';
import { hashJoinToken, joinTokenAgentId } from './join-tokens.ts';
import type { Enrolled, NodeAttestor } from './node-attestor.ts';

const token = 'f3a1';
const agentId = parseSpiffeId('spiffe://zeta.test/spire/agent/join_token/f3a1');
const popId = parseSpiffeId('spiffe://zeta.test/spire/agent/pop/n1');
const hourMs = 3_600_000;

/** Signs nothing, but counts calls and uses the count as the serial number. */
class FakeSigner {
  readonly #clock: FakeClock;
  signed = 0;
  whileSigning: (() => Promise<void>) | undefined;

  constructor(clock: FakeClock) {
    this.#clock = clock;
  }

  async signAgentX509Svid(spiffeId: SpiffeId): Promise<AgentSvid> {
    const serialNumber = String(++this.signed);
    await this.whileSigning?.();
    return { spiffeId, chainDer: [], notAfterMs: this.#clock.now() + hourMs, serialNumber };
  }
}

type Options = Partial<ConstructorParameters<typeof Attestation>[0]>;

async function setUp(t: TestContext, log: Logger = silentLogger, options: Options = {}) {
  const clock = new FakeClock();
  const store = memoryDatastore(t);
  const index: AgentIndex = new Map();
  const follower = new ChangeFollower({
    changes: store.changes,
    mirrors: { agent: agentMirror(index, store.agents) },
    clock,
    contact: noContact,
    pollMs: 5000,
  });
  const signer = new FakeSigner(clock);
  const pop: NodeAttestor = {
    async attest(_payload, challenge) {
      const response = await challenge(Buffer.from('prove it'));
      const selectors = [{ type: 'pop', value: Buffer.from(response).toString() }];
      return { agentId: popId, selectors, canReattest: true };
    },
  };
  const tokens = await joinToken.create({}, { trustDomain: zetaTest, clock, tokens: store.agents });
  const contact = new DatastoreContact({ clock, log, metrics: noMetrics });
  const shared = { index, contact, signer, clock, log };
  const extensions = new Extensions({ ...shared, limitMs: 0, metrics: noMetrics });
  const attestation = new Attestation({
    extensions,
    aliasesOf: () => new Set(),
    trustDomain: zetaTest,
    attestors: new Map([
      ['join_token', tokens],
      ['pop', pop],
      [
        'named',
        {
          attest: async (payload) => ({
            agentId: parseSpiffeId(Buffer.from(payload).toString()),
            selectors: [],
            canReattest: true,
          }),
        },
      ],
      [
        'once',
        {
          attest: async () => ({
            agentId: popId,
            selectors: [],
            canReattest: false,
            isFirstUseOnly: true,
          }),
        },
      ],
    ]),
    store: store.agents,
    signer,
    follower,
    clock,
    log,
    agentSpiffeIdAsSelector: false,
    ...options,
  });
  const bindings = { isOutdated: false, mustReattest: () => bindings.isOutdated };
  const agents = new Agents({ ...shared, store: store.agents, bindings, extensions, follower });
  return { clock, store, index, follower, signer, bindings, attestation, agents };
}

type SetUp = Awaited<ReturnType<typeof setUp>>;

const keyPair = await generateKeyPair('ec-p256');
const csrDer = createCsr(keyPair);
const noChallenge = () => Promise.reject(new Error('no challenge expected'));
const signal = new AbortController().signal;

const callerOf = (spiffeId: SpiffeId) => ({ spiffeId, serialNumber: '1', notAfterMs: Infinity });

function attest({ attestation }: SetUp, more: { payload?: string; csrDer?: Uint8Array } = {}) {
  const payload = Buffer.from(more.payload ?? token);
  const request = { type: 'join_token', payload, csrDer: more.csrDer ?? csrDer };
  return attestation.attest(request, noChallenge, signal);
}

async function addToken({ store, clock }: SetUp, ttlMs = 1000): Promise<void> {
  const expiresAtMs = clock.now() + ttlMs;
  await store.agents.createJoinToken({ hash: hashJoinToken(token), expiresAtMs });
}

function rejectsWith(promise: Promise<unknown>, code: ErrorCode, message: string): Promise<void> {
  return assert.rejects(promise, (error) => {
    assert.ok(hasCode(error, code), String(error));
    assert.equal(error.message, message);
    return true;
  });
}

test('Attestation accepts a join token once, and its agent cannot re-attest', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const attested = await attest(context);
  assert.equal(attested.svid.spiffeId, agentId);
  assert.equal(attested.reattestable, false);
  assert.equal(context.index.get(agentId)?.serialNumber, '1');
  await rejectsWith(
    attest(context),
    'JOIN_TOKEN_INVALID',
    'failed to attest: join token does not exist or has already been used',
  );
});

test('Attestation admits one of two concurrent first-use proofs, and another after eviction', async (t) => {
  const { attestation, store, signer } = await setUp(t);
  const once = () =>
    attestation.attest({ type: 'once', payload: Buffer.of(1), csrDer }, noChallenge, signal);
  await Promise.all([once(), assert.rejects(once(), /has attested before/)]);
  await assert.rejects(once(), { code: 'PERMISSION_DENIED' });
  assert.equal(signer.signed, 2);
  assert.equal((await store.agents.find(popId))?.serialNumber, '1');
  await store.agents.delete(popId, 0);
  await once();
});

test('Attestation logs a failure with its reason and address, but not the token', async (t) => {
  const lines: unknown[] = [];
  const context = await setUp(t, {
    ...silentLogger,
    warn: (message, fields) =>
      lines.push([message, { ...fields, error: messageOf(fields?.error) }]),
  });
  const request = { type: 'join_token', payload: Buffer.from(token), csrDer, address: '192.0.2.7' };
  await assert.rejects(context.attestation.attest(request, noChallenge, signal));
  const error = 'failed to attest: join token does not exist or has already been used';
  assert.deepEqual(lines, [
    ['Agent attestation failed', { attestor: 'join_token', address: '192.0.2.7', error }],
  ]);
});

test('Attestation returns exactly one SVID for concurrent uses of a token', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const results = await Promise.allSettled([attest(context), attest(context), attest(context)]);
  assert.deepEqual(results.map((result) => result.status).sort(), [
    'fulfilled',
    'rejected',
    'rejected',
  ]);
});

test("Attestation rejects an expired token with SPIRE's message", async (t) => {
  const context = await setUp(t);
  await addToken(context);
  await context.clock.advance(1001);
  await rejectsWith(attest(context), 'JOIN_TOKEN_INVALID', 'join token expired');
});

test('Attestation does not consume the token when the CSR is invalid', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  await assert.rejects(attest(context, { csrDer: Buffer.from('rubbish') }), {
    code: 'CSR_INVALID',
  });
  const forged = Uint8Array.from(csrDer);
  forged[forged.length - 1] = (forged[forged.length - 1] ?? 0) ^ 1;
  await assert.rejects(attest(context, { csrDer: forged }), {
    code: 'CSR_INVALID',
    message: 'failed to parse CSR: CSR signature does not verify with its public key',
  });
  assert.equal(context.signer.signed, 0);
  assert.equal((await attest(context)).svid.spiffeId, agentId);
});

test('Attestation fails with FAILED_PRECONDITION for an unknown attestor type', async (t) => {
  const { attestation } = await setUp(t);
  await rejectsWith(
    attestation.attest({ type: 'nope', payload: csrDer, csrDer }, noChallenge, signal),
    'FAILED_PRECONDITION',
    'error getting node attestor: could not find node attestor type "nope"',
  );
});

test('Attestation relays a challenge to the node and its response to the attestor', async (t) => {
  const { attestation, index } = await setUp(t);
  const challenge = (asked: Uint8Array) => {
    assert.equal(Buffer.from(asked).toString(), 'prove it');
    return Promise.resolve(Buffer.from('here'));
  };
  const request = { type: 'pop', payload: csrDer, csrDer };
  assert.equal((await attestation.attest(request, challenge, signal)).reattestable, true);
  assert.deepEqual(index.get(popId)?.selectors, [{ type: 'pop', value: 'here' }]);
});

test('Attestation rejects a banned agent until it is evicted', async (t) => {
  const context = await setUp(t);
  const { attestation, agents } = context;
  const request = { type: 'pop', payload: csrDer, csrDer };
  const answer = () => Promise.resolve(Buffer.from('x'));
  await attestation.attest(request, answer, signal);
  await agents.ban(popId);
  await rejectsWith(
    attestation.attest(request, answer, signal),
    'PERMISSION_DENIED',
    'failed to attest: agent is banned',
  );
  await agents.evict(popId);
  assert.equal((await attestation.attest(request, answer, signal)).svid.spiffeId, popId);
});

for (const [id, message] of [
  ['spiffe://zeta.test/spire/server', 'agent ID cannot collide with the server ID'],
  ['spiffe://other.test/spire/agent/named/n1', 'invalid agent ID: it is in another trust domain'],
] as const) {
  test(`Attestation signs nothing when an attestor returns the ID ${id}`, async (t) => {
    const { attestation, signer } = await setUp(t);
    const request = { type: 'named', payload: Buffer.from(id), csrDer };
    await rejectsWith(attestation.attest(request, noChallenge, signal), 'INTERNAL', message);
    assert.equal(signer.signed, 0);
  });
}

test('Attestation rejects an agent that is banned while its SVID is signed, and then signs no more', async (t) => {
  const { attestation, agents, signer } = await setUp(t);
  const request = { type: 'named', payload: Buffer.from(popId), csrDer };
  const again = () => attestation.attest(request, noChallenge, signal);
  await again();
  signer.whileSigning = () => agents.ban(popId);
  await assert.rejects(again(), /agent is banned/);
  await assert.rejects(again(), /agent is banned/);
  assert.equal(signer.signed, 2);
});

test("Attestation adds the agent's ID to its selectors when that is configured", async (t) => {
  const context = await setUp(t, silentLogger, { agentSpiffeIdAsSelector: true });
  await addToken(context);
  await attest(context);
  assert.deepEqual(context.index.get(agentId)?.selectors, [{ type: 'spiffe_id', value: agentId }]);
});

test('Attestation tells the gate whether an admitted node became an agent', async (t) => {
  const events: string[] = [];
  let enrolled: Enrolled | undefined = { claim: {} as Enrolled['claim'], audit: {} };
  const gate = {
    admit: () => ({ ...(enrolled && { enrolled }), recorded: () => events.push('recorded') }),
    notAdmitted: () => events.push('not admitted'),
    refusal: () => undefined,
  };
  const context = await setUp(t, silentLogger, { gate });
  await addToken(context);
  await assert.rejects(attest(context, { csrDer: Buffer.from('rubbish') }));
  enrolled = undefined;
  await attest(context);
  assert.deepEqual(events, ['not admitted', 'recorded']);
});

test('Attestation rejects a token that expires while the SVID is signed', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  context.signer.whileSigning = () => context.clock.advance(1001);
  await rejectsWith(attest(context), 'JOIN_TOKEN_INVALID', 'join token expired');
});

test('Agents.renew returns no SVID to an agent that is evicted while it is signed', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  await attest(context);
  context.signer.whileSigning = () => context.agents.evict(agentId);
  await rejectsWith(
    context.agents.renew(callerOf(agentId), csrDer),
    'NOT_FOUND',
    'agent not found',
  );
});

test('Agents.authorize accepts only the current and the renewed SVID while the datastore is unreachable', async (t) => {
  const context = await setUp(t);
  const { agents, store } = context;
  await addToken(context);
  const first = (await attest(context)).svid;
  const second = await agents.renew(callerOf(agentId), csrDer);
  store.agents.find = () => Promise.reject(new SpiffeError('STORAGE_UNAVAILABLE', 'refused'));
  await agents.authorize(first);
  await agents.authorize(second);
  await assert.rejects(agents.authorize({ ...second, serialNumber: '9' }), {
    code: 'STORAGE_UNAVAILABLE',
  });
});

test('Agents.authorize rejects a renewed SVID when another server has just banned the agent', async (t) => {
  const context = await setUp(t);
  const { agents, clock, store } = context;
  await addToken(context);
  await attest(context);
  const second = await agents.renew(callerOf(agentId), csrDer);
  const promote = store.agents.promote.bind(store.agents);
  store.agents.promote = async (...args) => {
    await store.agents.ban(agentId, clock.now());
    return promote(...args);
  };
  await assert.rejects(agents.authorize(second), { code: 'AGENT_NOT_ACTIVE' });
});

test('Agents.authorize rejects an outdated enrollment, also while the datastore is unreachable', async (t) => {
  const context = await setUp(t);
  const { agents, bindings, store } = context;
  await addToken(context);
  const first = (await attest(context)).svid;
  const second = await agents.renew(callerOf(agentId), csrDer);
  bindings.isOutdated = true;
  await assert.rejects(agents.authorize(first), { code: 'AGENT_MUST_REATTEST' });
  store.agents.find = () => Promise.reject(new SpiffeError('STORAGE_UNAVAILABLE', 'refused'));
  await assert.rejects(agents.authorize(second), { code: 'STORAGE_UNAVAILABLE' });
});

test('Agents.authorize accepts an agent that is not yet in the cache', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const { svid } = await attest(context);
  context.index.clear();
  await context.agents.authorize(svid);
});

test('Agents.authorize rejects an agent as soon as its eviction returns', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const { svid } = await attest(context);
  await context.agents.evict(agentId);
  await assert.rejects(context.agents.authorize(svid), { code: 'AGENT_NOT_ATTESTED' });
});

test('Agents.authorize runs no query for an active agent', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const { svid } = await attest(context);
  context.store.agents.find = () => Promise.reject(new Error('a query'));
  await context.agents.authorize(svid);
});

test('Agents.authorize promotes a renewed SVID on first use, and then rejects the old one', async (t) => {
  const context = await setUp(t);
  const { agents } = context;
  await addToken(context);
  const first = (await attest(context)).svid;
  const second = await agents.renew(callerOf(agentId), csrDer);
  await agents.authorize(first);
  await agents.authorize(second);
  await rejectsWith(
    agents.authorize(first),
    'AGENT_NOT_ACTIVE',
    `agent "${agentId}" expected to have serial number "2"; has "1"`,
  );
  await Promise.all([agents.authorize(second), agents.authorize(second)]);
});

test('Agents.authorize accepts two concurrent first uses of a renewed SVID', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  await attest(context);
  const second = await context.agents.renew(callerOf(agentId), csrDer);
  await Promise.all([context.agents.authorize(second), context.agents.authorize(second)]);
});

test('Agents.authorize gives each rejection its own code and message', async (t) => {
  const context = await setUp(t);
  const { agents, clock } = context;
  await addToken(context);
  const { svid } = await attest(context);
  const unknown = { ...svid, spiffeId: popId };
  await rejectsWith(
    agents.authorize(unknown),
    'AGENT_NOT_ATTESTED',
    `agent "${popId}" is not attested`,
  );
  await agents.ban(agentId);
  await rejectsWith(agents.authorize(svid), 'AGENT_BANNED', `agent "${agentId}" is banned`);
  await agents.evict(agentId);
  await rejectsWith(
    agents.authorize(svid),
    'AGENT_NOT_ATTESTED',
    `agent "${agentId}" is not attested`,
  );
  clock.jump(hourMs + 1);
  await rejectsWith(agents.authorize(svid), 'AGENT_EXPIRED', `agent "${agentId}" SVID is expired`);
});

test('Agents.renew rejects an agent that can re-attest', async (t) => {
  const { attestation, agents } = await setUp(t);
  const answer = () => Promise.resolve(Buffer.from('x'));
  await attestation.attest({ type: 'pop', payload: csrDer, csrDer }, answer, signal);
  await rejectsWith(
    agents.renew(callerOf(popId), csrDer),
    'AGENT_MUST_REATTEST',
    'agent must reattest instead of renew',
  );
});

test('Agents rejects evict, ban, renew and postVersion for an unknown agent', async (t) => {
  const { agents } = await setUp(t);
  await rejectsWith(agents.evict(agentId), 'NOT_FOUND', 'agent not found');
  await rejectsWith(agents.ban(agentId), 'NOT_FOUND', 'agent not found');
  await rejectsWith(agents.renew(callerOf(agentId), csrDer), 'NOT_FOUND', 'agent not found');
  await rejectsWith(agents.postVersion(agentId, '1'), 'NOT_FOUND', 'agent not found');
  await rejectsWith(
    agents.postVersion(agentId, 'x'.repeat(256)),
    'INVALID_ARGUMENT',
    'agent version is too long (max 255 characters)',
  );
});

test('Agents.prune deletes an expired agent that cannot re-attest only with includeTofu', async (t) => {
  const context = await setUp(t);
  const { agents, clock, index } = context;
  await addToken(context);
  await attest(context);
  await clock.advance(2 * hourMs);
  const policy = { expiredForMs: hourMs / 2, limit: 10, agentTtlMs: hourMs, outageLimitMs: 0 };
  assert.equal(await agents.prune({ ...policy, expiredForMs: 2 * hourMs, includeTofu: true }), 0);
  assert.equal(await agents.prune({ ...policy, includeTofu: false }), 0);
  assert.equal(await agents.prune({ ...policy, includeTofu: true }), 1);
  assert.equal(index.size, 0);
});

for (const bad of ['', 'a b', 'a/b', '..', 'ä', 'a:b']) {
  test(`joinTokenAgentId rejects the token ${JSON.stringify(bad)} without quoting it`, () => {
    assert.throws(
      () => joinTokenAgentId(zetaTest, bad),
      (error) => hasCode(error, 'INVALID_ARGUMENT') && !error.message.includes(`/${bad}`),
    );
  });
}

test('Attestation rejects an enrolled node when the datastore refuses its claim', async (t) => {
  const place = { cluster: 'c', nodeUid: 'n', podUid: '1', podNamespace: 'a', podName: 'b' };
  const claim = { ...place, profile: 'unknown', version: 1, displaces: [] };
  const context = await setUp(t, silentLogger, {
    gate: {
      admit: () => ({ enrolled: { claim, audit: {} }, recorded: () => undefined }),
      notAdmitted: () => undefined,
      refusal: (outcome) => new SpiffeError('PERMISSION_DENIED', outcome),
    },
  });
  const request = { type: 'named', payload: Buffer.from(popId), csrDer };
  const attested = context.attestation.attest(request, noChallenge, signal);
  await rejectsWith(attested, 'PERMISSION_DENIED', 'profile_changed');
});

test('Agents.authorize accepts an SVID until the millisecond of its expiry', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const { svid } = await attest(context);
  await context.clock.advance(hourMs);
  await context.agents.authorize(svid);
  await context.clock.advance(1);
  await assert.rejects(context.agents.authorize(svid), { code: 'AGENT_EXPIRED' });
});

test('Agents.authorize accepts an enrollment that only a stale cache shows as outdated', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const { svid } = await attest(context);
  context.bindings.isOutdated = true;
  context.follower.catchUp = async () => {
    context.bindings.isOutdated = false;
  };
  await context.agents.authorize(svid);
});

test('Agents.renew rejects a missing or empty CSR as an invalid argument', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  const { svid } = await attest(context);
  for (const csr of [undefined, Buffer.of()])
    await assert.rejects(context.agents.renew(svid, csr), { code: 'INVALID_ARGUMENT' });
});

test("Agents.renew keeps the caller's SVID active when the previous renewal was never used", async (t) => {
  const context = await setUp(t);
  const { agents } = context;
  await addToken(context);
  const { svid } = await attest(context);
  const lost = await agents.renew(svid, csrDer);
  await agents.renew(svid, csrDer);
  await agents.authorize(svid);
  await assert.rejects(agents.authorize(lost), { code: 'AGENT_NOT_ACTIVE' });
});

test('Agents.postVersion stores a version of 255 characters, and ignores an empty one', async (t) => {
  const context = await setUp(t);
  await addToken(context);
  await attest(context);
  const version = 'x'.repeat(255);
  await context.agents.postVersion(agentId, version);
  await context.agents.postVersion(agentId, '');
  assert.equal((await context.store.agents.find(agentId))?.agentVersion, version);
});

test('Agents.selectorsOf returns the attested selectors, and none for an unknown agent', async (t) => {
  const context = await setUp(t, silentLogger, { agentSpiffeIdAsSelector: true });
  await addToken(context);
  await attest(context);
  assert.deepEqual(context.agents.selectorsOf(agentId), [{ type: 'spiffe_id', value: agentId }]);
  assert.deepEqual(context.agents.selectorsOf(popId), []);
});
