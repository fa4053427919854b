import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isIdPattern, isSpiffeId, matchesIdPattern } from './id-pattern.ts';

const domain = 'spiffe://example.test';

test('isIdPattern accepts only a SPIFFE ID with a path, or one that ends with /*', () => {
  const valid = ['/a', '/a/b', '/*', '/a/*'];
  const paths = [...valid, '', '/', '/a/', '/a*', '/*/a', '//*'];
  assert.deepEqual(
    paths.filter((path) => isIdPattern(domain + path)),
    valid,
  );
});

test('isSpiffeId demands a path, or its absence, only when asked to', () => {
  const accepted = (withPath?: boolean) =>
    ['', '/', '/a'].filter((path) => isSpiffeId(domain + path, withPath));
  assert.deepEqual(accepted(), ['', '/a']);
  assert.deepEqual(accepted(true), ['/a']);
  assert.deepEqual(accepted(false), ['']);
});

test('matchesIdPattern matches an ID that any one pattern names exactly, or has under its path', () => {
  const paths = ['/a', '/ab', '/a/b', '/b', '/bc', '/b/c', '/b/c/d'];
  const matched = (...patterns: string[]) =>
    paths.filter((path) => matchesIdPattern(patterns, domain + path));
  assert.deepEqual(matched(`${domain}/a`, `${domain}/b/*`), ['/a', '/b/c', '/b/c/d']);
  assert.deepEqual(matched(`${domain}/*`), paths);
  assert.deepEqual(matched(), []);
});
