import assert from 'node:assert/strict';
import { suite, test, type TestContext } from 'node:test';
import { localAuthorityService as service } from '../../common/rpc/services/local-authority.ts';
import { trustService } from '../../common/rpc/services/server-trust.ts';
import { eventually, when } from '../../integration/harness/poll.ts';
import { withPostgres } from '../../testkit/database/postgres.ts';
import {
  activeIds,
  bundledIds,
  joinAgent,
  loseKeys,
  recordLevel,
  runReplace,
} from '../../testkit/server/replacement.ts';
import { startTestServer } from '../../testkit/server/running-server.ts';

await withPostgres('the authorities of servers that share a database', (database) => {
  async function startTwo(t: TestContext) {
    const { log, lines: errors } = recordLevel('error');
    const postgres = `${database.socketString} search_path=${await database.schemaName()}`;
    const server = 'experimental { cache_reload_interval = "100ms" }';
    const start = () => startTestServer(t, { postgres, server, log });
    return { first: await start(), second: await start(), errors };
  }

  // Each roll call waits for three seconds.
  void suite('with roll calls', { concurrency: true }, () => {
    test('taint and revoke refuse an authority of another running server', async (t) => {
      const { first, second, errors } = await startTwo(t);
      const [x509, jwt] = await activeIds(second);
      const { prepared_authority: prepared } = await second.admin.unary(
        service.PrepareX509Authority,
        {},
      );
      const refusal = /is active or prepared on another running server/;
      const assertRefused = (method: typeof service.TaintX509Authority, id: string) =>
        assert.rejects(first.admin.unary(method, { authority_id: id }), refusal);
      await Promise.all([
        assertRefused(service.TaintX509Authority, x509),
        assertRefused(service.TaintX509Authority, prepared!.authority_id),
        assert.rejects(
          first.admin.unary(service.TaintJWTAuthority, { authority_id: jwt }),
          refusal,
        ),
        assert.rejects(
          first.admin.unary(service.RevokeX509Authority, { authority_id: x509 }),
          refusal,
        ),
      ]);
      assert.deepEqual(errors, [], "the second server lacks the first one's key, but lost none");
    });

    test('a server that lost its keys logs only its own root, which another server can revoke', async (t) => {
      const { first, second, errors } = await startTwo(t);
      const [lost] = await activeIds(second);
      await loseKeys(second);
      await first.admin.unary(service.TaintX509Authority, { authority_id: lost });
      await first.admin.unary(service.RevokeX509Authority, { authority_id: lost });
      await eventually('the root is gone', async () =>
        when(!(await bundledIds(first)).includes(lost)),
      );
      assert.partialDeepStrictEqual(errors, [{ fields: { local_authority_id: lost } }]);
      assert.equal(errors.length, 1);
    });

    test('an agent that reports to another server counts as caught up', async (t) => {
      const { first, second } = await startTwo(t);
      const [reporting, silent] = [await joinAgent(first, second), await joinAgent(first)];
      await eventually('the second server has the same bundle', async () =>
        when((await reporting.report((await activeIds(first))[0])).next_in_ms === 0),
      );
      const status = await first.admin.unary(trustService.GetRotationStatus, {});
      assert.deepEqual(
        status.lagging_agents.map(({ spiffe_id: id }) => id),
        [silent.id],
      );
    });

    test('replace keeps the authorities of another running server, and names them', async (t) => {
      const { first, second } = await startTwo(t);
      const [before, kept] = [await activeIds(first), await activeIds(second)];
      const { code, out, err } = await runReplace(first, ['-now']);
      assert.equal(code, 0, err);
      assert.match(out, new RegExp(`Kept X.509 authority ${kept[0]}: another running server`));
      const after = await activeIds(first);
      assert.notDeepEqual(after, before);
      await eventually('only the active authorities are left', async () => {
        assert.deepEqual(await bundledIds(first), [...after, ...kept].sort());
        return true;
      });
    });
  });
});
