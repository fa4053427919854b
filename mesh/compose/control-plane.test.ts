import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { pacedHealthcheck } from './control-plane.ts';

test('a health check pauses only after a check that passed, and has the status of its command', () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'sleep'), '#!/bin/sh\necho "pause $1"\n', { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}` };
  const check = (status: number) => {
    const [, program = '', ...args] = pacedHealthcheck('sh', '-c', `exit ${status}`).test.map(
      // Compose unescapes the dollar signs.
      (word) => word.replaceAll('$$', '$').replaceAll('/dev/shm', folder),
    );
    const result = spawnSync(program, args, { env, encoding: 'utf8' });
    return `${result.stdout}exit ${String(result.status)}`;
  };
  assert.deepEqual([1, 0, 0, 1, 0].map(check), [
    'exit 1',
    'exit 0',
    'pause 28\nexit 0',
    'pause 28\nexit 1',
    'exit 0',
  ]);
});
