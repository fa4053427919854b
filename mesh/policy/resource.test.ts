import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isEnforcedOn, readPolicy } from './resource.ts';

const rule = { from: [{ serviceAccount: 'web' }] };
const policyOf = (spec: object) => ({
  metadata: { namespace: 'shop', name: 'orders', uid: '1' },
  spec: {
    podSelector: { matchLabels: { app: 'orders' } },
    mode: 'Enforce',
    rules: [rule],
    ...spec,
  },
});

for (const [field, invalid] of [
  ['rules[0]', { ...rule, port: 80 }],
  ['rules[0].ports', { ...rule, ports: [] }],
  ['rules[0].ports[0]', { ...rule, ports: [0] }],
  ['rules[0].from', { from: [] }],
  ['rules[0].http', { ...rule, http: [] }],
  ['rules[0].http[0]', { ...rule, http: [{ paths: ['/a'] }] }],
  ['rules[0].http[0]', { ...rule, http: [{ path: '/a', pathPrefix: '/a' }] }],
  ...['', 'a', '/a/*', '/a{*}', '/{**}', '/a/../b', '/a%2fb', `/${'a'.repeat(256)}`].map(
    (path) => ['rules[0].http[0].path', { ...rule, http: [{ path }] }] as const,
  ),
  ...['', '80', '0-1', '2-1', '1-65536', '1-2-3', 'http'].map(
    (range) => ['rules[0].ports[0]', { ...rule, ports: [range] }] as const,
  ),
  ...['10.0.0.1', '10.0.0.0/33', '10.0.0/8', 'fe80::%eth0/64', '::/129'].map(
    (cidr) =>
      ['rules[0].from[0].cidrs[0]', { from: [{ plaintext: true, cidrs: [cidr] }] }] as const,
  ),
  ['rules[0].from[0].cidrs', { from: [{ plaintext: true, cidrs: [] }] }],
  ['rules[0].from[0]', { from: [{ namespace: 'shop', cidrs: ['10.0.0.0/8'] }] }],
  ['rules[0].from[0].namespaceSelector', { from: [{ namespaceSelector: { team: 'a' } }] }],
  ['rules[0].http[0].methods[0]', { ...rule, http: [{ methods: ['get'] }] }],
  ...['', 'a', '/a/../b', '/a//b', '/a%2fb', '/a?b', '/a;b'].map(
    (pathPrefix) => ['rules[0].http[0].pathPrefix', { ...rule, http: [{ pathPrefix }] }] as const,
  ),
  ['rules[0].from[0]', { from: [{}] }],
  ['rules[0].from[0]', { from: [{ namespace: 'shop', notServiceAccount: 'web' }] }],
  ['rules[0].from[0]', { from: [{ namespace: 'shop', plaintext: true }] }],
  ['rules[0].from[0].plaintext', { from: [{ plaintext: false }] }],
  ['rules[0].from[0].spiffeID', { from: [{ spiffeID: 'plaintext' }] }],
  ['rules[0].from[0].spiffeID', { from: [{ spiffeID: 'spiffe://example.test/*' }] }],
] as const) {
  test(`readPolicy disables only the invalid rule ${JSON.stringify(invalid)}`, () => {
    const { rules, errors } = readPolicy(policyOf({ rules: [invalid, rule] }));
    assert.deepEqual(
      rules.map(({ from }) => from),
      [[], rule.from],
    );
    assert.deepEqual(
      errors.map((error) => error.split(':')[0]),
      [`spec.${field}`],
    );
  });
}

for (const spec of [{ except: ['web'] }, { mode: 'audit' }, { mode: undefined }]) {
  test(`readPolicy keeps the selected pods closed when the spec has an invalid ${Object.keys(spec).join()}: ${JSON.stringify(spec)}`, () => {
    const { rules, errors, isEnforcing, selector } = readPolicy(policyOf(spec));
    assert.deepEqual([rules, errors.length, isEnforcing, selector.length], [[], 1, true, 1]);
  });
}

test('readPolicy closes the whole namespace when the selector is invalid', () => {
  const { rules, selector, errors } = readPolicy(policyOf({ podSelector: { app: 'orders' } }));
  assert.deepEqual([rules, selector], [[], []]);
  assert.match(errors.join(), /^spec\.podSelector: .*"app"/);
});

test('isEnforcedOn is true only for a pod that an enforcing policy selects', () => {
  const policies = [policyOf({}), policyOf({ mode: 'Audit', podSelector: {} })];
  assert.equal(isEnforcedOn(policies, { app: 'orders' }), true);
  assert.equal(isEnforcedOn(policies, { app: 'web' }), false);
});
