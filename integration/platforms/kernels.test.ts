// Runs the redirect rules and real sidecars on the kernels of Debian 11 and 12.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { envoyBinary } from '../../testkit/envoy/envoy-binary.ts';

const pathOf = (name: string) => join(import.meta.dirname, name);
const kernels = execFileSync('bash', [pathOf('../../scripts/setup-kernels.sh')], {
  encoding: 'utf8',
}).trim();

for (const version of ['5.10', '6.1'])
  test(`on Linux ${version} all rules are accepted, sockets behave as without the mesh, a closed port refuses, and plaintext and blocked calls are stopped`, async () => {
    const guest = [`SIGIL_ENVOY=${envoyBinary()}`, process.execPath, pathOf('kernel-guest.ts')];
    const { stdout } = await promisify(execFile)(
      'bash',
      [pathOf('boot-kernel.sh'), join(kernels, version), ...guest],
      { timeout: 1_200_000 },
    );
    const { kernel, without, within, closedEnds, guarded } = JSON.parse(
      /^RESULT (.*)/m.exec(stdout)?.[1] ?? assert.fail(stdout),
    ) as { kernel: string } & Record<'without' | 'within' | 'closedEnds' | 'guarded', unknown[]>;
    assert.ok(kernel.startsWith(`${version}.`), kernel);
    assert.equal(within.length, 8);
    assert.deepEqual(within, without);
    assert.deepEqual(closedEnds, ['refused', 'refused', 'refused', 'refused']);
    assert.deepEqual(guarded, ['failed, hidden', 'failed, hidden', 'hello', 'ECONNRESET']);
  });
