import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Labels } from '../../../common/kube/kube-object.ts';
import { settingsOf } from '../../../testkit/server/registrar.ts';
import { CallerIndex, referenceOf } from './caller-index.ts';

const web = 'spiffe://example.test/ns/shop/sa/web';
const nameLabel = 'kubernetes.io/metadata.name';
const selecting = (matchLabels: Labels) => ({
  namespaceSelector: { matchLabels, matchExpressions: [] },
});

function indexWith(entryIds: readonly string[] = [], settings = settingsOf()): CallerIndex {
  const entries = { hasSpiffeId: (id: string) => entryIds.includes(id) };
  return new CallerIndex({ settings, entries: entries as never }, new Map());
}

test('CallerIndex selects namespaces by their exact labels or name', () => {
  const index = indexWith();
  index.setNamespace('shop', { team: 'a' });
  index.setNamespace('shop2', { team: 'ab' });
  index.setNamespace('billing', { team: 'a' });
  assert.deepEqual(index.findNamespaces(selecting({ team: 'a' })), ['billing', 'shop']);
  assert.deepEqual(index.findNamespaces(selecting({ [nameLabel]: 'shop' })), ['shop']);
});

test('CallerIndex does not select a deleted namespace, even by an empty selector', () => {
  const index = indexWith();
  index.setNamespace('shop', {});
  assert.equal(index.isSelected('shop', []), true);
  index.setNamespace('shop', undefined);
  assert.equal(index.isSelected('shop', []), false);
});

test('CallerIndex takes a caller for a whole namespace only if it names no service account', () => {
  const index = indexWith();
  assert.deepEqual(index.findNamespaces({ namespace: 'shop' }), ['shop']);
  assert.equal(index.findNamespaces({ namespace: 'shop', serviceAccount: 'web' }), undefined);
});

test('CallerIndex reports the old and the new labels of a namespace only when they differ', () => {
  const index = indexWith();
  const teams: unknown[] = [];
  index.onChange = (_, labels) => void teams.push(labels?.map((one) => one['team']));
  const updates = [{ team: 'a' }, { team: 'a' }, { team: 'b' }, undefined];
  assert.deepEqual(
    updates.map((labels) => index.setNamespace('shop', labels)),
    [true, false, true, true],
  );
  assert.deepEqual(teams, [['a'], ['a', 'b'], ['b']]);
});

test('CallerIndex reports each reference to a service account when it is created or deleted', () => {
  const index = indexWith();
  const changesBy = (exists: boolean) => {
    const changes: unknown[] = [];
    index.onChange = (...change) => void changes.push(change);
    index.setAccount('shop/web', exists);
    return changes;
  };
  const byName = [['service account shop/web'], ['namespace shop'], ['service account /web']];
  assert.deepEqual(changesBy(true), byName);
  assert.deepEqual(changesBy(true), []);
  index.setNamespace('shop', {});
  const bySelector = [referenceOf(selecting({}), ''), [{ [nameLabel]: 'shop' }]];
  assert.deepEqual(changesBy(false), [...byName, bySelector]);
});

test("CallerIndex resolves a local ID without an entry only if it is an agent's, and agents must be named", () => {
  const index = indexWith([web]);
  const agent = 'spiffe://example.test/spire/agent/a';
  const ids = [web, `${web}hook`, agent, 'spiffe://example.test/spire/agents/a'];
  const resolved = () => ids.flatMap((id) => index.resolve(id));
  assert.deepEqual(resolved(), [web]);
  index.refusesAgents = true;
  assert.deepEqual(resolved(), [web, agent]);
});

test('CallerIndex resolves a missing service account only where accounts are not watched', () => {
  const resolved = (index: CallerIndex, exists: boolean) => {
    index.setIds('ServiceAccount/shop/web', [web]);
    index.setAccount('shop/web', exists);
    return index.callersOf({ serviceAccount: 'web' }, 'shop');
  };
  assert.deepEqual(resolved(indexWith(), true), [web]);
  assert.deepEqual(resolved(indexWith(), false), []);
  assert.deepEqual(resolved(indexWith([], { ...settingsOf(), accountId: undefined }), false), [
    web,
  ]);
});

test('CallerIndex ignores the IDs of an unknown pod', () => {
  const index = indexWith([web]);
  index.setAccount('shop/web', true);
  index.setIds('Pod/shop/web', [web]);
  assert.deepEqual(index.callersOf({ namespace: 'shop' }, 'shop'), []);
});

test('CallerIndex.callerFor names a service account only if no other has the ID', () => {
  const index = indexWith([web]);
  index.setIds('ServiceAccount/shop/web', [web]);
  assert.deepEqual(index.callerFor(web, 'shop'), { serviceAccount: 'web' });
  assert.deepEqual(index.callerFor(web, 'shop2'), { serviceAccount: 'web', namespace: 'shop' });
  index.setIds('ServiceAccount/shop/webhook', [web]);
  assert.deepEqual(index.callerFor(web, 'shop'), { spiffeID: web });
});

test('CallerIndex.callerFor names a former service account only if it would get the ID, and no entry has it', () => {
  assert.deepEqual(indexWith().callerFor(web, 'shop'), { serviceAccount: 'web' });
  assert.deepEqual(indexWith([web]).callerFor(web, 'shop'), { spiffeID: web });
  for (const id of [`${web}/a`, web.replace('.test', '.test2')])
    assert.deepEqual(indexWith().callerFor(id, 'shop'), { spiffeID: id });
});

test('CallerIndex.callerFor names a client without mTLS as plaintext', () => {
  assert.deepEqual(indexWith().callerFor('plaintext', 'shop'), { plaintext: true });
});
