import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpiffeError } from '../../common/errors/spiffe-error.ts';
import { silentLogger } from '../../common/log/logger.ts';
import { Secret } from '../../common/secret/secret.ts';
import type { IdentityView } from '../../common/spiffe/identity-view.ts';
import { parseSpiffeId } from '../../common/spiffe/spiffe-id.ts';
import { FakeClock } from '../../testkit/fake-clock.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { HoldingsReporter } from './holdings-reporter.ts';
import { createHoldings } from './holdings.ts';

test('createHoldings lists at most 32 overdue X509-SVIDs, and describes an unserved workload without its environment', () => {
  const svids = Array.from({ length: 40 }, (_, at) => ({
    id: parseSpiffeId(`spiffe://a.test/${at}`),
    chainDer: [],
    privateKeyDer: new Secret(new Uint8Array()),
    notBeforeMs: 0,
    notAfterMs: 1_039 - at,
    serialNumber: '1',
  }));
  const caller = {
    selectors: ['env:KEY=secret', 'image_id:web'].map((value) => ({ type: 'docker', value })),
    current: () => ({ identities: [], pending: [] }) as unknown as IdentityView,
  };
  const holdings = createHoldings({
    findOwn: () => undefined,
    manager: { bundle: undefined, usedSvids: () => svids },
    streams: { list: () => [] },
    callers: { list: () => [caller] },
  });
  const [early, late] = [holdings(700), holdings(900)];
  assert.deepEqual([early.overdue, early.unserved, early.first?.expires_at_ms], [[], [], 1_000]);
  assert.deepEqual(
    [late.overdue?.length, late.unserved?.[0]?.description],
    [32, 'docker:image_id:web'],
  );
});

test("createHoldings names the CA of the agent's own X509-SVID", async () => {
  const ca = await createTestCa({ trustDomain: 'a.test' });
  const own = await ca.issue('spiffe://a.test/spire/agent/one');
  const holdings = createHoldings({
    findOwn: () => own,
    manager: { bundle: ca.bundle, usedSvids: () => [] },
    streams: { list: () => [] },
    callers: { list: () => [] },
  });
  const { own_signers: signers, roots } = holdings(0);
  assert.equal(signers?.length, 1);
  assert.deepEqual(signers, roots);
});

test('HoldingsReporter continues after failures, and tries once per connection and bundle when the server accepts no reports', async () => {
  const clock = new FakeClock();
  const answers = [
    10_000,
    new SpiffeError('UNAVAILABLE', 'away'),
    new SpiffeError('UNIMPLEMENTED', 'unknown'),
  ];
  let calls = 0;
  const report = async () => {
    const answer = answers[calls++] ?? 0;
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const reporter = new HoldingsReporter({ report, clock, log: silentLogger });
  void reporter.run(new AbortController().signal);
  const afterSync = async () => {
    reporter.serverAnswered();
    await clock.advance(60_000);
    return calls;
  };
  assert.deepEqual([await afterSync(), await afterSync(), await afterSync()], [3, 4, 4]);
  reporter.reconnected();
  assert.equal(await afterSync(), 5);
  reporter.bundleChanged();
  assert.deepEqual([await afterSync(), await afterSync()], [6, 6]);
});
