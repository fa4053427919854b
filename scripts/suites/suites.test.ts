import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filesBySuite, findTestFiles, globsOf, quickFiles, scripts, slowFiles } from './suites.ts';
import { touchedSuites } from './touched.ts';

test('every test file belongs to exactly one suite of the full run', () => {
  const suites = [...filesBySuite()];
  const files = findTestFiles();
  assert.ok(files.includes('scripts/suites/suites.test.ts'));
  const misplaced = files
    .map((file) => ({ file, suites: suites.filter(([, own]) => own.includes(file)).length }))
    .filter((one) => one.suites !== 1);
  assert.deepEqual(misplaced, []);
});

test('every glob in suites.ts and in the scripts of the gate matches a file', () => {
  const gate = Object.keys(scripts).filter((name) => name.startsWith('gate:'));
  assert.notEqual(gate.length, 0);
  assert.deepEqual(
    [...quickFiles, ...slowFiles, ...gate.flatMap((name) => globsOf(scripts[name]!))].filter(
      (glob) => findTestFiles(glob).length === 0,
    ),
    [],
  );
});

test('touchedSuites selects the suites of mapped paths and of test files', () => {
  assert.deepEqual(touchedSuites(['CHANGELOG.md']), ['check', 'unit']);
  assert.deepEqual(touchedSuites(['simulation/run.ts', 'integration/mesh/http.test.ts']), [
    'check',
    'unit',
    'simulation',
    'mesh',
  ]);
});

test('touchedSuites selects all suites when one path is not mapped', () => {
  assert.deepEqual(touchedSuites(['simulation/run.ts', 'common/x509/path.ts']), ['all']);
});

test('touchedSuites names only suites that .ci/run knows', () => {
  const paths = ['mesh/a', 'manifests/a', 'compose/a', 'server/takeover/a', 'server/vault/a'];
  const known = new Set(['check', ...filesBySuite().keys()]);
  assert.deepEqual(new Set(touchedSuites(paths)).difference(known), new Set());
});
