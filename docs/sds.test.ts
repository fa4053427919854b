import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { sdsConfigSchema } from '../sds/config.ts';

test('the configuration section of docs/sds.md names only keys that exist', () => {
  const page = readFileSync(new URL('sds.md', import.meta.url), 'utf8');
  const [, section = ''] = page.split('\n## Configuration\n');
  const { limits, ...keys } = sdsConfigSchema().parse({});
  const named = [...section.matchAll(/`([a-z]+_[a-z_]+)`/g)].map(([, key = '']) => key);
  assert.notEqual(named.length, 0);
  assert.deepEqual(
    named.filter((key) => !(key in keys || key in limits)),
    [],
  );
});
