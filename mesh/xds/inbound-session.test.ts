import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { blockedKey, namedOnlyKey, policyKey, Table } from '../destinations/table.ts';
import { digestOfBlocks, digestOfPolicies } from '../policy/digest.ts';
import type { DeltaSource } from './delta-stream.ts';
import { InboundSession } from './inbound-session.ts';
import { parseChainsVersion } from './versions.ts';

const { DeltaDiscoveryRequest } = envoy.extract;

/** Plays Envoy's side of one stream. */
function streamOf(source: DeltaSource, held = new Map<string, string>()) {
  let nonce = 0;
  const answer = (fields = {}, answered = nonce) =>
    source.onRequest!(
      DeltaDiscoveryRequest.decode(
        DeltaDiscoveryRequest.encode({ response_nonce: String(answered), ...fields }).finish(),
      ),
    );
  /** Returns true if the agent sends a response. */
  const receive = () => {
    const [name, resource] = source.desired(held)?.resources.entries().next().value ?? [];
    if (!name || !resource || (nonce > 0 && held.get(name) === resource.version)) return false;
    held.set(name, resource.version);
    source.onResponse!(String(++nonce));
    return true;
  };
  return { held, receive, answer, accept: () => receive() && answer() };
}

function aSidecar() {
  const table = new Table();
  const age = { ms: 0 };
  const deps = { table, tableAgeMs: () => age.ms, clock: new FakeClock(), onStateChange() {} };
  const session = new InboundSession('shop', deps, () => undefined);
  const traits = { httpPorts: [80], isFederated: false, wasSelected: false, isInjected: true };
  const target = { ...traits, ownDomain: undefined, labels: () => ({}) };
  let generation = 0;
  /** Returns the digest of the new policy. */
  const allowOnly = (caller: string) => {
    const rules = [{ callers: [idOf(caller)], ports: [] }];
    const policies = [{ name: 'one', generation: ++generation, selector: [], rules }];
    table.change([{ key: policyKey('shop'), enforced: { policies } }]);
    return digestOfPolicies(policies);
  };
  const streams = {
    grants: streamOf(session.grants(target)),
    application: streamOf(session.applicationFilter()),
    enforcement: streamOf(session.enforcementFilter()),
    http: streamOf(session.httpPolicyFilter(target)),
  };
  const acceptAll = () => Object.values(streams).forEach((one) => one.accept());
  const block = (...names: string[]) =>
    table.change([{ key: blockedKey, blocked_ids: names.map((name) => idOf(name)) }]);
  const chains = () => parseChainsVersion(streams.grants.held.get('grants'));
  return {
    session,
    table,
    block,
    chains,
    clock: deps.clock,
    target,
    age,
    allowOnly,
    acceptAll,
    ...streams,
  };
}

for (const last of ['grants', 'application', 'enforcement', 'http'] as const) {
  test(`a policy is not accepted while the sidecar has not answered its ${last} stream`, () => {
    const sidecar = aSidecar();
    const digest = sidecar.allowOnly('web');
    for (const name of ['grants', 'application', 'enforcement', 'http'] as const)
      if (name === last) sidecar[name].receive();
      else sidecar[name].accept();
    assert.equal(sidecar.session.acceptedPolicies, '');
    sidecar[last].answer();
    sidecar.acceptAll();
    assert.equal(sidecar.session.acceptedPolicies, digest);
  });
}

test('a sidecar keeps admitting everybody until its grants listener has the filter of its chains', () => {
  const { grants, application, enforcement } = aSidecar();
  grants.accept();
  assert.equal(enforcement.receive(), false);
  application.accept();
  assert.equal(enforcement.receive(), true);
});

test('an answer to an earlier response does not count for a later policy', () => {
  const { session, allowOnly, acceptAll, grants, http } = aSidecar();
  acceptAll();
  allowOnly('web');
  grants.receive();
  const digest = allowOnly('job');
  grants.receive();
  http.accept();
  grants.answer({}, 2);
  assert.equal(session.acceptedPolicies, '');
  grants.answer();
  assert.equal(session.acceptedPolicies, digest);
});

test('a new generation with the same effect is accepted without a response', () => {
  const { session, allowOnly, acceptAll, grants, http } = aSidecar();
  const first = allowOnly('web');
  acceptAll();
  const second = allowOnly('web');
  assert.deepEqual([grants.receive(), http.receive()], [false, false]);
  assert.notEqual(second, first);
  assert.equal(session.acceptedPolicies, second);
});

test('a rejection is kept as one short line of ASCII, and lasts until the next acceptance', () => {
  const { session, allowOnly, acceptAll, grants } = aSidecar();
  allowOnly('web');
  grants.receive();
  grants.answer({ error_detail: { message: `a\n\u2028\u001b${'b'.repeat(100_000)}` } });
  acceptAll();
  assert.deepEqual([session.rejection, session.acceptedPolicies], [`a   ${'b'.repeat(196)}`, '']);
  const digest = allowOnly('job');
  acceptAll();
  assert.deepEqual([session.rejection, session.acceptedPolicies], ['', digest]);
});

test('a sidecar that holds nothing gets nothing from a table that was never current', () => {
  const { age, grants, http } = aSidecar();
  age.ms = Infinity;
  assert.deepEqual([grants.receive(), http.receive()], [false, false]);
  age.ms = 60_000;
  assert.deepEqual([grants.receive(), http.receive()], [true, true]);
});

test('a sidecar that claims a million chains is served a bounded number', () => {
  const { session, target } = aSidecar();
  const claimed = Array.from({ length: 1_000_000 }, (_, at) => `${at}/`).join('\n');
  const grants = streamOf(session.grants(target), new Map([['grants', `served\n\n${claimed}`]]));
  grants.receive();
  assert.ok(grants.held.get('grants')!.split('\n').length < 101_000);
});

test('a block counts once the sidecar has accepted it, and a table that is not current does not lift it', () => {
  const { session, block, chains, age, acceptAll, grants } = aSidecar();
  acceptAll();
  block('web');
  grants.receive();
  assert.equal(session.acceptedPolicies, '');
  grants.answer();
  assert.equal(session.acceptedPolicies.split(' ')[1], digestOfBlocks([idOf('web')]));
  age.ms = 1;
  block('job');
  acceptAll();
  assert.deepEqual(chains()?.blocked, [idOf('job'), idOf('web')]);
  age.ms = 0;
  acceptAll();
  assert.deepEqual(chains()?.blocked, [idOf('job')]);
});

test('a block replaces the shared chain once in a new session, and later only if it carries the blocked caller', async () => {
  const { session, block, chains, clock, acceptAll } = aSidecar();
  const shared = () => {
    acceptAll();
    return chains()?.active.at(-1);
  };
  assert.equal(shared(), 'spiffe://');
  block('a');
  assert.deepEqual([shared(), shared()], ['spiffe://#1', 'spiffe://#1']);
  await clock.advance(75_000);
  session.addOpenCall('spiffe://#1', `${idOf('web')} 80;`);
  block('a', 'b');
  assert.equal(shared(), 'spiffe://#1');
  // The log line of a connection may come after the block.
  session.addOpenCall('spiffe://#1', `${idOf('b')} 80;`);
  assert.equal(shared(), 'spiffe://#2');
});

test("a block removes the caller's own chain, whatever its policy allows", () => {
  const { allowOnly, block, chains, acceptAll } = aSidecar();
  allowOnly('web');
  acceptAll();
  block('web');
  acceptAll();
  assert.deepEqual([chains()?.active, chains()?.retired], [[], []]);
});

test('a prefix of callers is refused only without a policy, closes no chain, and counts as no block', () => {
  const { session, table, allowOnly, chains, acceptAll } = aSidecar();
  const prefix = 'spiffe://example.org/spire/agent/';
  acceptAll();
  const before = [chains()?.active, session.acceptedPolicies];
  table.change([{ key: namedOnlyKey, blocked_ids: [prefix] }]);
  acceptAll();
  assert.deepEqual(chains()?.blocked, [prefix]);
  assert.deepEqual([chains()?.active, session.acceptedPolicies], before);
  allowOnly('web');
  acceptAll();
  assert.deepEqual(chains()?.blocked, []);
});
