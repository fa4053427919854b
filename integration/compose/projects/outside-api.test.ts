import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { temporaryFolder } from '../../../testkit/temporary-folder.ts';
import { sigilFunction } from '../../harness/programs.ts';
import { followTutorial } from '../../harness/tutorial.ts';
import { standIns } from '../harness/compose-project.ts';

test('the tutorial of outside APIs prints what its page shows', { timeout: 600_000 }, async (t) => {
  const env = {
    ...process.env,
    SIGIL_DOCKER_SOCKET: process.env['DOCKER_HOST']?.replace('unix://', ''),
    SIGIL_ENVOY_IMAGE: standIns()['SIGIL_ENVOY_IMAGE'],
  };
  const cwd = temporaryFolder();
  const run = async (commands: string) =>
    (await promisify(execFile)('bash', ['-ec', `${sigilFunction}\n${commands}`], { cwd, env }))
      .stdout;
  t.after(() => run('docker compose -p invoices down --volumes'));
  await followTutorial('outside-api', 'Write a project', run);
});
