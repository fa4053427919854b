import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { policyKey, Table } from '../destinations/table.ts';
import { digestOfPolicies } from '../policy/digest.ts';
import type { DeltaSource } from './delta-stream.ts';
import { InboundSession } from './inbound-session.ts';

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
  return { session, target, age, allowOnly, acceptAll, ...streams };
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
