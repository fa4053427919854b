import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { warningsIn } from '../../harness/log-warnings.ts';
import { sigilFunction } from '../../harness/programs.ts';
import { followTutorial } from '../../harness/tutorial.ts';
import { standIns } from '../harness/compose-project.ts';

test(
  'the Compose tutorial prints what its page shows, and starts without a warning',
  { timeout: 600_000 },
  async (t) => {
    const env = {
      ...process.env,
      SIGIL_DOCKER_SOCKET: process.env['DOCKER_HOST']?.replace('unix://', ''),
      SIGIL_ENVOY_IMAGE: standIns()['SIGIL_ENVOY_IMAGE'],
    };
    const cwd = temporaryFolder();
    // The strictest umask, because the containers run as other users.
    const prelude = `umask 077\n${sigilFunction}`;
    const run = async (commands: string) =>
      (await promisify(execFile)('bash', ['-ec', `${prelude}\n${commands}`], { cwd, env })).stdout;
    t.after(() => run('docker compose -p shop down --volumes'));
    let log = '';
    await followTutorial('compose', 'Write a project', async (commands) => {
      // The denial that follows is rightly logged as a warning.
      if (commands.includes('exec -T report')) log = await run('sigil compose logs');
      return run(commands);
    });
    assert.match(log, /The mesh table is complete/);
    assert.deepEqual(warningsIn(log), []);
  },
);
