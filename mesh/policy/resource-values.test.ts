import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isEnforcedOn, readPolicy } from './resource.ts';

const from = [{ serviceAccount: 'web' }];
const policyOf = (rules: readonly object[], mode = 'Enforce') => ({
  metadata: { namespace: 'shop', name: 'orders', uid: '1' },
  spec: { podSelector: {}, mode, rules },
});
const isValid = (rule: object) => readPolicy(policyOf([rule])).errors.length === 0;

test('readPolicy rejects a caller whose name is valid only in part', () => {
  for (const caller of [
    { serviceAccount: 'bank/web' },
    { namespace: 'bank/web' },
    { spiffeID: 'plaintext spiffe://example.test/web' },
    { spiffeID: 'spiffe://example.test/web 80;' },
    { spiffeID: `spiffe://example.test/${'a'.repeat(2048)}` },
  ])
    assert.equal(isValid({ from: [caller] }), false, JSON.stringify(caller));
});

test('readPolicy rejects an empty list of methods, which would allow all', () => {
  assert.equal(isValid({ from, http: [{ methods: [] }] }), false);
});

test('readPolicy rejects a method, port or path prefix that no call can have', () => {
  for (const fields of [
    { http: [{ methods: ['GET /a'] }] },
    { http: [{ methods: ['/a GET'] }] },
    { http: [{ pathPrefix: `/${'a'.repeat(1024)}` }] },
    { ports: [65_536] },
  ])
    assert.equal(isValid({ from, ...fields }), false, JSON.stringify(fields));
});

test('readPolicy drops only the trailing slash of a path prefix', () => {
  const http = ['/', '/a/b', '/a/b/'].map((pathPrefix) => ({ pathPrefix }));
  assert.deepEqual(
    readPolicy(policyOf([{ from, http }])).rules[0]?.http?.map((one) => one.path_prefix),
    ['', '/a/b', '/a/b'],
  );
});

test('isEnforcedOn is false for a pod that only a policy in mode Audit selects', () => {
  assert.equal(isEnforcedOn([policyOf([], 'Audit')], {}), false);
});

test('isEnforcedOn counts a ClusterMeshPolicy in the namespaces that it selects, and an invalid one in all', () => {
  const verdicts = (namespaceSelector: object) => {
    const spec = { ...policyOf([]).spec, namespaceSelector };
    const policy = { metadata: { name: 'deny', uid: '1' }, spec };
    return ['a', 'b'].map((team) => isEnforcedOn([policy], {}, { team }));
  };
  assert.deepEqual(verdicts({ matchLabels: { team: 'a' } }), [true, false]);
  assert.deepEqual(verdicts({ matchLabel: { team: 'a' } }), [true, true]);
});
