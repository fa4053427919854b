import assert from 'node:assert/strict';
import { test } from 'node:test';
import { booleanFlag } from './flags.ts';
import { readArguments } from './go-arguments.ts';

test('readArguments accepts -dryRun and -dry-run for a command that has either flag, and for no other', () => {
  for (const defined of ['dryRun', 'dry-run']) {
    const given = readArguments(['-dryRun', '--dry-run=false'], { [defined]: booleanFlag('') });
    assert.deepEqual(
      given?.map(({ name, text }) => `${name}=${text}`),
      [`${defined}=true`, `${defined}=false`],
    );
  }
  assert.throws(() => readArguments(['-dry-run'], {}), /not defined: -dry-run$/);
});
