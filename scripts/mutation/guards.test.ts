import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { filesBySuite, root } from '../suites/suites.ts';
import { selectGuards } from './guards.ts';

test('every guard exists, and is listed once', () => {
  const paths = selectGuards([]).flatMap(({ files }) => files);
  const missing = paths.filter((path) => !existsSync(join(root, path)));
  assert.deepEqual(missing, []);
  assert.deepEqual(paths, [...new Set(paths)]);
});

test('every test of a guard is a quick test', () => {
  const listed = new Set(selectGuards([]).flatMap(({ tests }) => tests));
  assert.deepEqual(listed.difference(new Set(filesBySuite().get('unit'))), new Set());
});

test('selectGuards puts files and ranges that share their tests into one group', () => {
  const files = ['server/state/choose-copy.ts', 'server/state/state-copy.ts:10-20'];
  const selected = selectGuards(files).map((group) => group.files);
  assert.deepEqual(selected, [files]);
});

test('selectGuards refuses a file that is not listed, and a range without an end', () => {
  for (const target of ['server/main.ts', 'server/state/state-copy.ts:10'])
    assert.throws(() => selectGuards([target]), /must be FILE or FILE:FROM-TO/);
});
