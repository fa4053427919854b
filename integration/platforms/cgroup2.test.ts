// Tests the harness itself on the kind of machine that most contributors and GitHub's runners have.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

async function bash(...words: string[]): Promise<string> {
  const options = { cwd: import.meta.dirname, timeout: 1_500_000 };
  return (await promisify(execFile)('bash', words, options)).stdout.trim();
}

test('the harness runs a container and a static pod, and freezes and removes its node, under systemd with only cgroup v2', async () => {
  const kernel = join(await bash('../../scripts/setup-kernels.sh'), '6.1-containers');
  // The guest has no network, and would be slow to build the image.
  const bin = await bash('../kubernetes/cluster/build.sh', '--like', 'kubeadm');
  await bash('../kubernetes/cluster/images.sh', bin, join(bin, 'images'), 'pause', 'box');
  const output = await bash('boot-systemd.sh', kernel, 'bash', 'cgroup2-guest.sh');
  assert.deepEqual(
    output
      .match(/(?<=RESULT ).*/g)
      ?.map((line) => line.replaceAll(/(?<=\/|\/pod)[\da-f]{32,}/g, 'ID')),
    [
      'machine systemd cgroup2fs',
      'container runs',
      'pod 0::/kubepods/besteffort/podID/ID',
      'weight 200',
      'thawed frozen 0',
      'cgroups removed',
    ],
    output,
  );
});
