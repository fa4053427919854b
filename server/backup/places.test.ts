import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigReport } from '../../common/config/config-error.ts';
import { readConfig } from '../../common/config/load-config.ts';
import { decodePlugins } from '../../common/config/plugins.ts';
import { zetaTest } from '../../testkit/database/registration.ts';
import { placesOf } from './places.ts';

for (const [name, data, warning] of [
  ['memory', '', /^the key manager keeps no file/],
  ['aws_kms', 'key_identifier_value = "a"', /stay with the key manager "aws_kms"\. A restored/],
  [
    'hashicorp_vault',
    'key_identifier_file = "/id"',
    /stay with the key manager "hashicorp_vault"\. A restored/,
  ],
] as const) {
  test(`placesOf says what a backup lacks with the key manager ${name}`, () => {
    const text = `plugins {
      DataStore "sql" { plugin_data { connection_string = "/data.sqlite3" } }
      KeyManager "${name}" { plugin_data { ${data} } }
    }`;
    const plugins = decodePlugins(readConfig(text, {}), new ConfigReport());
    const { warnings } = placesOf({ trustDomain: zetaTest, socketPath: '', plugins });
    assert.match(warnings.join(), warning);
  });
}
