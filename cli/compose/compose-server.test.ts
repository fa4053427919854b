import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { CliIo } from '../../common/cli/command.ts';
import { temporaryFolder } from '../../testkit/temporary-folder.ts';
import { findComposeServer } from './compose-server.ts';

test('findComposeServer leaves a stopped project to the cluster only if its file has no x-sigil-mesh', async (t) => {
  const folder = temporaryFolder();
  t.mock.method(process, 'cwd', () => folder);
  // This Docker lists no containers.
  writeFileSync(join(folder, 'docker'), '#!/bin/sh\n', { mode: 0o755 });
  const find = (text: string) => {
    writeFileSync(join(folder, 'compose.yaml'), text);
    return findComposeServer('', { env: { PATH: folder } } as unknown as CliIo);
  };
  assert.equal(await find('# x-sigil-mesh: {}\nservices: {}\n'), undefined);
  await assert.rejects(find('services: {}\nx-sigil-mesh: { policies: rules }\n'), /is not running/);
});
