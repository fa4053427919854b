import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { systemClock } from '../../common/clock/clock.ts';
import { localAuthorityService as service } from '../../common/rpc/services/local-authority.ts';
import { zetaTest } from '../../testkit/database/registration.ts';
import { runReplace } from '../../testkit/server/replacement.ts';
import { startTestServer } from '../../testkit/server/running-server.ts';
import { findCaExpiryMs } from './authorities.ts';

async function startWithLongRoot(t: TestContext) {
  const options = { server: 'ca_ttl = "87600h"' };
  const server = await startTestServer(t, options);
  const shortenCaTtl = () => {
    options.server = 'ca_ttl = "24h"';
    return server.restart();
  };
  const hoursLeft = () => {
    const expiryMs = findCaExpiryMs(join(server.folder, 'data/db.sqlite3'), zetaTest) ?? 0;
    return Math.round((expiryMs - systemClock.now()) / 3_600_000);
  };
  return { server, shortenCaTtl, hoursLeft };
}

test('findCaExpiryMs ignores a long root once a short one is active', async (t) => {
  const { server, shortenCaTtl, hoursLeft } = await startWithLongRoot(t);
  await shortenCaTtl();
  const { prepared_authority: next } = await server.admin.unary(service.PrepareX509Authority, {});
  assert.equal(hoursLeft(), 87_600);
  await server.admin.unary(service.ActivateX509Authority, { authority_id: next!.authority_id });
  assert.equal(hoursLeft(), 24);
});

test('findCaExpiryMs ignores a long root that was prepared and then revoked', async (t) => {
  const { server, shortenCaTtl, hoursLeft } = await startWithLongRoot(t);
  await server.admin.unary(service.PrepareX509Authority, {});
  await shortenCaTtl();
  assert.equal((await runReplace(server, ['-now'])).code, 0);
  assert.equal(hoursLeft(), 24);
});
