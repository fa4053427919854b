import assert from 'node:assert/strict';
import { test } from 'node:test';
import { localAuthorityService as service } from '../../common/rpc/services/local-authority.ts';
import { activeIds, bundledIds, loseKeys, recordLevel } from '../../testkit/server/replacement.ts';
import { startTestServer } from '../../testkit/server/running-server.ts';

test('a server logs an error when it creates a CA because it lacks the key of a valid one, and only then', async (t) => {
  const { log, lines } = recordLevel('error');
  const server = await startTestServer(t, { log });
  await server.restart();
  const [lost] = await activeIds(server);
  assert.equal(lines.length, 0);

  await loseKeys(server);
  await server.restart();
  assert.notEqual((await activeIds(server))[0], lost);
  assert.deepEqual(
    lines.map(({ message }) => message),
    ['Created a new CA, because the key of a valid one is missing'],
  );
  assert.partialDeepStrictEqual(lines[0]?.fields, { local_authority_id: lost });
});

test('a root and a JWT key whose keys were lost can be tainted, and then revoked', async (t) => {
  const server = await startTestServer(t);
  const [x509, jwt] = await activeIds(server);
  await loseKeys(server);
  const { admin } = server;
  await assert.rejects(
    admin.unary(service.RevokeX509Authority, { authority_id: x509 }),
    /is not tainted/,
  );
  await assert.rejects(
    admin.unary(service.TaintX509Authority, { authority_id: 'abcd' }),
    /no X.509 authority "abcd" was found/,
  );
  await admin.unary(service.TaintX509Authority, { authority_id: x509 });
  await admin.unary(service.RevokeX509Authority, { authority_id: x509 });
  await admin.unary(service.TaintJWTAuthority, { authority_id: jwt });
  await admin.unary(service.RevokeJWTAuthority, { authority_id: jwt });
  assert.deepEqual(await bundledIds(server), (await activeIds(server)).sort());
});
