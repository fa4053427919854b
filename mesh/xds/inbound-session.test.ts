import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envoy } from '../../proto/gen/envoy-mesh.js';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { idOf } from '../../testkit/mesh/mesh.ts';
import { policyKey, Table } from '../destinations/table.ts';
import { anyIdentity } from '../policy/grants.ts';
import { enforcementFilter } from '../sidecar/inbound-listener.ts';
import type { DeltaSource } from './delta-stream.ts';
import { InboundSession } from './inbound-session.ts';
import { versionOf } from './resources.ts';

const { DeltaDiscoveryRequest } = envoy.extract;
const answerOf = (nonce: number, fields: object = {}) =>
  DeltaDiscoveryRequest.decode(
    DeltaDiscoveryRequest.encode({ response_nonce: String(nonce), ...fields }).finish(),
  );
const versionIn = (source: DeltaSource, held = new Map<string, string>()) =>
  source.desired(held)?.resources.values().next().value?.version;

/** Returns a sidecar that has accepted its first grants. */
function aSidecar(ownDomain?: string) {
  const table = new Table();
  const session = new InboundSession('shop', table, new FakeClock(), () => undefined);
  const target = { httpPorts: [], ownDomain, labels: () => ({}), mayLackPolicy: () => false };
  const grants = session.grants(target);
  const chain = session.directChain({ identity: 'a', trustDomain: 'b', fetchTimeout: '0s' });
  assert.equal(versionIn(chain), undefined, 'the chain waits for the grants');
  const held = new Map<string, string>();
  const sent: (string | undefined)[] = [];
  const plan = () => held.set('grants', versionIn(grants, held)!);
  /** Returns the direct chain's version, and the path of a new mTLS connection. */
  const state = () => {
    plan();
    const version = versionIn(chain);
    if (version !== sent.at(-1)) chain.onResponse!(String(sent.push(version)));
    const filter = versionIn(session.enforcementFilter());
    const paths = ['grants', 'direct'] as const;
    return [version, paths.find((path) => versionOf(enforcementFilter(path)) === filter)];
  };
  const allowOnly = (caller?: string) => {
    const rules = [{ callers: [idOf(caller ?? '')], ports: [] }];
    const policies = caller === undefined ? [] : [{ name: 'one', selector: [], rules }];
    table.change([{ key: policyKey('shop'), enforced: { policies } }]);
  };
  state();
  grants.onRequest!(answerOf(1));
  /** Answers a response on the chain's stream, by default the latest. */
  const answer = (nonce = sent.length, fields = {}) => chain.onRequest!(answerOf(nonce, fields));
  return { session, state, plan, allowOnly, answer };
}

test('a sidecar uses the direct chain only after it has accepted that chain', () => {
  const { state, answer } = aSidecar();
  answer(1, { error_detail: { message: 'refused' } });
  assert.deepEqual(state(), ['to application', 'grants']);
  answer();
  assert.deepEqual(state(), ['to application', 'direct']);
});

test('a policy takes new connections off the direct chain, and closes the chain for a denied call', () => {
  const { session, state, allowOnly, answer } = aSidecar();
  answer();
  session.addOpenCall(anyIdentity, `${idOf('web')} 80;`);
  allowOnly('web');
  assert.deepEqual(state(), ['to application', 'grants']);
  allowOnly('other');
  assert.deepEqual(state(), ['to grants', 'grants']);
});

test('after the last policy is deleted, new connections wait for the direct chain to be replaced', () => {
  const { session, state, allowOnly, answer } = aSidecar();
  answer();
  session.addOpenCall(anyIdentity, `${idOf('web')} 80;`);
  allowOnly('other');
  state();
  allowOnly();
  state();
  answer(2);
  assert.deepEqual(state(), ['to application', 'grants'], 'that answer was for the chain before');
  answer();
  assert.deepEqual(state(), ['to application', 'direct']);
});

test('a policy that is gone before the chain was closed leaves the direct chain in use', () => {
  const { session, state, plan, allowOnly, answer } = aSidecar();
  answer();
  session.addOpenCall(anyIdentity, `${idOf('web')} 80;`);
  allowOnly('other');
  plan();
  allowOnly();
  assert.deepEqual(state(), ['to application', 'direct']);
});

test('a sidecar that verifies federated callers never uses the direct chain', () => {
  const { state, answer } = aSidecar('example.test');
  answer();
  assert.deepEqual(state(), ['to grants', 'grants']);
});
