import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDataSourceName } from './data-source-name.ts';

for (const [text, expected] of [
  ['u:p@tcp(db:3307)/spire?parseTime=true', [{ host: 'db', port: 3307 }, 'u', 'p', 'spire']],
  ['u:p@:/(x)?@tcp([::1])/spire', [{ host: '::1', port: 3306 }, 'u', 'p@:/(x)?', 'spire']],
  ['u@host:p@tcp(db)/spire', [{ host: 'db', port: 3306 }, 'u@host', 'p', 'spire']],
  ['u@unix(/run/db.sock)/spire', [{ socketPath: '/run/db.sock' }, 'u', '', 'spire']],
  ['u:@/spire', [{ host: '127.0.0.1', port: 3306 }, 'u', '', 'spire']],
] as const) {
  test(`parseDataSourceName reads ${text}`, () => {
    const { address, user, password, database } = parseDataSourceName(text);
    assert.deepEqual([address, user, password.reveal(), database], expected);
  });
}

for (const text of ['u:sEcret@tcp(db)', 'u:sEcret@db:3306/spire', 'u:sEcret@tcp(db:x)/spire']) {
  test(`parseDataSourceName rejects ${text} without quoting it`, () => {
    assert.throws(() => parseDataSourceName(text), {
      code: 'CONFIG_INVALID',
      message: /^connection_string: must have the form (?!.*sEcret)/,
    });
  });
}
