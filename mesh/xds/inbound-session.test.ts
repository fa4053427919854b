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
const answerOf = (fields: object) =>
  DeltaDiscoveryRequest.decode(
    DeltaDiscoveryRequest.encode({ response_nonce: '1', ...fields }).finish(),
  );
const [ack, nack] = [answerOf({}), answerOf({ error_detail: { message: 'refused' } })];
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
  /** Returns the direct chain's version, and the path of a new mTLS connection. */
  const state = () => {
    held.set('grants', versionIn(grants, held)!);
    const filter = versionIn(session.enforcementFilter());
    const paths = ['grants', 'direct'] as const;
    return [versionIn(chain), paths.find((path) => versionOf(enforcementFilter(path)) === filter)];
  };
  const allowOnly = (caller?: string) => {
    const rules = [{ callers: [idOf(caller ?? '')], ports: [] }];
    const policies = caller === undefined ? [] : [{ name: 'one', selector: [], rules }];
    table.change([{ key: policyKey('shop'), enforced: { policies } }]);
  };
  state();
  grants.onRequest!(ack);
  return { session, state, allowOnly, answer: chain.onRequest!.bind(chain) };
}

test('a sidecar uses the direct chain only after it has accepted that chain', () => {
  const { state, answer } = aSidecar();
  answer(nack);
  assert.deepEqual(state(), ['granted', 'grants']);
  answer(ack);
  assert.deepEqual(state(), ['granted', 'direct']);
});

test('a policy takes new connections off the direct chain, and closes the chain for a denied call', () => {
  const { session, state, allowOnly, answer } = aSidecar();
  answer(ack);
  session.addOpenCall(anyIdentity, `${idOf('web')} 80;`);
  allowOnly('web');
  assert.deepEqual(state(), ['granted', 'grants']);
  allowOnly('other');
  assert.deepEqual(state(), ['closed', 'grants']);
});

test('after the last policy is deleted, new connections wait for the direct chain to be replaced', () => {
  const { session, state, allowOnly, answer } = aSidecar();
  session.addOpenCall(anyIdentity, `${idOf('web')} 80;`);
  allowOnly('other');
  state();
  answer(ack);
  allowOnly();
  assert.deepEqual(state(), ['granted', 'grants']);
  answer(ack);
  assert.deepEqual(state(), ['granted', 'direct']);
});

test('a sidecar that verifies federated callers never uses the direct chain', () => {
  const { state, answer } = aSidecar('example.test');
  answer(ack);
  assert.deepEqual(state(), ['closed', 'grants']);
});
