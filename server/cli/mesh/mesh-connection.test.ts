import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withReportingShop } from '../../../testkit/mesh/mesh-reports.ts';

test('mesh commands print an error as a sentence, without the code of the RPC', (t) =>
  withReportingShop(t, async ({ run }) => {
    for (const [line, error] of [
      ['explain $SOCKET -from shop/web', '-to is required'],
      ['prove $SOCKET -from shop/web -to shop', 'to must be NAMESPACE/NAME'],
      ['check $SOCKET -namespace shpo', 'namespace: "shpo" does not exist'],
      ['status $SOCKET -cluster other', 'cluster must be one of: prod'],
    ]) {
      const { code, err } = await run(`mesh ${line}`);
      assert.deepEqual([code, err], [1, `Error: ${error}\n`]);
    }
  }));

test('mesh status and mesh connections warn of a namespace that does not exist, and exit with 0', (t) =>
  withReportingShop(t, async ({ run }) => {
    for (const command of ['status', 'connections']) {
      const { code, err } = await run(`mesh ${command} $SOCKET -namespace shpo`);
      assert.deepEqual([code, err], [0, 'Warning: the namespace "shpo" does not exist.\n']);
      assert.equal((await run(`mesh ${command} $SOCKET -namespace shop`)).err, '');
    }
  }));
