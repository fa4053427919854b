import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bundledPackages } from '../../../scripts/bundle/bundled-packages.ts';
import { runCliOrFail } from '../../harness/programs.ts';

test('the SBOM lists the installed and the bundled libraries, and no development tool', async () => {
  const text = await runCliOrFail([process.execPath, 'scripts/bundle/write-sbom.ts']);
  const names = (JSON.parse(text) as { components: { name: string }[] }).components.map(
    ({ name }) => name,
  );
  assert.deepEqual(
    [...bundledPackages, 'koffi', 'pg'].filter((name) => !names.includes(name)),
    [],
  );
  assert.deepEqual(
    names.filter((name) => ['oxlint', 'testcontainers'].includes(name)),
    [],
  );
});
