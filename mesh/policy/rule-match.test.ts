import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasRequestRules, type RequestRule } from './decision.ts';
import { ruleAllows } from './rule-match.ts';

const web = 'spiffe://example.test/web';
const call = { caller: web, port: 80 };
const ruleOf = (...http: RequestRule[]) => ({ callers: [web], ports: [], http });
const allowedOf = (requests: readonly string[], ...http: RequestRule[]) =>
  requests.filter((request) => ruleAllows(ruleOf(...http), { ...call, request }));

test('ruleAllows matches a path prefix by whole segments from the start of the path', () => {
  const requests = ['/a', '/a/', '/a/b', '/ab', '/b/a', '/A', '/'].map((path) => `GET ${path}`);
  assert.deepEqual(allowedOf(requests, { methods: [], path_prefix: '/a' }), [
    'GET /a',
    'GET /a/',
    'GET /a/b',
  ]);
  assert.deepEqual(allowedOf(requests, { methods: [], path_prefix: '' }), requests);
});

test('ruleAllows needs the method and the path from the same HTTP rule', () => {
  const http = [
    { methods: ['GET', 'HEAD'], path_prefix: '/a' },
    { methods: ['POST'], path_prefix: '/b' },
  ];
  assert.deepEqual(allowedOf(['HEAD /a', 'POST /a', 'GET /b', 'POST /b'], ...http), [
    'HEAD /a',
    'POST /b',
  ]);
});

test('ruleAllows allows only the listed callers, on the listed ports or else on all', () => {
  const calls = [call, { ...call, port: 81 }, { ...call, caller: `${web}hook` }];
  const verdicts = (callers: string[], ports: number[]) =>
    calls.map((one) => ruleAllows({ callers, ports }, one));
  assert.deepEqual(verdicts([web], [80]), [true, false, false]);
  assert.deepEqual(verdicts([web], []), [true, true, false]);
  assert.deepEqual(verdicts([], []), [false, false, false]);
});

test('ruleAllows lets an HTTP rule allow a connection only to an HTTP port', () => {
  const rule = ruleOf({ methods: [], path_prefix: '' });
  assert.deepEqual(
    [true, false, undefined].map((isHttpPort) => ruleAllows(rule, { ...call, isHttpPort })),
    [true, false, false],
  );
});

test('hasRequestRules is true if any rule is limited to some requests', () => {
  const limited = ruleOf({ methods: ['GET'], path_prefix: '' });
  assert.equal(hasRequestRules({ rules: [ruleOf(), limited] }), true);
  assert.equal(hasRequestRules({ rules: [ruleOf()] }), false);
});

test('ruleAllows refuses an escaped slash or backslash only under a rule that names a path', () => {
  const requests = ['%2f', '%2F', '%5c', '%5C'].map((escape) => `GET /a/..${escape}admin`);
  assert.deepEqual(allowedOf(requests, { methods: [], path_prefix: '/a' }), []);
  assert.deepEqual(allowedOf(requests, { methods: ['GET'], path_prefix: '' }), requests);
});

test('ruleAllows matches a path as a whole, with {*} for exactly one segment', () => {
  const paths = ['/a', '/a/', '/a/1', '/a/1/', '/a/1/b', '/a/1%2Fb', '/a/;b', '/a/…', '/b/1'];
  const allowed = (path: string) =>
    allowedOf(
      paths.map((one) => `GET ${one}`),
      { methods: [], path_prefix: 'none', path },
    );
  assert.deepEqual([allowed('/a'), allowed('/a/{*}')], [['GET /a'], ['GET /a/1']]);
});
