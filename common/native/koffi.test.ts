import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { requireKoffi } from './koffi.ts';

test('the native part of the pinned koffi is found without its search, and is the one that the search finds', () => {
  const require = createRequire(import.meta.url);
  const native = requireKoffi();
  assert.equal(require.cache[require.resolve('koffi')], undefined);
  assert.equal(native, (require('koffi') as { default: unknown }).default);
});
