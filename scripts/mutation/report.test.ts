import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFile } from './report.ts';

test('describeFile counts the mutants, and shows each unnoticed change on one line', () => {
  const source = '// A guard.\nif (a &&\n  b) refuse();\n';
  const location = { start: { line: 2, column: 5 }, end: { line: 3, column: 4 } };
  const statuses = ['Killed', 'Timeout', 'Survived', 'NoCoverage', 'Ignored'];
  const mutants = statuses.map((status) => ({ status, location, replacement: 'false' }));
  assert.deepEqual(describeFile('a.ts', { source, mutants }), [
    'a.ts: 2 killed (1 by a timeout or crash), 1 survived, 1 uncovered',
    '  survived a.ts:2, a && b -> false',
    '  uncovered a.ts:2, a && b -> false',
  ]);
});
