import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cutMark } from '../connections/requests.ts';
import {
  hasRequestRules,
  noPathPrefix,
  selectPolicies,
  spansOf,
  type RequestRule,
} from './decision.ts';
import { coversRequests, ruleAllows } from './rule-match.ts';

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

test('ruleAllows includes both ends of a port range, and no port beyond them', () => {
  const rule = { callers: [web], ports: [80], port_ranges: [{ first: 80, last: 82 }] };
  assert.deepEqual(
    [79, 80, 81, 82, 83].filter((port) => ruleAllows(rule, { ...call, port })),
    [80, 81, 82],
  );
});

test('spansOf lists a port by itself only if no range has it', () => {
  const range = { first: 80, last: 82 };
  assert.deepEqual(spansOf({ callers: [], ports: [79, 80], port_ranges: [range] }), [
    { first: 79, last: 79 },
    range,
  ]);
});

test('selectPolicies returns only the policies whose selector matches the labels', () => {
  const policies = ['web', 'webhook'].map((app) => ({
    selector: [{ key: 'app', operator: 'In', values: [app] }],
  }));
  assert.deepEqual(selectPolicies(policies, { app: 'web' }), [policies[0]]);
});

test('ruleAllows matches a caller exactly in a long list of callers', () => {
  const rule = { callers: Array.from({ length: 100 }, (_, at) => `${web}${at}`), ports: [] };
  assert.deepEqual(
    [99, 100].map((at) => ruleAllows(rule, { ...call, caller: `${web}${at}` })),
    [true, false],
  );
});

const networksRule = { callers: ['plaintext@10.0.0.0/24', 'plaintext@10.0.2.0/24'], ports: [] };

test('ruleAllows lets a network allow only the plaintext clients in it', () => {
  const allows = (caller: string, address: string) =>
    ruleAllows(networksRule, { ...call, caller, address });
  assert.equal(allows('plaintext', '10.0.0.255'), true);
  assert.equal(allows('plaintext', '10.0.1.0'), false);
  assert.equal(allows(web, '10.0.0.255'), false);
});

test('ruleAllows allows an unknown address only with ifUnknown, under a rule that names a network', () => {
  const access = { ...call, caller: 'plaintext' };
  assert.equal(ruleAllows(networksRule, access), false);
  assert.equal(ruleAllows(networksRule, access, true), true);
  assert.equal(ruleAllows(ruleOf(), access, true), false);
});

test('ruleAllows allows a shortened path under a prefix only with ifUnknown', () => {
  const rule = ruleOf({ methods: [], path_prefix: '/a' });
  const access = { ...call, request: `GET /a/b${cutMark}` };
  assert.deepEqual([ruleAllows(rule, access), ruleAllows(rule, access, true)], [false, true]);
});

const under = (prefix: string, ...methods: string[]): RequestRule => ({
  methods,
  path_prefix: prefix,
});
const exactly = (path: string, ...methods: string[]): RequestRule => ({
  ...under(noPathPrefix, ...methods),
  path,
});

test('coversRequests needs every method of the inner rule, where none stands for all', () => {
  for (const rule of [under, exactly]) {
    assert.equal(coversRequests(rule('/a'), rule('/a', 'GET')), true);
    assert.equal(coversRequests(rule('/a', 'GET'), rule('/a')), false);
    assert.equal(coversRequests(rule('/a', 'GET', 'PUT'), rule('/a', 'GET')), true);
    assert.equal(coversRequests(rule('/a', 'GET'), rule('/a', 'GET', 'PUT')), false);
  }
});

test('coversRequests lets a prefix cover only what is certainly under it', () => {
  const paths = ['/a', '/a/b', '/ab', `/a/b${cutMark}`];
  for (const rule of [under, exactly])
    assert.deepEqual(
      paths.filter((path) => coversRequests(under('/a'), rule(path))),
      ['/a', '/a/b'],
    );
});

test('coversRequests lets a whole path cover the paths that it matches, and never a prefix', () => {
  assert.equal(coversRequests(exactly('/a/{*}'), exactly('/a/{*}')), true);
  assert.equal(coversRequests(exactly('/a/{*}'), exactly('/a/b')), true);
  assert.equal(coversRequests(exactly('/a/b'), exactly('/a/{*}')), false);
  assert.equal(coversRequests(exactly('/a/b'), under('/a/b')), false);
});
