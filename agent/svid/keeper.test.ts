import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { createMemoryKeyManager } from '../../common/keymanager/memory-key-manager.ts';
import { silentLogger } from '../../common/log/logger.ts';
import type { Channel } from '../../common/rpc/contract.ts';
import type { Bundle } from '../../common/spiffe/bundle.ts';
import { FakeClock, settle, until } from '../../testkit/fake-clock.ts';
import { createTestCa, type TestCa } from '../../testkit/pki/test-ca.ts';
import { noAgentData, type AgentData } from '../storage/agent-data.ts';
import type { AgentKeys } from './agent-keys.ts';
import type { AgentState } from './agent-state.ts';
import { AgentSvidKeeper, type KeeperOptions } from './keeper.ts';

const agentId = 'spiffe://example.org/spire/agent/join_token/t';
const hourMs = 3_600_000;

interface Fixture {
  readonly clock: FakeClock;
  readonly ca: TestCa;
  readonly keys: ReturnType<typeof createMemoryKeyManager>;
  data: AgentData;
  attested: number;
  renewed: number;
  loaded: number;
  dialled: number;
  reattestable: boolean;
  error: SpiffeError | undefined;
  id: string;
  bundle: Bundle;
  readonly states: AgentState['kind'][];
}

async function createFixture(): Promise<Fixture> {
  const clock = new FakeClock();
  const ca = await createTestCa({ trustDomain: 'example.org', clock, ttlMs: 1_000 * hourMs });
  return {
    clock,
    ca,
    keys: createMemoryKeyManager(),
    data: noAgentData,
    attested: 0,
    renewed: 0,
    loaded: 0,
    dialled: 0,
    reattestable: false,
    error: undefined,
    id: agentId,
    bundle: ca.bundle,
    states: [],
  };
}

function start(t: TestContext, fixture: Fixture, options: Partial<KeeperOptions> = {}) {
  const sign = async (csrDer: Uint8Array) => {
    if (fixture.error !== undefined) throw fixture.error;
    return fixture.ca.sign(csrDer, fixture.id, { ttlMs: hourMs });
  };
  const trust = {
    bundle: undefined as Bundle | undefined,
    setBundle: (bundle: Bundle) => void (trust.bundle = bundle),
  };
  const keeper = new AgentSvidKeeper({
    trust,
    trustDomain: fixture.ca.trustDomain,
    storage: {
      get data() {
        return fixture.data;
      },
      update(changes) {
        fixture.data = { ...fixture.data, ...changes };
      },
    },
    keys: fixture.keys,
    async attest(csrDer) {
      fixture.attested++;
      const chainDer = await sign(csrDer);
      return { chainDer, reattestable: fixture.reattestable, bundle: fixture.bundle };
    },
    async loadBundle() {
      fixture.loaded++;
      return fixture.ca.bundle;
    },
    dial() {
      fixture.dialled++;
      return {} as Channel;
    },
    client: {
      use: () => undefined,
      async renewAgent(csrDer) {
        fixture.renewed++;
        return sign(csrDer);
      },
    },
    attestorType: 'join_token',
    rebootstrap: { mode: 'never', delayMs: 600_000 },
    clock: fixture.clock,
    log: silentLogger,
    random: () => 0.5,
    onActive: () => undefined,
    onState: (state) => fixture.states.push(state.kind),
    ...options,
  });
  const controller = new AbortController();
  keeper.run(controller.signal).catch(() => undefined);
  t.after(() => controller.abort());
  return { keeper, trust, stop: () => controller.abort() };
}

const idle = (fixture: Fixture) => until(() => fixture.clock.pending > 0);

/** Advances the fake clock in steps, and lets real asynchronous work finish after each. */
async function advance(fixture: Fixture, ms: number, stepMs = 30_000): Promise<void> {
  for (let elapsed = 0; elapsed < ms; elapsed += stepMs) {
    await fixture.clock.advance(Math.min(stepMs, ms - elapsed));
    await idle(fixture);
  }
}

test('AgentSvidKeeper attests, stores the SVID and becomes active', async (t) => {
  const fixture = await createFixture();
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  assert.deepEqual([fixture.attested, fixture.loaded, fixture.dialled], [1, 1, 1]);
  assert.equal(fixture.data.svidDer.length, 1);
  assert.equal(fixture.data.bundleDer.length, 1);
  assert.deepEqual(
    fixture.keys.getKeys().map(({ id }) => id),
    ['agent-svid-A'],
  );
});

test('AgentSvidKeeper renews at half the lifetime into the other key slot', async (t) => {
  const fixture = await createFixture();
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  await advance(fixture, 0.4 * hourMs);
  assert.equal(fixture.renewed, 0);
  await advance(fixture, 0.2 * hourMs);
  assert.deepEqual([fixture.renewed, fixture.attested, fixture.dialled], [1, 1, 2]);
  assert.deepEqual(
    fixture.keys
      .getKeys()
      .map(({ id }) => id)
      .sort(),
    ['agent-svid-A', 'agent-svid-B'],
  );
});

test('AgentSvidKeeper re-attests instead of renewing when the agent is reattestable', async (t) => {
  const fixture = await createFixture();
  fixture.reattestable = true;
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  await advance(fixture, 0.6 * hourMs);
  assert.deepEqual([fixture.renewed, fixture.attested], [0, 2]);
});

for (const reattestable of [false, true]) {
  const how = reattestable ? 'that attests again' : 'that renews';
  test(`AgentSvidKeeper keeps an agent ${how} active while no key can be stored, and rotates the key afterwards`, async (t) => {
    const fixture = await createFixture();
    fixture.reattestable = reattestable;
    const full = { error: undefined as Error | undefined };
    const keys: AgentKeys = {
      getKeys: () => fixture.keys.getKeys(),
      async generateKey(id, type) {
        if (full.error !== undefined) throw full.error;
        return fixture.keys.generateKey(id, type);
      },
    };
    const { keeper } = start(t, fixture, { keys });
    await until(() => fixture.states.includes('active'));
    const keyInUse = () => {
      assert.equal(keeper.state.kind, 'active');
      return keeper.state.svid.key.publicKeyDer;
    };
    const first = keyInUse();
    full.error = new Error('ENOSPC: no space left on device, write');
    await advance(fixture, 0.6 * hourMs);
    assert.equal(fixture.renewed + fixture.attested, 1, 'there is time to wait for a new key');
    await advance(fixture, 4 * hourMs);
    assert.deepEqual(
      fixture.states,
      fixture.states.map(() => 'active'),
    );
    assert.ok(fixture.renewed + fixture.attested > 4);
    assert.deepEqual(keyInUse(), first);
    full.error = undefined;
    await advance(fixture, hourMs);
    assert.notDeepEqual(keyInUse(), first);
  });
}

test('AgentSvidKeeper reuses the stored SVID after a restart without attesting', async (t) => {
  const fixture = await createFixture();
  const first = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  first.stop();
  start(t, fixture);
  await until(() => fixture.states.length === 2);
  assert.deepEqual([fixture.attested, fixture.dialled], [1, 2]);
});

test('AgentSvidKeeper attests with the stored bundle when the stored SVID is unusable', async (t) => {
  const rows: [name: string, spoil: (fixture: Fixture) => void][] = [
    ['its key is gone', (fixture) => Object.assign(fixture, { keys: createMemoryKeyManager() })],
    ['it has expired', (fixture) => fixture.clock.jump(hourMs)],
    [
      'it is damaged',
      (fixture) => (fixture.data = { ...fixture.data, svidDer: [Uint8Array.of(1)] }),
    ],
  ];
  for (const [name, spoil] of rows) {
    const fixture = await createFixture();
    const first = start(t, fixture);
    await until(() => fixture.states.includes('active'));
    first.stop();
    spoil(fixture);
    start(t, fixture);
    await until(() => fixture.attested === 2);
    assert.equal(fixture.loaded, 1, name);
  }
});

test('AgentSvidKeeper keeps retrying while the server is unreachable', async (t) => {
  const fixture = await createFixture();
  fixture.error = new SpiffeError('UNAVAILABLE', 'connection refused');
  start(t, fixture);
  await until(() => fixture.attested === 1);
  await advance(fixture, 600_000, 5_000);
  assert.ok(fixture.attested >= 10 && fixture.attested <= 30, String(fixture.attested));
  fixture.error = undefined;
  await advance(fixture, 70_000, 5_000);
  assert.equal(fixture.states.at(-1), 'active');
});

test('AgentSvidKeeper checks every few seconds for a bundle that does not exist yet', async (t) => {
  const fixture = await createFixture();
  let exists = false;
  start(t, fixture, {
    async loadBundle() {
      fixture.loaded++;
      if (exists) return fixture.ca.bundle;
      throw new SpiffeError('UNAVAILABLE', 'could not parse trust bundle: open /bundle');
    },
  });
  await fixture.clock.advance(10 * 60_000);
  assert.ok(fixture.loaded > 100, String(fixture.loaded));
  exists = true;
  await fixture.clock.advance(6_000);
  await until(() => fixture.states.at(-1) === 'active');
  assert.equal(fixture.attested, 1);
});

test('AgentSvidKeeper backs off further when its token is refused', async (t) => {
  const fixture = await createFixture();
  fixture.error = new SpiffeError(
    'INVALID_ARGUMENT',
    'join token does not exist or has already been used',
  );
  start(t, fixture);
  await until(() => fixture.attested === 1);
  await advance(fixture, 600_000);
  assert.ok(fixture.attested <= 6, String(fixture.attested));
});

test('AgentSvidKeeper re-attests immediately when the server rejects its SVID', async (t) => {
  for (const code of [
    'AGENT_EXPIRED',
    'AGENT_NOT_ATTESTED',
    'AGENT_NOT_ACTIVE',
    'AGENT_MUST_REATTEST',
  ] as const) {
    const fixture = await createFixture();
    const { keeper } = start(t, fixture);
    await until(() => fixture.states.includes('active'));
    const wrapped = new SpiffeError('INTERNAL', 'sync failed', {
      cause: new SpiffeError('UNAVAILABLE', 'page 2', { cause: new SpiffeError(code, 'no') }),
    });
    keeper.serverFailed(wrapped);
    await until(() => fixture.attested === 2);
    await idle(fixture);
    assert.equal(fixture.states.at(-1), 'active', code);
  }
});

test('AgentSvidKeeper withdraws an evicted agent that has no new token, and retries rarely', async (t) => {
  const fixture = await createFixture();
  const { keeper } = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  fixture.error = new SpiffeError('INVALID_ARGUMENT', 'join token has already been used');
  keeper.serverFailed(new SpiffeError('AGENT_NOT_ATTESTED', 'agent is not attested'));
  await until(() => fixture.states.at(-1) === 'withdrawn');
  for (let at = 0; at < 20; at++) {
    keeper.serverFailed(new SpiffeError('AGENT_NOT_ATTESTED', 'agent is not attested'));
    await advance(fixture, 5_000, 5_000);
  }
  assert.ok(fixture.attested <= 5, String(fixture.attested));
});

test('AgentSvidKeeper keeps an evicted agent active while the server is unreachable', async (t) => {
  const fixture = await createFixture();
  const { keeper } = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  fixture.error = new SpiffeError('UNAVAILABLE', 'connection refused');
  keeper.serverFailed(new SpiffeError('AGENT_NOT_ATTESTED', 'agent is not attested'));
  await until(() => fixture.attested === 2);
  await idle(fixture);
  assert.equal(fixture.states.at(-1), 'active');
});

test('AgentSvidKeeper renews once when its authority is tainted', async (t) => {
  const fixture = await createFixture();
  const { keeper, trust } = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  const [authority] = fixture.ca.bundle.x509Authorities;
  const tainted = {
    ...fixture.ca.bundle,
    x509Authorities: [{ der: authority!.der, tainted: true }],
  };
  trust.setBundle(tainted);
  keeper.bundleChanged(tainted);
  await until(() => fixture.renewed === 1);
  await advance(fixture, 120_000);
  assert.equal(fixture.renewed, 1);
});

test('AgentSvidKeeper reloads the bootstrap bundle after the rebootstrap delay when allowed', async (t) => {
  for (const [mode, reattestable, loads] of [
    ['never', true, 1],
    ['auto', false, 1],
    ['auto', true, 2],
  ] as const) {
    const fixture = await createFixture();
    fixture.reattestable = reattestable;
    const { keeper } = start(t, fixture, { rebootstrap: { mode, delayMs: 60_000 } });
    await until(() => fixture.states.includes('active'));
    keeper.serverFailed(new SpiffeError('UNKNOWN_AUTHORITY', 'signed by unknown authority'));
    await advance(fixture, 30_000);
    assert.equal(fixture.loaded, 1);
    await advance(fixture, 60_000);
    assert.equal(fixture.loaded, loads, `${mode} ${String(reattestable)}`);
  }
});

test('AgentSvidKeeper rejects an attestation from another trust domain or with a non-agent ID', async (t) => {
  for (const change of [
    { id: 'spiffe://example.org/web' },
    { id: 'spiffe://other.org/spire/agent/x' },
    { bundle: (await createTestCa({ trustDomain: 'other.org' })).bundle },
  ]) {
    const fixture: Fixture = Object.assign(await createFixture(), change);
    start(t, fixture);
    await until(() => fixture.states.includes('attesting'));
    assert.equal(fixture.data, noAgentData);
  }
});

test('AgentSvidKeeper stores an unsaved SVID as soon as the disk has space', async (t) => {
  const fixture = await createFixture();
  let isFull = true;
  const storage: KeeperOptions['storage'] = {
    get data() {
      return fixture.data;
    },
    update(changes) {
      if (isFull) throw new SpiffeError('STORAGE_FAILED', 'no space left on device');
      fixture.data = { ...fixture.data, ...changes };
    },
  };
  const { keeper } = start(t, fixture, { storage });
  await until(() => fixture.states.includes('active'));
  await idle(fixture);
  keeper.bundleChanged(fixture.ca.bundle);
  await advance(fixture, 60_000);
  assert.deepEqual(fixture.data, noAgentData);
  isFull = false;
  await advance(fixture, 30_000);
  assert.equal(fixture.data.svidDer.length, 1);
  assert.equal(fixture.data.bundleDer.length, 1);
  assert.equal(fixture.attested, 1);
});

test('AgentSvidKeeper returns to attesting when its SVID expires unrenewed', async (t) => {
  const fixture = await createFixture();
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  fixture.error = new SpiffeError('UNAVAILABLE', 'connection refused');
  await advance(fixture, hourMs / 2 + 600_000);
  assert.equal(fixture.states.at(-1), 'active');
  await advance(fixture, hourMs / 2);
  assert.equal(fixture.states.at(-1), 'attesting');
  fixture.error = undefined;
  await advance(fixture, 120_000);
  assert.equal(fixture.states.at(-1), 'active');
});

test('AgentSvidKeeper renews on time when the wall clock is set back by a day', async (t) => {
  const fixture = await createFixture();
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  fixture.clock.jump(-24 * hourMs);
  await advance(fixture, 20 * 60_000);
  assert.equal(fixture.renewed, 0);
  await advance(fixture, 20 * 60_000);
  assert.equal(fixture.renewed, 1);
  assert.equal(fixture.attested, 1);
});

test('AgentSvidKeeper resumes without attesting when a wall clock that was ahead is corrected', async (t) => {
  const fixture = await createFixture();
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  fixture.error = new SpiffeError('JOIN_TOKEN_INVALID', 'join token does not exist');
  fixture.clock.jump(24 * hourMs);
  await advance(fixture, 60_000);
  assert.equal(fixture.states.at(-1), 'attesting');
  const tries = fixture.attested;
  fixture.clock.jump(-24 * hourMs);
  await advance(fixture, 5 * 60_000);
  assert.equal(fixture.states.at(-1), 'active');
  assert.equal(fixture.attested, tries);
});

test('AgentSvidKeeper reports the remedy when its SVID expired and its join token is used', async (t) => {
  const fixture = await createFixture();
  const first = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  first.stop();
  await settle();
  fixture.clock.jump(2 * hourMs);
  fixture.error = new SpiffeError('JOIN_TOKEN_INVALID', 'join token does not exist');
  const { keeper } = start(t, fixture);
  await until(() => fixture.states.at(-1) === 'attesting');
  const { state } = keeper;
  assert.ok(state.kind === 'attesting' && state.error instanceof SpiffeError);
  assert.match(state.error.message, /^join token does not exist; the X509-SVID .* new join token/);
  assert.equal(state.error.code, 'JOIN_TOKEN_INVALID');
  fixture.error = undefined;
  await advance(fixture, 10 * 60_000);
  assert.equal(keeper.state.kind, 'active');
});

test('AgentSvidKeeper keeps a join-token agent’s SVID and key across a restart while the wall clock is ahead', async (t) => {
  const fixture = await createFixture();
  const first = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  first.stop();
  await settle();
  const stored = fixture.data;
  fixture.error = new SpiffeError('JOIN_TOKEN_INVALID', 'join token does not exist');
  fixture.clock.jump(24 * hourMs);
  const { keeper } = start(t, fixture);
  await until(() => fixture.states.at(-1) === 'attesting');
  await advance(fixture, 5 * 60_000);
  assert.deepEqual(fixture.data, stored);
  fixture.clock.jump(-24 * hourMs);
  await advance(fixture, 10_000, 5_000);
  assert.ok(keeper.state.kind === 'active');
  assert.deepEqual(keeper.state.svid.chainDer, stored.svidDer);
});

test('AgentSvidKeeper becomes active again when the clock jumps and returns while renewals fail', async (t) => {
  const fixture = await createFixture();
  start(t, fixture);
  await until(() => fixture.states.includes('active'));
  await advance(fixture, 0.5 * hourMs);
  fixture.error = new SpiffeError('UNAVAILABLE', 'connection refused');
  fixture.clock.jump(24 * hourMs);
  await advance(fixture, 60_000);
  assert.equal(fixture.states.at(-1), 'attesting');
  fixture.clock.jump(-24 * hourMs);
  await advance(fixture, 60_000);
  assert.equal(fixture.states.at(-1), 'active');
});

test('AgentSvidKeeper ignores the data of another trust domain but keeps its key until replaced', async (t) => {
  const fixture = await createFixture();
  const first = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  first.stop();
  await settle();
  const [oldKey] = fixture.keys.getKeys();
  const ca = await createTestCa({ trustDomain: 'other.test', clock: fixture.clock });
  const id = 'spiffe://other.test/spire/agent/join_token/t';
  const moved: Fixture = { ...fixture, ca, bundle: ca.bundle, id, loaded: 0, states: [] };
  moved.error = new SpiffeError('UNAVAILABLE', 'connection refused');
  start(t, moved);
  await until(() => moved.states.length > 0);
  assert.equal(moved.loaded, 1, 'the configured bundle is read');
  assert.ok(oldKey !== undefined && moved.keys.getKeys().includes(oldKey));
  moved.error = undefined;
  await advance(moved, 60_000);
  assert.equal(moved.states.at(-1), 'active');
});

test('AgentSvidKeeper reloads the configured bundle when all stored roots have expired', async (t) => {
  const fixture = await createFixture();
  const first = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  first.stop();
  await settle();
  fixture.clock.jump(2_000 * hourMs);
  const ca = await createTestCa({ trustDomain: 'example.org', clock: fixture.clock });
  const resumed: Fixture = { ...fixture, ca, bundle: ca.bundle, loaded: 0, states: [] };
  start(t, resumed);
  await until(() => resumed.states.includes('active'));
  assert.equal(resumed.loaded, 1);
});

/** Starts an agent on the data of an earlier one, and returns its state and warnings. */
function restartWith(t: TestContext, fixture: Fixture, options: Partial<KeeperOptions>) {
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const { keeper, stop } = start(t, fixture, { ...options, log });
  stop();
  return [keeper.state.kind, ...warnings];
}

test('AgentSvidKeeper starts with a warning when rebootstrap_mode is always and the agent cannot re-attest', async (t) => {
  const fixture = await createFixture();
  const { stop } = start(t, fixture);
  await until(() => fixture.states.includes('active'));
  stop();
  const restart = (mode: 'auto' | 'always') =>
    restartWith(t, fixture, { rebootstrap: { mode, delayMs: 0 } });
  assert.match(restart('always').join(), /^active,rebootstrap_mode "always" has no effect/);
  assert.deepEqual(restart('auto'), ['active']);
  fixture.data = { ...fixture.data, reattestable: true };
  assert.deepEqual(restart('always'), ['active']);
});

test('AgentSvidKeeper warns when its stored SVID is from another node attestor', async (t) => {
  for (const [id, expected] of [
    [agentId, ['active', 'The stored X509-SVID of the agent is from another node attestor']],
    ['spiffe://example.org/spire/agent/x509pop/a', ['active']],
    ['spiffe://example.org/spire/agent/by-template/a', ['active']],
  ] as const) {
    const fixture = { ...(await createFixture()), id };
    const { stop } = start(t, fixture);
    await until(() => fixture.states.includes('active'));
    stop();
    assert.deepEqual(restartWith(t, fixture, { attestorType: 'x509pop' }), expected);
  }
});

test('AgentSvidKeeper does not replace a still-valid SVID with a renewed one that is not valid yet', async (t) => {
  const fixture = await createFixture();
  const renewAgent = (csrDer: Uint8Array) => {
    fixture.renewed++;
    const notBeforeMs = fixture.clock.now() + hourMs;
    return fixture.ca.sign(csrDer, agentId, { notBeforeMs, notAfterMs: notBeforeMs + hourMs });
  };
  start(t, fixture, { client: { use: () => undefined, renewAgent } });
  await idle(fixture);
  const { svidDer } = fixture.data;
  await advance(fixture, 0.6 * hourMs);
  assert.ok(fixture.renewed > 1);
  assert.deepEqual([fixture.data.svidDer, fixture.dialled], [svidDer, 1]);
});

test('AgentSvidKeeper uses a renewed SVID that cannot be stored only when the stored one nears expiry', async (t) => {
  const fixture = await createFixture();
  const update = () => {
    if (fixture.dialled > 0) throw new SpiffeError('STORAGE_FAILED', 'no space left on device');
  };
  start(t, fixture, { storage: { data: noAgentData, update } });
  await idle(fixture);
  await advance(fixture, 0.6 * hourMs);
  assert.equal(fixture.dialled, 1);
  await advance(fixture, 0.15 * hourMs);
  assert.equal(fixture.dialled, 2);
});

test('AgentSvidKeeper re-attests within minutes after receiving an SVID that is not valid yet', async (t) => {
  const fixture = await createFixture();
  const attest = async (csrDer: Uint8Array) => {
    const notBeforeMs = fixture.clock.now() + (fixture.attested++ === 0 ? 400 * hourMs : 0);
    const chainDer = await fixture.ca.sign(csrDer, agentId, {
      notBeforeMs,
      notAfterMs: notBeforeMs + hourMs,
    });
    return { chainDer, reattestable: true, bundle: fixture.bundle };
  };
  start(t, fixture, { attest });
  await idle(fixture);
  await advance(fixture, 60_000);
  assert.equal(fixture.attested, 1);
  await advance(fixture, 300_000);
  assert.equal(fixture.attested, 2);
});

for (const [code, firstLevel] of [
  ['UNAVAILABLE', 'info'],
  ['PERMISSION_DENIED', 'error'],
  ['UNKNOWN_AUTHORITY', 'error'],
] as const)
  test(`a new agent logs ${code} as ${firstLevel} for two minutes, and then as an error`, async (t) => {
    const fixture = await createFixture();
    fixture.error = new SpiffeError(code, 'failed');
    const levels: string[] = [];
    const record = (level: string) => () => void levels.push(level);
    start(t, fixture, { log: { ...silentLogger, info: record('info'), error: record('error') } });
    await until(() => levels.length > 0);
    await fixture.clock.advance(119_999);
    assert.deepEqual(new Set(levels), new Set([firstLevel]));
    await fixture.clock.advance(600_000);
    await until(() => levels.at(-1) === 'error');
  });
