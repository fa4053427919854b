import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

test('every file and folder that the architecture page names exists', () => {
  const text = readFileSync(new URL('architecture.md', import.meta.url), 'utf8');
  const paths = text.match(/(?<=`)(?:[\w.-]+\/[\w./-]*|[\w.-]+\.(?:ts|cjs))(?=`)/g) ?? [];
  assert.ok(paths.length > 50);
  assert.deepEqual(
    paths.filter((path) => !existsSync(new URL(`../${path}`, import.meta.url))),
    [],
  );
});
