import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const cwd = join(import.meta.dirname, '../..');
const git = (...words: string[]) =>
  execFileSync('git', words, { cwd, encoding: 'utf8' }).split('\n');
const skip = !existsSync(join(cwd, '.git')) && 'this is not a git checkout';

test('.gitattributes marks exactly the files that say that they are generated', { skip }, () => {
  const marker =
    '^(#|//|<!--| *"\\$comment":) "?(Generated (by|from)|(Written|Made|Derived from .*) by .?(npm run|scripts/|sigil-agent))';
  const saying = new Set(git('grep', '-lE', marker));
  const marked = new Set(git('ls-files', ':(attr:linguist-generated)'));
  assert.deepEqual(
    {
      withoutNotice: [...marked.difference(saying)],
      withoutAttribute: [...saying.difference(marked)],
    },
    { withoutNotice: [], withoutAttribute: [] },
  );
});
