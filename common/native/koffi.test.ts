import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { findNativePart } from './koffi.ts';

const require = createRequire(import.meta.url);
const noMusl = () => false;

test('the native part of the pinned koffi is found without its search, and is the one that the search finds', () => {
  assert.equal(findNativePart(require, noMusl), (require('koffi') as { default: unknown }).default);
});

test('where musl is, the part for glibc is not even tried', (t) => {
  const load = t.mock.fn(require);
  const hasMusl = (path: string) => /^\/lib\/ld-musl-(x86_64|aarch64)\.so\.1$/.test(path);
  assert.equal(findNativePart(load, hasMusl), undefined);
  assert.equal(load.mock.callCount(), 0);
});

test('a native part that is missing or of another version is left to the search', () => {
  for (const load of [
    () => require('./no-such-part.node') as unknown,
    () => ({ version: '3.2.0' }),
  ]) {
    assert.equal(findNativePart(load, noMusl), undefined);
  }
});
